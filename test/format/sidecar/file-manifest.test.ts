import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { FileContent } from '../../../src/format/sidecar/file-manifest.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { manifestOf } from '../../helpers/records/sidecar-consistency.js';

/** Builds a manifest with a scan window that is smaller than some frames. */
function buildManifest(bytes: Uint8Array): Uint8Array | null {
  const content = new FileContent();
  const options = { baseOffset: 0n, parse: true, content };
  runToEnd(walkSteps(memorySource(bytes), createPlainKernel(256), options));
  return content.manifest(bytes.length);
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
