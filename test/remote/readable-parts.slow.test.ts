import { appendFileSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BLOCK_BYTES } from '../../src/policy/advice/plan/plan.js';
import { FILLER } from '../../src/format/scan/tolerant-source.js';
import { logName } from '../helpers/clusters/log-files.js';
import { withBadRange } from '../helpers/disk/bad-range.js';
import { hostsOf, quietDisk } from '../helpers/remote/memory-hosts.js';
import { NODES } from '../helpers/remote/outage.js';
import { powerCut } from '../helpers/remote/power-cut.js';

test.each([
  ['the first sector', 0, 4096],
  ['a sector within a block', 8192, 12_288],
  ['sectors in two blocks', BLOCK_BYTES - 4096, BLOCK_BYTES + 4096],
  ['the last records and the blank tail', BLOCK_BYTES, Infinity],
  ['a block of the blank tail', 2 * BLOCK_BYTES, 3 * BLOCK_BYTES],
  ['the entire file', 0, Infinity],
])('repairs a copy without sending filler for %s', async (_, from, to) => {
  const cluster = powerCut(BLOCK_BYTES / 4 - 1000);
  const log = (node: number) => join(cluster.copy(node, 0), logName(0));
  const records = readFileSync(log(2)).subarray(0, -4096);
  appendFileSync(log(2), Buffer.alloc(2 * BLOCK_BYTES));
  const hosts = hostsOf(cluster);
  const damaged = statSync(log(2)).ino;
  hosts.disks.set(NODES[1], withBadRange(quietDisk, log(2), from, to));
  await hosts.plan();
  expect(await hosts.run('apply')).toMatchObject({
    errors: [],
    diagnosis: { summary: { isHealthy: true } },
  });
  const filler = Buffer.alloc(64, FILLER);
  const withFiller = hosts.exchanges.filter(({ sent, received }) =>
    [...sent, ...received].some((frame) => frame.includes(filler)),
  );
  expect(withFiller.map(({ kind }) => kind)).toEqual([]);
  const { ino, size } = statSync(log(2));
  expect(ino !== damaged || size <= from).toBe(true);
  for (const bytes of [1, 2, 3].map((node) => readFileSync(log(node))))
    expect(bytes.equals(Buffer.concat([records], Math.max(records.length, bytes.length)))).toBe(
      true,
    );
});
