/*
 * Salvages histories of the wide profile, twice each. TEST_FIRST_SEED and TEST_SEEDS select a batch, which prints its counts.
 * WIDE_SHOW=SEED,... prints those histories. WIDE_PLANS=failures|refusals|all selects the salvages that
 * are also planned and applied, besides every fifth seed. The default is `failures` in a batch, and otherwise `refusals`.
 *
 * The histories have expired ranges, wrong clocks, failovers, preallocated files, a lost volume and a second outage.
 * A salvage fails if a range can take no write, or if an acknowledged record is truncated, unlisted without being
 * saved, or hidden by a purge that the review does not list. A truncation is accepted only with one replica, and
 * only if the records are saved and counted.
 */
import { afterAll, expect, test } from 'vitest';
import { checkContract } from '../../helpers/raft-oracle/contract.js';
import { readDisks } from '../../helpers/raft-oracle/files.js';
import { Cluster } from '../../helpers/raft-oracle/trials.js';
import { describeTrial, summarize, Tally } from '../../helpers/raft-oracle/wide-report.js';
import { WideSimulation } from '../../helpers/raft-oracle/wide-simulation.js';
import { runTrial, type Plans } from '../../helpers/raft-oracle/wide-trials.js';
import { IS_BATCH, seeds } from '../../helpers/seeds.js';

const { WIDE_SHOW, WIDE_PLANS } = process.env;
/**
 * Histories without failovers that have a rare coincidence, such as a leftover beside a reused name. Each
 * outage is given as "LOSS in LOG_LENGTH: FINDINGS". If a length changes, the generator has changed and the
 * seed no longer has its coincidence. The three truncations are the accepted limit for one replica.
 */
const RARE: readonly [seed: number, outages: readonly string[]][] = [
  [211, ['entry in 34: reused', 'gaps in 45: reused, purge']],
  [214, ['entry in 8: no finding', 'gaps in 16: reused, early_purge, record hidden by a purge']],
  [268, ['gaps in 50: reused, unlisted', 'entry in 55: reused, early_purge']],
  [348, ['gaps in 61: reused, early_purge, rewound, shortened_purge', 'tail in 42: no finding']],
  [
    382,
    [
      'gaps in 37: reused, early_purge, record hidden by a purge',
      'entry in 52: reused, early_purge',
    ],
  ],
  [459, ['gaps in 7: no finding', 'old ra/ in 31: shortened_purge']],
  [491, ['entry in 63: reused', 'entry in 40: early_purge']],
  [512, ['entry in 15: rewound, shortened_purge', 'gaps in 19: reused, rewound']],
  [569, ['entry in 33: reused, early_purge, rewound', 'old ra/ in 25: no finding']],
  [581, ['entry in 16: reused', 'entry in 27: early_purge']],
  [586, ['gaps in 19: reused', 'everything in 39: no finding']],
  [624, ['old ra/ in 36: reused, unlisted, rewound', 'old ra/ in 37: unlisted']],
  [638, ['entry in 23: early_purge', 'gaps in 43: reused, unlisted']],
  [661, ['gaps in 25: binding', 'everything in 29: no finding']],
  [678, ['gaps in 31: reused, early_purge', 'gaps in 39: purge']],
  [699, ['entry in 21: early_purge', 'gaps in 43: reused, early_purge, shortened_purge']],
  [1180, ['gaps in 26: reused, unlisted', 'gaps in 29: no finding']],
  [1339, ['old ra/ in 30: reused', 'everything in 55: no finding']],
  [1386, ['entry in 13: reused', 'everything in 27: no finding']],
  [1388, ['gaps in 27: reused', 'tail in 44: no finding']],
  [1406, ['everything in 42: no finding', 'old ra/ in 18: reused, unlisted']],
  [1459, ['gaps in 11: reused', 'entry in 9: early_purge']],
  [10027, ['entry in 10: reused', 'old ra/ in 21: no finding']],
  [10235, ['entry in 27: reused, early_purge, unlisted', 'tail in 27: no finding']],
  [10613, ['entry in 18: no finding', 'entry in 43: reused']],
  [10779, ['entry in 56: reused, unlisted', 'old ra/ in 71: no finding']],
  [10786, ['entry in 10: no finding', 'gaps in 34: reused, unlisted, rewound']],
  [
    11180,
    [
      'gaps in 48: reused, unlisted, early_purge, rewound',
      'gaps in 54: early_purge, rewound, shortened_purge',
    ],
  ],
  [11303, ['gaps in 37: reused, early_purge', 'old ra/ in 57: no finding']],
  [20046, ['gaps in 45: refused']],
  [
    20340,
    [
      'entry in 30: early_purge, unlisted, rewound, shortened_purge',
      'old ra/ in 35: reused, rewound',
    ],
  ],
  [21378, ['everything in 19: no finding', 'old ra/ in 21: reused']],
  [21596, ['entry in 25: reused, purge', 'old ra/ in 39: reused, rewound, purge']],
  [21758, ['entry in 16: no finding', 'old ra/ in 23: reused']],
  [30751, ['old ra/ in 26: refused']],
  [41216, ['gaps in 22: unlisted', 'entry in 35: reused, early_purge, rewound, shortened_purge']],
  [41273, ['gaps in 40: unlisted, purge', 'entry in 44: unlisted, purge']],
  [41773, ['entry in 31: reused, rewound', 'gaps in 32: early_purge']],
  [50294, ['gaps in 47: reused, early_purge', 'gaps in 56: early_purge, rewound']],
  [50938, ['entry in 22: no finding', 'gaps in 54: reused, unlisted, record unlisted']],
  [60387, ['gaps in 38: no finding', 'everything in 48: refused']],
  [70709, ['entry in 37: rewound, shortened_purge', 'tail in 49: reused, rewound']],
  [81702, ['entry in 24: early_purge, unlisted', 'tail in 21: no finding']],
  [90347, ['tail in 39: reused', 'tail in 62: record truncated']],
  [90591, ['everything in 53: no finding', 'old ra/ in 45: shortened_purge, record truncated']],
  [90742, ['gaps in 21: no finding', 'old ra/ in 39: reused, rewound, shortened_purge, purge']],
  [91108, ['gaps in 30: unlisted', 'entry in 37: early_purge, unlisted']],
  [91386, ['old ra/ in 20: reused, purge', 'old ra/ in 50: no finding']],
  [731879, ['entry in 34: reused, early_purge', 'tail in 44: reused, record truncated']],
];
const SEEDS = WIDE_SHOW?.split(',').map(Number) ?? seeds(40);
const PLANS = (WIDE_PLANS ?? (IS_BATCH ? 'failures' : 'refusals')) as Plans;

