const SHARE = 10;

/** All cases in the slow tier, and every tenth in the quick tier. For `*.sweep.test.ts` files. */
export function casesOfTier<T>(cases: readonly T[]): T[] {
  if (process.env['TEST_TIER'] === 'slow') return [...cases];
  // The position moves within each group of ten, so that it does not always hit the same variant.
  return cases.filter((_, at) => at % SHARE === Math.floor(at / SHARE) % SHARE);
}
