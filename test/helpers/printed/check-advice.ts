/*
 * Every `malachi` command that a call prints must parse. It must also keep the call's targets, metadata, quarantine
 * and host options, unless `EXCEPTIONS` has a reason.
 */
import { EXCEPTIONS, type Advice } from './exceptions.js';
import {
  invocationOf,
  isWithin,
  logDirectoriesOf,
  type Input,
  type Surroundings,
} from './inputs.js';
import { parseCall } from './parse-call.js';
import { parseLine } from './parse-line.js';
import { printedLines, type CallOutput } from './printed-lines.js';
import { shellCommands } from './shell-words.js';

/** The output of these commands is reference text, the user's own data, or the output of other calls. */
const WITHOUT_ADVICE = ['check', 'completion', 'explain', 'fixture'];

/** Checks the output of a shell line, if the line runs a single `malachi` command and needs no expansion. */
export function requireSoundAdviceOfLine<Output extends CallOutput>(
  line: string,
  output: Output,
  surroundings: Surroundings,
): Output {
  const calls = literalCommands(line).filter(([program]) => program === 'malachi');
  const [[, ...argv] = [], other] = calls;
  return argv.length > 0 && !other ? requireSoundAdvice(argv, output, surroundings) : output;
}

function literalCommands(line: string): string[][] {
  try {
    const commands = shellCommands(line);
    return commands.some(([program]) => program === 'cd' || program === 'export') ? [] : commands;
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

/** @throws Error if `adviceFaults` finds any. */
export function requireSoundAdvice<Output extends CallOutput>(
  argv: readonly string[],
  output: Output,
  surroundings: Surroundings,
): Output {
  const faults = adviceFaults(argv, output, surroundings);
  if (faults.length > 0)
    throw new Error(`A command that "malachi ${argv.join(' ')}" prints\n${faults.join('\n')}`);
  return output;
}

/** @param argv the arguments of the call, without `malachi`. A leading `NAME=VALUE` sets a variable. */
export function adviceFaults(
  argv: readonly string[],
  output: CallOutput,
  surroundings: Surroundings,
): string[] {
  const lines = printedLines(output);
  if (lines.length === 0) return [];
  const [, name, value] = /^(\w+)=(.*)/s.exec(argv[0] ?? '') ?? [];
  if (name !== undefined && value !== undefined) {
    const environment = { ...surroundings.environment, [name]: value };
    return adviceFaults(argv.slice(1), output, { ...surroundings, environment });
  }

  const call = parseCall(argv);
  if (call === null || 'error' in call || WITHOUT_ADVICE.includes(call.name)) return [];

  const parsed = lines.map((line) => ({ line, ...parseLine(line, surroundings) }));
  const shared = {
    call: invocationOf(call, surroundings),
    commands: parsed.flatMap(({ commands }) => commands),
    text: `${output.stdout} ${output.stderr}`.replace(/\s+/g, ' '),
  };
  return parsed.flatMap(({ line, commands, errors }) => {
    const dropped = commands.flatMap((printed) => droppedInputs({ ...shared, printed }));
    return [...errors, ...dropped.map(dropText)].map((fault) => `${fault}: ${line}`);
  });
}

function droppedInputs(advice: Advice): Input[] {
  return advice.call.inputs
    .filter((input) => !isKept(input, advice.printed.inputs))
    .filter((input) => !Object.values(EXCEPTIONS).some((applies) => applies(input, advice)));
}

function dropText({ kind, flag, value }: Input): string {
  return `drops the ${kind} ${kind === 'host option' ? flag : value}`;
}

function isKept({ kind, flag, value }: Input, inputs: readonly Input[]): boolean {
  const kept = inputs.filter((one) => one.flag === flag).map((one) => one.value);
  const isCovered = (path: string): boolean => kept.some((other) => isWithin(path, other));
  if (isCovered(value)) return true;
  if (kind === 'quarantine') return kept.some((entry) => isWithin(entry, value));

  const logDirectories = kind === 'target' ? logDirectoriesOf(value) : [];
  return logDirectories.length > 0 && logDirectories.every(isCovered);
}
