import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { FileContent } from '../../../src/format/sidecar/file-content.js';
import {
  encodeManifest,
  manifestToLeave,
  parseManifest,
  type FileSummary,
} from '../../../src/format/sidecar/file-manifest.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { manifestOf } from '../../helpers/records/sidecar-consistency.js';

/** Builds a manifest with a scan window that is smaller than some frames. */
function buildManifest(bytes: Uint8Array): Uint8Array | null {
  const content = new FileContent();
  const options = { baseOffset: 0n, parse: true, content };
  runToEnd(walkSteps(memorySource(bytes), createPlainKernel(256), options));
  return manifestToLeave(null, content.summary(bytes.length));
}

test("rebuilds the server's manifest byte for byte", () => {
  const stem = join(fixtures, 'sealed-records', '00000000000000000000');
  const rebuilt = buildManifest(readFileSync(`${stem}.log`));
  expect(rebuilt).toEqual(readFileSync(`${stem}.manifest`));
});

test('gives an empty file no manifest', () => {
  expect(buildManifest(new Uint8Array(0))).toBeNull();
});

test('combines frame checksums into the checksum of the concatenated payloads', async () => {
  const values = fc.array(fc.uint8Array({ maxLength: 700 }), { maxLength: 12 });
  const check = fc.property(values, (bytes) => {
    const frames = bytes.map((value, offset) => {
      const record = { offset: BigInt(offset), timestamp: 1n, key: null, value, headers: [] };
      return Buffer.from(encodeFrame(record));
    });
    const file = Buffer.concat(frames);
    expect(buildManifest(file)).toEqual(frames.length > 0 ? manifestOf(frames, file.length) : null);
  });
  await fc.assert(check, { seed: 26, numRuns: 100 });
});

const SCANNED: FileSummary = {
  isBatch: false,
  records: 3n,
  logicalBytes: 150n,
  hash: 7,
  storedBytes: 150,
  expiry: { stamped: 2n, latest: 1_800_000_000_000n },
};
const VERSION_1 = encodeManifest({ ...SCANNED, expiry: null });

/** A manifest with the common fields of `SCANNED`, the given rest in hexadecimal, and a valid checksum. */
function withRest(version: number, rest: string, format = 0): Buffer {
  const body = Buffer.concat([VERSION_1.subarray(0, 34), Buffer.from(rest, 'hex')]);
  body.set([version, format], 4);
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32(body));
  return Buffer.concat([body, checksum]);
}

const u64 = (value: number): string => value.toString(16).padStart(16, '0');
const hole = (bound: string): string => u64(1) + u64(1) + bound + u64(100);
/** Base offset 0, and the name `a`. */
const NAMED = `${u64(0)}000161`;

test.each<[string, Uint8Array, number | undefined]>([
  ['version 1', withRest(1, ''), 1],
  ['version 1 of a batch file', withRest(1, '', 1), 1],
  ['version 1 with more fields', withRest(1, u64(0) + u64(0)), undefined],
  ['an unknown format', withRest(1, '', 2), undefined],
  ['version 3 without stamps', withRest(3, u64(0) + u64(0)), 3],
  ['version 3 with a stamp on every record', withRest(3, u64(3) + u64(9)), 3],
  ['version 3 whose only stamp is 0', withRest(3, u64(1) + u64(0)), 3],
  ['version 3 with more stamps than records', withRest(3, u64(4) + u64(9)), undefined],
  ['version 3 with an expiry but no stamp', withRest(3, u64(0) + u64(9)), undefined],
  ['version 3 without its fields', withRest(3, ''), undefined],
  ['version 2 with both kinds of hole', withRest(2, `${NAMED}0002${hole('00')}${hole('01')}`), 2],
  ['version 2 without a hole', withRest(2, `${NAMED}0000`), undefined],
  [
    'version 2 with fewer holes than its count',
    withRest(2, `${NAMED}0002${hole('00')}`),
    undefined,
  ],
  ['version 2 with an unknown bound', withRest(2, `${NAMED}0001${hole('02')}`), undefined],
  ['version 2 with a name beyond its end', withRest(2, `${u64(0)}ffff61`), undefined],
  ['version 2 without its fields', withRest(2, ''), undefined],
  ['a wrong checksum', Buffer.from(VERSION_1).fill(0, 34), undefined],
  ['a truncated file', VERSION_1.subarray(0, 37), undefined],
])('parses only a well-formed manifest: %s', (_, bytes, version) => {
  expect(parseManifest(bytes)?.version).toBe(version);
});

test.each<[string, Partial<FileSummary>]>([
  ['version 1, beside stamped records', { expiry: null }],
  ['version 3', {}],
])('keeps a correct manifest of %s', (_, change) => {
  const onDisk = encodeManifest({ ...SCANNED, ...change });
  expect(manifestToLeave(onDisk, SCANNED)).toBe(onDisk);
});

test.each<[string, Partial<FileSummary>]>([
  ['format', { isBatch: true }],
  ['record count', { records: 4n }],
  ['logical size', { logicalBytes: 151n }],
  ['hash', { hash: 8 }],
  ['stored size', { storedBytes: 151 }],
  ['number of stamps', { expiry: { stamped: 3n, latest: 1_800_000_000_000n } }],
  ['expiry', { expiry: { stamped: 2n, latest: 1_800_000_000_001n } }],
])('replaces a manifest with a wrong %s by one of version 1', (_, change) => {
  expect(manifestToLeave(encodeManifest({ ...SCANNED, ...change }), SCANNED)).toEqual(VERSION_1);
});
