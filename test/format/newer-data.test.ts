/* The boundary between newer data and corruption, for each structure. */
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseDets } from '../../src/format/raft/dets.js';
import { readVersion } from '../../src/format/raft/log-files.js';
import { parseSnapshot } from '../../src/format/raft/state-files.js';
import { NewerVersionError } from '../../src/format/raft/term.js';
import { describeNewerManifest } from '../../src/format/sidecar/file-manifest.js';
import { inspect, nodeDisk } from '../../src/index.js';
import { Log } from '../../src/store/log/log.js';
import {
  batchWithBody,
  editedBatch,
  knownBatch,
  manifestOf,
  NEXT_BATCH_VERSION,
  NEXT_MANIFEST_VERSION,
} from '../helpers/clusters/newer-data.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { frames } from '../helpers/gate/metadata.js';
import { detsFile, snapshotFile } from '../helpers/raft/encoder.js';

const STEM = '0'.repeat(20);

function damaged(bytes: Buffer, position: number, value = 0xee): Buffer {
  return Buffer.from(bytes).fill(value, position, position + 1);
}

function newCopy(): string {
  const directory = join(tempDirectory(), 'orders-r0-s0');
  mkdirSync(directory);
  return directory;
}

const NEXT_MANIFEST = `the manifest has version ${NEXT_MANIFEST_VERSION}`;

test.each<[string, Buffer, string | null]>([
  ['the next version', manifestOf(NEXT_MANIFEST_VERSION), NEXT_MANIFEST],
  [
    'the next version without the common fields',
    manifestOf(NEXT_MANIFEST_VERSION, Buffer.of(0)),
    NEXT_MANIFEST,
  ],
  [
    'an unknown frame format',
    manifestOf(1, Buffer.alloc(29, 2)),
    'the manifest has frame format 2',
  ],
  ['a known version', manifestOf(1, Buffer.alloc(29)), null],
  ['a known version with another length', manifestOf(1), null],
  ['version 0', manifestOf(0), null],
  ['a damaged version', damaged(manifestOf(1, Buffer.alloc(29)), 4), null],
  ['the next version and a damaged field', damaged(manifestOf(NEXT_MANIFEST_VERSION), 20), null],
  ['no bytes', Buffer.alloc(0), null],
])('a manifest with %s', (_, bytes, finding) => {
  expect(describeNewerManifest(bytes)).toBe(finding);
});

const FIRST = knownBatch(0, 2);
const NEXT = editedBatch(2, 4, 0, NEXT_BATCH_VERSION);
const OTHER_LAYOUT = batchWithBody(2, Buffer.alloc(200, NEXT_BATCH_VERSION));
const FOREIGN = editedBatch(9000, 9002, 0, NEXT_BATCH_VERSION);
const VERSION = `version ${NEXT_BATCH_VERSION}`;
const BLANK = Buffer.alloc(4096);

test.each<[string, Buffer[], string]>([
  ['the next version', [FIRST, NEXT], VERSION],
  ['the next version before blank space', [FIRST, NEXT, BLANK], VERSION],
  ['only the next version', [NEXT], VERSION],
  ['another layout', [FIRST, OTHER_LAYOUT], VERSION],
  ['only another layout', [OTHER_LAYOUT], VERSION],
  ['a body of one byte', [FIRST, batchWithBody(2, Buffer.of(NEXT_BATCH_VERSION))], VERSION],
  ['an attribute', [FIRST, editedBatch(2, 4, 2, 1)], 'attributes 1'],
  ['an unknown codec', [FIRST, editedBatch(2, 4, 3, 2)], 'codec 2'],
  ['the next version after a corrupt batch', [damaged(FIRST, 70), NEXT], VERSION],
  ['the next version after a corrupt magic', [damaged(NEXT, 0), NEXT], VERSION],
  ['the next version after a zeroed page', [FIRST, BLANK, NEXT], VERSION],
  [
    'the next version inside the extent of an incomplete batch',
    [FIRST, knownBatch(2, 30).subarray(0, 100), NEXT, BLANK],
    VERSION,
  ],
  ['the next version before a torn write', [FIRST, NEXT, NEXT.subarray(0, 70)], VERSION],
])('a log file with %s is newer', async (_, parts, field) => {
  const path = join(newCopy(), `${STEM}.log`);
  writeFileSync(path, Buffer.concat(parts));
  expect(await inspect(nodeDisk, [path])).toMatchObject({
    files: [],
    errors: [{ code: 'ENEWER', path, message: expect.stringContaining(field) as string }],
  });
});