const tally = new Tally();
afterAll(() => {
  if (IS_BATCH) process.stdout.write(`${String(tally)}\n`);
});

test.each(SEEDS)('both outages of history %i are salvaged', async (seed) => {
  const trial = await runTrial(seed, PLANS);
  tally.add(trial);
  if (WIDE_SHOW) process.stdout.write(`${describeTrial(trial)}\n\n`);
  expect(trial.outages.flatMap(({ violations }) => violations)).toEqual([]);
});

test.skipIf(IS_BATCH || WIDE_SHOW).each(RARE)(
  'history %i has the outages %j',
  async (seed, expected) => {
    const { outages } = await runTrial(seed, PLANS, { hasFailovers: false });
    expect(outages.flatMap(({ violations }) => violations)).toEqual([]);
    expect(outages.map(summarize)).toEqual(expected);
  },
);

test.skipIf(IS_BATCH || WIDE_SHOW).each([
  ['a refused commit hides no position from before a new beginning', 64_000_171],
  ['a split that was refused before the first gap voids no purge', 64_000_212],
])('%s', async (_, seed) => {
  const { outages } = await runTrial(seed, PLANS);
  expect(outages.map(({ outcome }) => outcome.kind)).toEqual(['rewritten', 'rewritten']);
  expect(outages.flatMap(({ violations }) => violations)).toEqual([]);
});

test.skipIf(IS_BATCH || WIDE_SHOW)(
  'no consumer skips a record of a topic with 6 key bits whose creation is lost',
  async () => {
    const { outages } = await runTrial(406, PLANS);
    expect(outages.flatMap(({ violations }) => violations)).toEqual([]);
    expect(outages.map(summarize)).toEqual(['gaps in 26: no finding', 'old ra/ in 29: no finding']);
  },
);

test.skipIf(IS_BATCH || WIDE_SHOW).each([
  ['a successor on both replicas', 'rewritten', 53001186],
  ['a successor on both replicas, after an expired empty segment', 'rewritten', 53000386],
  ['a lost volume, and a later segment on both replicas', 'rewritten', 53001666],
  ['a lost volume, and a successor that may be an orphan', 'refused', 53000968],
  ['a lost volume, and a successor that is an orphan', 'refused', 1316],
])('if an empty seal would cut the only copy, the log with %s is %s', async (_, kind, seed) => {
  const { outages } = await runTrial(seed, 'all');
  expect(outages.flatMap(({ violations }) => violations)).toEqual([]);
  expect(outages[0]?.outcome.kind).toBe(kind);
});

test.skipIf(IS_BATCH || WIDE_SHOW)(
  'a purged segment has only its records beyond the purge saved and counted',
  async () => {
    const { outages } = await runTrial(54001969, PLANS);
    expect(outages.flatMap(({ violations }) => violations)).toEqual([]);
    const { outcome } = outages[1] ?? {};
    if (outcome?.kind !== 'rewritten') throw new Error('the second outage was not salvaged');
    for (const records of [outcome.saved, outcome.counted])
      expect([...records].filter((id) => id.startsWith('audit-'))).toEqual(['audit-r0-s0@5']);
  },
);

test.skipIf(IS_BATCH || WIDE_SHOW)(
  'a log whose only loss is a torn write in the WAL is kept',
  async () => {
    const { outages } = await runTrial(54000565, PLANS);
    expect(outages.flatMap(({ violations }) => violations)).toEqual([]);
    expect(outages[1]?.outcome.kind).toBe('kept');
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
      checkContract({
        ...recovery,
        isRewritten: false,
        findings: [],
        saved: new Set(),
        counted: new Set(),
      }),
    ).toEqual([]);
    const ids = (records: readonly { id: string }[]) => records.map(({ id }) => id).sort();
    expect(ids(oracle.acknowledged)).toEqual(ids(simulation.retained));
  }
});
