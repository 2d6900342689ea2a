/**
 * A monotonic clock in milliseconds. Avoids `performance.now()`, whose module takes longer to load
 * than most commands take to start.
 */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
