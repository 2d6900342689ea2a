/* Reads the spellings of a number that a tool with floating-point numbers writes, such as `30.0` and `1.5e+06`. */

const NUMBER = /^(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;
/** No number of this program has more digits. The limit also keeps `1e999999999` cheap. */
const MAX_DIGITS = 20;

export interface DecimalValue {
  /** The value without its fraction. */
  readonly whole: bigint;
  readonly hasFraction: boolean;
}

/** Evaluates a number exactly. Returns `null` for other text, a negative number or a number of over 20 digits. */
export function decimalValueOf(text: string): DecimalValue | null {
  const match = NUMBER.exec(text);
  if (!match) return null;

  const [integer = '', fraction = '', exponent = '0'] = match.slice(1);
  const digits = (integer + fraction).replace(/^0+/, '');
  if (digits === '') return { whole: 0n, hasFraction: false };

  const wholeDigits = Math.max(0, digits.length - fraction.length + Number(exponent));
  if (wholeDigits > MAX_DIGITS) return null;
  return {
    whole: BigInt(digits.slice(0, wholeDigits).padEnd(wholeDigits, '0')),
    hasFraction: /[1-9]/.test(digits.slice(wholeDigits)),
  };
}