test.each<[string, Buffer[], string]>([
  ['a damaged version', [damaged(FIRST, 18, NEXT_BATCH_VERSION), knownBatch(2, 4)], 'rot'],
  ['a damaged codec', [damaged(FIRST, 21), knownBatch(2, 4)], 'rot'],
  ['version 0', [FIRST, editedBatch(2, 4, 0, 0), knownBatch(4, 6)], 'rot'],
  ['an incomplete batch of the next version', [FIRST, NEXT.subarray(0, -30)], 'torn'],
  [
    'a torn write whose value is a batch of another log',
    [FIRST, knownBatch(2, 30).subarray(0, 100), FOREIGN, BLANK],
    'torn',
  ],
  ['a corrupt first record whose value is a newer batch', [damaged(frames(0, 1), 20), NEXT], 'rot'],
  ['a newer batch in the tail of a record file', [frames(0, 2), NEXT], 'rot'],
])('a log file with %s stays corrupt', async (_, parts, classification) => {
  const path = join(newCopy(), `${STEM}.log`);
  writeFileSync(path, Buffer.concat(parts));
  expect(await inspect(nodeDisk, [path])).toMatchObject({
    files: [{ classification }],
    errors: [],
  });
});

function tableOf(version: number): Buffer {
  const table = detsFile();
  table.writeUInt32BE(version, 16);
  table.write(hash('md5', table.subarray(12, 168)), 168, 'hex');
  return table;
}

function isNewer(read: () => unknown): boolean {
  try {
    read();
    return false;
  } catch (error) {
    return error instanceof NewerVersionError;
  }
}

const walHeader = (text: string) => () => readVersion(Buffer.from(text), 'RAWA', 1, 1);
const NEXT_SNAPSHOT = damaged(snapshotFile({}, {}), 4, 2);

test.each<[string, () => unknown, boolean]>([
  ['a WAL of version 2', walHeader('RAWA\x02'), true],
  ['a WAL of version 0', walHeader('RAWA\x00'), false],
  ['a WAL with a damaged magic', walHeader('RAWB\x02'), false],
  ['a snapshot of version 2', () => parseSnapshot(NEXT_SNAPSHOT), true],
  [
    'a snapshot of version 2 with a wrong checksum',
    () => parseSnapshot(damaged(NEXT_SNAPSHOT, 14)),
    false,
  ],
  ['a table of version 10', () => parseDets(tableOf(10)), true],
  ['a table of version 8', () => parseDets(tableOf(8)), false],
  ['a table with a damaged version', () => parseDets(damaged(tableOf(9), 19, 10)), false],
])('%s', (_, read, expected) => {
  expect(isNewer(read)).toBe(expected);
});

test("the library's store does not truncate a file beside a newer manifest", () => {
  const directory = newCopy();
  const manifest = join(directory, `${STEM}.manifest`);
  writeFileSync(join(directory, `${STEM}.log`), frames(0, 4));
  writeFileSync(join(directory, `${STEM}.sealed`), '');
  writeFileSync(manifest, manifestOf(NEXT_MANIFEST_VERSION));

  const { log } = Log.open(directory);
  expect(() => log.truncate(2n)).toThrow(NEXT_MANIFEST);
  log.close();
  expect(readFileSync(join(directory, `${STEM}.log`))).toEqual(frames(0, 4));
  expect(readFileSync(manifest)).toEqual(manifestOf(NEXT_MANIFEST_VERSION));
});
