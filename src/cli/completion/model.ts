import type { Argument, Command, Option } from 'commander';
import { explainedWords } from '../../output/explanations/index.js';

/** Completion candidates for an option value or argument. */
export type Values =
  | { readonly kind: 'words'; readonly words: readonly string[] }
  | { readonly kind: 'files' | 'directories' | 'none' };

export interface CompletedOption {
  /** The long flag, then the short flag if there is one. */
  readonly flags: readonly string[];
  readonly description: string;
  /** `null` if the option takes no value. */
  readonly value: Values | null;
}

export interface CompletedCommand {
  readonly name: string;
  readonly summary: string;
  readonly options: readonly CompletedOption[];
  /** The choices for the word after the command's name; empty for most commands. */
  readonly subcommands: readonly string[];
  readonly argument: Values;
}

/** Derives a shell-independent description of the commands from the commander program. */
export function completionModel(program: Command): CompletedCommand[] {
  const listed = program.createHelp().visibleCommands(program);
  const names = listed.map((command) => command.name());
  return listed.map((command) => {
    const { options } = command;
    const help = { flags: ['--help', '-h'], description: 'print help', value: null };
    const argument = command.registeredArguments.at(-1);
    const action = command.registeredArguments.at(-2);
    return {
      name: command.name(),
      summary: command.summary(),
      options: [...options.filter(({ hidden }) => !hidden).map(toOption), help],
      subcommands: action?.argChoices ?? [],
      argument: argument ? argumentValues(argument, names) : { kind: 'none' },
    };
  });
}

function toOption(option: Option): CompletedOption {
  const placeholder = /[<[]([^>\]]+)[>\]]/.exec(option.flags)?.[1];
  return {
    flags: [option.long, option.short].filter((flag) => typeof flag === 'string'),
    description: option.description,
    value: placeholder === undefined ? null : valuesOf(placeholder, option.argChoices),
  };
}

function argumentValues(argument: Argument, commands: readonly string[]): Values {
  if (argument.name() === 'command') return { kind: 'words', words: commands };
  if (argument.name() === 'term') {
    return { kind: 'words', words: explainedWords().filter((word) => !word.includes(' ')) };
  }
  return valuesOf(argument.name(), argument.argChoices);
}

const DIRECTORY = /dir|root/i;
const FILE = /file|path|spec|out|new|plan|entry/i;

/** Infers the kind of value from its metavariable, such as `<file>`, `<name=root>` or `<n>`. */
function valuesOf(placeholder: string, choices: readonly string[] | undefined): Values {
  if (choices) return { kind: 'words', words: choices };
  if (DIRECTORY.test(placeholder)) return { kind: 'directories' };
  return { kind: FILE.test(placeholder) ? 'files' : 'none' };
}
