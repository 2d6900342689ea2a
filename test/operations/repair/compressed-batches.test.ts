import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { RecordView } from '../../../src/format/batch/record-view.js';
import { memorySource, readBytes } from '../../../src/format/scan/byte-source.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { logName, writeLog } from '../../helpers/clusters/log-files.js';
import { flipBit, orderBatch, orderFrames } from '../../helpers/clusters/order-batches.js';
import { SEGMENT } from '../../helpers/clusters/repair-files.js';
import {
  NODES,
  activeJson,
  jsonText,
  sealedJson,
  topicJson,
} from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const RECONSTRUCT = ['--heal-bits', '--splice'];
const PLAIN = { codec: 'none' } as const;
const [X, Y, Z] = [orderBatch(0, 500), orderBatch(500, 1000), orderBatch(1000, 1500)];
const joined = (...batches: Buffer[]): Buffer => Buffer.concat(batches);
const wiped = (batch: Buffer, at = 100): Buffer => Buffer.from(batch).fill(0xee, at, at + 40);

/** @param length the sealed length; `null` for an active segment. */
function cluster(length: number | null, ...copies: Buffer[]) {
  const place = tempDirectory();
  const names = NODES.slice(0, copies.length);
  const nodes = copies.flatMap((bytes, at) => {
    const root = join(place, `n${at}`);
    mkdirSync(join(root, SEGMENT), { recursive: true });
    writeFileSync(join(root, 'malachi.format'), 'format=2\nwritten_by=0.28.0\nrequires=0.24.0\n');
    writeLog(join(root, SEGMENT), 0, bytes);
    return ['--node', `${names[at]}=${root}`];
  });
  const common = { start_offset: 0, replica_set: names, primary: names[0] };
  const segment =
    length === null
      ? activeJson(4, common)
      : sealedJson(4, { ...common, length, byte_size: orderFrames(0, length).length });
  const metadata = ['--metadata', join(place, 'topics.json')] as const;
  writeFileSync(metadata[1], jsonText(topicJson('orders', [segment])));
  const json = async (...words: string[]): Promise<unknown> =>
    JSON.parse((await runInProcess([...words, ...metadata, '--json'])).stdout);
  const path = (at: number): string => join(place, `n${at}`, SEGMENT, logName(0));
  const changing = [...nodes, '--quarantine', join(place, 'quarantine'), '--apply', '--yes'];
  return {
    place,
    path,
    log: (at = 0) => readFileSync(path(at)),
    repair: (...words: string[]) => json('repair', '--segment', SEGMENT, ...changing, ...words),
    settle: () => json('settle', '--all', ...changing),
    diagnose: () => json('diagnose', ...nodes),
    diagnosisText: async () => (await runInProcess(['diagnose', ...nodes, ...metadata])).stdout,
    async diagnoseInventory() {
      const inventory = join(place, 'inventory.json');
      writeFileSync(inventory, (await runInProcess(['inventory', '--records', ...nodes])).stdout);
      return json('diagnose', '--inventory', inventory);
    },
  };
}

function expectRecords(log: Buffer, end: number): void {
  const view = new RecordView(memorySource(log), 0n);
  expect(orderFrames(0, end).equals(readBytes(view, 0, view.size))).toBe(true);
}

describe('reconstruction', () => {
  test.each([0, 11, 16, 25, 44, 60, 300])('heals byte %i of every batch', async (at) => {
    for (const length of [1500, null]) {
      const { repair, log } = cluster(length, joined(...[X, Y, Z].map((one) => flipBit(one, at))));
      const healed = [0, 500, 1000].map((offset) => ({ offset, records: 500 }));
      expect(await repair('--heal-bits')).toMatchObject({ segments: [{ healed }] });
      expect(log().equals(joined(X, Y, Z))).toBe(true);
    }
  });

  test('splices a batch that is corrupt at different bytes on each replica', async () => {
    const { repair, log } = cluster(1000, ...[0, 200, 400].map((at) => joined(wiped(X, at), Y)));
    expect(await repair('--heal-bits')).toMatchObject({ segments: [{ missing: [{ last: 499 }] }] });
    const spliced = [{ offset: 0, records: 500 }];
    expect(await repair('--splice')).toMatchObject({ segments: [{ spliced }] });
    for (const at of [0, 1, 2]) expect(log(at).equals(joined(X, Y))).toBe(true);
  });

  test('heals a batch that follows an unrecoverable batch', async () => {
    const { repair } = cluster(1500, joined(wiped(X), flipBit(Y, 300), Z));
    expect(await repair(...RECONSTRUCT, '--fill-lost')).toMatchObject({
      segments: [{ healed: [{ offset: 500, records: 500 }], filled: [{ first: 0, last: 499 }] }],
    });
  });

  test('takes only the missing part of a batch, up to the sealed length', async () => {
    const { repair, log } = cluster(900, joined(X, flipBit(Y, 300)), orderBatch(0, 700, PLAIN));
    const healed = [{ offset: 700, records: 200 }];
    expect(await repair(...RECONSTRUCT)).toMatchObject({ segments: [{ healed }] });
    for (const at of [0, 1]) expectRecords(log(at), 900);
  });

  test('rejects a healed batch that contradicts intact records', async () => {
    const other = flipBit(orderBatch(500, 1000, { status: 'refused' }), 300);
    const { repair } = cluster(1000, joined(X, other), orderBatch(0, 700));
    expect(await repair(...RECONSTRUCT)).toMatchObject({
      segments: [{ healed: [], missing: [{ first: 700, last: 999 }] }],
    });
  });

  test('rejects healed batches that contradict each other', async () => {
    const versions = [Y, orderBatch(500, 1000, { status: 'refused' })];
    const { repair } = cluster(1000, ...versions.map((one) => joined(X, flipBit(one, 300))));
    expect(await repair('--heal-bits')).toMatchObject({
      segments: [{ healed: [], missing: [{ first: 500, last: 999 }] }],
    });
  });

  test('salvage heals batches', async () => {
    const { place, path } = cluster(null, joined(flipBit(X, 16), Y, flipBit(Z, 300)));
    const out = join(place, 'salvaged');
    const result = await runInProcess(['salvage', path(0), '--heal-bits', '--out', out, '--json']);
    expect(JSON.parse(result.stdout)).toMatchObject({ healed: { count: 1000 } });
    expect(readFileSync(out).equals(joined(X, Y, Z))).toBe(true);
  });
});

