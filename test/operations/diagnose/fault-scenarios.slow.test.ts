import { packBatches } from '../../../src/format/batch/pack.js';
import { headlineOf } from '../../../src/output/diagnosis/headline.js';
import { lossesOf } from '../../../src/output/diagnosis/losses.js';
import { remarkTexts } from '../../helpers/advice/remarks.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { frames, rotAt } from '../../helpers/clusters/copies.js';
import { snapshotTree, writeLog, framesOf } from '../../helpers/clusters/log-files.js';
import {
  kindsOf,
  clusterAfter,
  diagnoseBothWays,
  expectSameBothWays,
  type FaultScenario,
} from '../../helpers/operations/both-ways.js';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { Operator, type Topology } from '../../helpers/cli/operator.js';
import { survivingRecords, writeMetadata } from '../../helpers/clusters/faulty-cluster.js';
import {
  END,
  ROLL,
  MISHAPS,
  MISHAP_SEGMENT,
  type MishapName,
} from '../../helpers/clusters/mishaps.js';
import { isQuarantined } from '../../helpers/ledger/ledger.js';
import { SINGLE_FAULTS } from '../../helpers/operations/single-faults.js';
import { randomFrom } from '../../helpers/records/random.js';
import { commandArgv } from '../../../src/policy/commands/command-call.js';
import { FIRST_SEED, seedCount } from '../../helpers/seeds.js';

const CLUSTERS = seedCount(10);

const NAMES = Object.keys(MISHAPS) as MishapName[];
const ALL = 'n1 n2 n3';
const EXACT = { exact: [{ segment: MISHAP_SEGMENT, first: 100n, last: 107n }] };
const STATES = ['sealed', 'active'] as const;

/** Follows all steps. Returns the placeholder offsets, or `null` if a conflict was resolved. */
async function follow(story: FaultScenario, place: Topology): Promise<unknown> {
  const cluster = clusterAfter(story);
  const segment = itemAt(cluster.segments, 0);
  // A misplaced frame is dropped in favor of the record that its copy has at that offset.
  const end = story.join().includes('history') ? ROLL : END;
  const records = survivingRecords(cluster, segment, 'roots').filter(({ offset }) => offset < end);
  const operator = new Operator(cluster, randomFrom(1));
  await operator.untilStart(await operator.begin(place));
  const { segments, filled } = await operator.begin('here');
  const needs = segments.map(({ copies }) => copies[0]?.need).filter((need) => need !== 'seal');
  expect(needs, `${place}\n${operator.transcript}`).toEqual([]);
  const hasDecided = operator.decided.size > 0;
  const survivors =
    hasDecided || operator.transcript.includes('outside this segment')
      ? survivingRecords(cluster, segment, 'kept')
      : [];
  expect(
    [...survivingRecords(cluster, segment, 'roots'), ...survivors],
    operator.transcript,
  ).toEqual(expect.arrayContaining(records));
  return hasDecided ? null : filled;
}

async function expectSameOutcome(story: FaultScenario): Promise<void> {
  const cluster = clusterAfter(story);
  expectSameBothWays(...(await diagnoseBothWays(cluster, {}, EXACT)), 'by single records');
  const [byRoots, byInventory] = await diagnoseBothWays(cluster);
  expectSameBothWays(byRoots, byInventory, 'by ranges');
  for (const options of [{ metadata: [] }, { running: true }])
    expectSameBothWays(
      ...(await diagnoseBothWays(cluster, options, EXACT)),
      JSON.stringify(options),
    );
  const twoNodes = { ...cluster, roots: new Map([...cluster.roots].slice(0, 2)) };
  for (const without of [[], ['malachi@n3']])
    expectSameBothWays(
      ...(await diagnoseBothWays(twoNodes, { without }, EXACT)),
      `two nodes, without [${without.join()}]`,
    );
  // No command can fix a link, a file name or the metadata.
  if (byRoots.steps.some(({ kind }) => kind === 'look' || kind === 'retake')) {
    expect([byRoots.summary.isHealthy, byInventory.summary.isHealthy]).toEqual([false, false]);
    const intact = () =>
      survivingRecords(cluster, itemAt(cluster.segments, 0), 'roots').map(({ frame }) => frame);
    const before = intact();
    await runInProcess([
      'repair',
      '--cluster',
      join(cluster.directory, 'cluster.json'),
      '--apply',
      '--yes',
    ]);
    const after = intact();
    expect(
      before.filter((frame) => !after.includes(frame) && !isQuarantined(cluster.directory, frame)),
    ).toEqual([]);
    return;
  }
  expect(await follow(story, 'apart')).toEqual(await follow(story, 'here'));
}

