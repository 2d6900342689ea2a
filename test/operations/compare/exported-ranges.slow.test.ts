import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { compare } from '../../helpers/operations/comparing.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { makeDamagedCluster, SEGMENT } from '../../helpers/clusters/damaged-cluster.js';
import { readFramesByOffset } from '../../helpers/records/reference-compare.js';
import { writeRecordInventory } from '../../helpers/clusters/inventories.js';
import { randomFrom } from '../../helpers/records/random.js';
import { assessCluster } from '../../helpers/operations/repairing.js';
import { sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { seedCount, seeds } from '../../helpers/seeds.js';

const CLUSTERS = seedCount(60);
const COMPLETE_OUTCOMES = ['whole', 'mended', 'unsettled'];

test('exported ranges let a single host repair as much as access to all log directories would', async () => {
  let repaired = 0;
  for (const seed of seeds(CLUSTERS)) {
    const directory = tempDirectory();
    const cluster = { ...makeDamagedCluster(randomFrom(seed), directory), donors: [] };
    const { start, truth, roots } = cluster;
    const byteSize = BigInt(Buffer.concat(truth).length);
    const seal = {
      startOffset: start,
      endOffset: start + BigInt(truth.length),
      byteSize,
      lost: [],
    };
    const rule = { rangeRecords: 1 + (seed % 9), rangeBytes: 100 * (1 + (seed % 5)) };
    const inventories = [await writeRecordInventory(join(directory, 'all.json'), roots, rule)];
    const facts = { start_offset: start, length: truth.length, byte_size: byteSize };
    const replicas = { replica_set: [...roots.keys()] };
    const snapshot = snapshotOf(topicJson('orders', [sealedJson(4, { ...facts, ...replicas })]));
    const result = await compare(
      nodeDisk,
      [],
      snapshot,
      { inventories },
      inProcessRunner(nodeDisk),
    );
    const together = assessCluster(cluster, seal);
    for (const { replica, assessment } of together.copies) {
      if (replica === null) throw new Error('a copy of no node');
      const pieces = result.pieces.filter((piece) => piece.for === replica);
      const donors = pieces.map(({ from, firstOffset, lastOffset, records }, n) => {
        const held = readFramesByOffset(join(roots.get(from) ?? '', SEGMENT));
        const frames = Array.from({ length: records }, (_, at) => {
          const [frame] = held?.get(firstOffset + BigInt(at)) ?? [];
          expect(frame, `seed ${seed}: ${from} has ${firstOffset + BigInt(at)}`).toBeDefined();
          return Buffer.from(frame ?? '', 'hex');
        });
        expect(lastOffset - firstOffset + 1n).toBe(BigInt(records));
        mkdirSync(join(directory, replica), { recursive: true });
        const path = join(directory, replica, `piece-${n}.log`);
        writeFileSync(path, Buffer.concat(frames));
        return path;
      });
      const own = new Map([[replica, roots.get(replica) ?? '']]);
      const alone = assessCluster({ ...cluster, roots: own, donors }, seal).copies[0]?.assessment;
      if (!COMPLETE_OUTCOMES.includes(assessment?.outcome ?? '')) continue;
      expect(COMPLETE_OUTCOMES, `seed ${seed}, ${replica}`).toContain(alone?.outcome);
      if (assessment?.outcome === 'mended' && pieces.length > 0) repaired++;
    }
  }
  expect(repaired).toBeGreaterThan(CLUSTERS / 5);
});