test('ignores a stray batch whose offsets belong in a later file', async () => {
  const noise = Buffer.alloc(300, 0xee);
  const stray = orderBatch(520, 522, { status: 'foreign' });
  const { place, diagnose } = cluster(null, joined(X, noise, stray, noise));
  writeLog(join(place, 'n0', SEGMENT), 500, orderBatch(500, 510));
  expect(await diagnose()).toMatchObject({ summary: { lost_records: 0 } });
});

describe('a corrupt last batch', () => {
  test.each([
    ['one batch', [joined(X, wiped(Y))], 500],
    ['a flipped bit in the count', [joined(X, flipBit(Y, 25, 1))], 500],
    ['two batches', [joined(X, wiped(Y), wiped(Z))], 1000],
    ['the same batch on two replicas', [joined(X, wiped(Y)), joined(X, wiped(Y))], 500],
    ['a batch that is partly intact elsewhere', [joined(X, wiped(Y)), orderBatch(0, 800)], 200],
    ['a batch that is intact elsewhere', [joined(X, wiped(Y)), joined(X, Y)], 0],
    ['an interrupted write', [joined(X, Y.subarray(0, 200))], 0],
  ])('counts the lost records of %s', async (_, copies, records) => {
    const { diagnose, diagnoseInventory } = cluster(null, ...copies);
    expect(await diagnose()).toMatchObject({ summary: { lost_records: records } });
    expect(await diagnoseInventory()).toMatchObject({ summary: { lost_records: records } });
  });

  test('labels the repair step as data loss, and explains it once for all replicas', async () => {
    const { diagnosisText } = cluster(null, joined(X, wiped(Y)), joined(X, wiped(Y)));
    const text = (await diagnosisText()).replaceAll(/\s+/g, ' ');
    expect(text).toMatch(/3\. DATA LOSS: [^.]*truncate 500 records in corrupt batches/);
    expect(text.match(/the repair truncates/g)).toHaveLength(1);
  });

  test('reports the records that remain lost after healing', async () => {
    const { repair, log } = cluster(null, joined(flipBit(X, 300), wiped(Y), flipBit(Z, 300)));
    expect(JSON.stringify(await repair(...RECONSTRUCT))).toContain(
      'from offset 500 onward (1,000 records)',
    );
    expect(log().equals(X)).toBe(true);
  });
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
        const { repair, log } = cluster(length, own, source);
        await repair();
        expectRecords(log(), 1000);
        expect(log().length).toBeLessThan(2 * own.length);
      }
    }
  });

  test('reuses the compressed batch of any replica', async () => {
    const { repair, log } = cluster(1000, corrupt, orderBatch(0, 1000, PLAIN), joined(X, Y));
    await repair();
    expect(log().equals(joined(X, Y))).toBe(true);
  });

  test('compresses placeholders', async () => {
    const { repair, log } = cluster(1000, corrupt);
    expect(await repair('--fill-lost')).toMatchObject({ segments: [{ filled_records: 500 }] });
    expect(log().length).toBeLessThan(corrupt.length);
  });

  test('compresses a batch that settle truncates', async () => {
    const { settle, log } = cluster(999, joined(X, Y));
    await settle();
    expect(log().equals(joined(X, orderBatch(500, 999)))).toBe(true);
  });
});

describe('tombstone flags', () => {
  const flagged = (isTombstone: (offset: number) => boolean, end = 10): Buffer =>
    orderBatch(0, end, { ...PLAIN, isTombstone });
  const even = flagged((offset) => offset % 2 === 0);

  test('come from the replica that has them', async () => {
    const { repair, log } = cluster(10, wiped(even), orderBatch(0, 10), even);
    await repair();
    expect(log()).toEqual(even);
  });

  test('are combined if no replica has all of them', async () => {
    const parts = [2, 7].map((one) => flagged((offset) => offset === one));
    const { repair, log } = cluster(10, wiped(even), ...parts);
    await repair();
    expect(log()).toEqual(flagged((offset) => offset === 2 || offset === 7));
  });

  test('survive a resync from a longer replica without them', async () => {
    const { repair, log } = cluster(null, even, orderBatch(0, 12, PLAIN));
    await repair();
    expect(log()).toEqual(flagged((offset) => offset < 10 && offset % 2 === 0, 12));
  });
});
