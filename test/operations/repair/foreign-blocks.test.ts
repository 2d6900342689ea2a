/* Stale and misdirected blocks of a topic with the same record sizes and offsets. */
import { expect, test } from 'vitest';
import { logName } from '../../helpers/clusters/log-files.js';
import { NODES } from '../../helpers/clusters/snapshots.js';
import { batches, concat, overwrite, records, record } from '../../helpers/ledger/frames.js';
import { sealed, setUp } from '../../helpers/ledger/one-segment.js';
import { manifestOf } from '../../helpers/records/sidecar-consistency.js';

const SEGMENT = ['--segment', 't-r0-s0'];
const PREFER = [...SEGMENT, '--prefer', `${NODES[0]}`];

test.each([
  ['records', records, 3970],
  ['records with later offsets', records, 6050],
  ['batches', batches, 4300],
  ['batches with later offsets', batches, 6500],
])('drops and lists stale %s after the end of one replica', async (_, encode, from) => {
  const good = encode(0, 40);
  const stale = overwrite(
    good,
    good.length - 50,
    encode(0, 120, 'foreign').subarray(from, from + 1024),
  );
  const cluster = setUp([good, good, stale]);
  expect(await cluster.diagnose()).toMatchObject({ summary: { lost_records: 0 } });
  expect(await cluster.repair(...SEGMENT, '--fill-lost')).toMatchObject({
    unproven: [{ nodes: [NODES[2]], kept: false }],
  });
  cluster.expectLogs(good, good, good);
});

/** The block ends where genuine frames resume, so both form one run. */
const JOINED = concat(records(0, 2), Buffer.alloc(100, 1), records(3, 2, 'foreign'), records(5, 3));

test('replaces a block that joins the following records without a question', async () => {
  const cluster = setUp([JOINED, records(0, 8), records(0, 8)]);
  expect(await cluster.repair()).toMatchObject({ exitCode: 0 });
  cluster.expectLogs(records(0, 8), records(0, 8), records(0, 8));
});

test('keeps only the exported end of a discarded run', async () => {
  const cluster = setUp([JOINED], [sealed(8)]);
  const donor = cluster.put('keep.log', records(5, 3));
  await cluster.repair(
    ...SEGMENT,
    '--donor',
    donor,
    '--discard-unproven',
    't-r0-s0',
    '--fill-lost',
  );
  expect(cluster.layouts()).toEqual(['oo___ooo']);
});

test('gives up no intact record without an option', async () => {
  const copies = [overwrite(batches(0, 30), 1100, Buffer.alloc(512)), batches(0, 10)];
  const cluster = setUp(copies);
  expect(await cluster.repair()).toMatchObject({
    exitCode: 1,
    segments: [{ missing: [{ first: 10, last: 15 }] }],
  });
  cluster.expectLogs(...copies);
});

test('asks before it copies unproven records of an active segment to another replica', async () => {
  const copies = [overwrite(records(0, 10), 350, Buffer.alloc(20)), records(0, 4)];
  const cluster = setUp(copies);
  expect(await cluster.repair()).toHaveProperty('segments.0.conflicts.0.cause', 'unproven');
  cluster.expectLogs(...copies);
  await cluster.repair(...PREFER);
  cluster.expectLogs(records(0, 10), records(0, 10));
});

test('offers to discard unproven records that do not add up to the sealed size', async () => {
  const foreign = [3, 4].map((offset) => record(offset, Buffer.from('foreign')));
  const cluster = setUp(
    [concat(records(0, 2), Buffer.alloc(100, 1), ...foreign), records(0, 3)],
    [sealed(5)],
  );
  expect(await cluster.text('diagnose', '--steps')).toContain('--discard-unproven t-r0-s0');
  await cluster.repair(...SEGMENT, '--discard-unproven', 't-r0-s0', '--fill-lost');
  expect(cluster.layouts()).toEqual(['ooo__', 'ooo__']);
});

test('asks before it replaces a manifest that contradicts the records', async () => {
  const copy = overwrite(records(0, 8), 300, records(3, 2, 'foreign'));
  const cluster = setUp([copy], [sealed(8)]);
  const frames = Array.from({ length: 8 }, (_, offset) => records(offset, 1));
  cluster.put(`${NODES[0]}/t-r0-s0/${logName(0, '.sealed')}`, '');
  cluster.put(`${NODES[0]}/t-r0-s0/${logName(0, '.manifest')}`, manifestOf(frames, 800));
  expect(await cluster.repair(...SEGMENT)).toHaveProperty(
    'segments.0.conflicts.0.cause',
    'manifest',
  );
  expect(await cluster.repair(...PREFER)).toMatchObject({ exitCode: 0 });
  expect(await cluster.diagnose()).toMatchObject({ exitCode: 0 });
});

test('takes records from a rejected replica where it agrees with the preferred one again', async () => {
  const cluster = setUp(
    [records(0, 15), { 0: records(0, 10, 'foreign'), 10: records(10, 10) }],
    [sealed(20)],
  );
  await cluster.repair(...PREFER, '--fill-lost');
  cluster.expectLogs(records(0, 20), records(0, 20));
});

test('keeps the record format if a block of batches starts a file', async () => {
  const mixed = {
    0: concat(batches(0, 4, 'foreign'), records(0, 10).subarray(440)),
    10: records(10, 10),
  };
  const cluster = setUp([records(0, 20), records(0, 20), mixed], [sealed(20)]);
  await cluster.repair(...PREFER);
  cluster.expectLogs(records(0, 20), records(0, 20), records(0, 20));
});
