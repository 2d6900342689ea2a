/*
 * The default run has each distinct case once. TEST_FULL=1, which `.ci/run --full` sets, adds the repetitions.
 *
 * Subject                             Default run                                     Full run
 * A change during a read              Just before and after each phase starts         Every file access
 * Real outages                        One of each kind                                All
 * Several parameters                  Each value, or each pair of values              Every combination
 * Tests that call `distinctSeeds`     The listed seeds                                The whole range
 * Subsets of unsynced names           One for each crash point, except in Raft plans  Six, and one in Raft plans
 * Agents, except in connection tests  In the command's process                        In their own processes
 */
export const IS_FULL = process.env['TEST_FULL'] === '1';

/** Returns the cases that `isDistinct` accepts, or all cases in a full run. */
export function select<T>(cases: readonly T[], isDistinct: (item: T, at: number) => boolean): T[] {
  return cases.filter((item, at) => IS_FULL || isDistinct(item, at));
}

/**
 * Divides the cases among the variants, and returns those of one variant. With the variants `local` and `remote`,
 * the first case runs locally, the second remotely, and so on. In a full run, every variant gets all cases.
 */
export function shareOf<T, V>(cases: readonly T[], variant: V, variants: readonly V[]): T[] {
  if (!variants.includes(variant)) throw new Error(`unknown variant: ${String(variant)}`);
  return select(cases, (_, at) => variants[at % variants.length] === variant);
}

/** Pairs each variant with the cases of its share. */
export function withVariants<T, V>(cases: readonly T[], variants: readonly V[]): [T, V][] {
  return variants.flatMap((variant) =>
    shareOf(cases, variant, variants).map((item): [T, V] => [item, variant]),
  );
}