function randomStory(seed: number): FaultScenario {
  const random = randomFrom(seed);
  const anyOf = <T>(list: readonly T[]): T => itemAt(list, random(list.length));
  const event = () => [anyOf(NAMES), anyOf(['n1', 'n2', 'n3', 'n1 n2', ALL])] as const;
  return [anyOf(STATES), ...Array.from({ length: 2 + random(2) }, event)];
}

const STORIES: FaultScenario[] = [
  ['active', ['a sealed last file truncated', 'n1'], ['a file named one too high', ALL]],
  ['sealed', ['another history', 'n3'], ['rot in the last file', 'n1 n2']],
  ['active', ['a sealed last file truncated', 'n1 n2'], ['a file named far too high', ALL]],
  ['sealed', ['another history', 'n3'], ['a torn write', 'n1']],
  [
    'sealed',
    ['a doubled last frame', ALL],
    ['a linked file', 'n3'],
    ['a blank tail in the last file', 'n1 n2'],
  ],
  ...SINGLE_FAULTS,
  ...Array.from({ length: CLUSTERS }, (_, n) => randomStory(FIRST_SEED + n)),
];

test.each(STORIES.map((story) => [story.join('; '), story] as const))(
  'reaches the same result from log directories and inventories: %s',
  (_, story) => expectSameOutcome(story),
);

test.each<[MishapName, string]>([
  ['a sealed last file truncated', 'from offset 111 on'],
  ['records in front', 'offsets 98 to 99: intact, but outside this segment'],
  ['a foreign record at the end', '1 unverified frame (offset 900)'],
  ['rot in the last two records', 'from offset 110 on'],
])('reports and backs up data before a repair truncates it: %s', async (mishap, words) => {
  for (const diagnosis of await diagnoseBothWays(clusterAfter(['active', [mishap, ALL]]))) {
    expect(lossesOf(diagnosis).first[0]?.text).toContain(words);
    expect(diagnosis.steps[0]?.kind).toBe('keep');
  }
});

test.each(STATES)(
  'discards no records for a start offset that no file confirms: %s',
  async (state) => {
    const cluster = clusterAfter([state]);
    writeMetadata({
      ...cluster,
      segments: cluster.segments.map((one) => ({ ...one, start: 102n })),
    });
    for (const diagnosis of await diagnoseBothWays(cluster)) {
      expect(diagnosis.summary.lostRecords).toBe(0n);
      expect(kindsOf(diagnosis)).toEqual(['retake', 'start', 'check']);
    }
  },
);

test('reports and backs up divergent records after corruption before replacing them', async () => {
  const cluster = clusterAfter([
    'sealed',
    ['another history', 'n3'],
    ['rot in the last file', 'n3'],
  ]);
  const diagnoses = await diagnoseBothWays(cluster, {}, EXACT);
  expect(diagnoses[1].segments[0]?.notKnown).toMatchObject([{ what: 'true_record', first: 110n }]);
  const copy = join(cluster.directory, 'n3/data', MISHAP_SEGMENT);
  writeLog(copy, ROLL, Buffer.concat([rotAt(ROLL), framesOf(ROLL + 2, END, 'other')]));
  for (const diagnosis of await diagnoseBothWays(cluster, {}, EXACT)) {
    expect(lossesOf(diagnosis).first[0]?.text).toContain(
      'replaces conflicting versions of offsets 108 to 111',
    );
    expect(diagnosis.steps[0]?.kind).toBe('keep');
  }
});

test('offers the same history from files and inventories, and heals a corrupt tail', async () => {
  const cluster = clusterAfter([
    'active',
    ['another history', 'n3'],
    ['rot in the last record', 'n1'],
  ]);
  for (const { steps } of await diagnoseBothWays(cluster, {}, EXACT)) {
    const choice = steps.find(({ kind }) => kind === 'decide')?.choices?.[0];
    const words = choice?.commands.map(commandArgv).at(-1);
    expect(words?.join(' ')).toContain('--prefer malachi@n1');
    expect(words).toContain('--heal-bits');
  }
});

test('does not treat a short, fenced follower as replication lag', async () => {
  const cluster = clusterAfter(['active', ['a short copy', 'n2'], ['a fence', 'n2']]);
  for (const { summary } of await diagnoseBothWays(cluster, { running: true }))
    expect(summary.isHealthy).toBe(false);
});

