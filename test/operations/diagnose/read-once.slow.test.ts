import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { writeCopy, SEGMENT, writeActive } from '../../helpers/clusters/repair-files.js';
import { NODES } from '../../helpers/clusters/snapshots.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

async function countReads(place: string, metadata: string) {
  const openings = new Map<string, number>();
  const logs = new Set<number>();
  let bytes = 0;
  const disk: Disk = {
    ...nodeDisk,
    open: (path, mode) => {
      const fd = nodeDisk.open(path, mode);
      logs.delete(fd);
      if (!path.endsWith('.log')) return fd;
      openings.set(path, (openings.get(path) ?? 0) + 1);
      logs.add(fd);
      return fd;
    },
    read: (fd, target, position) => {
      if (logs.has(fd)) bytes += target.length;
      return nodeDisk.read(fd, target, position);
    },
  };
  const nodes = NODES.map((node, at) => ({ node, root: join(place, `n${at + 1}`) }));
  const { summary } = await diagnose(
    disk,
    { nodes, metadata: [metadata], ignoreFormat: false },
    inProcessRunner(disk),
  );
  return { isHealthy: summary.isHealthy, mostOpenings: Math.max(...openings.values()), bytes };
}

test('opens no file more than twice', async () => {
  const place = join(fixtures, 'three-nodes');
  expect(await countReads(place, join(place, 'metadata.json'))).toMatchObject({
    isHealthy: false,
    mostOpenings: 2,
  });
});

test('reads matching copies once, and rereads at most one of three if one is corrupt', async () => {
  const place = tempDirectory();
  const log = framesOf(0, 8192, Buffer.alloc(4000, 'value'));
  for (const node of ['n1', 'n2', 'n3']) writeLog(writeCopy(join(place, node), []), 0, log);
  const metadata = writeActive(place);
  const intact = await countReads(place, metadata);
  expect(intact).toMatchObject({ isHealthy: true, mostOpenings: 1 });
  expect(intact.bytes / log.length).toBeLessThan(3.02);
  writeLog(join(place, 'n1', SEGMENT), 0, log.fill(1, 9_000_000, 9_000_001));
  const damaged = await countReads(place, metadata);
  expect(damaged.isHealthy).toBe(false);
  expect(damaged.bytes / log.length).toBeLessThan(4.5);
});
