import { LosslessNumber, parse, type DuplicateKeyInfo } from 'lossless-json';
import { InvalidInputError } from '../errors.js';
import { QUOTE } from './json-bytes.js';

/** Numbers parsed as integers. Negative zero, fractions and exponents are preserved as text. */
const WHOLE_NUMBER = /^(0|-?[1-9]\d{0,19})$/;
/**
 * Matches numbers whose value or notation `JSON.parse` would lose. A false match inside a string
 * only selects the slower parser. The colon must follow a key, or every time such as `10:15:30.123` would match.
 */
const NEEDS_LOSSLESS = /(?:^|"\s*:|[,[])\s*(?:-?\d{16}|-?\d+[.eE]|-0)/;

/** Replaces the values of a key that repeats with different values. Only reading it is an error. */
export class DuplicateKey {
  readonly error: () => InvalidInputError;

  constructor(error: () => InvalidInputError) {
    this.error = error;
  }
}

/**
 * Parses JSON. Integers of up to 20 digits become an exact `number` or `bigint`; other numbers
 * become `LosslessNumber`. Conflicting values of a key become a `DuplicateKey`. Uses `JSON.parse`
 * whenever that is lossless, because it is ten times as fast and needs less memory.
 * @param source the document's name, for error messages.
 * @param linesBefore counts the lines that precede `text` in the document. Called only for an error.
 * @throws {InvalidInputError} with the line number of a syntax error.
 */
export function parseJsonText(source: string, text: string, linesBefore = () => 0): unknown {
  // Invalid JSON is parsed a second time to locate the error.
  return parsePlainJson(text) ?? parseExactly(source, text, linesBefore);
}

/**
 * Fast path using `JSON.parse`. Returns `undefined` on a syntax error, possible precision loss or
 * a possible duplicate key.
 */
export function parsePlainJson(text: string): unknown {
  if (NEEDS_LOSSLESS.test(text)) return undefined;
  try {
    const value: unknown = JSON.parse(text);
    return countKeys(value) === maxKeysIn(text) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Counts the colons that follow a quote or white space. Every key has one, and few strings do. */
function maxKeysIn(text: string): number {
  let keys = 0;
  for (let at = text.indexOf(':'); at >= 0; at = text.indexOf(':', at + 1)) {
    if (text.charCodeAt(at - 1) <= QUOTE) keys++;
  }
  return keys;
}

function countKeys(root: unknown): number {
  let keys = 0;
  const pending = [root];
  for (let value = pending.pop(); value !== undefined; value = pending.pop()) {
    if (typeof value !== 'object' || value === null) continue;
    const members: unknown[] = Array.isArray(value) ? value : Object.values(value);
    if (members !== value) keys += members.length;
    for (const member of members) if (typeof member === 'object') pending.push(member);
  }
  return keys;
}

function parseExactly(source: string, text: string, linesBefore: () => number): unknown {
  // The parser calls this only if the values differ.
  const onDuplicateKey = ({ key, position }: DuplicateKeyInfo): DuplicateKey =>
    new DuplicateKey(() => {
      const line = linesBefore() + text.slice(0, position).split('\n').length;
      return new InvalidInputError(
        `${source}: expected unique keys, found a duplicate ${JSON.stringify(key)} on line ${line} with a different value: keep only one`,
      );
    });
  try {
    return parse(text, undefined, { parseNumber, onDuplicateKey });
  } catch (error) {
    if (error instanceof SyntaxError) {
      const position = Number(/ at position (\d+)$/.exec(error.message)?.[1] ?? text.length);
      const fault =
        text.trim() === ''
          ? 'found empty input'
          : describeFault(text, position, linesBefore(), error.message);
      throw new InvalidInputError(`${source}: expected JSON, ${fault}`);
    }
    if (error instanceof RangeError) {
      throw new InvalidInputError(`${source}: expected JSON, found values nested too deeply`);
    }
    throw error;
  }
}

function parseNumber(digits: string): bigint | LosslessNumber {
  return WHOLE_NUMBER.test(digits) ? BigInt(digits) : new LosslessNumber(digits);
}

/* Explains syntax errors in hand-written JSON, with a line number and a suggested fix. */

const SHOWN_CHARACTERS = 24;
/** Literals from other languages and their JSON equivalents. */
const OTHER_WORDS: Readonly<Record<string, string>> = {
  True: 'true',
  False: 'false',
  None: 'null',
  nil: 'null',
  undefined: 'null',
  NaN: 'null',
};

/** The context of a syntax error. */
interface Fault {
  /** Text before the error. */
  readonly before: string;
  /** Excerpt that starts at the error. */
  readonly found: string;
  /** The parser's message. */
  readonly reason: string;
}

const ADVICE: readonly ((fault: Fault) => string | null)[] = [
  ({ found }) => (/^["']?[“”„‟‘’']/.test(found) ? 'use straight double quotes (")' : null),
  ({ found }) =>
    /^(\/\/|\/\*|#)/.test(found) ? 'remove the comment (JSON does not allow comments)' : null,
  ({ found, before }) =>
    /^[\]}]/.test(found) && /,\s*$/.test(before) ? 'remove the trailing comma' : null,
  ({ found }) => {
    const word = found.replace(/\W.*/s, '');
    return Object.hasOwn(OTHER_WORDS, word) ? `write ${OTHER_WORDS[word]}` : null;
  },
  ({ found, reason }) =>
    reason.startsWith('Quoted object key') && /^\w/.test(found)
      ? 'put the key in double quotes'
      : null,
  ({ reason }) => (reason.startsWith('Comma') ? 'add a comma before it' : null),
  ({ reason }) => (reason.startsWith('Colon') ? 'add a colon before it' : null),
  ({ reason }) => (reason.startsWith('Invalid escape') ? 'write \\\\ for one backslash' : null),
  ({ found, reason }) =>
    reason.startsWith('Invalid character') && /^[\r\n]/.test(found)
      ? 'close the string with " before the end of the line'
      : null,
  ({ found, before }) =>
    found.startsWith('<') && before.trim() === '' ? 'this is a web page or XML' : null,
  ({ found, before }) =>
    found.startsWith('HTTP/') && before.trim() === ''
      ? 'remove the HTTP response headers (run curl without -i)'
      : null,
];

/** The error for text that follows the JSON values of a document. `text` starts at the fault. */
export function strayTextError(
  source: string,
  text: string,
  linesBefore: number,
): InvalidInputError {
  return new InvalidInputError(`${source}: expected JSON, ${describeFault(text, 0, linesBefore)}`);
}

/**
 * Describes what was found, on which line, and how to fix it.
 * @param linesBefore number of lines that precede `text` in the document.
 * @param reason the parser's message.
 */
function describeFault(text: string, position: number, linesBefore: number, reason = ''): string {
  const front = text.slice(0, position);
  const line = linesBefore + front.split('\n').length;
  if (position >= text.length) {
    return `found the end of the input on line ${line}: check whether it is truncated`;
  }
  // The rest of a URL may be a password, whose `@` is beyond the excerpt.
  const excerpt = text.slice(position, position + SHOWN_CHARACTERS).replace(/(?<=:\/\/).+/s, '…');
  const fault = { before: front.slice(-SHOWN_CHARACTERS), found: excerpt, reason };
  const advice = ADVICE.map((advise) => advise(fault)).find((one) => one !== null);
  const quotation = JSON.stringify(/^[^\r\n]+/.exec(excerpt)?.[0] ?? excerpt.slice(0, 1)).slice(
    1,
    -1,
  );
  return `found '${quotation.replaceAll('\\"', '"')}' on line ${line}${advice === undefined ? '' : `: ${advice}`}`;
}
