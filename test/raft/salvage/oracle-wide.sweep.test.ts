/*
 * Salvages histories of the wide profile, twice each. TEST_FIRST_SEED and TEST_SEEDS select a batch, which prints its counts.
 * WIDE_SHOW=SEED,... prints those histories. WIDE_PLANS=failures|refusals|all selects the salvages that
 * are also planned and applied. The default is `failures` in a batch, and otherwise `refusals`.
 */
import { afterAll, expect, test } from 'vitest';
import { checkContract } from '../../helpers/raft-oracle/contract.js';
import { readDisks } from '../../helpers/raft-oracle/files.js';
import { Cluster } from '../../helpers/raft-oracle/trials.js';
import { WideSimulation } from '../../helpers/raft-oracle/wide-simulation.js';
import { Tally, describeTrial } from '../../helpers/raft-oracle/wide-report.js';
import { runTrial, type Plans } from '../../helpers/raft-oracle/wide-trials.js';
import { casesOfTier } from '../../helpers/tier.js';
import { IS_BATCH, seeds } from '../../helpers/seeds.js';

const { WIDE_SHOW, WIDE_PLANS } = process.env;
/** Histories with a rare coincidence, such as a leftover directory beside a reused name. */
const RARE = [
  586, 20340, 21596, 211, 214, 268, 348, 382, 459, 491, 512, 569, 581, 624, 638, 661, 678, 699,
  1180, 1339, 1386, 1388, 1406, 1459, 10027, 10235, 10613, 10779, 10786, 11180, 11303, 20046, 21378,
  21758, 30751, 41216, 41273, 41773, 50294, 50938, 60387, 70709, 81702, 90742, 91108, 91386,
];
const SEEDS = WIDE_SHOW?.split(',').map(Number) ?? seeds(40);
const PLANS = (WIDE_PLANS ?? (IS_BATCH ? 'failures' : 'refusals')) as Plans;

const tally = new Tally();
afterAll(() => {
  if (IS_BATCH) process.stdout.write(`${String(tally)}\n`);
});

test.each(IS_BATCH || WIDE_SHOW ? SEEDS : casesOfTier([...SEEDS, ...RARE]))(
  'both outages of history %i are salvaged',
  async (seed) => {
    const trial = await runTrial(seed, PLANS);
    tally.add(trial);
    if (WIDE_SHOW) process.stdout.write(`${describeTrial(trial)}\n\n`);
    expect(trial.outages.flatMap(({ violations }) => violations)).toEqual([]);
  },
);

test.runIf(IS_BATCH)('at most 2% of the batch are refused', () => {
  expect(tally.count('refused')).toBeLessThanOrEqual(0.02 * SEEDS.length);
});

test.skipIf(IS_BATCH || WIDE_SHOW)('the oracle accepts a history without a loss', () => {
  for (const seed of SEEDS) {
    const simulation = new WideSimulation(seed);
    const { log, oracle, roots } = Cluster.simulated(simulation);
    const [disks, lost] = [readDisks(roots), new Set<number>()];
    const { faults } = oracle.judge(log, lost, 'strict');
    const recovery = { original: log, originalDisks: disks, lost, log, disks, faults };
    expect(
      checkContract({ ...recovery, isRewritten: false, findings: [], saved: new Set() }),
    ).toEqual([]);
    const ids = (records: readonly { id: string }[]) => records.map(({ id }) => id).sort();
    expect(ids(oracle.acknowledged)).toEqual(ids(simulation.retained));
  }
});
