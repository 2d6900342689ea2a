import type { EventEmitter } from 'node:events';
import { Command, CommanderError } from 'commander';
import { sumOf } from '../basics/lists.js';
import { InvalidInputError } from '../errors.js';
import { nearest } from '../policy/common/nearest.js';
import { safeText } from '../output/safe-text.js';
import { applyCluster } from './cluster.js';
import { commandTable } from './command-table.js';
import { ToolkitCommand } from './command.js';
import { statOf, type Context } from './context.js';
import { documentsOf, withNames } from './documents.js';
import { boundHeap } from './heap.js';
import type { AnswerOptions } from './options/common.js';
import { packageVersion } from './version.js';

/** For whoever is called at night, and knows none of the commands. */
const BEGINNING = `Something is wrong? This tells what, and what to do. It changes nothing:
  malachi diagnose --node NAME=LOG_ROOT --node NAME=LOG_ROOT --metadata FILE
`;

/** They tell of all commands. */
const OVERVIEWS = ['help', 'completion'];

/** The program with the commands that these arguments have a use for: the one that they name, or all. */
export function buildProgram(context: Context, argv: readonly string[]): Promise<Command> {
  const name = argv.find((word) => word === 'help' || Object.hasOwn(commandTable, word));
  return name === undefined || OVERVIEWS.includes(name)
    ? buildWholeProgram(context)
    : assemble(context, [name]);
}

/** The program with every command. */
export function buildWholeProgram(context: Context): Promise<Command> {
  return assemble(context, Object.keys(commandTable));
}

async function assemble(context: Context, names: readonly string[]): Promise<Command> {
  const program = new Command('malachi')
    .description('Offline inspection and repair of Malachi log segments.')
    .option('-V, --version', 'print the version; with --verbose, also what it runs on')
    .addHelpText('before', BEGINNING)
    .helpOption('-h, --help', 'print help')
    .helpCommand(false)
    .showSuggestionAfterError(true)
    .hook('preAction', async (_, command) => {
      if (command.args.includes('')) throw emptyWord(command, 'argument');
      context.call = { ...context.call, name: command.name(), operands: command.args };
      if (command.opts<Partial<AnswerOptions>>().quiet === true) context.output.silence();
      await context.keepPipes(documentsOf(context.call));
      await applyCluster(context, command);
      const documents = documentsOf(context.call).flatMap(
        (path) => statOf(context.disk, path) ?? [],
      );
      boundHeap(sumOf(documents, ({ size }) => size));
      nameDocuments(context, command.opts<Partial<AnswerOptions>>());
    });
  program.on('option:version', () => {
    // As commander's own; that one would read the package's manifest on every run.
    const version = packageVersion(context.disk);
    program.configureOutput().writeOut?.(`${version}\n`);
    throw new CommanderError(0, 'commander.version', version);
  });
  for (const [name, load] of Object.entries(commandTable)) {
    if (names.includes(name))
      program.addCommand(new ToolkitCommand(name, await load(), context, program));
  }
  program.addCommand(helpCommand(program));
  for (const command of program.commands) noteOptions(context, command);
  for (const command of [program, ...program.commands]) {
    const next = command === program ? 'malachi help' : `malachi help ${command.name()}`;
    command.exitOverride().configureOutput({
      outputError: (text, write) => write(`${errorLine(text, hintFor(command, text) ?? next)}\n`),
    });
  }
  return program;
}

/** Commands that are proposed name what came through a pipe as if it lay in a file. */
function nameDocuments(context: Context, { json = false }: Partial<AnswerOptions>): void {
  const { call, newNames } = withNames(context.disk, context.call, (path) => context.isPipe(path));
  context.call = call;
  if (newNames.length === 0 || json) return;
  const names = newNames.join(' and ');
  context.output.note(
    `What came through a pipe is called ${names} in commands below: save it under that name first.`,
  );
}

/** Log roots are named, not listed, where copies of several nodes are told apart. */
function hintFor(command: Command, text: string): string | null {
  const isNamed = command.options.some(({ long }) => long === '--node');
  return isNamed && text.includes('too many arguments')
    ? '--node NAME=LOG_ROOT names a log root'
    : null;
}

/**
 * Notes which options are given, and takes no empty value: most likely it is a variable that is not set. A text that
 * names must have in them is in every name if it is empty.
 */
function noteOptions(context: Context, command: Command): void {
  for (const { long } of command.options) {
    if (!long) continue;
    // In front of commander's own listener, which would tell what is wrong with an empty value in many ways.
    (command as Command & EventEmitter).prependListener(
      `option:${long.slice(2)}`,
      (value?: string) => {
        if (value === '' && long !== '--filter') throw emptyWord(command, long);
        const option = { flag: long, ...(typeof value === 'string' && { value }) };
        context.call = { ...context.call, options: [...(context.call.options ?? []), option] };
      },
    );
  }
}

function emptyWord(command: Command, what: string): InvalidInputError {
  return new InvalidInputError(`${command.name()}: ${what}: expected a value, found an empty one`);
}

/** An error on one line, with what to do next: what may have been meant, or where it is told. */
function errorLine(text: string, next: string): string {
  // What is given to an option that nobody knows may be a password for a misspelt one.
  const message = text.replace(/(unknown option '-[^=']*)=.*'/s, "$1'");
  const line = `malachi: ${safeText(withoutPrefix(message.trim().replaceAll('\n', ' ')))}`;
  return line.endsWith('?)') ? line : `${line} (see: ${next})`;
}

function helpCommand(program: Command): Command {
  return new Command('help')
    .summary('print help for a command, with examples')
    .description('Prints help for a command, with examples and its exit codes.')
    .argument('[command]', 'the name of a command')
    .action((name: string | undefined) => {
      const names = program.commands.map((command) => command.name());
      const subject = program.commands.find((command) => command.name() === name);
      if (name !== undefined && !subject) {
        const guess = nearest(name, names);
        const hint = guess === null ? `one of ${names.join(', ')}` : `did you mean ${guess}?`;
        throw new InvalidInputError(`unknown command '${name}' (${hint})`);
      }
      (subject ?? program).outputHelp();
    });
}

/** What commander says, without the word that it puts in front. */
export function withoutPrefix(text: string): string {
  return text.replace(/^error: /, '');
}
