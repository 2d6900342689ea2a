import type { Command } from 'commander';
import { MalachiCommand } from '../command.js';
import type { Guide, GuideNote } from '../guide.js';
import { argument, literal, prose, syntax, tagged } from './mdoc.js';

/** Man page sources by file name. */
export type Pages = ReadonlyMap<string, string>;

/** Used for the top-level page and for `help`. */
const PLAIN_GUIDE: Guide = {
  examples: [],
  exitCodes: {
    0: 'nothing needs attention',
    1: 'findings: corruption, replicas that differ, or remaining work',
    2: 'invalid input',
    3: 'I/O or system error; the result is incomplete',
    4: 'refused for safety',
  },
};

const FILES: readonly (readonly [string, string])[] = [
  ['malachi.format', 'Identifies a log directory and its storage format.'],
  ['TOPIC-rRANGE-sSEGMENT/OFFSET.log', 'A log file, named after the offset of its first record.'],
  ['TOPIC-rRANGE-sSEGMENT/OFFSET.idx', 'The sparse index of a sealed log file.'],
  ['malachi-quarantine/', 'Backups of removed data. Override the location with --quarantine.'],
];

/** Generates the top-level man page and one page per command from the help text. */
export function manualPages(program: Command, date: Date): Pages {
  const head = { date, program };
  const pages = new Map([['malachi.1', programPage(head)]]);
  for (const command of program.commands) {
    pages.set(`${pageName(command)}.1`, commandPage(head, command));
  }
  return pages;
}

interface Head {
  readonly program: Command;
  readonly date: Date;
}

function programPage(head: Head): string {
  const { program } = head;
  const commands = program.commands.map(
    (command) => [`Xr ${pageName(command)} 1`, sentence(command.summary())] as const,
  );
  return page(head, 'malachi', program.description(), [
    section('SYNOPSIS', '.Nm malachi', '.Ar command', '.Op Ar options', '.Op Ar arguments'),
    section('DESCRIPTION', prose(program.description()), '.Pp', 'The commands:', tagged(commands)),
    section('OPTIONS', options(program)),
    section('FILES', files()),
    section('EXIT STATUS', exitStatus(PLAIN_GUIDE.exitCodes)),
    section('SEE ALSO', seeAlso(program.commands.map(pageName))),
  ]);
}

function commandPage(head: Head, command: Command): string {
  const {
    notes = [],
    examples,
    exitCodes,
  } = command instanceof MalachiCommand ? command.guide : PLAIN_GUIDE;
  const parts = command.registeredArguments.map((part) => {
    const name = `${part.name()}${part.variadic ? '...' : ''}`;
    return { text: part.required ? `<${name}>` : `[${name}]`, description: part.description };
  });
  const lists = parts.map(
    ({ text, description }) => [syntax(text), sentence(description)] as const,
  );
  return page(head, pageName(command), command.summary(), [
    section(
      'SYNOPSIS',
      `.Nm malachi ${argument(command.name())}`,
      '.Op Ar options',
      ...parts.map(({ text }) => `.${syntax(text)}`),
    ),
    section(
      'DESCRIPTION',
      prose(command.description()),
      ...notes.map(renderNote),
      ...(lists.length > 0 ? ['.Pp', 'The arguments:', tagged(lists)] : []),
    ),
    section('OPTIONS', options(command)),
    section('FILES', files()),
    section('EXIT STATUS', exitStatus(exitCodes)),
    ...(examples.length > 0 ? [section('EXAMPLES', literal(examples))] : []),
    section('SEE ALSO', seeAlso(['malachi'])),
  ]);
}

function page({ date }: Head, name: string, title: string, sections: string[]): string {
  const day = date.toLocaleDateString('en-US', { dateStyle: 'long', timeZone: 'UTC' });
  return [
    `.Dd ${day}`,
    `.Dt ${name.toUpperCase()} 1`,
    '.Os',
    section('NAME', `.Nm ${name}`, `.Nd ${title.replace(/\.$/, '')}`),
    ...sections,
    '',
  ].join('\n');
}

function section(name: string, ...lines: readonly string[]): string {
  return [`.Sh ${name}`, ...lines].join('\n');
}

function options(command: Command): string {
  const help = command.createHelp();
  return tagged(
    help
      .visibleOptions(command)
      .map((option) => [syntax(option.flags), sentence(help.optionDescription(option))]),
  );
}

function exitStatus(codes: Guide['exitCodes']): string {
  return tagged(Object.entries(codes).map(([code, meaning]) => [code, sentence(meaning)]));
}

function files(): string {
  return tagged(FILES.map(([path, text]) => [`Pa ${argument(path)}`, text]));
}

function seeAlso(names: readonly string[]): string {
  const pages = [...names].sort();
  return pages.map((name, n) => `.Xr ${name} 1${n < pages.length - 1 ? ' ,' : ''}`).join('\n');
}

function renderNote(note: GuideNote): string {
  return typeof note === 'string' ? `.Pp\n${prose(note)}` : literal(note);
}

function pageName(command: Command): string {
  return `malachi-${command.name()}`;
}

function sentence(text: string): string {
  const start = `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
  return /[.!?]$/.test(start) ? start : `${start}.`;
}
