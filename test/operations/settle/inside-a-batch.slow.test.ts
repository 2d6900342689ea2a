import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import { RecordView, readBatch } from '../../../src/format/batch/record-view.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { parseManifest } from '../../../src/format/sidecar/file-manifest.js';
import { frames, makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { logName, writeLog } from '../../helpers/clusters/log-files.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { restoreAll, settle } from '../../helpers/operations/settling.js';

const batches = (from: number, to: number): Buffer =>
  Buffer.concat([...packBatches([frames(from, to)], { codec: 'zstd', batchRecords: 3 })]);

function prepare(): MadeCopy {
  const copy = makeCopy(tempDirectory(), {
    end: 4,
    files: [
      { base: 0, records: 8, sealed: true },
      { base: 8, records: 1 },
    ],
  });
  writeLog(copy.directory, 0, batches(0, 8));
  writeLog(copy.directory, 8, batches(8, 9));
  return { ...copy, plannedBytes: BigInt(frames(0, 9).length) };
}

test('splits a batch at the seal with the same codec, crash-safely and reversibly', () => {
  const copy = prepare();
  const before = readTree(copy.logRoot);
  expect(settle(nodeDisk, copy)).toMatchObject({
    outcome: 'trimmed',
    droppedRecords: 5,
    byteSize: frames(0, 4).length,
  });
  expect(readFileSync(join(copy.directory, logName(0)))).toEqual(batches(0, 4));
  const after = readTree(copy.logRoot);
  const crashes = forEachCrash<MadeCopy>({
    prepare,
    root: ({ root }) => root,
    work: (disk, one) => settle(disk, one),
    check: (one, where) => {
      expect([batches(0, 8), batches(0, 4)], where).toContainEqual(
        readFileSync(join(one.directory, logName(0))),
      );
      expect(settle(nodeDisk, one).error, where).toBeNull();
      expect(readTree(one.logRoot), where).toEqual(after);
      restoreAll(nodeDisk, one);
      expect(readTree(one.logRoot), where).toEqual(before);
    },
  });
  expect(crashes).toBeGreaterThan(200);
});

test.each([
  { end: 4n, keeps: true },
  { end: 6n, keeps: false },
])(
  'rewrites the manifest of a truncated file after any crash: end $end, quarantine $keeps',
  ({ end, keeps }) => {
    const manifestOf = ({ directory }: MadeCopy): string =>
      join(directory, logName(0, '.manifest'));
    const withManifest = (): MadeCopy => {
      const copy = prepare();
      writeFileSync(manifestOf(copy), 'of the whole file');
      const byteSize = BigInt(frames(0, Number(end)).length);
      return {
        ...copy,
        plannedBytes: null,
        seal: { startOffset: 0n, endOffset: end, byteSize, lost: [] },
      };
    };
    const quarantine = keeps ? undefined : null;
    const copy = withManifest();
    const before = readTree(copy.logRoot);
    expect(settle(nodeDisk, copy, quarantine)).toMatchObject({ outcome: 'trimmed', error: null });
    const storedBytes = batches(0, Number(end)).length;
    expect(parseManifest(readFileSync(manifestOf(copy)))).toMatchObject({
      storedBytes,
      logicalBytes: copy.seal.byteSize,
    });
    const after = readTree(copy.logRoot);
    forEachCrash<MadeCopy>({
      prepare: withManifest,
      losses: ['process killed', 'unsynced lost'],
      root: ({ root }) => root,
      work: (disk, one) => settle(disk, one, quarantine),
      check: (one, where) => {
        settle(nodeDisk, one, quarantine);
        expect(readTree(one.logRoot), where).toEqual(after);
        if (!keeps) return;
        restoreAll(nodeDisk, one);
        expect(readTree(one.logRoot), where).toEqual(before);
      },
    });
  },
);

test('preserves tombstones', () => {
  const file = readFileSync(join(fixtures, 'golden-batch/tombstone-and-empty', logName(0)));
  const entriesIn = (frame: Buffer): Buffer =>
    readBatch(memorySource(frame), 0, 0n)?.entries.bytes ?? Buffer.alloc(0);
  const view = new RecordView(memorySource(file), 0n);
  const records = Array.from({ length: file.readUInt32BE(22) }, (_, n) =>
    [...view.batches(0, BigInt(n), 1)].map(entriesIn),
  ).flat();
  expect(records.map((entry) => entry[0])).toContain(1);
  expect(Buffer.concat(records)).toEqual(entriesIn(file));
});
