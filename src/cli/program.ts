import type { EventEmitter } from 'node:events';
import { CommanderError, type Command } from 'commander';
import { InvalidInputError } from '../errors.js';
import { nearest } from '../basics/nearest.js';
import { safeText } from '../basics/safe-text.js';
import { commandGroups, commandTable, HELP_GROUP, hiddenCommands } from './command-table.js';
import { MalachiCommand } from './command.js';
import type { Context } from './context.js';
import type { OutputOptions } from './options/common.js';
import { UsageCommand } from './usage-command.js';
import { packageVersion } from '../disk/package-files.js';
import { requireNoUrl } from '../operations/cluster/remote-target.js';
import type { ExitCode } from '../basics/weights.js';

/** Shown first, for an on-call engineer who has never used the tool. */
const HELP_INTRO = `Start here. DIR has the nodes' volumes. FILE is a metadata snapshot, which is
needed unless DIR has the Raft state (ra/) of a majority of the nodes:
  malachi inspect DIR                           # find torn writes, corruption
  malachi plan-overrun DIR [--metadata FILE]    # list the overruns
  malachi settle DIR [--metadata FILE] --apply  # back them up and truncate them
For other damage, or before you start a node (changes nothing):
  malachi diagnose DIR [--metadata FILE]        # local volumes
  malachi diagnose n{1,2,3}:/var/lib/malachi    # volumes over SSH
`;

const HELP_END = `
Commands that change a log directory are dry runs until you add --apply.`;

/** Commands that need every other command to be loaded. */
const NEEDS_ALL_COMMANDS = ['help', 'completion', 'check'];

/**
 * Parses a command line, and runs its command.
 *
 * @throws MalachiError if the command has no result; CommanderError after the help, the version or a usage error.
 */
export async function runProgram(context: Context, argv: readonly string[]): Promise<ExitCode> {
  const program = await buildProgram(context, argv);
  await program.parseAsync(argv, { from: 'user' });

  for (const command of program.commands)
    if (command instanceof MalachiCommand && command.exitCode !== null) return command.exitCode;

  // Only `help` has no result.
  return 0;
}

/** Builds the program, loading only the command named in `argv` when possible. */
export function buildProgram(context: Context, argv: readonly string[]): Promise<Command> {
  const name = argv.find((word) => word === 'help' || Object.hasOwn(commandTable, word));
  return name === undefined || NEEDS_ALL_COMMANDS.includes(name)
    ? buildFullProgram(context)
    : assemble(context, [name]);
}

export function buildFullProgram(context: Context): Promise<Command> {
  return assemble(context, Object.keys(commandTable));
}

async function assemble(context: Context, names: readonly string[]): Promise<Command> {
  const program = new UsageCommand('malachi')
    .description('Offline inspection and repair of Malachi log segments.')
    .option('-V, --version', 'print the version (--verbose adds build details)')
    .addHelpText('before', HELP_INTRO)
    .addHelpText('after', HELP_END)
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .helpOption('-h, --help', 'print help')
    .helpCommand(false)
    .showSuggestionAfterError(true)
    .hook('preAction', (_, command) => {
      if (command.args.includes('')) throw emptyValueError(command, 'argument');
      for (const operand of command.args) requireNoUrl(command.name(), operand);
      if (command.opts<Partial<OutputOptions>>().quiet === true) context.output.silence();
    });
  program.on('option:version', () => {
    // Replaces commander's version(), which would require reading package.json on every run.
    const version = packageVersion(context.disk);
    program.configureOutput().writeOut?.(`${version}\n`);
    throw new CommanderError(0, 'commander.version', version);
  });
  for (const [index, [group, loaders]] of Object.entries(commandGroups).entries()) {
    // Scripts locate the command list by its "Commands:" line, which commander omits for groups.
    program.commandsGroup(`${index === 0 ? 'Commands:\n\n' : ''}${group}:`);
    for (const [name, load] of Object.entries(loaders)) {
      if (names.includes(name))
        program.addCommand(new MalachiCommand(name, await load(), context, program));
    }
    if (group === HELP_GROUP) program.addCommand(helpCommand(program));
  }
  for (const [name, load] of Object.entries(hiddenCommands)) {
    if (names.includes(name))
      program.addCommand(new MalachiCommand(name, await load(), context, program), {
        hidden: true,
      });
  }
  for (const command of program.commands) recordOptions(context, command);
  for (const command of [program, ...program.commands]) {
    command.exitOverride().configureOutput({
      outputError: (text, write) =>
        write(`${context.output.fitMessage(usageErrorLine(command, text))}\n`),
    });
  }
  return program;
}

