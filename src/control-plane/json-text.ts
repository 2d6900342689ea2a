import { LosslessNumber, parse } from 'lossless-json';
import { InvalidInputError } from '../errors.js';
import { describeFault } from './json-fault.js';

/** Digits that are read as an integer. Others, with a sign of zero, a fraction or an exponent, are kept as text. */
const WHOLE_NUMBER = /^(0|-?[1-9]\d{0,19})$/;
/**
 * Numbers that a double would change, or whose spelling it would lose. Matches inside a string, too: that
 * only costs time.
 */
const NEEDS_LOSSLESS = /(?:^|[:,[])\s*(?:-?\d{16}|-?\d+[.eE]|-0)/;

type OnDuplicateKey = (duplicate: { key: string; position: number; newValue: unknown }) => unknown;

/**
 * The value of a JSON text, with every integer of up to 20 digits exact, as a `number` or a `bigint`; other
 * numbers are `LosslessNumber`s. Of a repeated key, the last counts. The built-in parser, ten times as fast
 * and lean, reads every text that it can read exactly.
 *
 * @param source the document's name, which starts every message about it.
 * @param linesBefore lines of the document in front of the text.
 * @throws {InvalidInputError} if the text is no JSON: one line, with the line of the fault.
 */
export function parseJsonText(source: string, text: string, linesBefore = 0): unknown {
  // What is no JSON is read once more, for an error with the position.
  return (
    parsePlainJson(text) ?? parseExactly(source, text, linesBefore, ({ newValue }) => newValue)
  );
}

/** The same by the built-in parser; `undefined` for a text that it cannot read, or would not read exactly. */
export function parsePlainJson(text: string): unknown {
  if (NEEDS_LOSSLESS.test(text)) return undefined;
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

/** For what people write: a key that stands twice is a slip. @throws {InvalidInputError} naming the first. */
export function requireSingleKeys(source: string, text: string): void {
  parseExactly(source, text, 0, ({ key, position }) => {
    const line = text.slice(0, position).split('\n').length;
    throw new InvalidInputError(
      `${source}: expected every key once, found ${JSON.stringify(key)} twice, on line ${line} again`,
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
