const SAMPLES = 3;
const { TEST_SAMPLE, TEST_TIER } = process.env;

/**
 * One of three samples of a table. Together they contain each case once.
 *
 * @param sample "1", "2" or "3".
 */
export function sampleOf<T>(cases: readonly T[], sample: string): T[] {
  if (!/^[123]$/.test(sample)) throw new Error(`TEST_SAMPLE: expected 1, 2 or 3, found ${sample}`);
  // The position moves within each group of three, so that a sample does not always hit the same variant.
  return cases.filter((_, at) => (at + Math.floor(at / SAMPLES)) % SAMPLES === Number(sample) - 1);
}

/**
 * All cases, unless TEST_SAMPLE selects a third of them in the slow tier. Use it for large tables of seeds or
 * combinations, and never for recorded outages, released formats or the lists of seeds that once failed.
 */
export function sampled<T>(cases: readonly T[]): T[] {
  return TEST_SAMPLE && TEST_TIER === 'slow' ? sampleOf(cases, TEST_SAMPLE) : [...cases];
}
