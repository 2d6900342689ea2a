import { statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { birthTimeReader, type FileTimes } from '../../src/disk/birth-times.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const times = (birthtimeNs: bigint, ctimeNs: bigint): FileTimes => ({ birthtimeNs, ctimeNs });
const NEW_FILE = times(7n, 7n);

test.each<[string, (path: string) => FileTimes | null, bigint]>([
  ['with statx', (path) => (path === '/proc' ? times(0n, 5n) : times(5n, 5n)), 7n],
  ['with statx and without /proc', (path) => (path === '/proc' ? null : times(3n, 5n)), 7n],
  ['without statx', () => times(5n, 5n), 0n],
  ['that hides every probed path', () => null, 0n],
])('reads the birth time of a new file on a system %s', (_, readTimes, expected) => {
  expect(birthTimeReader(readTimes)(NEW_FILE)).toBe(expected);
});

test('probes the system once, and only for a file with equal times', () => {
  const probed: string[] = [];
  const birthTimeOf = birthTimeReader((path) => {
    probed.push(path);
    return times(0n, 5n);
  });

  expect([birthTimeOf(times(3n, 7n)), birthTimeOf(times(0n, 7n)), probed]).toEqual([3n, 0n, []]);
  expect([birthTimeOf(NEW_FILE), birthTimeOf(NEW_FILE), probed]).toEqual([7n, 7n, ['/proc']]);
});

test('keeps the birth time of a new directory', ({ skip }) => {
  const root = statSync('/', { bigint: true });
  if (root.birthtimeNs === root.ctimeNs) skip('the system may have no birth times');
  const directory = tempDirectory();

  expect(nodeDisk.stat(directory).birthNs).toBe(statSync(directory, { bigint: true }).birthtimeNs);
});
