/**
 * Milliseconds since some moment, which only ever go forward. `performance.now()` tells the same, but the first use of
 * `performance` makes Node load a module that takes longer than the start of most commands.
 */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
