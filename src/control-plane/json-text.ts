import { LosslessNumber, parse } from 'lossless-json';
import { InvalidInputError } from '../errors.js';
import { describeFault } from './json-fault.js';

/** Numbers parsed as integers. Negative zero, fractions and exponents are preserved as text. */
const WHOLE_NUMBER = /^(0|-?[1-9]\d{0,19})$/;
/**
 * Matches numbers whose value or notation `JSON.parse` would lose. A false match inside a string
 * only selects the slower parser.
 */
const NEEDS_LOSSLESS = /(?:^|[:,[])\s*(?:-?\d{16}|-?\d+[.eE]|-0)/;

type OnDuplicateKey = (duplicate: { key: string; position: number; newValue: unknown }) => unknown;

/**
 * Parses JSON. Integers of up to 20 digits become an exact `number` or `bigint`; other numbers
 * become `LosslessNumber`. The last duplicate key wins. Uses `JSON.parse` whenever that is
 * lossless, because it is ten times as fast and needs less memory.
 * @param source the document's name, for error messages.
 * @param linesBefore number of lines that precede `text` in the document.
 * @throws {InvalidInputError} with the line number of a syntax error.
 */
export function parseJsonText(source: string, text: string, linesBefore = 0): unknown {
  // Invalid JSON is parsed a second time to locate the error.
  return (
    parsePlainJson(text) ?? parseExactly(source, text, linesBefore, ({ newValue }) => newValue)
  );
}

/**
 * Fast path using `JSON.parse`. Returns `undefined` on a syntax error or possible precision loss.
 */
export function parsePlainJson(text: string): unknown {
  if (NEEDS_LOSSLESS.test(text)) return undefined;
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

/**
 * Rejects duplicate keys, which are a mistake in hand-written files.
 * @throws {InvalidInputError} for the first duplicate.
 */
export function requireUniqueKeys(source: string, text: string): void {
  parseExactly(source, text, 0, ({ key, position }) => {
    const line = text.slice(0, position).split('\n').length;
    throw new InvalidInputError(
      `${source}: expected unique keys, found a duplicate ${JSON.stringify(key)} on line ${line}`,
    );
  });
}

function parseExactly(
  source: string,
  text: string,
  linesBefore: number,
  onDuplicateKey: OnDuplicateKey,
): unknown {
  try {
    return parse(text, undefined, { parseNumber, onDuplicateKey });
  } catch (error) {
    if (error instanceof SyntaxError) {
      const fault = describeFault(text, error.message, linesBefore);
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
