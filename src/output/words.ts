import { stripVTControlCharacters } from 'node:util';
import { firstOf, number, offsetsText, sentenceList, listOrCount } from '../basics/counting.js';

export { count, firstOf, number, offsetsText, sentenceList } from '../basics/counting.js';

/** Replaces the middle of a text with an ellipsis. Names usually differ at their ends. */
function shorten(text: string, width: number): string {
  if (text.length <= width) return text;
  if (width < 2) return '…'.slice(0, width);
  const head = Math.ceil((width - 1) / 3);
  return `${text.slice(0, head)}…${text.slice(text.length - (width - 1 - head))}`;
}

/** Maps each text to its abbreviation. Abbreviates nothing if two abbreviations would collide. */
export function abbreviateDistinct(texts: Iterable<string>, width: number): Map<string, string> {
  const originals = new Set(texts);
  const abbreviations = new Map([...originals].map((text) => [text, shorten(text, width)]));
  if (new Set(abbreviations.values()).size === originals.size) return abbreviations;
  return new Map([...originals].map((text) => [text, text]));
}

/** Wraps text at spaces to `width` columns, ignoring colour codes. Long words are not split. */
export function wrap(text: string, width: number): string[] {
  return fillLines(text.split(' '), width);
}

const QUOTED = String.raw`"[^"]*"|'[^']*'`;
/** A placeholder in capitals, a path, a file name or a `NAME=VALUE` pair. */
const ARGUMENT = String.raw`(?:${QUOTED}|[A-Z_]{2,}\b|[^ ]*[/=.][^ ])[^ ]*`;
const OPTION = String.raw`--[a-z][a-z-]*(?: ${ARGUMENT})?`;
const UNBREAKABLE = new RegExp(
  `(?:${[
    // A message starts with the path that it concerns, which may contain spaces.
    String.raw`(?<=^|^malachi: )[^ :]*/[^:]*:`,
    String.raw`\(?(?:${QUOTED})`,
    String.raw`malachi (?:(?:help|explain|quarantine) )?[\w-]+(?: (?:${OPTION}|${ARGUMENT}))*`,
    OPTION,
  ].join('|')})[^ ]*|[^ ]+`,
  'g',
);

/** Wraps a note or an error. Commands, options with their values and quoted text stay on one line. */
export function wrapMessage(text: string, width: number): string[] {
  return fillLines(text.match(UNBREAKABLE) ?? [], width);
}

function fillLines(words: readonly string[], width: number): string[] {
  const lines: string[] = [];
  let line = '';
  let columns = 0;
  for (const word of words) {
    const wordColumns = stripVTControlCharacters(word).length;
    if (line !== '' && columns + 1 + wordColumns > width) {
      lines.push(line);
      line = word;
      columns = wordColumns;
    } else {
      columns += wordColumns + (line === '' ? 0 : 1);
      line = line === '' ? word : `${line} ${word}`;
    }
  }
  return [...lines, line];
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

/** Formats a size in binary units, such as `1.5 MiB`. */
export function bytesInUnits(bytes: number): string {
  let amount = bytes;
  let unit = 0;
  while (amount >= 1024 && unit < UNITS.length - 1) {
    amount /= 1024;
    unit++;
  }
  return `${unit === 0 ? Math.round(amount) : amount.toFixed(1)} ${UNITS[unit]}`;
}

/** Formats a number, or returns `sign` for `null`. */
export function numberOr(sign: string, value: number | bigint | null): string {
  return value === null ? sign : number(value);
}

/** Formats a copy's record count and the sealed length, if any: `13/20`. */
export function recordsOfSeal(records: bigint | null, length: bigint | null = null): string {
  return numberOr('?', records) + (length === null ? '' : `/${number(length)}`);
}

/** Formats a suffix such as ` (offsets 7 to 9)`. Empty if the offsets are unknown. */
export function offsetsNote({
  firstOffset: first,
  lastOffset: last,
}: Readonly<Record<'firstOffset' | 'lastOffset', bigint | null>>): string {
  return first === null || last === null ? '' : ` (${offsetsText({ first, last })})`;
}

/** Lists the first `most` names in a sentence: "a, b and 3 more". */
export function shortList(names: readonly string[], most: number): string {
  return sentenceList(firstOf(names, most, (rest) => `${rest} more`));
}

export function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}

/** A snapshot may merely omit these segments, so the text claims no more than that. */
export function leftoversText(segments: readonly string[]): string {
  return `Not in the metadata, and presumed expired: ${listOrCount(segments, 'segment')}.`;
}

const MAX_IGNORED_FILES = 3;

/** Reports saved copies, and the stray files that have no needed records. */
export function ignoredFilesRemarks(paths: readonly string[] = []): string[] {
  return paths.length > 0
    ? [`Found but not read as live data: ${shortList(paths, MAX_IGNORED_FILES)}.`]
    : [];
}

export function upperFirst(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
