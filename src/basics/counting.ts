/** A text is the digits of one that JSON cannot hold. */
type Whole = number | bigint | string;

type Offsets = Readonly<Record<'first' | 'last', Whole>>;

/** A whole number with its thousands set apart: `1,048,576`. (Intl takes 13 ms to start.) */
export function number(value: Whole): string {
  return value.toString().replace(/\B(?=(\d{3})+$)/g, ',');
}

/** A number and its noun: `1 record`, `3 records`. */
export function count(value: Whole, noun: string, plural = `${noun}s`): string {
  return `${number(value)} ${BigInt(value) === 1n ? noun : plural}`;
}

/** `offset 7`, `offsets 7 to 9`. */
export function offsetsText({ first, last }: Offsets): string {
  return BigInt(first) === BigInt(last) ? `offset ${first}` : `offsets ${first} to ${last}`;
}

/** Joins what there is of a list of parts: `a, b and c`. */
export function sentenceList(parts: readonly string[]): string {
  if (parts.length <= 2) return parts.join(' and ');
  return `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
}

/** Of a list so many are shown to a person; a program gets all. */
export const SHOWN_LOSSES = 3;

export function stretchesText(stretches: readonly Offsets[]): string {
  const more = stretches.length > SHOWN_LOSSES ? ['more'] : [];
  return sentenceList([...stretches.slice(0, SHOWN_LOSSES).map(offsetsText), ...more]);
}
