/** Strings carry integers that are too large for a JSON number. */
type IntegerLike = number | bigint | string;

type Offsets = Readonly<Record<'first' | 'last', IntegerLike>>;

/** Adds thousands separators: `1,048,576`. Avoids Intl, which takes 13 ms to initialize. */
export function number(value: IntegerLike): string {
  const digits = value.toString();
  return digits.length < 4 ? digits : digits.replace(/\B(?=(\d{3})+$)/g, ',');
}

/** A number and its noun: `1 record`, `3 records`. */
export function count(value: IntegerLike, noun: string, plural = `${noun}s`): string {
  return `${number(value)} ${BigInt(value) === 1n ? noun : plural}`;
}

/** `offset 7`, `offsets 7 to 9`. */
export function offsetsText({ first, last }: Offsets): string {
  return BigInt(first) === BigInt(last) ? `offset ${first}` : `offsets ${first} to ${last}`;
}

/** Joins parts as `a, b and c`. */
export function sentenceList(parts: readonly string[]): string {
  if (parts.length <= 2) return parts.join(' and ');
  return `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
}

/** Maximum ranges listed in text output. JSON output includes all of them. */
export const MAX_LISTED_RANGES = 3;

export function offsetRangesText(ranges: readonly Offsets[]): string {
  const more = ranges.length > MAX_LISTED_RANGES ? ['more'] : [];
  return sentenceList([...ranges.slice(0, MAX_LISTED_RANGES).map(offsetsText), ...more]);
}

/** Returns the first `most` texts, plus a note with the number omitted. */
export function firstOf(
  texts: readonly string[],
  most: number,
  restText: (rest: number) => string,
): string[] {
  return texts.length > most
    ? [...texts.slice(0, most), restText(texts.length - most)]
    : [...texts];
}

const MAX_LISTED_NAMES = 3;

/** Lists a few names, or gives only their number: "4 segments". */
export function listOrCount(names: readonly string[], noun: string): string {
  return names.length > MAX_LISTED_NAMES ? count(names.length, noun) : sentenceList(names);
}

const SHOWN_NAMES = 5;

/** Lists a few names within a sentence. */
export function namesText(names: readonly string[]): string {
  return sentenceList(firstOf(names, SHOWN_NAMES, (rest) => `${number(rest)} more (see --json)`));
}
