import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../src/disk/disk.js';
import { withFile } from '../../src/disk/file-source.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import type { FileTarget } from '../../src/engine/copies/file-targets.js';
import { examineFile, type Examination } from '../../src/engine/reading/examine-file.js';
import { withKernel } from '../../src/format/kernel/kernel-pool.js';
import { DEFAULT_RULES } from '../../src/format/server-rules.js';
import { summarizeAfterCorruption } from '../../src/format/scan/read-log-file.js';
import { runToEnd } from '../../src/format/scan/walk.js';
import { frames, tornAt } from '../helpers/clusters/copies.js';
import { encodeIndex, logName } from '../helpers/clusters/log-files.js';
import {
  batch,
  corrupt,
  log,
  malformedRecord,
  manifest,
  PADDING,
  S0,
  sealedLog,
  undecodableBatch,
  writeCopy,
  type Files,
} from '../helpers/clusters/small-cluster.js';
import { FaultyDisk } from '../helpers/disk/faulty-disk.js';

interface Options extends Partial<Examination> {
  readonly target?: Partial<FileTarget>;
  readonly disk?: Disk;
}

function examine(files: Files, { target: changes, disk = nodeDisk, ...options }: Options = {}) {
  const baseOffset = changes?.baseOffset ?? 0n;
  const has = (suffix: string): boolean => logName(baseOffset, suffix) in files;
  const target = {
    path: join(writeCopy(files), logName(baseOffset)),
    segment: S0,
    baseOffset,
    fenced: false,
    sealed: has('.sealed'),
    indexed: has('.idx'),
    manifested: has('.manifest'),
    ...changes,
  };
  return withFile(disk, target.path, (source) =>
    runToEnd(
      withKernel((kernel) =>
        examineFile(disk, source, kernel, target, {
          rules: () => DEFAULT_RULES,
          checksOffsets: false,
          preallocates: false,
          listeners: {},
          searchAfterCorruption: (reading) => summarizeAfterCorruption(source, kernel, reading),
          ...options,
        }),
      ),
    ),
  );
}

/** An index with an entry for each of these offsets. */
function index(...offsets: number[]): Files {
  const entries = offsets.map((at) => ({
    offset: BigInt(at),
    position: BigInt(frames(0, at).length),
  }));
  return { [logName(0, '.idx')]: encodeIndex(entries) };
}

const RECORDS = frames(0, 3);
const SEALED = sealedLog(0, RECORDS);

test('describes an intact file', () => {
  const { facts, problems } = examine(log(0, RECORDS));
  expect(problems).toEqual([]);
  expect(facts).toMatchObject({
    settled: false,
    format: 'record',
    records: 3,
    nextOffset: 3n,
    classification: 'clean',
    mayBeRecord: false,
    beyond: null,
    offsets: { first: 0n, last: 2n, outOfSequence: 0 },
    index: { status: 'absent', entries: null },
    manifest: { status: 'absent' },
    unreadableBatches: [],
  });
});

test.each<[string, Files, string | null]>([
  ['no data', log(0), null],
  ['garbage', log(0, Buffer.alloc(50, 7)), null],
  ['a torn first record', log(0, tornAt(0)), 'record'],
  ['records after a corrupt magic number', log(0, corrupt(RECORDS, 0)), 'record'],
  ['batches', log(0, batch(0, 3)), 'batch'],
])('detects the format of a file with %s', (_, files, format) => {
  expect(examine(files).facts.format).toBe(format);
});

test.each<[string, Buffer, string, boolean]>([
  ['a partial record', tornAt(3), 'torn', false],
  ['a record with a corrupt length', corrupt(frames(3, 4), 4), 'torn', true],
  ['a record with a corrupt timestamp', corrupt(frames(3, 4)), 'rot', false],
])(
  'reports whether %s is a torn tail that may have been a record',
  (_, tail, classification, mayBeRecord) => {
    expect(examine(log(0, RECORDS, tail)).facts).toMatchObject({ classification, mayBeRecord });
  },
);

