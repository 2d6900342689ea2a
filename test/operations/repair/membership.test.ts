import { dirname } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { logName } from '../../helpers/clusters/log-files.js';
import {
  LONG_AGO,
  batches,
  concat,
  overwrite,
  record,
  records,
} from '../../helpers/ledger/frames.js';
import { isQuarantined } from '../../helpers/ledger/ledger.js';
import { sealed, setUp } from '../../helpers/ledger/one-segment.js';

const FORMATS = [
  ['records', records],
  ['batches', batches],
] as const;
const EMPTY = Buffer.alloc(0);
const HOLE_AT_10 = overwrite(records(0, 30), 1050, Buffer.from('????'));

/** A 100-byte record whose header is zeroed and whose value contains a valid frame. */
const embedding = (offset: number): Buffer =>
  overwrite(Buffer.alloc(100, '.').fill(0, 0, 40), 45, record(offset, Buffer.from('inner')));

test.each(
  FORMATS.flatMap(([format, encode]) => [
    [format, 'between intact frames', encode, 4096, 99] as const,
    [format, 'in the preallocated tail', encode, 12_288, 20_000] as const,
  ]),
)('quarantines foreign %s %s', async (_, __, encode, position, first) => {
  const good = encode(0, 100);
  const block = encode(first, 50, 'foreign').subarray(50, 4146);
  const file = position > good.length ? concat(good, Buffer.alloc(20_000)) : good;
  const cluster = setUp([good, overwrite(file, position, block), good]);
  expect(await cluster.diagnose()).toMatchObject({ exitCode: 1, summary: { lost_records: 0 } });
  expect(await cluster.repair('--heal-bits', '--splice', '--fill-lost')).toMatchObject({
    exitCode: 0,
    segments: [{ missing: [], conflicts: [], unverified: [{ in: 'malachi@n2' }] }],
  });
  cluster.expectLogs(good, good, good);
  expect(isQuarantined(cluster.directory, block)).toBe(true);
  expect(await cluster.diagnose()).toMatchObject({ exitCode: 0 });
});

test('does not extend an active segment with a frame embedded in a torn write', async () => {
  const good = records(0, 6);
  const cluster = setUp([concat(good, embedding(6)), good, good]);
  expect(await cluster.repair()).toMatchObject({
    exitCode: 0,
    segments: [{ unverified: [{ first: 6, last: 6 }] }],
  });
  cluster.expectLogs(good, good, good);
});

test.each([
  ['its own offset', [records(0, 2), embedding(2), records(3, 3)], 'oo_ooo'],
  [
    'another lost offset',
    [records(0, 1), embedding(4), records(2, 2), Buffer.alloc(100), records(5, 1)],
    'o_oo_o',
  ],
])('fills a lost record whose value embeds a frame with %s', async (_, parts, layout) => {
  const cluster = setUp([concat(...parts)], [sealed(6)]);
  expect((await cluster.diagnose()).steps?.map(({ kind }) => kind)).toContain('fill');
  await cluster.repair('--segment', 't-r0-s0', '--fill-lost');
  expect(cluster.layouts()).toEqual([layout]);
  expect(await cluster.diagnose()).toMatchObject({ exitCode: 0 });
});

test('finishes in one run when an embedded frame has an offset below its file name', async () => {
  const cluster = setUp(
    [concat(records(0, 3), Buffer.alloc(50, 0xff)), { 3: concat(records(3, 2), embedding(1)) }],
    [],
  );
  expect(await cluster.repair()).toMatchObject({ segments: [{ conflicts: [] }] });
  const logs = cluster.logs();
  expect(logs.join()).not.toContain('inner');
  await cluster.repair();
  expect(cluster.logs()).toEqual(logs);
});

test.each(
  FORMATS.flatMap(([format, encode]) =>
    [4004, 10 ** 12].map((name) => [format, name, encode] as const),
  ),
)('loses and fills nothing when a file of %s is misnamed %i', async (_, name, encode) => {
  const cluster = setUp([encode(0, 8), { 0: encode(0, 4), [name]: encode(4, 4) }]);
  expect(await cluster.diagnose()).toMatchObject({ summary: { lost_records: 0 } });
  await cluster.repair('--fill-lost');
  cluster.expectLogs(encode(0, 8), encode(0, 8));
  expect(await cluster.diagnose()).toMatchObject({ exitCode: 0 });
});

test('does not mistake a produced record of one space for a placeholder', async () => {
  const log = concat(records(0, 3), record(3, Buffer.from(' ')));
  expect(await setUp([log, log]).diagnose()).toMatchObject({ exitCode: 0, filled: [] });
  const cluster = setUp([log, log, records(0, 4)]);
  expect(await cluster.repair()).toMatchObject({
    exitCode: 1,
    segments: [{ conflicts: [{ offset: 3 }] }],
  });
  cluster.expectLogs(log, log, records(0, 4));
});

