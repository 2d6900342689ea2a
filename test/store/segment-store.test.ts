import { existsSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { segmentFiles, type SegmentFiles } from '../../src/store/segment-files.js';
import { SegmentStore } from '../../src/store/segment-store.js';
import { storageCode } from '../helpers/disk/crashes.js';
import { FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { goldenCases, goldenRoot } from '../helpers/clusters/golden.js';
import { newRecord, offsets, sha256, smallKernel, values } from '../helpers/clusters/store.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { segmentFilesOf } from '../helpers/records/segment-files.js';

/** A frame of an empty record: 10 bytes of header and 29 of fields. */
const EMPTY_FRAME_BYTES = 39;

const newFiles = (baseOffset = 0n) => segmentFiles(tempDirectory(), baseOffset);
const size = (files: SegmentFiles) => statSync(files.logPath).size;
const golden = (name: string) =>
  segmentFilesOf(join(tempCopy(join(goldenRoot, name)), '0'.repeat(20) + '.log'));

describe('append, sync and read', () => {
  test('makes a record durable and readable only after sync', () => {
    const store = SegmentStore.open(newFiles(100n));
    expect(store.append(newRecord(''))).toEqual({ kind: 'appended', offset: 100n });
    expect(store.append(newRecord('b'))).toEqual({ kind: 'appended', offset: 101n });
    expect(store).toMatchObject({ nextOffset: 102n, safeEndOffset: 100n });
    expect(size(store.files)).toBe(0);
    expect(store.read(100n).records).toEqual([]);
    store.sync();
    expect(store.safeEndOffset).toBe(102n);
    expect(size(store.files)).toBe(2 * EMPTY_FRAME_BYTES + 1);
    expect(values(store.read(101n).records)).toEqual(['b']);
    store.close();
  });

  test.each([
    { options: { flushCount: 2 }, name: 'count' },
    { options: { flushBytes: 2 * EMPTY_FRAME_BYTES }, name: 'bytes' },
  ])('syncs automatically at the buffer limit: $name', ({ options }) => {
    const store = SegmentStore.open(newFiles(), options);
    store.append(newRecord(''));
    expect(store.safeEndOffset).toBe(0n);
    store.append(newRecord(''));
    expect(store.safeEndOffset).toBe(2n);
    store.append(newRecord(''));
    expect(store.safeEndOffset).toBe(2n);
    store.close();
  });

  test('a sync with nothing buffered does nothing', () => {
    const disk = new FaultyDisk();
    const store = SegmentStore.open(newFiles(), { disk });
    const { length } = disk.calls;
    store.sync();
    expect(disk.calls).toHaveLength(length);
    store.append(newRecord(''));
    store.sync();
    expect(disk.calls.slice(length).map(({ name }) => name)).toEqual(['write', 'sync']);
    store.close();
  });

  test('a reader ignores later appends and detects truncation', () => {
    const store = SegmentStore.open(newFiles());
    for (let n = 0; n < 2; n++) store.append(newRecord(''));
    store.sync();
    const reader = SegmentStore.openRead(store.files);
    store.append(newRecord(''));
    store.sync();
    expect(reader.fileBytes).toBe(2 * EMPTY_FRAME_BYTES);
    expect(offsets(reader.read(0n))).toEqual([0n, 1n]);
    truncateSync(store.files.logPath, EMPTY_FRAME_BYTES);
    expect(storageCode(() => reader.read(0n))).toBe('ECHANGED');
    expect(storageCode(() => reader.read(0n))).toBe('EHANDLE');
    reader.close();
    store.close();
  });

  test('respects page limits but always returns the first record', () => {
    const store = SegmentStore.open(newFiles(), { indexInterval: 1 });
    for (let n = 0; n < 10; n++) store.append(newRecord('x'.repeat(n)));
    store.sync();
    expect(offsets(store.read(3n, { maxRecords: 2 }))).toEqual([3n, 4n]);
    expect(offsets(store.read(3n, { maxBytes: 1 }))).toEqual([3n]);
    const twoFrames = 2 * EMPTY_FRAME_BYTES + 3 + 4;
    expect(offsets(store.read(3n, { maxBytes: twoFrames }))).toEqual([3n, 4n]);
    expect(offsets(store.read(3n, { maxBytes: twoFrames - 1 }))).toEqual([3n]);
    expect(store.read(8n)).toMatchObject({ end: 'end', bytes: 2 * EMPTY_FRAME_BYTES + 8 + 9 });
    expect(store.read(10n)).toEqual({ records: [], end: 'end', bytes: 0 });
    expect(() => store.read(0n, { maxRecords: 0 })).toThrow(RangeError);
    expect(store.read(9n).records).toHaveLength(1);
    store.close();
  });

  test('rejects an unencodable record and remains usable', () => {
    const store = SegmentStore.open(newFiles());
    expect(() => store.append(newRecord('', -1n))).toThrow(RangeError);
    expect(store.append(newRecord(''))).toEqual({ kind: 'appended', offset: 0n });
    store.close();
  });

  test('refuses to recreate an existing file and preserves its marker', () => {
    const files = golden('rot-sealed');
    const before = readFileSync(files.logPath);
    expect(storageCode(() => SegmentStore.open(files))).toBe('EEXIST');
    expect(readFileSync(files.logPath)).toEqual(before);
    expect(existsSync(files.sealedPath)).toBe(true);
  });

  test('removes an orphaned marker and index when creating a file', () => {
    const files = newFiles();
    writeFileSync(files.sealedPath, '');
    writeFileSync(files.sidecarPath, 'stale');
    SegmentStore.open(files).close();
    expect(existsSync(files.sealedPath) || existsSync(files.sidecarPath)).toBe(false);
  });

  test('rejects operations after close, but allows closing again', () => {
    const store = SegmentStore.open(newFiles());
    store.close();
    store.close();
    expect(storageCode(() => store.append(newRecord('')))).toBe('EHANDLE');
    expect(storageCode(() => store.read(0n))).toBe('EHANDLE');
  });

  test('rejects an append past the maximum offset', () => {
    const store = SegmentStore.open(newFiles(2n ** 64n - 1n));
    expect(store.append(newRecord(''))).toEqual({ kind: 'appended', offset: 2n ** 64n - 1n });
    expect(() => store.append(newRecord(''))).toThrow(RangeError);
    store.close();
  });
});

describe('preallocation', () => {
  const options = { preallocBytes: 4096, kernel: smallKernel };

  test('preallocates a new file and truncates unused space on close', () => {
    const store = SegmentStore.open(newFiles(), options);
    expect(readFileSync(store.files.logPath)).toEqual(Buffer.alloc(4096));
    store.append(newRecord(''));
    store.sync();
    expect(size(store.files)).toBe(4096);
    store.close();
    expect(size(store.files)).toBe(EMPTY_FRAME_BYTES);
  });

  test('grows a file beyond its preallocated size', () => {
    const store = SegmentStore.open(newFiles(), options);
    store.append(newRecord('x'.repeat(5000)));
    store.sync();
    expect(size(store.files)).toBe(EMPTY_FRAME_BYTES + 5000);
    store.close();
    expect(values(SegmentStore.openRead(store.files).read(0n).records)[0]).toHaveLength(5000);
  });

  test('leaves an existing blank tail on close if preallocation is disabled', () => {
    const { store } = SegmentStore.recover(golden('prealloc-tail'));
    store.close();
    expect(size(store.files)).toBe(131072);
  });

  test('leaves a preserved tail unchanged and refuses appends', () => {
    const files = golden('rot-middle-frame');
    const before = readFileSync(files.logPath);
    const { store, report } = SegmentStore.recover(files, options);
    expect(report.action).toBe('preserve');
    expect(store.append(newRecord(''))).toEqual({ kind: 'refused', reason: 'damaged_tail' });
    expect(store.read(0n).records).toHaveLength(report.state.records);
    store.close();
    expect(readFileSync(files.logPath)).toEqual(before);
  });

  test('preserves data after the zeroed window', () => {
    const { store, report } = SegmentStore.recover(golden('window-ends-in-zero'), options);
    expect(report).toMatchObject({ action: 'discard_tail', discardLeavesData: true });
    expect(store.append(newRecord(''))).toEqual({ kind: 'refused', reason: 'damaged_tail' });
    const before = sha256(store.files.logPath);
    store.close();
    expect(sha256(store.files.logPath)).toBe(before);
  });

  test.each(goldenCases.filter(({ expected }) => expected.recover.action !== 'preserve'))(
    'after recovery of $name, appends continue the log',
    ({ directory, logPath, expected: { recover }, sealed }) => {
      const files = segmentFilesOf(join(tempCopy(directory), logPath.split('/').pop() ?? ''));
      const { store } = SegmentStore.recover(files, { kernel: smallKernel });
      if (sealed) {
        expect(store.append(newRecord('new'))).toEqual({ kind: 'refused', reason: 'sealed' });
      } else {
        const offset = recover.next_offset;
        expect(store.append(newRecord('new'))).toEqual({ kind: 'appended', offset });
      }
      store.close();
      const again = SegmentStore.recover(files, { kernel: smallKernel });
      expect(again.report.state.records).toBe(recover.records + (sealed ? 0 : 1));
      again.store.close();
    },
  );
});

describe('seal', () => {
  test('syncs, truncates the blank tail and writes the index and marker', () => {
    const store = SegmentStore.open(newFiles(), { preallocBytes: 4096, indexInterval: 1 });
    for (const value of ['', '']) store.append(newRecord(value));
    store.seal();
    expect(size(store.files)).toBe(2 * EMPTY_FRAME_BYTES);
    expect(readFileSync(store.files.sidecarPath).toString('hex')).toBe(
      '00000000000000000000000000000000' + '00000000000000010000000000000027',
    );
    expect(readFileSync(store.files.sealedPath)).toHaveLength(0);
    expect(store.append(newRecord(''))).toEqual({ kind: 'refused', reason: 'sealed' });
    store.seal();
    expect(store.read(0n).records).toHaveLength(2);
    store.close();
    const options = { kernel: smallKernel };
    const verdict = { kind: 'ok', records: 2, bytes: 78, indexEntries: 2 };
    expect(SegmentStore.verify(store.files, options)).toEqual(verdict);
  });

  test('refuses a preserved tail, and leaves it unchanged', () => {
    const files = golden('rot-middle-frame');
    const before = readFileSync(files.logPath);
    const { store } = SegmentStore.recover(files);
    expect(() => store.seal()).toThrow('refused to seal');
    expect(store.read(0n).records).not.toEqual([]);
    store.close();
    expect(readFileSync(files.logPath)).toEqual(before);
    expect(existsSync(files.sealedPath)).toBe(false);
  });
});
