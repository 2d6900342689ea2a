/** Start of the year 10000, which RFC 3339's four-digit years cannot represent. */
const END_MS = 253_402_300_800_000n;

/** Caches the last formatted second, which consecutive records usually share. */
let lastSecond = 0;
let textOfSecond = '1970-01-01T00:00:00.';

/** Formats a time as RFC 3339 in UTC with milliseconds. Returns `null` after the year 9999. */
export function rfc3339(epochMs: bigint): string | null {
  if (epochMs >= END_MS) return null;
  const time = Number(epochMs);
  const second = Math.floor(time / 1000);
  if (second !== lastSecond) {
    lastSecond = second;
    textOfSecond = new Date(second * 1000).toISOString().slice(0, -4);
  }
  const ms = time - second * 1000;
  return `${textOfSecond}${ms < 10 ? '00' : ms < 100 ? '0' : ''}${ms}Z`;
}

/** Formats a time as `2026-01-01 12:00:00 UTC`. */
export function utc(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

const ISO_TIME =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(?:[.,](\d+))?)?(Z|([+-]\d\d)(?::?(\d\d))?)?)?$/i;

export interface IsoTime {
  readonly epochMs: bigint;
  /** Without a zone, the time was read as UTC. */
  readonly hasZone: boolean;
}

/**
 * Parses ISO 8601, and returns `null` for any other text. Fractions of a millisecond round up, which
 * keeps both `>=` and `<` comparisons exact.
 */
export function parseIsoTime(text: string): IsoTime | null {
  const match = ISO_TIME.exec(text);
  if (!match) return null;
  const [date, time = '00:00', seconds = ':00', fraction = ''] = match.slice(1);
  const [zone, hours = '+00', minutes = '00'] = match.slice(5);
  const ms = Date.parse(`${date}T${time}${seconds}${hours}:${minutes}`);
  // Date.parse accepts days such as February 30 and moves them into the next month.
  if (Number.isNaN(ms) || new Date(`${date}T00:00Z`).toISOString().slice(0, 10) !== date)
    return null;
  const roundUp = /[1-9]/.test(fraction.slice(3)) ? 1 : 0;
  const epochMs = BigInt(ms + Number(fraction.slice(0, 3).padEnd(3, '0')) + roundUp);
  return { epochMs, hasZone: zone !== undefined };
}

/** Converts a JSON value without guessing. Returns `null` unless it is an ISO 8601 time with a zone, from 1970 on. */
export function epochMsOfDate(value: unknown): bigint | null {
  const time = typeof value === 'string' ? parseIsoTime(value) : null;
  return time?.hasZone && time.epochMs >= 0n ? time.epochMs : null;
}
