import { expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { NODES } from '../../helpers/clusters/snapshots.js';
import { concat, overwrite, record, records } from '../../helpers/ledger/frames.js';
import { isQuarantined } from '../../helpers/ledger/ledger.js';
import { sealed, setUp } from '../../helpers/ledger/one-segment.js';

// Each input has the same bytes as a case that needs another result. See docs/record-verification.md.

const SEGMENT = ['--segment', 't-r0-s0'];
const JUNK = Buffer.alloc(100, 0x55);

test('accepts foreign frames that exactly fit a hole that no replica covers', async () => {
  const cluster = setUp([
    concat(records(0, 2), JUNK, records(3, 2, 'foreign'), JUNK, records(6, 2)),
  ]);
  await cluster.repair(...SEGMENT, '--fill-lost');
  expect(cluster.layouts()).toEqual(['oo_??_oo']);
});

test('reports a conflict for fitting foreign frames at the end of a copy', async () => {
  const copies = [records(0, 6), concat(records(0, 2), JUNK, records(3, 3, 'foreign'))];
  const cluster = setUp(copies);
  expect(await cluster.repair()).toMatchObject({ exitCode: 1, summary: { conflict: 2 } });
  cluster.expectLogs(...copies);
});

test('reports a conflict for a foreign block that the length of a corrupt record leads to', async () => {
  // The block starts inside record 2, and its first frame lands exactly on the next boundary.
  const block = records(2, 4, 'foreign').subarray(14, 350);
  const copies = [records(0, 6), overwrite(records(0, 3), 214, block)];
  const cluster = setUp(copies);
  expect(await cluster.repair()).toMatchObject({ exitCode: 1, summary: { conflict: 2 } });
  cluster.expectLogs(...copies);
});

test('reports a conflict for a foreign block that ends a copy on a frame boundary', async () => {
  // The gap is not the size of records 2 and 3, but a copy that diverged there looks the same.
  const gap = JUNK.subarray(10);
  const copies = [
    records(0, 8),
    concat(records(0, 2), gap, gap, records(4, 3, 'foreign'), Buffer.alloc(300)),
  ];
  const cluster = setUp(copies);
  expect(await cluster.repair()).toMatchObject({ exitCode: 1, summary: { conflict: 2 } });
  cluster.expectLogs(...copies);
  await cluster.repair(...SEGMENT, '--prefer', itemAt(NODES, 0));
  cluster.expectLogs(records(0, 8), records(0, 8));
});

test('quarantines final records after a zeroed gap of unusual size, and accepts them from a donor', async () => {
  // Record 2 was short and is zeroed, and 3 is corrupt. A block in unwritten space looks the same.
  const gap = concat(Buffer.alloc(45), overwrite(records(3, 1), 50, JUNK.subarray(90)));
  const cluster = setUp([concat(records(0, 2), gap, records(4, 1), records(5, 1).subarray(0, 60))]);
  expect(await cluster.repair(...SEGMENT, '--fill-lost')).toMatchObject({
    segments: [{ unverified: [{ first: 4, last: 4 }] }],
  });
  expect(isQuarantined(cluster.directory, records(4, 1))).toBe(true);
  const donor = cluster.put('exported.log', records(4, 1));
  await cluster.repair(...SEGMENT, '--donor', donor, '--prefer', donor, '--fill-lost');
  expect(cluster.layouts()).toEqual(['oo__o']);
});

test('quarantines a displaced single record, and accepts it from a donor', async () => {
  const cluster = setUp([
    concat(records(0, 2), JUNK.subarray(80), records(3, 1), JUNK, records(5, 2)),
  ]);
  expect(await cluster.repair(...SEGMENT, '--fill-lost')).toMatchObject({
    segments: [{ unverified: [{ first: 3, last: 3 }] }],
  });
  expect(isQuarantined(cluster.directory, records(3, 1))).toBe(true);
  await cluster.repair('--donor', cluster.put('exported.log', records(3, 1)));
  expect(cluster.layouts()).toEqual(['oo_o_oo']);
});

test('quarantines records whose next gap has lost bytes, and accepts them from a donor', async () => {
  // Record 6 is corrupt, and its length leaves 20 bytes for record 7. A foreign block ends likewise.
  const shrunken = concat(records(6, 1).subarray(0, 60), JUNK.subarray(40));
  const cluster = setUp([concat(records(0, 2), JUNK, records(3, 3), shrunken, records(8, 2))]);
  expect(await cluster.repair(...SEGMENT, '--fill-lost')).toMatchObject({
    segments: [{ unverified: [{ first: 3, last: 5 }] }],
  });
  expect(isQuarantined(cluster.directory, records(3, 3))).toBe(true);
  await cluster.repair('--donor', cluster.put('exported.log', records(3, 3)));
  expect(cluster.layouts()).toEqual(['oo_ooo__oo']);
});

test('reports a conflict for a foreign block that starts a file with the right offset', async () => {
  const good = records(0, 100);
  const copies = [good, overwrite(good, 0, records(0, 50, 'foreign').subarray(0, 4096)), good];
  const cluster = setUp(copies);
  expect(await cluster.repair()).toMatchObject({ exitCode: 1, summary: { conflict: 3 } });
  cluster.expectLogs(...copies);
  await cluster.repair(...SEGMENT, '--prefer', itemAt(NODES, 0));
  cluster.expectLogs(good, good, good);
});

test('accepts a donor file whose path names no segment', async () => {
  const cluster = setUp([concat(records(0, 2), JUNK, records(3, 2))], [sealed(5)]);
  await cluster.repair('--donor', cluster.put('exported.log', records(2, 1, 'foreign')));
  expect(cluster.layouts()).toEqual(['oo?oo']);
});

test('recreates an expired segment that one of two replicas still has', async () => {
  const cluster = setUp([records(0, 5), {}], [sealed(5), sealed(5, 1)]);
  for (const node of NODES.slice(0, 2)) cluster.put(`${node}/t-r0-s1/${logName(5)}`, records(5, 5));
  await cluster.repair();
  cluster.expectLogs(records(0, 5), records(0, 5));
});

test('offers no choice and no further diagnosis if no history fits the seal', async () => {
  const history = (value: string) => concat(records(0, 2), record(2, Buffer.from(value)));
  expect(await setUp([history('a'), history('bb')], [sealed(3)]).diagnose()).toMatchObject({
    steps: [
      { kind: 'keep' },
      { kind: 'decide', choices: [] },
      { kind: 'start' },
      { kind: 'check' },
    ],
  });
});
