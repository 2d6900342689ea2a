/* Reads the times of a segment in a snapshot, which a person may have typed. */
import { LosslessNumber } from 'lossless-json';
import { epochMsOfDate, parseIsoTime } from '../basics/timestamp.js';
import { decimalValueOf } from '../json/json-number.js';

export type SealTime =
  | { readonly kind: 'exact' | 'latest'; readonly epochMs: bigint }
  | { readonly kind: 'absent' | 'unreadable' };

/**
 * A time in milliseconds has 13 digits until the year 2286. A longer number is in microseconds, or is a date such
 * as 20260225061320. It would put the seal after every record, and so disable the check in silence.
 */
const END_MS = 10n ** 13n;
const HOUR_MS = 3_600_000n;
const DAY_MS = 24n * HOUR_MS;
/** The last time zone is UTC-12. */
const MAX_ZONE_LAG_MS = 12n * HOUR_MS;

/**
 * Accepts milliseconds in any spelling of a JSON number, also in quotes, or a date as the console shows it. A fraction
 * of a millisecond rounds up. Returns `null` for any other value.
 */
export function exactTimeOf(value: unknown): bigint | null {
  // The server's own spelling needs no parsing, and a snapshot can have a million times.
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return BigInt(value);

  const text = isSpelledOut(value) ? value.toString() : '';
  const decimal = decimalValueOf(text);
  if (!decimal) return epochMsOfDate(value);
  return decimal.hasFraction ? decimal.whole + 1n : decimal.whole;
}

function isSpelledOut(value: unknown): value is string | number | bigint | LosslessNumber {
  return ['string', 'number', 'bigint'].includes(typeof value) || value instanceof LosslessNumber;
}

/**
 * A date without a zone counts as the latest instant that it can mean. Example: an operator in Honolulu types
 * 18:04 for a seal at 04:04 UTC on the next day. Read as UTC, that true seal would predate its records, and be
 * refused. Ignored, it would no longer protect the records that reuse the name months later.
 */
export function sealTimeOf(value: unknown): SealTime {
  if (value === null || value === undefined) return { kind: 'absent' };
  const exact = exactTimeOf(value);
  if (exact !== null)
    return exact < END_MS ? { kind: 'exact', epochMs: exact } : { kind: 'unreadable' };
  if (typeof value !== 'string') return { kind: 'unreadable' };
  const text = value.replace(/ UTC$/i, '');
  const time = parseIsoTime(text);
  if (!time || time.hasZone || time.epochMs < 0n) return { kind: 'unreadable' };
  const margin = (text === value ? MAX_ZONE_LAG_MS : 0n) + (text.includes(':') ? 0n : DAY_MS);
  return { kind: margin === 0n ? 'exact' : 'latest', epochMs: time.epochMs + margin };
}
