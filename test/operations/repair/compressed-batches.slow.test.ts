import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { follow, runInProcess } from '../../helpers/cli/in-process.js';
import { writeLog } from '../../helpers/clusters/log-files.js';
import { flipBit, orderBatch, orderFrames } from '../../helpers/clusters/order-batches.js';
import { SEGMENT } from '../../helpers/clusters/repair-files.js';
import {
  RECONSTRUCT,
  X,
  Y,
  Z,
  batchCluster,
  expectRecords,
  joined,
  wiped,
} from '../../helpers/operations/batch-cluster.js';

const PLAIN = { codec: 'none' } as const;

describe('reconstruction', () => {
  test.each([0, 11, 16, 25, 44, 60, 300])('heals byte %i of every batch', async (at) => {
    for (const length of [1500, null]) {
      const { repair, log } = batchCluster(
        length,
        joined(...[X, Y, Z].map((one) => flipBit(one, at))),
      );
      const healed = [0, 500, 1000].map((offset) => ({ offset, records: 500 }));
      expect(await repair('--heal-bits')).toMatchObject({ segments: [{ healed }] });
      expect(log().equals(joined(X, Y, Z))).toBe(true);
    }
  });

  test('splices a batch that is corrupt at different bytes on each replica', async () => {
    const { repair, log } = batchCluster(
      1000,
      ...[0, 200, 400].map((at) => joined(wiped(X, at), Y)),
    );
    expect(await repair('--heal-bits')).toMatchObject({ segments: [{ missing: [{ last: 499 }] }] });
    const spliced = [{ offset: 0, records: 500 }];
    expect(await repair('--splice')).toMatchObject({ segments: [{ spliced }] });
    for (const at of [0, 1, 2]) expect(log(at).equals(joined(X, Y))).toBe(true);
  });

  test('splices if the replicas heal to different batches', async () => {
    const batch = orderBatch(0, 100, PLAIN);
    // These bits, with the one before them, form the CRC polynomial, so they mimic one flipped bit.
    const at = batch.indexOf('shipped');
    const mimic = [6, 9, 10, 16, 20, 21, 22, 24, 25, 27, 28, 30, 31, 32].reduce(
      (bytes, bit) => flipBit(bytes, at + (bit >> 3), bit % 8),
      batch,
    );
    const { repair, log } = batchCluster(100, mimic, flipBit(batch, 2000), flipBit(batch, 3000));
    expect(await repair('--heal-bits')).toMatchObject({ segments: [{ missing: [{ last: 99 }] }] });
    expect(await repair(...RECONSTRUCT)).toMatchObject({ segments: [{ missing: [] }] });
    for (const node of [0, 1, 2]) expect(log(node).equals(batch)).toBe(true);
  });

  test('heals a batch that follows an unrecoverable batch', async () => {
    const { repair } = batchCluster(1500, joined(wiped(X), flipBit(Y, 300), Z));
    expect(await repair(...RECONSTRUCT, '--fill-lost')).toMatchObject({
      segments: [{ healed: [{ offset: 500, records: 500 }], filled: [{ first: 0, last: 499 }] }],
    });
  });

  test('takes only the missing part of a batch, up to the sealed length', async () => {
    const { repair, log } = batchCluster(
      900,
      joined(X, flipBit(Y, 300)),
      orderBatch(0, 700, PLAIN),
    );
    const healed = [{ offset: 700, records: 200 }];
    expect(await repair(...RECONSTRUCT)).toMatchObject({ segments: [{ healed }] });
    for (const at of [0, 1]) expectRecords(log(at), 900);
  });

  test('rejects a healed batch that contradicts intact records', async () => {
    const other = flipBit(orderBatch(500, 1000, { status: 'refused' }), 300);
    const { repair } = batchCluster(1000, joined(X, other), orderBatch(0, 700));
    expect(await repair(...RECONSTRUCT)).toMatchObject({
      segments: [{ healed: [], missing: [{ first: 700, last: 999 }] }],
    });
  });

  test('rejects healed batches that contradict each other', async () => {
    const versions = [Y, orderBatch(500, 1000, { status: 'refused' })];
    const { repair } = batchCluster(1000, ...versions.map((one) => joined(X, flipBit(one, 300))));
    expect(await repair('--heal-bits')).toMatchObject({
      segments: [{ healed: [], missing: [{ first: 500, last: 999 }] }],
    });
  });

  test('salvage heals batches', async () => {
    const { place, path } = batchCluster(null, joined(flipBit(X, 16), Y, flipBit(Z, 300)));
    const out = join(place, 'salvaged');
    const result = await runInProcess(['salvage', path(0), '--heal-bits', '--out', out, '--json']);
    expect(JSON.parse(result.stdout)).toMatchObject({ healed: { count: 1000 } });
    expect(readFileSync(out).equals(joined(X, Y, Z))).toBe(true);
  });
});

