/* Parses the `malachi` commands of a printed shell line, including those that `ssh` or `sudo` runs. */
import { commandTable } from '../../../src/cli/command-table.js';
import { invocationOf, type Input, type Invocation, type Surroundings } from './inputs.js';
import { parseCall } from './parse-call.js';
import { shellCommands } from './shell-words.js';

interface ParsedLine {
  readonly commands: Invocation[];
  readonly errors: string[];
}

interface Launch {
  readonly args: readonly string[];
  /** How `ssh` runs the command. */
  readonly remote?: { readonly host: string; readonly sudo: boolean; readonly program: string };
}

export function parseLine(line: string, surroundings: Surroundings): ParsedLine {
  const result: ParsedLine = { commands: [], errors: [] };
  let launches: Launch[] = [];
  try {
    launches = shellCommands(line).flatMap(launchesOf);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    result.errors.push(`is not a literal shell line (${error.message})`);
  }

  for (const { args, remote } of launches) {
    const call = parseCall(args);
    if (call === null) continue;
    if ('error' in call) result.errors.push(`does not parse (${call.error})`);
    else if (remote) result.commands.push(onHost(invocationOf(call, { cwd: HOME }), remote));
    else result.commands.push(invocationOf(call, surroundings));
  }
  return result;
}

/** Stands for the home directory on a host, where relative paths start. */
const HOME = '/~';

function launchesOf(words: readonly string[]): Launch[] {
  const [program, ...args] = withoutSudo(words);
  if (program === 'malachi') return [{ args }];
  if (program !== 'ssh') return [];

  // ssh joins its arguments, and a shell on the host splits them again.
  const [host = '', ...remoteWords] = args.slice(args.findIndex((word) => !word.startsWith('-')));
  return shellCommands(remoteWords.join(' ')).flatMap((command) => {
    const [path = '', name = '', ...rest] = withoutSudo(command);
    const remote = { host, sudo: command[0] === 'sudo', program: path };
    const isMalachi = path.endsWith('malachi') || Object.hasOwn(commandTable, name);
    return isMalachi ? [{ args: [name, ...rest], remote }] : [];
  });
}

function withoutSudo(words: readonly string[]): readonly string[] {
  if (words[0] !== 'sudo') return words;
  return words.slice(words[1] === '-n' ? 2 : 1);
}

/** Gives a command on a host the inputs of a local command that reaches that host. */
function onHost(call: Invocation, remote: NonNullable<Launch['remote']>): Invocation {
  const { host, sudo, program } = remote;
  const paths = call.inputs.map((input) => ({
    ...input,
    value: `${host}:${input.value.replace(`${HOME}/`, '')}`,
  }));
  const options = [
    { flag: '--remote-program', value: program },
    ...(sudo ? [{ flag: '--sudo', value: '' }] : []),
  ];
  return {
    ...call,
    host,
    flags: [...call.flags, '--sudo', '--remote-program'],
    inputs: [...paths, ...options.map((option): Input => ({ kind: 'host option', ...option }))],
  };
}
