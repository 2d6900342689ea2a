/* TEST_SEEDS and TEST_FIRST_SEED select the cases of the randomized tests. */
import { select } from './selection.js';

const { TEST_SEEDS, TEST_FIRST_SEED } = process.env;

/** Whether the caller chose the number of seeds. Some tests then skip their fixed cases and print counts. */
export const IS_BATCH = TEST_SEEDS !== undefined;
export const HAS_CHOSEN_SEEDS = IS_BATCH || TEST_FIRST_SEED !== undefined;
export const FIRST_SEED = Number(TEST_FIRST_SEED ?? 1);

export function seedCount(usual: number): number {
  return Number(TEST_SEEDS ?? usual);
}

export function seeds(usualCount: number, usualFirst = 1): number[] {
  const first = Number(TEST_FIRST_SEED ?? usualFirst);
  return Array.from({ length: seedCount(usualCount) }, (_, n) => first + n);
}

/**
 * Like `seeds`, but the default run has only the `distinct` ones, which together reach the same branches of `src`.
 * Seeds that the caller chose all run.
 */
export function distinctSeeds(fullCount: number, distinct: readonly number[]): number[] {
  return select(seeds(fullCount), (seed) => HAS_CHOSEN_SEEDS || distinct.includes(seed));
}
