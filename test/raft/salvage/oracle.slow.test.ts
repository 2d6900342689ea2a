/*
 * Salvages real and simulated logs after a loss, and has an independent oracle judge the result.
 * TEST_SEEDS and TEST_FIRST_SEED select the simulations, which have ten cases each. SALVAGE_REAL=1 adds every real log.
 */
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import {
  REAL_LOGS,
  applyCase,
  casesOf,
  clusterOf,
  salvageCase,
  type Source,
} from '../../helpers/raft-oracle/cases.js';
import { commandOf } from '../../helpers/raft-oracle/machine.js';
import { Simulation } from '../../helpers/raft-oracle/simulation.js';
import { Cluster, type Outcome } from '../../helpers/raft-oracle/trials.js';
import { fixturePath } from '../../helpers/raft/real-volumes.js';
import { IS_BATCH, seeds } from '../../helpers/seeds.js';

const { SALVAGE_REAL } = process.env;
const SEEDS = seeds(20);
const USUAL_LOGS = IS_BATCH ? [] : ['golden-control/split-active', 'golden-control/retention'];
const SOURCES = [...SEEDS, ...(SALVAGE_REAL ? REAL_LOGS : USUAL_LOGS)];

const REGRESSIONS: readonly [title: string, seed: number, number: number][] = [
  ['a refused purge stays refused', 3, 2],
  ['a refused deletion of an active segment stays refused', 28, 2],
  ['a purge survives the loss of every election', 46, 6],
  ['a hold survives a lost creation that was repeated', 39, 1],
  ['a refused split is not taken for a lost merge', 20, 4],
  ['a split of an active segment stays refused', 250, 3],
  ['a split that precedes a segment of its range stays refused', 367, 5],
  ['a refused registration does not give the start of an empty segment', 279, 7],
  ['a split of an unproven active segment must fit the keys', 549, 3],
  ['an inferred merge does not let a refused deletion succeed', 637, 8],
  ['a refused successor does not make a retry begin the range again', 696, 0],
  ['a refused registration does not contradict the directory', 23, 3],
  ['a refused registration does not give the start of an expired segment', 27, 7],
  ['a repeated registration does not begin the range again', 41, 0],
  ['nor does one after a late seal', 189, 0],
  ['the WAL record after a corrupt one survives', 82, 2],
  ['a replica change in a lost tail is inferred', 1148, 4],
  ['a lost tail does not leave records on a node that is no replica', 1172, 3],
  ['a registration that precedes a surviving seal does not let a refused purge succeed', 1044, 8],
  ['a repeated registration does not hide a lost seal before a split', 1083, 8],
  ['a purge survives the lost split of its range before a refused merge', 1381, 5],
  ['a refused registration does not give the start of a deleted segment', 1536, 0],
  ['nor if the seal of that segment is lost too', 1557, 8],
  ['a hold does not hide a deletion that a later one proves', 1700, 5],
  ['a consumer does not skip the new records of a vanished topic', 1931, 6],
];

const counts = new Map<string, number>();
afterAll(() => {
  if (IS_BATCH) console.log(Object.fromEntries([...counts].sort()));
});

/** A refusal is right only if the key bits of a topic are lost, and are not the default. */
function check({ log }: Cluster, loss: readonly number[], outcome: Outcome, label: string): void {
  const notes = outcome.kind === 'refused' ? [outcome.reason] : new Set(outcome.notes);
  for (const key of [label, outcome.kind, ...notes]) counts.set(key, (counts.get(key) ?? 0) + 1);
  const message = `${label}, without ${loss.join()}`;
  if (outcome.kind !== 'refused') return expect.soft(outcome.faults, message).toEqual([]);
  const lacksBits = loss
    .map((index) => commandOf(itemAt(log, index - 1).bytes))
    .some(({ name, args }) => name === 'create_topic' && args[1] !== 8);
  const reason =
    lacksBits && 'no history of splits and merges was found that fits the keys of a topic';
  expect.soft(outcome.reason, message).toBe(reason);
}

