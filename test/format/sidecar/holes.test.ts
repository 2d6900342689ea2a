import { expect, test } from 'vitest';
import {
  validHoles,
  type DeclaredHole,
  type DeclaringFile,
} from '../../../src/format/sidecar/holes.js';

const FILE: DeclaringFile = { segment: 't-r0-s0', baseOffset: 10n, fileBytes: 500 };

const hole = (from: bigint, count: bigint, resume: number): DeclaredHole => ({
  from,
  count,
  bound: 'exact',
  resume,
});

function manifestWith(holes: readonly DeclaredHole[]) {
  return { storedBytes: 500, declaration: { segment: 't-r0-s0', baseOffset: 10n, holes } };
}

test.each<[string, DeclaredHole[], boolean]>([
  ['a hole at the base offset', [hole(10n, 1n, 1)], true],
  ['a hole below the base offset', [hole(9n, 2n, 100)], false],
  ['a hole without offsets', [hole(12n, 0n, 100)], false],
  ['a hole that resumes at byte 0', [hole(10n, 1n, 0)], false],
  ['a hole that resumes at the end of the file', [hole(12n, 2n ** 60n, 500)], true],
  ['a hole that resumes beyond the file', [hole(12n, 1n, 501)], false],
  ['holes with one offset between them', [hole(12n, 2n, 100), hole(15n, 1n, 101)], true],
  ['holes that touch', [hole(12n, 2n, 100), hole(14n, 1n, 200)], false],
  ['holes in descending order', [hole(15n, 1n, 100), hole(12n, 1n, 200)], false],
  ['holes that resume at the same byte', [hole(12n, 1n, 100), hole(15n, 1n, 100)], false],
])('accepts all holes or none: %s', (_, holes, isValid) => {
  expect(validHoles(manifestWith(holes), FILE)).toEqual(isValid ? holes : []);
});

test.each<Partial<DeclaringFile>>([
  { segment: 't-r0-s1' },
  { baseOffset: 11n },
  { fileBytes: 499 },
  { fileBytes: 501 },
])('declares nothing for a file with %o', (change) => {
  expect(validHoles(manifestWith([hole(12n, 1n, 100)]), { ...FILE, ...change })).toEqual([]);
});