test('reports corruption before an empty file with an implausible base offset', async () => {
  const cluster = clusterAfter([
    'active',
    ['rot in the last record', ALL],
    ['an empty file far past the end', ALL],
  ]);
  for (const diagnosis of await diagnoseBothWays(cluster))
    expect(lossesOf(diagnosis).first[0]?.text).toContain('from offset 111 on');
});

test('keeps the batches of a file with an implausible base offset', async () => {
  const { directory, roots } = clusterAfter(['active', ['a lost directory', ALL]]);
  for (const root of roots.values()) {
    writeLog(join(root, MISHAP_SEGMENT), 100, Buffer.concat([...packBatches([frames(100, ROLL)])]));
    writeLog(
      join(root, MISHAP_SEGMENT),
      2 ** 32 + ROLL,
      Buffer.concat([...packBatches([frames(ROLL, END)])]),
    );
  }
  const { stdout } = await runInProcess([
    'repair',
    '--cluster',
    join(directory, 'cluster.json'),
    '--json',
  ]);
  expect(JSON.parse(stdout)).toMatchObject({
    summary: { mended: 3 },
    segments: [{ missing: [], copies: Array(3).fill({ records: END - 100 }) }],
  });
});

test('infers no data loss from an implausible base offset', async () => {
  const cluster = clusterAfter(['active', ['an empty file far past the end', 'n1']]);
  for (const { segments } of await diagnoseBothWays(cluster))
    expect(segments).toMatchObject([
      { lost: [], copies: [{ need: 'repair' }, { need: 'nothing' }, { need: 'nothing' }] },
    ]);
});

test('inserts no placeholder for a record that a misnamed file may contain', async () => {
  const { directory } = clusterAfter([
    'sealed',
    ['a lost first file', ALL],
    ['a file not named by an offset', 'n1'],
  ]);
  const { stdout } = await runInProcess([
    'repair',
    '--cluster',
    join(directory, 'cluster.json'),
    '--fill-lost',
    '--json',
  ]);
  expect(stdout).toContain('an unreadable copy may have the missing records');
});

test.each(STATES)('never merges divergent replicas through exported ranges: %s', async (state) => {
  const cluster = clusterAfter([state, ['another, shorter history', 'n1']]);
  const files = snapshotTree(join(cluster.directory, 'n1/data'));
  const operator = new Operator(cluster, () => 1);
  for (const step of (await operator.begin('apart')).steps) await operator.runStep(step);
  expect(operator.transcript).toContain('conflict');
  expect(snapshotTree(join(cluster.directory, 'n1/data'))).toEqual(files);
});

test('repairs a duplicate last frame in one round on separate hosts', async () => {
  const operator = new Operator(
    clusterAfter(['active', ['a doubled last frame', 'n1']]),
    randomFrom(1),
  );
  await operator.untilStart(await operator.begin('apart'));
  expect(operator.diagnoses.map(({ summary }) => summary.is_healthy)).toEqual([false, true]);
});

test('reports ranges that inventories of running nodes can only verify with --exact', async () => {
  const cluster = clusterAfter(['active', ['another, shorter history', 'n2']]);
  const [, coarse] = await diagnoseBothWays(cluster, { running: true });
  expect(coarse.notKnown).toEqual([
    { segment: MISHAP_SEGMENT, what: 'same_records', first: 100n, last: 107n },
  ]);
  expect(coarse.summary.isHealthy).toBe(false);
  expect(coarse.steps.flatMap(({ commands }) => commands.flatMap(commandArgv))).toContain(
    '--exact',
  );
  expect(headlineOf(coarse).tone).toBe('unknown');
  expect(remarkTexts(coarse).join()).toContain('--exact orders-r0-s0:100-107');
  const inventory = join(cluster.directory, 'all.json');
  const { stdout } = await runInProcess(['compare', '--inventory', inventory, '--json']);
  expect(JSON.parse(stdout)).toMatchObject({
    not_known: [{ what: 'same_records', first: 100, last: 107 }],
  });
  for (const { segments } of await diagnoseBothWays(cluster, { running: true }, EXACT))
    expect(segments).toMatchObject([{ differing: [{ first: 107n, last: 107n }] }]);
});

test('does not report a lagging primary as healthy from inventories', async () => {
  const cluster = clusterAfter(['active', ['a short copy', 'n1']]);
  const [, { notKnown, summary }] = await diagnoseBothWays(cluster, { running: true }, EXACT);
  expect(summary.isHealthy).toBe(false);
  expect(notKnown).toMatchObject([
    { what: 'keeps_up', node: 'malachi@n1', first: 109n, last: 111n },
  ]);
});
