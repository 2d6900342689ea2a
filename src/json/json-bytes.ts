/*
 * Helpers for scanning JSON as bytes. In UTF-8, these bytes never occur in a multi-byte character.
 */

export const QUOTE = 0x22;
export const COMMA = 0x2c;
export const COLON = 0x3a;
export const OPEN_BRACKET = 0x5b;
export const CLOSE_BRACKET = 0x5d;
export const OPEN_BRACE = 0x7b;
export const CLOSE_BRACE = 0x7d;
const BACKSLASH = 0x5c;

/**
 * Returns the position of a string's closing quote. If the string continues in the next chunk,
 * returns `text.length` plus the position at which to resume there.
 * @param from a position inside the string.
 */
export function endOfString(text: Uint8Array, from: number): number {
  let at = from;
  while (at < text.length && text[at] !== QUOTE) at += text[at] === BACKSLASH ? 2 : 1;
  return at;
}