test('ignores a stray batch whose offsets belong in a later file', async () => {
  const noise = Buffer.alloc(300, 0xee);
  const stray = orderBatch(520, 522, { status: 'foreign' });
  const { place, diagnose } = batchCluster(null, joined(X, noise, stray, noise));
  writeLog(join(place, 'n0', SEGMENT), 500, orderBatch(500, 510));
  expect(await diagnose()).toMatchObject({ summary: { lost_records: 0 } });
});

describe('a corrupt last batch', () => {
  test('labels the repair step as data loss even if the header is destroyed', async () => {
    const { diagnosisText } = batchCluster(null, joined(X, wiped(Y, 0)));
    expect(await diagnosisText('--steps')).toContain('3. DATA LOSS:');
  });

  test.each([
    ['one batch', [joined(X, wiped(Y))], 500],
    ['a flipped bit in the count', [joined(X, flipBit(Y, 25, 1))], 500],
    ['two batches', [joined(X, wiped(Y), wiped(Z))], 1000],
    ['the same batch on two replicas', [joined(X, wiped(Y)), joined(X, wiped(Y))], 500],
    ['a batch that is partly intact elsewhere', [joined(X, wiped(Y)), orderBatch(0, 800)], 200],
    ['a batch that is intact elsewhere', [joined(X, wiped(Y)), joined(X, Y)], 0],
    ['an interrupted write', [joined(X, Y.subarray(0, 200))], 0],
  ])('counts the lost records of %s', async (_, copies, records) => {
    const { diagnose, diagnoseInventory } = batchCluster(null, ...copies);
    expect(await diagnose()).toMatchObject({ summary: { lost_records: records } });
    expect(await diagnoseInventory()).toMatchObject({ summary: { lost_records: records } });
  });

  test('labels the repair step as data loss, and explains it once for all replicas', async () => {
    const { diagnosisText } = batchCluster(null, joined(X, wiped(Y)), joined(X, wiped(Y)));
    const text = (await diagnosisText('--steps')).replaceAll(/\s+/g, ' ');
    expect(text).toMatch(/3\. DATA LOSS: [^.]*truncate at least 500 records in corrupt batches/);
    expect(text.match(/the repair truncates/g)).toHaveLength(1);
  });

  test('reports the records that remain lost after healing', async () => {
    const { repair, log } = batchCluster(null, joined(flipBit(X, 300), wiped(Y), flipBit(Z, 300)));
    expect(JSON.stringify(await repair(...RECONSTRUCT))).toContain(
      'from offset 500 onward (1,000 records)',
    );
    expect(log().equals(X)).toBe(true);
  });
});

test('counts the records of a corrupt tail despite a flipped bit in its count', async () => {
  const batch = orderBatch(500, 520, { codec: 'none' });
  const summaryFor = async (tail: Buffer) =>
    ((await batchCluster(null, joined(X, wiped(tail))).diagnose()) as { summary: object }).summary;
  const counted = await summaryFor(flipBit(batch, 25, 4));
  expect(counted).toMatchObject({ lost_records: 20 });
  expect(counted).not.toHaveProperty('uncounted_loss');
  expect(await summaryFor(Buffer.from(batch).fill(7, 25, 26))).toMatchObject({
    uncounted_loss: true,
  });
});

test('a plan reconstructs a batch by default, without data loss', async () => {
  const { place, diagnose, log } = batchCluster(1000, joined(flipBit(X, 300), Y));
  const plan = join(place, 'plan.json');
  expect(await diagnose('--plan-out', plan, '--no-reconstruct')).toMatchObject({
    plan: { unresolved: [{ reason: 'lost' }], reconstructed: [] },
  });
  expect(await diagnose('--plan-out', plan, '--no-reconstruct', '--splice')).toMatchObject({
    plan: {
      unresolved: [{ reason: 'lost' }],
      not_reconstructed: [{ offsets: [{ first: 0, last: 499 }] }],
    },
  });
  expect(await diagnose('--plan-out', plan)).toMatchObject({
    plan: { unresolved: [], losses: [], reconstructed: [{ offsets: [{ first: 0, last: 499 }] }] },
  });
  expect(await follow(`malachi apply ${plan} --apply --yes`, place)).toMatchObject({ exitCode: 0 });
  expect(log().equals(joined(X, Y))).toBe(true);
});

