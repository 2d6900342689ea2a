import { expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { sessionWarnings } from '../../src/output/write-warnings.js';

/** Returns the notes printed for this number of inaccessible processes. */
function notes(processes: number): string[] {
  const lines: string[] = [];
  const { unseen } = sessionWarnings({ disk: nodeDisk, note: (line) => void lines.push(line) });
  const names = Array.from({ length: processes }, (_, n) => ({ pid: n + 2, name: 'beam.smp' }));
  unseen([...names, { pid: 1, name: 'init' }]);
  return lines;
}

test('reports the inaccessible processes that may be nodes in one line', () => {
  expect(notes(0)).toEqual([]);
  expect(notes(1)).toEqual([
    'Process 2 (beam.smp) could not be checked for open files. This matters only if a node is running.',
  ]);
  expect(notes(85)).toEqual([
    'Processes 2 (beam.smp), 3 (beam.smp), 4 (beam.smp) and 82 more could not be checked for open files. This matters only if a node is running.',
  ]);
});
