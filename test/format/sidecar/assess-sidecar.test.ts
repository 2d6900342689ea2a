import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import {
  intervalOf,
  assessSidecar,
  type SidecarAssessment,
} from '../../../src/format/sidecar/assess-sidecar.js';
import { SidecarBuilder } from '../../../src/format/sidecar/sidecar.js';
import { frames } from '../../helpers/clusters/copies.js';
import { goldenCases } from '../../helpers/clusters/golden.js';

const kernel = createKernel();

/** Builds the index that a node would write with this interval. */
function indexOf(file: Uint8Array, interval: number): SidecarBuilder {
  const sidecar = new SidecarBuilder(interval);
  runToEnd(walkSteps(memorySource(file), kernel, { baseOffset: 0n, parse: true, sidecar }));
  return sidecar;
}

function assess(sidecar: Uint8Array, file: Uint8Array): SidecarAssessment {
  const rebuilt = indexOf(file, intervalOf(sidecar));
  return assessSidecar(sidecar, rebuilt, memorySource(file), file.length);
}

const file = frames(0, 20);
const validIndex = Buffer.from(indexOf(file, 200).bytes());
const entry = (at: number): Buffer => validIndex.subarray(at * 16, at * 16 + 16);
const positionOf = (at: number): bigint => entry(at).readBigUInt64BE(8);
const count = validIndex.length / 16;

describe('an index with a 200-byte interval', () => {
  test.each<[string, Buffer, Partial<SidecarAssessment>]>([
    ['is ok when unmodified', validIndex, { status: 'ok', entries: count }],
    [
      'is bad with 16 trailing zero bytes',
      Buffer.concat([validIndex, Buffer.alloc(16)]),
      { status: 'bad', detail: 'order', position: 0n, entries: count + 1 },
    ],
    [
      'is bad with a duplicate last entry',
      Buffer.concat([validIndex, entry(count - 1)]),
      { status: 'bad', detail: 'order', position: positionOf(count - 1) },
    ],
    [
      'is bad with two swapped entries',
      Buffer.concat([entry(0), entry(2), entry(1), validIndex.subarray(48)]),
      { status: 'bad', detail: 'order', position: positionOf(1) },
    ],
    ['is stale when empty', Buffer.alloc(0), { status: 'stale', detail: 'first', entries: 0 }],
    [
      'is stale without its first entry',
      validIndex.subarray(16),
      { status: 'stale', detail: 'first' },
    ],
    [
      'is stale without its last entry',
      validIndex.subarray(0, -16),
      { status: 'stale', detail: 'interval' },
    ],
    [
      'is stale without a middle entry',
      Buffer.concat([validIndex.subarray(0, 16), validIndex.subarray(32)]),
      { status: 'stale', detail: 'interval' },
    ],
    [
      'is ok with only its first entry, as for a large interval',
      entry(0),
      { status: 'ok', entries: 1 },
    ],
    [
      'is bad when truncated inside an entry',
      validIndex.subarray(0, -1),
      { status: 'bad', detail: 'trailing_bytes' },
    ],
    [
      'is bad with a wrong offset',
      Buffer.concat([entry(0), entry(1).subarray(0, 8), entry(2).subarray(8)]),
      { status: 'bad', detail: 'entry', position: positionOf(2) },
    ],
  ])('%s', (_, sidecar, expected) => {
    expect(assess(sidecar, file)).toMatchObject(expected);
  });
});

test('accepts an empty index for an empty file', () => {
  expect(assess(Buffer.alloc(0), Buffer.alloc(0))).toEqual({ status: 'ok', entries: 0 });
});

test('accepts a subset of valid entries only if some interval produces it', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 12 }),
      fc.iterator(fc.boolean(), { minLength: 12 }),
      (n, keep) => {
        const bytes = frames(0, n);
        const all = indexOf(bytes, 1).bytes();
        const chosen = Buffer.concat(
          Array.from({ length: n }, (_, at) =>
            keep.next().value ? all.subarray(at * 16, at * 16 + 16) : Buffer.alloc(0),
          ),
        );
        const isMade = Array.from({ length: bytes.length + 1 }, (_, k) =>
          chosen.equals(indexOf(bytes, k + 1).bytes()),
        ).includes(true);
        expect(assess(chosen, bytes).status).toBe(isMade ? 'ok' : 'stale');
      },
    ),
    { numRuns: 300 },
  );
});

test('accepts an index built with any interval', async () => {
  await fc.assert(
    fc.property(fc.nat(60), fc.integer({ min: 1, max: 9000 }), (n, interval) => {
      const bytes = frames(0, n);
      expect(assess(indexOf(bytes, interval).bytes(), bytes).status).toBe('ok');
    }),
  );
});

test.each(
  goldenCases
    .filter(({ name }) => name.startsWith('index-') || name.startsWith('sealed-'))
    .filter(({ name }) => name !== 'index-absent' && name !== 'index-and-frame-damaged'),
)("$name: matches the server's verdict, but reports an empty index as stale", (golden) => {
  const { name, logPath, expected } = golden;
  const log = readFileSync(logPath);
  const verdict = assess(readFileSync(logPath.replace(/log$/, 'idx')), log);
  // The server reads too little of a large frame to validate this index.
  const isBad = expected.verify.reason === 'bad_index' && name !== 'index-large-frame';
  expect(verdict.status).toBe(isBad ? 'bad' : name === 'index-empty' ? 'stale' : 'ok');
  if (isBad) expect(verdict).toMatchObject({ detail: expected.verify.detail });
});
