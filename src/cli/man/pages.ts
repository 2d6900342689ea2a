import type { Command } from 'commander';
import { ToolkitCommand } from '../command.js';
import type { Guide, GuideNote } from '../guide.js';
import { argument, literal, prose, syntax, tagged } from './mdoc.js';

/** A manual page, by the name of its file. */
export type Pages = ReadonlyMap<string, string>;

/** Of the program itself, and of `help`. */
const PLAIN_GUIDE: Guide = {
  examples: [],
  exitCodes: {
    0: 'nothing needs attention',
    1: 'findings: damage, disagreement, work that is left',
    2: 'invalid input',
    3: 'the system failed: the answer is not complete',
    4: 'refused for safety',
  },
};

const FILES: readonly (readonly [string, string])[] = [
  ['malachi.format', 'Marks a log root, and tells the format that its node writes.'],
  ['TOPIC-rRANGE-sSEGMENT/OFFSET.log', 'Records of a segment, named by the offset of the first.'],
  ['TOPIC-rRANGE-sSEGMENT/OFFSET.idx', 'The sparse index of a file that was sealed.'],
  ['malachi-quarantine/', 'Where what is cut is kept, unless --quarantine names another place.'],
];

/** The manual pages of the program and of each of its commands, from the commands' own help. */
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
  } = command instanceof ToolkitCommand ? command.guide : PLAIN_GUIDE;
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
