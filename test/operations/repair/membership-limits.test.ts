import { expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { NODES } from '../../helpers/clusters/snapshots.js';
import { concat, overwrite, record, records } from '../../helpers/ledger/frames.js';
import { isQuarantined } from '../../helpers/ledger/ledger.js';
import { sealed, setUp } from '../../helpers/ledger/one-segment.js';

// Each input has the same bytes as a case that needs another result. See docs/internals/record-verification.md.

const SEGMENT = ['--segment', 't-r0-s0'];
const JUNK = Buffer.alloc(100, 0x55);

test('lists foreign frames that fit a hole that no replica covers, and drops them on request', async () => {
  const copy = concat(records(0, 2), JUNK, records(3, 2, 'foreign'), JUNK, records(6, 2));
  const cluster = setUp([copy]);
  expect(await cluster.text('repair', ...SEGMENT)).toMatch(
    /offsets 3 to 4\).*?"foreign.*offsets 6 to 7\).*?"own/,
  );
  expect(await cluster.repair(...SEGMENT, '--fill-lost')).toMatchObject({
    unproven: [
      { offsets: [{ first: 3, last: 4 }], kept: true },
      { offsets: [{ first: 6, last: 7 }], kept: true },
    ],
  });
  expect(cluster.layouts()).toEqual(['oo_??_oo']);
  const strict = setUp([copy], [sealed(8)]);
  await strict.repair(...SEGMENT, '--fill-lost', '--discard-unproven', 't-r0-s0');
  expect(strict.layouts()).toEqual(['oo______']);
});

test.each([
  ['fit the end of a copy', concat(records(0, 2), JUNK, records(3, 3, 'foreign'))],
  // The block starts inside record 2, and its first frame lands exactly on the next boundary.
  [
    'follow the length of a corrupt record',
    overwrite(records(0, 3), 214, records(2, 4, 'foreign').subarray(14, 350)),
  ],
  [
    'precede a blank tail',
    concat(records(0, 2), JUNK, JUNK.subarray(20), records(4, 2, 'foreign'), Buffer.alloc(300)),
  ],
])('replaces foreign frames that %s with proven records', async (_, copy) => {
  const cluster = setUp([records(0, 6), copy]);
  expect(await cluster.repair()).toMatchObject({ exitCode: 0, summary: { conflict: 0 } });
  cluster.expectLogs(records(0, 6), records(0, 6));
  expect(isQuarantined(cluster.directory, records(4, 1, 'foreign'))).toBe(true);
});

test.each([
  // Record 2 was short and is zeroed, and 3 is corrupt. A block in unwritten space looks the same.
  [
    'after a zeroed gap of unusual size',
    [
      Buffer.alloc(45),
      overwrite(records(3, 1), 50, JUNK.subarray(90)),
      records(4, 1),
      records(5, 1).subarray(0, 60),
    ],
    'oo__o',
    4,
  ],
  ['that are displaced', [JUNK.subarray(80), records(3, 1), JUNK, records(5, 2)], 'oo_o_oo', 3],
  // Record 6 is corrupt, and its length leaves 20 bytes for record 7. A foreign block ends likewise.
  [
    'whose next gap has lost bytes',
    [JUNK, records(3, 3), records(6, 1).subarray(0, 60), JUNK.subarray(40), records(8, 2)],
    'oo_ooo__oo',
    3,
  ],
])('keeps and lists unproven records %s', async (_, rest, layout, first) => {
  const cluster = setUp([concat(records(0, 2), ...rest)]);
  expect(await cluster.repair(...SEGMENT, '--fill-lost')).toHaveProperty(
    'unproven.0',
    expect.objectContaining({ offsets: [expect.objectContaining({ first })], kept: true }),
  );
  expect(cluster.layouts()).toEqual([layout]);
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
