import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Operator, needsIn, type Topology } from '../../helpers/cli/operator.js';
import {
  survivingRecords,
  makeFaultyCluster,
  unassignReplicas,
  divergeReplicas,
  type FaultyCluster,
} from '../../helpers/clusters/faulty-cluster.js';
import { parseLossless, runInProcess } from '../../helpers/cli/in-process.js';
import { readTree } from '../../helpers/disk/tree.js';
import { runActive, runNodes } from '../../helpers/clusters/node-model.js';
import { addFaults, faultStream } from '../../helpers/ledger/faults.js';
import { logPaths } from '../../helpers/ledger/frames.js';
import {
  Ledger,
  checkSeed,
  isQuarantined,
  isUnverified,
  offsetsInPlace,
  type Unverified,
} from '../../helpers/ledger/ledger.js';
import { randomFrom, type Random } from '../../helpers/records/random.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

import type { Diagnosis } from '../../helpers/cli/diagnosing.js';
import { FIRST_SEED, seedCount } from '../../helpers/seeds.js';

const CLUSTERS = seedCount(12);

function hasStrayToKeep(answers: readonly Diagnosis[], name: string): boolean {
  const copies = answers.flatMap(
    ({ segments }) => segments.find(({ segment }) => segment === name)?.copies ?? [],
  );
  return copies.some(({ state, need }) => state === 'stray' && need === 'keep');
}

/**
 * Follows the steps for a random cluster, simulates its nodes, and accounts for every record that
 * was intact in any copy.
 */
async function followToTheEnd(
  seed: number,
  place: Topology,
  isReassigned = false,
  hasFaults = false,
): Promise<void> {
  const random = randomFrom(seed);
  const base = makeFaultyCluster(random, tempDirectory());
  if (isReassigned) unassignReplicas(random, base);
  divergeReplicas(random, base);
  const { cluster, faults } = hasFaults
    ? addFaults(faultStream(seed), base)
    : { cluster: base, faults: [] };
  const label = `steps-${seed}-${place}${hasFaults ? '-faults' : ''}`;
  await checkSeed(label, cluster.directory, faults, () => checkInvariants(cluster, random, place));
}

async function checkInvariants(
  cluster: FaultyCluster,
  random: Random,
  place: Topology,
): Promise<void> {
  const { directory, roots } = cluster;
  const ledger = new Ledger(cluster);
  const repair = ['repair', '--cluster', join(directory, 'cluster.json'), '--json'];
  const preview = parseLossless<{ segments?: (Unverified & { segment: string })[] }>(
    (await runInProcess(repair)).stdout || '{}',
  );
  const inPlace = new Map(
    cluster.segments.map((segment) => {
      const paths = segment.replicaSet.flatMap((node) =>
        logPaths(join(roots.get(node) ?? '', segment.name)),
      );
      return [segment, offsetsInPlace(segment, paths)];
    }),
  );
  const before = new Map(
    cluster.segments.map((segment) => [segment, survivingRecords(cluster, segment, 'roots')]),
  );
  const operator = new Operator(cluster, random);
  await operator.untilStart(await operator.begin(place));
  const invented = ledger.invented((name) => operator.requestedFill(name), operator.transcript);
  expect(
    invented,
    `never produced: ${invented.slice(0, 5).join()}\n${operator.transcript}`,
  ).toEqual([]);
  const losses = operator.diagnoses.flatMap(({ steps }) =>
    steps.flatMap(({ loses = [] }) => loses),
  );
  const ends = runNodes(random, cluster);
  const last = await operator.begin(place);
  const { transcript, decided } = operator;

  for (const [segment, { reads, acknowledged }] of ends) {
    // Retention deleted these records on purpose.
    if (segment.isExpired) continue;
    const { name, start, replicaSet } = segment;
    const [read = []] = reads;
    for (const other of reads)
      expect(
        Buffer.concat(other).equals(Buffer.concat(read)),
        `copies of ${name} differ\n${transcript}`,
      ).toBe(true);
    expect(read.slice(read.length - acknowledged.length)).toEqual(acknowledged);
    const kept = survivingRecords(cluster, segment, 'kept');
    for (const { offset, frame } of before.get(segment) ?? []) {
      if (read[Number(offset - start)]?.equals(frame) === true) continue;
      const isRecoverable = segment.rival === undefined && inPlace.get(segment)?.has(offset);
      expect(
        isRecoverable,
        `${offset} of ${name} was intact in place but not recovered\n${transcript}`,
      ).toBe(false);
      const result = preview.segments?.find((one) => one.segment === name);
      if (isUnverified(result, offset) && isQuarantined(directory, frame)) continue;
      const isReported =
        replicaSet.length === 0 ||
        decided.has(name) ||
        // Inventories give no offsets for a divergent stray copy. The entire copy is reported and
        // backed up instead.
        (place === 'apart' &&
          segment.rival !== undefined &&
          hasStrayToKeep(operator.diagnoses, name)) ||
        [...losses, ...last.filled].some(
          (loss) => loss.segment === name && loss.first <= offset && offset <= loss.last,
        );
      expect(
        isReported,
        `${offset} of ${name} was lost without being reported\n${transcript}`,
      ).toBe(true);
      expect(
        kept.some((record) => record.frame === frame),
        `${offset} of ${name} was not backed up\n${transcript}`,
      ).toBe(true);
    }
  }
  // The metadata does not include the seals that the model simulated.
  const left = last.segments.filter(({ copies }) => copies[0]?.need !== 'seal');
  expect(needsIn({ ...last, segments: left }), `not healthy\n${transcript}`).toEqual([]);
  const files = () => [...roots.values()].map((root) => readTree(root));
  const repaired = files();
  await operator.untilStart(last);
  await runInProcess([...repair, '--apply', '--yes']);
  expect(files(), `a second run changed files\n${transcript}`).toEqual(repaired);
  rmSync(cluster.directory, { recursive: true });
}