function usageErrorLine(command: Command, text: string): string {
  if (command.name() === 'plan-overrun' && text.includes("unknown option '--apply'")) {
    const advice = 'plan-overrun changes nothing. To truncate the overruns, run malachi settle';
    return errorLine(`unknown option '--apply': ${advice}`, 'malachi help settle');
  }

  const help = command.parent ? `malachi help ${command.name()}` : 'malachi help';
  return errorLine(withCompletion(command, text), hintFor(command, text) ?? help);
}

/** The start of a command's name is no typo: `plan` means `plan-overrun`, although `explain` takes fewer edits. */
function completionOf(word: string, program: Command): string | null {
  const [match, other] = commandNames(program).filter((name) => name.startsWith(word));
  return match && !other ? match : null;
}

function commandNames(program: Command): string[] {
  return program
    .createHelp()
    .visibleCommands(program)
    .map((command) => command.name());
}

/** Replaces commander's suggestion for an unknown command, if the word has a completion. */
function withCompletion(program: Command, text: string): string {
  const [error, word] = /^error: unknown command '(.+)'/.exec(text) ?? [];
  const name = word && completionOf(word, program);
  return name ? `${error} (Did you mean ${name}?)` : text;
}

/** Suggests `--node` if a log directory seems to have been passed as a positional argument. */
function hintFor(command: Command, text: string): string | null {
  const isNamed = command.options.some(({ long }) => long === '--node');
  return isNamed && text.includes('too many arguments')
    ? '--node NAME=LOG_DIR specifies a log directory'
    : null;
}

/**
 * Records the given options in `context.call`. Rejects empty values, which usually come from an
 * unset shell variable. `--filter` is exempt: an empty filter matches every name.
 */
function recordOptions(context: Context, command: Command): void {
  for (const { long } of command.options) {
    if (!long) continue;
    // Run before commander's listener so that all options report an empty value the same way.
    (command as Command & EventEmitter).prependListener(
      `option:${long.slice(2)}`,
      (value?: string) => {
        if (value === '' && long !== '--filter') throw emptyValueError(command, long);
        if (typeof value === 'string') checkValue(long, value);
        const option = { flag: long, ...(typeof value === 'string' && { value }) };
        context.call = { ...context.call, options: [...(context.call.options ?? []), option] };
      },
    );
  }
}

/** Options whose values can be any text, or whose own checks never quote a secret. */
const FREE_OPTIONS = ['--filter', '--key', '--password', '--token', '--url'];
/** The other options whose values are not local paths. */
const TEXT_OPTIONS = ['--topic', '--user', '--remote-program'];

function checkValue(flag: string, value: string): void {
  if (FREE_OPTIONS.includes(flag)) return;
  requireNoUrl(flag, value);
  // The path of `--node NAME=PATH`.
  requireNoUrl(flag, value.slice(value.indexOf('=') + 1));
  if (!TEXT_OPTIONS.includes(flag)) requireNoTilde(flag, value);
}

/** A shell does not expand a tilde after `=`. Creating a directory named `~` would invite `rm -r ~`. */
function requireNoTilde(flag: string, value: string): void {
  if (/(^|=)~(\/|$)/.test(value))
    throw new InvalidInputError(
      `${flag} ${value}: the shell did not expand "~". Write $HOME instead`,
    );
}

function emptyValueError(command: Command, what: string): InvalidInputError {
  return new InvalidInputError(`${command.name()}: ${what}: expected a value, found an empty one`);
}

/** Formats a usage error on one line, ending with a suggestion or a pointer to the help. */
function errorLine(text: string, next: string): string {
  const line = `malachi: ${safeText(withoutPrefix(text.trim().replaceAll('\n', ' ')))}`;
  return line.endsWith('?)') ? line : `${line} (see: ${next})`;
}

function helpCommand(program: Command): Command {
  return new UsageCommand('help')
    .summary('print help for a command, with examples')
    .description('Prints help for a command, with examples and its exit codes.')
    .argument('[command]', 'the name of a command')
    .action((name: string | undefined) => {
      const names = commandNames(program);
      const subject = program.commands.find((command) => command.name() === name);
      if (name !== undefined && !subject) {
        const guess = completionOf(name, program) ?? nearest(name, names);
        const hint = guess === null ? `one of ${names.join(', ')}` : `did you mean ${guess}?`;
        throw new InvalidInputError(`unknown command '${name}' (${hint})`);
      }
      (subject ?? program).outputHelp();
    });
}

/** Strips commander's "error: " prefix. */
export function withoutPrefix(text: string): string {
  return text.replace(/^error: /, '');
}
