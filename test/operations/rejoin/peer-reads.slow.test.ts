/* The stopped node's copy is compared with a large copy on the peers, which must be read only once. */
import { closeSync, openSync, writeSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { logPath } from '../../helpers/gate/site.js';
import {
  ACCESSES,
  ACTIVE,
  PEERS,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { seal } from '../../helpers/raft/volumes.js';

const RECORDS = 4000;
const frameAt = (at: number, fill = 1): Uint8Array =>
  encodeFrame({
    offset: BigInt(ACTIVE.start + at),
    timestamp: 1n,
    key: null,
    value: Buffer.alloc(8000, fill),
    headers: [],
  });
const FRAME_BYTES = frameAt(0).length;
const LOG = Buffer.concat(Array.from({ length: RECORDS + 5 }, (_, at) => frameAt(at)));
const records = (first: number, end: number) =>
  LOG.subarray(first * FRAME_BYTES, end * FRAME_BYTES);

function sealedCluster(): ServingCluster {
  const cluster = new ServingCluster();
  cluster.store(PEERS, ACTIVE, records(0, RECORDS));
  cluster.commit([seal(ACTIVE.seq, RECORDS, RECORDS * FRAME_BYTES)]);
  return cluster;
}

/** Returns a function that says how many times the copy on n1 has been read. */
function countPasses(cluster: ServingCluster, afterRead?: (end: number) => void): () => number {
  const { disk } = cluster;
  const { identity, size } = disk.stat(cluster.at(logPath('n1', ACTIVE)));
  let total = 0;
  cluster.disk = overlay(disk, {
    read: (fd, target, position) => {
      const bytes = disk.read(fd, target, position);
      if (disk.fstat(fd).identity !== identity) return bytes;
      total += bytes;
      afterRead?.(position + bytes);
      return bytes;
    },
  });
  return () => total / size;
}

describe.each(ACCESSES)('through %s', (access) => {
  test.each([
    ['short', 2100, 'start'],
    ['overrun', RECORDS + 5, 'settle'],
  ])('reads a peer once if the stopped copy is %s', async (_, end, verdict) => {
    const cluster = sealedCluster();
    cluster.store(['n3'], ACTIVE, records(0, end));
    const passes = countPasses(cluster);
    expect((await cluster.diagnose(access)).stoppedNodes).toMatchObject([{ verdict }]);
    // The rest is the digest range in which the shorter copy ends.
    expect(passes()).toBeCloseTo(1, 0);
  });

  test.each([0, 1000, 2027, 2028, 2050, 2099])(
    'finds another version of record %i in a short copy of two files',
    async (at) => {
      const cluster = sealedCluster();
      const log = Buffer.concat([records(0, at), frameAt(at, 2), records(at + 1, 2100)]);
      cluster.store(['n3'], ACTIVE, log.subarray(0, 2050 * FRAME_BYTES));
      cluster.store(
        ['n3'],
        { ...ACTIVE, start: ACTIVE.start + 2050 },
        log.subarray(2050 * FRAME_BYTES),
      );
      expect((await cluster.diagnose(access)).rejoin?.obstacles).toMatchObject([
        { cause: 'diverged' },
      ]);
    },
  );

  test('reads a preallocated primary once if it appends just after the scan has reached its end', async () => {
    const cluster = new ServingCluster();
    cluster.store(['n1'], ACTIVE, records(0, 3000), Buffer.alloc(1000 * FRAME_BYTES));
    cluster.store(['n2'], ACTIVE, records(0, 3001));
    cluster.store(['n3'], ACTIVE, records(0, 10));
    const pending = [records(3000, 3001)];
    const passes = countPasses(cluster, (end) => {
      const frame = end > 3000 * FRAME_BYTES && pending.pop();
      if (!frame) return;
      const fd = openSync(cluster.at(logPath('n1', ACTIVE)), 'r+');
      writeSync(fd, frame, 0, frame.length, 3000 * FRAME_BYTES);
      closeSync(fd);
    });
    expect(await cluster.diagnose(access)).toMatchObject({
      stoppedNodes: [{ verdict: 'start' }],
      segments: [
        { atRisk: [], copies: [{ need: 'backfill' }, { need: 'nothing' }, { need: 'nothing' }] },
      ],
    });
    expect(passes()).toBeLessThan(1.1);
  });
});