const originOf = (source: Source, { roots }: Cluster): string =>
  typeof source === 'string' ? 'real' : `simulated on ${roots.size}`;

test.each(SOURCES)('every loss in %s is salvaged', async (source) => {
  const cluster = clusterOf(source);
  for (const one of casesOf(source, cluster)) {
    const inferred = await salvageCase(cluster, one);
    // The inference leaves a position beyond the last record to the plan's segment repairs.
    const isAhead = inferred.kind !== 'refused' && inferred.faults.join().includes('would skip');
    const outcome = isAhead ? await applyCase(clusterOf(source), one) : inferred;
    check(cluster, one.loss, outcome, `${originOf(source, cluster)}: ${one.kind}`);
  }
});

test.each(SOURCES.filter((_, at) => at % 3 === 0))('a plan recovers %s', async (source) => {
  const cluster = clusterOf(source);
  const cases = casesOf(source, cluster);
  const one = itemAt(cases, itemAt(cases, 0).seed % cases.length);
  check(cluster, one.loss, await applyCase(cluster, one), 'planned and applied');
});

test.each(REGRESSIONS)('%s', async (_, seed, number) => {
  const cluster = clusterOf(seed);
  const outcome = await salvageCase(cluster, itemAt(casesOf(seed, cluster), number));
  expect(outcome).toMatchObject({ kind: 'rewritten', faults: [] });
});

test('a hold survives the loss of every election', async () => {
  const cluster = clusterOf(8);
  const usual = itemAt(casesOf(8, cluster), 6);
  const elections = cluster.log.flatMap(({ bytes }, at) =>
    commandOf(bytes).name === 'noop' ? at + 1 : [],
  );
  const loss = [...new Set([...usual.loss, ...elections])];
  expect(await salvageCase(cluster, { ...usual, loss })).toMatchObject({
    kind: 'rewritten',
    faults: [],
  });
});

test('a plan pads an expired segment whose seal is lost, so that no consumer skips a record', async () => {
  const cluster = clusterOf(1931);
  const outcome = await applyCase(cluster, itemAt(casesOf(1931, cluster), 3));
  expect(outcome).toMatchObject({ faults: [], notes: ['the plan asks to pad a range'] });
});

describe('the oracle', () => {
  test.each([1, 2, 8, 20])('serves the records that simulation %i wrote, in order', (seed) => {
    const simulation = new Simulation(seed);
    const byKey = (records: readonly { id: string; key: string | null }[]) =>
      records
        .map(({ id, key }) => ({ id, stream: `${id.split('-')[0]} ${key}` }))
        .sort((a, b) => a.stream.localeCompare(b.stream));
    expect(byKey(Cluster.simulated(simulation).oracle.acknowledged)).toEqual(
      byKey(simulation.retained),
    );
  });

  test('replays a real log as the server did', () => {
    const name = 'golden-control/split-active';
    const { topics } = JSON.parse(readFileSync(fixturePath(`${name}/expected.json`), 'utf8')) as {
      topics: { ranges: { segments: { start_offset: number; length: number | null }[] }[] }[];
    };
    const replayed = [...clusterOf(name).oracle.before.ranges.values()].map(({ segments }) =>
      segments.map(({ start, seal }) => ({ start_offset: start, length: seal?.length ?? null })),
    );
    expect(topics.flatMap(({ ranges }) => ranges.map(({ segments }) => segments))).toMatchObject(
      replayed,
    );
  });

  test.each([
    ['register_segment', 'is not served'],
    ['register_segment', 'is left for the orphan sweep'],
    ['split_range', 'is not served'],
    ['split_range', 'would skip the next records'],
    ['set_range_starts', 'is no longer purged'],
  ])('notices without %s that something %s', (omitted, fault) => {
    const { log, oracle } = clusterOf(3);
    const rest = log.filter(({ bytes }) => commandOf(bytes).name !== omitted);
    expect(oracle.judge(rest, new Set(), 'strict').faults.join()).toContain(fault);
  });
});