test('stops at a record with a malformed payload', () => {
  expect(examine(log(0, RECORDS, malformedRecord(3))).facts).toMatchObject({
    halt: 'bad_payload',
    records: 3,
  });
});

test('lists undecodable batches up to the limit', () => {
  const files = log(0, undecodableBatch(0, 2), undecodableBatch(2, 3));
  expect(examine(files).facts.unreadableBatches).toMatchObject([
    { firstOffset: 0n },
    { firstOffset: 2n },
  ]);
  expect(examine(files, { maxUnreadable: 1 }).facts.unreadableBatches).toMatchObject([
    { firstOffset: 0n },
  ]);
});

describe('sidecars', () => {
  test.each<[string, Files, object]>([
    ['a correct index', index(0), { status: 'ok', entries: 1, detail: null, position: null }],
    ['an empty index', index(), { status: 'ok', entries: 0 }],
    [
      'an index without the first record',
      index(1),
      { status: 'stale', entries: 1, detail: 'first' },
    ],
    ['a partial entry', { [logName(0, '.idx')]: 'short' }, { status: 'bad' }],
  ])('validates %s', (_, files, expected) => {
    expect(examine({ ...SEALED, ...files }).facts.index).toMatchObject(expected);
  });

  test.each<[string, Files, string]>([
    ['a correct manifest', { ...SEALED, ...manifest(3) }, 'ok'],
    ['a manifest of other records', { ...SEALED, ...manifest(2) }, 'bad'],
    ['the manifest of an unsealed file', { ...log(0, RECORDS), ...manifest(2) }, 'cache'],
  ])('validates %s', (_, files, status) => {
    expect(examine(files).facts.manifest).toEqual({ status });
  });

  test('does not check the sidecars of a corrupt file', () => {
    const { facts } = examine({ ...sealedLog(0, corrupt(RECORDS)), ...index(0), ...manifest(3) });
    expect([facts.index.status, facts.manifest.status]).toEqual(['unchecked', 'unchecked']);
  });

  test('reports each unreadable sidecar as a problem', () => {
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EIO' },
      ({ path }) => !path.endsWith('.log'),
    );
    const { facts, problems } = examine({ ...SEALED, ...index(0), ...manifest(3) }, { disk });
    expect([facts.index.status, facts.manifest.status]).toEqual(['unchecked', 'unchecked']);
    expect(problems).toMatchObject([{ code: 'EIO' }, { code: 'EIO' }]);
  });

  test.each<[string, Files, object | undefined]>([
    ['a manifest with more records', { ...SEALED, ...manifest(5) }, { first: 3n, last: 4n }],
    ['an index with more records', { ...SEALED, ...index(0, 5) }, { first: 3n, last: 5n }],
    ['matching sidecars', { ...SEALED, ...index(0), ...manifest(3) }, undefined],
    ['an unsealed file', { ...log(0, RECORDS), ...index(0, 5) }, undefined],
    ['a corrupt file', { ...sealedLog(0, corrupt(RECORDS)), ...manifest(5) }, undefined],
  ])(
    'infers lost records only from the sidecars of an intact sealed file: %s',
    (_, files, lostEnd) => {
      expect(examine(files).facts.lostEnd).toEqual(lostEnd);
    },
  );
});

test.each<[string, bigint, bigint, number, boolean]>([
  ['the only file, of the recorded size', 5n, 3n, 0, true],
  ['the only file, of another size', 5n, 3n, 1, false],
  ['the last of several files', 5n, 5n, 1, true],
  ['a last file that takes the whole recorded size', 5n, 5n, 0, false],
  ['a file that ends elsewhere', 6n, 4n, 0, false],
])('compares the SETTLED marker with %s', (_, endOffset, records, otherBytes, isSettled) => {
  const settled = { endOffset, records, byteSize: BigInt(frames(2, 5).length + otherBytes) };
  const { facts } = examine(log(2, frames(2, 5), PADDING), { target: { baseOffset: 2n, settled } });
  expect(facts.settled).toBe(isSettled);
});