test('diagnose and apply announce that a plan reconstructs a corrupt tail', async () => {
  const { place, diagnosisText, log } = batchCluster(null, joined(X, flipBit(Y, 300)));
  const plan = join(place, 'plan.json');
  const texts = [
    await diagnosisText('--plan-out', plan),
    (await runInProcess(['apply', plan])).stdout,
    (await follow(`malachi apply ${plan} --apply --yes`, place)).stdout,
  ];
  for (const text of texts)
    expect(text.replace(/\s+/g, ' ')).toMatch(
      /The plan reconstructs .* 500 to 999 .* can be wrong/,
    );
  expect(log().equals(joined(X, Y))).toBe(true);
});

test.each([
  [[], 'repair'],
  [['--no-reconstruct'], 'decide on loss'],
])('asks for a decision only if the plan leaves the loss open: %j', async (options, action) => {
  const { place, diagnosisText } = batchCluster(null, joined(flipBit(X, 300), Y));
  const text = await diagnosisText('--plan-out', join(place, 'plan.json'), '--copies', ...options);
  expect(text).toMatch(new RegExp(`corrupt +${action}$`, 'm'));
});

describe('the size of a repaired copy', () => {
  const corrupt = joined(X, wiped(Y));
  const singles = joined(...Array.from({ length: 1000 }, (_, n) => orderBatch(n, n + 1)));

  test.each([
    ['other batch boundaries', orderBatch(0, 1000)],
    ['uncompressed batches', orderBatch(0, 1000, PLAIN)],
    ['batches of one record', singles],
  ])('stays within twice the original with a source of %s', async (_, source) => {
    for (const length of [1000, null]) {
      for (const own of [corrupt, joined(wiped(X, 0), wiped(Y, 0))]) {
        const { repair, log } = batchCluster(length, own, source);
        await repair();
        expectRecords(log(), 1000);
        expect(log().length).toBeLessThan(2 * own.length);
      }
    }
  });

  test.each([
    ['several batches', 1000, [Y]],
    ['one batch', 500, []],
  ])('keeps a file of %s with a corrupt magic in its format', async (_, length, rest) => {
    const { repair, log } = batchCluster(
      length,
      joined(flipBit(X, 0), ...rest),
      orderFrames(0, length),
    );
    await repair();
    expectRecords(log(), length);
    expect(log().length).toBeLessThan(2 * joined(X, ...rest).length);
  });

  test('reuses the compressed batch of any replica', async () => {
    const { repair, log } = batchCluster(1000, corrupt, orderBatch(0, 1000, PLAIN), joined(X, Y));
    await repair();
    expect(log().equals(joined(X, Y))).toBe(true);
  });

  test('compresses placeholders', async () => {
    const { repair, log } = batchCluster(1000, corrupt);
    expect(await repair('--fill-lost')).toMatchObject({ segments: [{ filled_records: 500 }] });
    expect(log().length).toBeLessThan(corrupt.length);
  });

  test('compresses a batch that settle truncates', async () => {
    const { settle, log } = batchCluster(999, joined(X, Y));
    await settle('--trust-metadata', SEGMENT);
    expect(log().equals(joined(X, orderBatch(500, 999)))).toBe(true);
  });
});

describe('tombstone flags', () => {
  const flagged = (isTombstone: (offset: number) => boolean, end = 10): Buffer =>
    orderBatch(0, end, { ...PLAIN, isTombstone });
  const even = flagged((offset) => offset % 2 === 0);

  test('come from the replica that has them', async () => {
    const { repair, log } = batchCluster(10, wiped(even), orderBatch(0, 10), even);
    await repair();
    expect(log()).toEqual(even);
  });

  test('are combined if no replica has all of them', async () => {
    const parts = [2, 7].map((one) => flagged((offset) => offset === one));
    const { repair, log } = batchCluster(10, wiped(even), ...parts);
    await repair();
    expect(log()).toEqual(flagged((offset) => offset === 2 || offset === 7));
  });

  test.each([
    ['a flipped bit', [flipBit(even, 300)]],
    ['different corrupt bytes on two replicas', [wiped(even), wiped(even, 300)]],
  ])('are recovered from a batch with %s', async (_, corrupt) => {
    const { repair, log } = batchCluster(10, ...corrupt, orderBatch(0, 10, PLAIN));
    await repair();
    expect(log()).toEqual(even);
  });

  test('are not taken from a corrupt batch with other records', async () => {
    const other = orderBatch(0, 10, { ...PLAIN, isTombstone: () => true, status: 'foreign' });
    const { repair, log } = batchCluster(10, flipBit(other, 300), orderBatch(0, 10, PLAIN));
    await repair();
    expect(log()).toEqual(orderBatch(0, 10, PLAIN));
  });

  test('survive a resync from a longer replica without them', async () => {
    const { repair, log } = batchCluster(null, even, orderBatch(0, 12, PLAIN));
    await repair();
    expect(log()).toEqual(flagged((offset) => offset < 10 && offset % 2 === 0, 12));
  });
});
