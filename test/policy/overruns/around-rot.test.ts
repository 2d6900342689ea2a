import { expect, test } from 'vitest';
import type { Seal } from '../../../src/control-plane/seal.js';
import { standingAcrossHoles } from '../../../src/policy/overruns/around-rot.js';
import { decideSeal, type ScannedLogFile } from '../../../src/policy/overruns/seal-decision.js';

const START = 2n ** 60n;
const RECORD_BYTES = 50;

/** Of ten offsets, 0, 4 and those from 8 on are lost. */
const SEAL: Seal = {
  startOffset: START,
  endOffset: START + 8n,
  byteSize: BigInt(6 * RECORD_BYTES),
  lost: [
    { from: START, count: 1n, bound: 'exact' },
    { from: START + 4n, count: 1n, bound: 'exact' },
    { from: START + 8n, count: 2n, bound: 'upper_bound' },
  ],
};

function file(base: number, records: number, changes?: Partial<ScannedLogFile>): ScannedLogFile {
  const bytes = records * RECORD_BYTES;
  return {
    name: `${base}.log`,
    baseOffset: START + BigInt(base),
    format: 'record',
    classification: 'clean',
    sizeBytes: bytes,
    records,
    recordsBelowEnd: records,
    validBytes: bytes,
    bytesBelowEnd: bytes,
    logicalBytes: bytes,
    logicalBytesBelowEnd: bytes,
    framesBeyond: 0,
    ...changes,
  };
}

const DECLARED = { holes: SEAL.lost };
const ROT = { classification: 'rot', sizeBytes: 4096 } as const;

test.each<[string, ScannedLogFile[], string, bigint | null]>([
  ['one file that declares its holes', [file(0, 6, DECLARED)], 'good', 6n],
  ['one file for each stretch', [file(1, 3), file(5, 3)], 'good', 6n],
  ['corruption that was not read as a hole', [file(1, 3), file(5, 3, ROT)], 'damaged', 6n],
  ['no file for the last stretch', [file(1, 3)], 'short', 3n],
  ['no last record', [file(1, 3), file(5, 2)], 'short', 5n],
  ['no first file', [file(5, 3)], 'damaged', 3n],
  ['no record before a hole', [file(1, 2), file(5, 3)], 'damaged', 5n],
  ['new rot', [file(1, 3), file(5, 1, ROT)], 'damaged', 4n],
  ['restored records inside the holes', [file(0, 9)], 'good', 6n],
  ['overlapping files', [file(1, 5), file(5, 3)], 'damaged', 6n],
  ['a record before the start', [file(-1, 9)], 'damaged', 6n],
  ['records of another size', [file(0, 6, { ...DECLARED, logicalBytes: 301 })], 'damaged', 6n],
])('classifies a copy with %s', (_, files, standing, records) => {
  expect(standingAcrossHoles(files, SEAL)).toMatchObject({ standing, records });
});

test('[around-rot] a settle neither truncates nor fences such a copy', () => {
  const files = [file(0, 6, { classification: 'blank', sizeBytes: 4096 })];
  expect(decideSeal(files, SEAL, true)).toMatchObject({
    outcome: 'refused',
    fence: false,
    keep: [{ sizeBytes: 4096 }],
  });
});