test('takes nothing from a rejected history after the point of divergence', async () => {
  const fork = concat(...[3, 4, 5].map((offset) => record(offset, Buffer.from('other'))));
  const cluster = setUp([concat(records(0, 3), fork), records(0, 4)], [sealed(6)]);
  await cluster.repair('--prefer', 'malachi@n2', '--fill-lost');
  expect(cluster.layouts()).toEqual(['oooo__', 'oooo__']);
  expect(isQuarantined(cluster.directory, fork)).toBe(true);
  expect(await cluster.diagnose()).toMatchObject({ exitCode: 0 });
});

test.each(['unfenced', 'fenced'])(
  'asks before replicating an earlier, %s segment of the same name',
  async (state) => {
    const old = records(0, 30, 'deleted', LONG_AGO);
    const cluster = setUp([EMPTY, EMPTY, old]);
    if (state === 'fenced') cluster.put('malachi@n3/t-r0-s0/SEALED', '');
    expect((await cluster.diagnose()).steps?.map(({ kind }) => kind)).toContain('decide');
    expect(await cluster.repair()).toMatchObject({ exitCode: 1 });
    cluster.expectLogs(EMPTY, EMPTY, old);
  },
);

test.each(['diagnose', 'repair'])(
  '%s claims no divergence if an earlier segment has the only version',
  async (name) => {
    const old = records(0, 30, 'deleted', LONG_AGO);
    const steps = name === 'diagnose' ? ['--steps'] : [];
    const text = await setUp([EMPTY, EMPTY, old]).text(name, ...steps);
    expect(text).toMatch(/records.* only on malachi@n3, in files that may belong to an earlier/);
    expect(text).not.toMatch(/differ|diverge|versions/);
    const good = records(0, 5);
    expect(await setUp([good, good, old]).text(name, ...steps)).toMatch(
      /differ between|have diverged/,
    );
  },
);

test.each([0, 5])(
  'keeps only the %i records of a recreated topic when preferred',
  async (count) => {
    const good = records(0, count);
    const cluster = setUp([good, good, records(0, 30, 'deleted', LONG_AGO)]);
    await cluster.repair('--prefer', 'malachi@n1');
    cluster.expectLogs(good, good, good);
    expect(await cluster.diagnose()).toMatchObject({ exitCode: 0 });
  },
);

test('does not mistake the value length of a foreign record for a frame length', async () => {
  // Byte 31 of a frame holds its value length, which leads to the next frame like a frame length.
  const block = records(1, 5, 'foreign').subarray(29, 450);
  const hole = concat(records(0, 1), Buffer.alloc(100, 0x55), records(2, 2));
  const cluster = setUp([hole, concat(records(0, 1), block)], [sealed(4)]);
  // Neither version of offsets 2 and 3 is proven.
  expect(await cluster.repair('--segment', 't-r0-s0', '--fill-lost')).toMatchObject({
    summary: { conflict: 2 },
  });
  await cluster.repair('--segment', 't-r0-s0', '--fill-lost', '--prefer', 'malachi@n1');
  expect(cluster.layouts()).toEqual(['o_oo', 'o_oo']);
});

test('leaves a record missing when only a rejected donor has its offset', async () => {
  const cluster = setUp([HOLE_AT_10], [sealed(30)]);
  const donor = cluster.put(`backup/t-r0-s0/${logName(0)}`, records(0, 30, 'deleted', LONG_AGO));
  expect(await cluster.repair('--donor', dirname(donor), '--prefer', 'malachi@n1')).toMatchObject({
    exitCode: 1,
    segments: [{ missing: [{ first: 10, last: 10 }] }],
  });
  cluster.expectLogs(HOLE_AT_10);
});

test.each(['-r0-s0.10-10.log', `-r0-s0/${logName(10)}`])(
  'accepts the donor TOPIC%s only for its own segment',
  async (suffix) => {
    const cluster = setUp([HOLE_AT_10], [sealed(30)]);
    cluster.put(`malachi@n1/clicks-r0-s0/${logName(0)}`, records(0, 30, 'clicks'));
    const donate = (topic: string) =>
      cluster.repair(
        '--segment',
        't-r0-s0',
        '--donor',
        cluster.put(topic + suffix, records(10, 1)),
      );
    expect((await donate('clicks')).exitCode).not.toBe(0);
    cluster.expectLogs(HOLE_AT_10);
    expect((await donate('t')).exitCode).toBe(0);
    cluster.expectLogs(records(0, 30));
  },
);

test.each([
  ['piece-t-r0-s0-n1.log', 0],
  ['old-copy-r0-s0.log', 0],
  ['piece-t-r0-s1-n1.log', 2],
])(
  'reads the segment in the donor name %s only from a topic of the cluster',
  async (name, exitCode) => {
    const cluster = setUp([HOLE_AT_10], [sealed(30)]);
    expect(
      await cluster.repair('--segment', 't-r0-s0', '--donor', cluster.put(name, records(10, 1))),
    ).toMatchObject({ exitCode });
    cluster.expectLogs(exitCode === 0 ? records(0, 30) : HOLE_AT_10);
  },
);