test.each(Array.from({ length: CLUSTERS }, (_, n) => FIRST_SEED + n))(
  'leaves every intact record readable or reported after recovery, writes and a seal: cluster %i',
  async (seed) => {
    await followToTheEnd(seed, seed % 2 === 0 ? 'here' : 'apart', seed % 3 === 0);
  },
);

test.each(Array.from({ length: CLUSTERS }, (_, n) => FIRST_SEED + n))(
  'keeps the invariants with added faults: cluster %i',
  (seed) => followToTheEnd(seed, seed % 2 === 0 ? 'here' : 'apart', seed % 3 === 0, true),
);

test.each<[string, number]>([
  ['an earlier segment of the same name does not disprove records', 60157],
  ['the same, when the valid prefixes do not overlap', 60293],
  ['the same, with local copies', 60692],
  ['lists a foreign block after a torn write', 60259],
  ['lists a final foreign block that a surviving header leaves no room for', 42000052],
  ['lists a foreign block at the start of a file', 60118],
  ['the steps terminate when a stray copy has an unverified record', 60111],
  ['the steps terminate when a stray copy has only embedded frames', 60885],
])('%s', (_, seed) =>
  followToTheEnd(seed, seed % 2 === 0 ? 'here' : 'apart', seed % 3 === 0, true),
);

test.each([2198, 2444, 416, 457, 9100071, 9100147])(
  'terminates when a lost record embeds a frame: seed %i',
  (seed) => followToTheEnd(seed, seed % 2 === 0 ? 'here' : 'apart', seed % 3 === 0),
);

test.each([
  ['a primary that is behind', [2, 4, 3], null, ['01ab', '0123', '012b']],
  ['a primary without a copy', [0, 4, 4], null, ['ab', '01', '01']],
  ['a longer primary that starts late', [4, 2, 3], 'n0', ['012', '012', '012']],
  ['copies that are in sync', [3, 3, 3], null, ['012ab', '012ab', '012ab']],
])('the model behaves like real nodes with %s', (_, ends, late, expected) => {
  const copies = ends.map((length, n) => {
    return {
      node: `n${n}`,
      takesWrites: true,
      records: Array.from({ length }, (_, at) => Buffer.from(`${at}`)),
    };
  });
  const { reads } = runActive(copies, [Buffer.from('a'), Buffer.from('b')], late);
  expect(reads.map((records) => records.join(''))).toEqual(expected);
});

test.each<[string, number, Topology]>([
  ['records after corruption', 2016, 'apart'],
  ['the only copy, without its first record', 9100011, 'apart'],
  ['a divergent copy', 204, 'here'],
  ['a name that no replica set has', 423, 'apart'],
])(
  'accounts for every record when a node outside the replica set has %s',
  async (_, seed, place) => {
    await followToTheEnd(seed, place, true);
  },
);

test.each<[string, number, Topology]>([
  ['identical corruption on all nodes after a file with a bad index', 1133, 'apart'],
  ['an embedded frame on the first node that has the offset of a real record', 10138, 'here'],
  ['the same embedded frame, on separate hosts', 10138, 'apart'],
  ['two versions of a record in one copy', 86, 'here'],
  ['two segments with conflicts', 898, 'here'],
  ['a fenced follower that has the only copy', 42000128, 'here'],
  ['the same fenced follower, on separate hosts', 42000128, 'apart'],
  ['a record after a corrupt record that has lost bytes', 10046, 'apart'],
  ['an embedded frame that could be salvaged instead of the real record', 3015, 'apart'],
  ['a corrupt tail whose records may be embedded frames in another copy', 20013, 'apart'],
  ['a node that has lost all its copies while other replicas have the records', 20190, 'apart'],
  ['a corrupt tail that fits fewer records than their typical size suggests', 20333, 'apart'],
  ['an embedded frame with an offset after the last record', 30280, 'apart'],
])('accounts for every record with %s', async (_, seed, place) => {
  await followToTheEnd(seed, place);
});

test('completes a second round despite files left over from the first', async () => {
  const cluster = makeFaultyCluster(randomFrom(3015), tempDirectory());
  const operator = new Operator(cluster, randomFrom(1));
  const { steps } = await operator.begin('apart');
  expect(steps.map(({ kind }) => kind)).toContain('salvage');
  for (const step of steps)
    if (step.kind === 'salvage' || step.kind === 'copy') await operator.runStep(step);
  await operator.untilStart(await operator.begin('apart'));
  runNodes(randomFrom(1), cluster);
  expect((await operator.begin('apart')).summary.is_healthy).toBe(true);
});
