import { expect, test } from 'vitest';
import { sessionWarnings } from '../../src/output/write-warnings.js';

/** Returns the notes printed for this number of inaccessible processes. */
function notes(processes: number, isInconclusive = true): string[] {
  const lines: string[] = [];
  const { unseen } = sessionWarnings((line) => void lines.push(line));
  const names = Array.from({ length: processes }, (_, n) => ({ pid: n + 2, name: 'beam.smp' }));
  unseen([...names, { pid: 1, name: 'init' }], isInconclusive);
  return lines;
}

test('reports the inaccessible processes that may be nodes in one line', () => {
  expect(notes(0)).toEqual([]);
  expect(notes(1)).toEqual([
    'Process 2 (beam.smp) could not be checked for open files. Check that no node is running on these volumes. If one is, run "malachi diagnose" on all volumes.',
  ]);
  expect(notes(85)).toEqual([
    'Processes 2 (beam.smp), 3 (beam.smp), 4 (beam.smp) and 82 more could not be checked for open files. Check that no node is running on these volumes. If one is, run "malachi diagnose" on all volumes.',
  ]);
});

test('reports no process once a writer is ruled out', () => {
  expect(notes(1, false)).toEqual([]);
});