test.each([
  ['an intact header', 6],
  ['a destroyed header', 0],
])('takes no embedded frames from an unnamed donor with %s', async (_, position) => {
  const inner = [10, 11, 12].map((offset) => record(offset, Buffer.from('inner')));
  const outer = record(10, concat(...inner).subarray(0, -5));
  const cluster = setUp([concat(records(0, 10), Buffer.alloc(300, '?'), records(13, 2))]);
  const donor = cluster.put('exported.log', outer.fill(0, position, position + 4));
  expect(await cluster.repair('--segment', 't-r0-s0', '--donor', donor)).toMatchObject({
    segments: [{ missing: [{ first: 10, last: 12 }], unverified: [{ first: 10, last: 11 }] }],
  });
});

test('takes the records after the corrupt first frame of a donor only on request', async () => {
  const cluster = setUp([concat(records(0, 10), Buffer.alloc(100, '?'), records(11, 2))]);
  const torn = overwrite(records(9, 3), 50, Buffer.from('????')).subarray(0, 250);
  const donor = cluster.put('exported.log', torn);
  expect(await cluster.repair('--donor', donor)).toMatchObject({
    segments: [{ conflicts: [{ offset: 10, cause: 'unproven' }] }],
  });
  await cluster.repair('--segment', 't-r0-s0', '--donor', donor, '--prefer', donor);
  cluster.expectLogs(records(0, 13));
});

test('refuses to fill while a donor is unreadable', async () => {
  const cluster = setUp([HOLE_AT_10], [sealed(30)]);
  const donor = cluster.put('backup.tar.gz', gzipSync(records(0, 30)));
  expect(
    (await cluster.repair('--segment', 't-r0-s0', '--donor', donor, '--fill-lost')).exitCode,
  ).not.toBe(0);
  cluster.expectLogs(HOLE_AT_10);
});

test('fills a segment without files in the batch format of its neighbours', async () => {
  const cluster = setUp(
    [batches(0, 4)],
    [0, 1, 2].map((seq) => sealed(4, seq)),
  );
  cluster.put(`malachi@n1/t-r0-s2/${logName(8)}`, batches(8, 4));
  expect(await cluster.repair('--segment', 't-r0-s1', '--fill-lost')).toMatchObject({
    summary: { filled: 1 },
  });
  expect(cluster.logs('t-r0-s1')[0]?.slice(0, 2)).toBe('MB');
});

const preallocated = (bytes: Buffer): Buffer => Buffer.concat([bytes], 1 << 20);

test.each([
  ['another file at byte 0', 0, records(110, 120, 'foreign')],
  ['the last block of another file', 409_600, records(4096, 20, 'foreign').subarray(50)],
  ['128 KiB of another file', 409_600, records(5000, 1400, 'foreign').subarray(50, 131_122)],
])('does not spread %s', async (_, position, block) => {
  const good = records(0, 100);
  const cluster = setUp([good, overwrite(preallocated(good), position, block), good]);
  await cluster.repair('--fill-lost');
  cluster.expectLogs(good, good, good);
});

test.each([10_000, 10_240])(
  'recovers records between zeros at byte %i and a torn tail',
  async (at) => {
    const leader = overwrite(records(0, 130), at, Buffer.alloc(512)).subarray(0, -30);
    const cluster = setUp([preallocated(leader), records(0, 100)]);
    await cluster.repair('--fill-lost');
    const layout = `${'o'.repeat(Math.floor(at / 100))}______`.padEnd(129, 'o');
    expect(cluster.layouts()).toEqual([layout, layout]);
  },
);

test('asks before spreading a deleted segment that two followers kept', async () => {
  const old = records(0, 30, 'deleted', LONG_AGO);
  const cluster = setUp([EMPTY, old, old]);
  expect(await cluster.repair()).toMatchObject({ exitCode: 1 });
  cluster.expectLogs(EMPTY, old, old);
  await cluster.repair('--prefer', 'malachi@n1');
  cluster.expectLogs(EMPTY, EMPTY, EMPTY);
});

test('extends an active segment across a gap only for a preferred donor', async () => {
  const cluster = setUp([records(0, 3)]);
  const donor = cluster.put('exported.log', records(5, 2));
  await cluster.repair('--donor', donor, '--fill-lost');
  expect(cluster.layouts()).toEqual(['ooo']);
  await cluster.repair('--donor', donor, '--prefer', donor, '--fill-lost');
  expect(cluster.layouts()).toEqual(['ooo__oo']);
});

test.each(
  FORMATS.flatMap(([format, encode]) => [0, 50].map((tail) => [format, tail, encode] as const)),
)('rejects %s that belong in a later file, before %i corrupt bytes', async (_, tail, encode) => {
  const foreign = concat(encode(50, 10, 'foreign'), Buffer.alloc(tail, 0xee));
  const stray = concat(encode(0, 20), Buffer.alloc(3000, 0xee), foreign);
  const cluster = setUp([{ 0: stray, 30: encode(30, 10) }, encode(0, 30)], [sealed(80)]);
  expect(await cluster.repair('--fill-lost')).toMatchObject({
    segments: [{ unverified: [{ first: 50, last: 59 }] }],
  });
  expect(await cluster.diagnose()).toMatchObject({ exitCode: 0 });
});
