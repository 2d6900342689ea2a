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
