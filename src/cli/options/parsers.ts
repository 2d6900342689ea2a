import { InvalidArgumentError } from 'commander';
import { MAX_U64 } from '../../basics/bigints.js';
import { isRelease } from '../../format/server-rules.js';
import type { SegmentOffsetRange } from '../../basics/offset-ranges.js';
import type { HistoryChoice } from '../../policy/advice/plan/plan.js';
import { parseIsoTime } from '../../basics/timestamp.js';

const BYTE_UNITS: Readonly<Record<string, number>> = {
  '': 1,
  B: 1,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
};
const SECOND_UNITS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86400 };

/** Parses a size such as `50MiB`, in bytes. */
export function parseBytes(min: number): (text: string) => number {
  const message = `Expected a size such as 50MiB (B, KiB, MiB, GiB or TiB), ${min} bytes or more.`;
  return (text) => parse(text, BYTE_UNITS, min, message);
}

/** Parses a time such as `30m`, in seconds. */
export function parseSeconds(text: string): number {
  return parse(text, SECOND_UNITS, 1, 'Expected a time such as 90s, 30m, 12h or 30d.');
}

function parse(
  text: string,
  units: Readonly<Record<string, number>>,
  min: number,
  message: string,
): number {
  const name = text.replace(/^\d+/, '');
  const unit = Object.hasOwn(units, name) ? units[name] : undefined;
  const amount = unit === undefined ? NaN : Number.parseInt(text, 10) * unit;
  if (!Number.isSafeInteger(amount) || amount < min) throw new InvalidArgumentError(message);
  return amount;
}

/** Returns an integer parser that accepts only digits, rejecting `1e3`, `0x10` and `-1`. */
export function integerParser(
  min: number,
  max = Number.MAX_SAFE_INTEGER,
): (text: string) => number {
  return (text) => {
    const number = Number(text);
    if (!/^\d+$/.test(text) || number < min || number > max) {
      const limit = max === Number.MAX_SAFE_INTEGER ? '2^53-1' : max;
      throw new InvalidArgumentError(`Expected a whole number from ${min} to ${limit}.`);
    }
    return number;
  };
}

/** Parses an unsigned 64-bit offset. */
export function parseOffset(text: string): bigint {
  const offset = /^\d{1,20}$/.test(text) ? BigInt(text) : null;
  if (offset === null || offset > MAX_U64) {
    throw new InvalidArgumentError('Expected a whole number from 0 to 2^64-1.');
  }
  return offset;
}

/** The years 2000 to 2100, in epoch milliseconds. */
const PLAUSIBLE_MS = { from: 946_684_800_000n, to: 4_133_980_800_000n };
/** From `YYYY` to `YYYYMMDDHHMMSS`. */
const COMPACT_DATE =
  /^20\d\d((0[1-9]|1[0-2])((0[1-9]|[12]\d|3[01])(([01]\d|2[0-3])([0-5]\d){0,2})?)?)?$/;

/** Numbers of other lengths are always milliseconds: scripts use them as open bounds. */
const AMBIGUOUS_LENGTH = /^(20\d\d(\d\d){0,2}|\d{10}|\d{12}|\d{14}|\d{16}|\d{19})$/;

/** Whether a number is a plausible date in another unit or notation, but not in milliseconds. */
function suggestsOtherUnit(digits: string): boolean {
  if (!AMBIGUOUS_LENGTH.test(digits)) return false;
  const isPlausible = (ms: bigint): boolean => ms >= PLAUSIBLE_MS.from && ms < PLAUSIBLE_MS.to;
  const number = BigInt(digits);
  const inOtherUnits = [number * 1000n, number / 1000n, number / 1_000_000n];
  return !isPlausible(number) && (COMPACT_DATE.test(digits) || inOtherUnits.some(isPlausible));
}

/** Parses ISO 8601 or an epoch time, in epoch milliseconds. A time without a zone is UTC. */
export function parseTime(text: string): bigint {
  const [, digits, unit] = /^(\d+)(m?s)?$/.exec(text) ?? [];
  if (digits !== undefined && (unit !== undefined || !suggestsOtherUnit(digits)))
    return BigInt(digits) * (unit === 's' ? 1000n : 1n);
  const time = parseIsoTime(text);
  if (time === null) {
    throw new InvalidArgumentError(
      digits === undefined
        ? 'Expected ISO 8601, such as 2026-01-31T09:30:00Z, or epoch milliseconds.'
        : `Expected ISO 8601, such as 2026-01-31T09:30:00Z, or an epoch time with its unit: ${digits}s or ${digits}ms.`,
    );
  }
  return time.epochMs;
}

export function parseSegmentRange(text: string): SegmentOffsetRange {
  const [, segment, first, last] = /^([^/]+):(\d+)-(\d+)$/.exec(text) ?? [];
  if (!segment || !first || !last || BigInt(first) > BigInt(last))
    throw new InvalidArgumentError('Expected a segment and offsets, such as orders-r0-s4:100-199.');
  return { segment, first: parseOffset(first), last: parseOffset(last) };
}

export function parseRelease(text: string): string {
  if (!isRelease(text)) throw new InvalidArgumentError('Expected a release such as 0.30.');
  return text;
}

/** Parses `SEGMENT=NODE`. */
export function parseHistoryChoice(text: string): HistoryChoice {
  const [, segment, node] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  if (segment === undefined || node === undefined)
    throw new InvalidArgumentError('Expected SEGMENT=NODE, such as orders-r0-s4=malachi@n1.');
  return { segment, node };
}
