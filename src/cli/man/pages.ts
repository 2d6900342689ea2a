import type { Command } from 'commander';
import { MalachiCommand } from '../command.js';
import type { Guide, GuideNote } from '../guide.js';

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
  const groups = help.groupItems(
    [...command.options],
    help.visibleOptions(command),
    ({ helpGroupHeading = '' }) => helpGroupHeading,
  );
  return [...groups]
    .flatMap(([heading, listed]) => [
      ...(heading === '' ? [] : [`.Ss ${escaped(heading.replace(/:$/, ''))}`]),
      tagged(
        listed.map((option) => [syntax(option.flags), sentence(help.optionDescription(option))]),
      ),
    ])
    .join('\n');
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

/** Conventional line limit for man page source. */
const MAX_COLUMNS = 78;

/** Formats text as mdoc, starting each sentence on a new line. */
function prose(text: string): string {
  return text
    .split(/(?<=[.!?]) (?=[A-Z])/)
    .flatMap(wrap)
    .map(literalLine)
    .join('\n');
}

/** Formats a verbatim block. */
function literal(lines: readonly string[]): string {
  return ['.Bd -literal -offset 2n', ...lines.map(literalLine), '.Ed'].join('\n');
}

/** Escapes a macro argument. */
function argument(word: string): string {
  const text = escaped(word).replaceAll('"', '\\(dq');
  // mdoc would otherwise interpret macro names and lone punctuation.
  const literal = /^([A-Z%][A-Za-z0-9]{1,2}|[[\]().,:;|?!])$/.test(text) ? `\\&${text}` : text;
  return literal.includes(' ') ? `"${literal}"` : literal;
}

/** Formats option flags (`-j, --jobs <n>`) or an argument (`<path...>`). */
function syntax(flags: string): string {
  return flags
    .split(/ +|(?<=,)|(?=,)/)
    .filter((word) => word !== '')
    .map((word) => {
      if (word === ',') return ',';
      if (word.startsWith('-')) return `Fl ${argument(word.slice(1))}`;
      const name = `Ar ${argument(word.slice(1, -1).replace('...', ' ...')).replaceAll('"', '')}`;
      return word.startsWith('[') ? `Oo ${name} Oc` : name;
    })
    .join(' ');
}

/** Formats a definition list. The terms must already be mdoc macros. */
function tagged(items: readonly (readonly [term: string, text: string])[]): string {
  const lines = items.map(([term, text]) => `.It ${term}\n${prose(text)}`);
  return ['.Bl -tag -width Ds', ...lines, '.El'].join('\n');
}

function literalLine(line: string): string {
  return escaped(line).replace(/^(?=[.'])/, '\\&');
}

/** Escapes non-ASCII characters, and punctuation that roff would make unsafe to paste. */
function escaped(text: string): string {
  const escapes: Record<string, string> = {
    '\\': '\\e',
    '-': '\\-',
    "'": '\\(aq',
    '`': '\\(ga',
    '^': '\\(ha',
    '~': '\\(ti',
  };
  return [...text]
    .map(
      (character) => escapes[character] ?? (character > '~' ? `\\[u${hex(character)}]` : character),
    )
    .join('');
}

function hex(character: string): string {
  const point = character.codePointAt(0);
  if (point === undefined) throw new RangeError('no character');
  return point.toString(16).toUpperCase().padStart(4, '0');
}

function wrap(sentence: string): string[] {
  const lines: string[] = [];
  for (const word of sentence.split(' ')) {
    const last = lines.at(-1);
    // Measure after escaping, which lengthens the text.
    if (last !== undefined && escaped(`${last} ${word}`).length <= MAX_COLUMNS) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else lines.push(word);
  }
  return lines;
}
