/** The first millisecond that RFC 3339, whose years have four digits, cannot write: year 10000. */
const END_MS = 253_402_300_800_000n;

/** Records of one second follow each other: the text of the last one, up to its seconds. */
let lastSecond = 0;
let textOfSecond = '1970-01-01T00:00:00.';

/** A time as RFC 3339 in UTC, with milliseconds; `null` if it lies past the year 9999. */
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

/** To the second, in UTC. */
export function utc(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
