const SHARE = 20;

/**
 * Every twentieth case in the quick tier, and all cases in the slow tier. With `SKIP_QUICK_CASES`, the
 * slow tier runs only the cases that the quick tier omits. For `*.sweep.test.ts` files.
 */
export function casesOfTier<T>(cases: readonly T[]): T[] {
  // The position moves within each group, so that it does not always hit the same variant.
  const isQuick = (at: number): boolean => at % SHARE === Math.floor(at / SHARE) % SHARE;
  if (process.env['TEST_TIER'] !== 'slow') return cases.filter((_, at) => isQuick(at));
  return cases.filter((_, at) => !process.env['SKIP_QUICK_CASES'] || !isQuick(at));
}
