import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { Comparison } from '../../../src/operations/compare/compare.js';
import { compare } from '../../helpers/operations/comparing.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import {
  makeDamagedCluster,
  SEGMENT,
  type DamagedCluster,
} from '../../helpers/clusters/damaged-cluster.js';
import { writeRecordInventory } from '../../helpers/clusters/inventories.js';
import { randomFrom } from '../../helpers/records/random.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { seedCount, seeds } from '../../helpers/seeds.js';

const CLUSTERS = seedCount(60);

/** Builds the segment's metadata. Depending on the seed, it is active or sealed early. */
function metadataOf({ start, truth, roots }: DamagedCluster, seed: number) {
  const replicas = { start_offset: start, replica_set: [...roots.keys()] };
  if (seed % 5 === 0) return snapshotOf(topicJson('orders', [activeJson(4, replicas)]));
  const length = Math.max(0, truth.length - (seed % 3));
  const bytes = truth.slice(0, length).reduce((sum, frame) => sum + frame.length, 0);
  const seal = { ...replicas, length, byte_size: bytes };
  return snapshotOf(topicJson('orders', [sealedJson(4, seal)]));
}

/** Clears the fields that may differ between log directories and inventories. */
function comparable({ segments, ...rest }: Comparison) {
  return {
    ...rest,
    takenAt: null,
    pieces: [],
    notKnown: [],
    segments: segments.map((one) => ({ ...one, differs: [] })),
  };
}

test('assesses random corruption identically from inventories, log directories and a mix', async () => {
  let different = 0;
  for (const seed of seeds(CLUSTERS)) {
    const directory = tempDirectory();
    const cluster = makeDamagedCluster(randomFrom(seed), directory);
    const snapshot = seed % 4 === 0 ? null : metadataOf(cluster, seed);
    const nodes = [...cluster.roots].map(([node, root]) => ({ node, root }));
    const runner = inProcessRunner(nodeDisk);
    const rule = { rangeRecords: 1 + (seed % 7), rangeBytes: 100 * (1 + (seed % 5)) };
    const inventories = await Promise.all(
      nodes.map(({ node, root }) =>
        writeRecordInventory(join(directory, `${node}.json`), [[node, root]], rule),
      ),
    );
    const fromRoots = await compare(nodeDisk, nodes, snapshot, {}, runner);
    const alone = await compare(nodeDisk, [], snapshot, { inventories }, runner);
    const mixed = { inventories: inventories.slice(1) };
    const beside = await compare(nodeDisk, nodes.slice(0, 1), snapshot, mixed, runner);
    expect(comparable(alone), `seed ${seed}`).toEqual(comparable(fromRoots));
    expect(comparable(beside), `seed ${seed}`).toEqual(comparable(fromRoots));
    expect(beside.segments, `seed ${seed}`).toEqual(alone.segments);
    const [exact] = fromRoots.segments;
    const [covering] = alone.segments;
    expect(exact?.segment ?? SEGMENT).toBe(SEGMENT);
    for (const { first, last } of exact?.differs ?? []) {
      const covers = covering?.differs.some((run) => run.first <= first && run.last >= last);
      // A differing range may be split if other nodes disagree in the next digest range.
      const at = covering?.differs.some((run) => run.first <= first && run.last >= first);
      expect(covers === true || at === true, `seed ${seed}`).toBe(true);
    }
    expect(covering?.differs.length === 0).toBe(exact?.differs.length === 0);
    if (exact && exact.differs.length > 0) different++;
  }
  expect(different).toBeGreaterThan(CLUSTERS / 5);
});
