import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  PREPARED_SUFFIX,
  applyFileChanges,
  removeTemporaryFiles,
} from '../../../src/engine/commit/apply-file-changes.js';
import type { ChangeStep } from '../../../src/policy/changes/copy-change.js';
import { forEachCrash, LOSSES } from '../../helpers/disk/crashes.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { MANY_SEEDS } from '../../helpers/disk/reorderings.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

const name = 'a.log';

// The order of steps protects records only if each step is durable before the next one starts.
test.each<ChangeStep>([
  { kind: 'write', name, bytes: Buffer.from('written') },
  { kind: 'replace', name, bytes: 8, sha256: '' },
  { kind: 'remove', name },
  { kind: 'cut', name, keepBytes: 3, sizeBytes: 3 },
  { kind: 'put_back', name, leftBytes: 0, piecePath: null, sizeBytes: 20 },
  { kind: 'put_back', name, leftBytes: 8, piecePath: null, sizeBytes: 20 },
])('step %# ($kind) survives a power loss as soon as it returns', (step) => {
  const directory = tempDirectory();
  writeFileSync(join(directory, name), 'original');
  writeFileSync(join(directory, name + PREPARED_SUFFIX), 'prepared');
  const before = readTree(directory);
  const disk = new FaultyDisk(directory);
  applyFileChanges(disk, directory, [step]);
  const after = readTree(directory);
  disk.losePower(LOSSES['unsynced lost']);
  expect(after).not.toEqual(before);
  expect(readTree(directory)).toEqual(after);
});

test('a power loss during the removal of log files leaves no gap between them', () => {
  const logs = ['0.log', '1.log', '2.log'];
  const removals = ['2.log', '1.log'].map((log): ChangeStep => ({ kind: 'remove', name: log }));
  forEachCrash({
    prepare: () => {
      const directory = tempDirectory();
      for (const log of logs) writeFileSync(join(directory, log), log);
      return directory;
    },
    root: (directory) => directory,
    seeds: MANY_SEEDS,
    work: (disk, directory) => applyFileChanges(disk, directory, removals),
    check: (directory, where) => {
      const left = readdirSync(directory).sort();
      expect(left, where).toEqual(logs.slice(0, left.length));
    },
  });
});

test('a power loss leaves no sidecar without its log file, and unseals only the last log file', () => {
  const files = ['1.log', '1.sealed', '2.log', '2.sealed'];
  const removals = files.toReversed().map((file): ChangeStep => ({ kind: 'remove', name: file }));
  forEachCrash({
    prepare: () => {
      const directory = tempDirectory();
      for (const file of files) writeFileSync(join(directory, file), file);
      return directory;
    },
    root: (directory) => directory,
    seeds: MANY_SEEDS,
    work: (disk, directory) => applyFileChanges(disk, directory, removals),
    check: (directory, where) => {
      const left = readdirSync(directory).sort();
      expect(left, where).toEqual(files.slice(0, left.length));
    },
  });
});

// Otherwise the file could outlive the intent marker, and a resumed plan would skip the copy and leave the file.
test('the removal of a prepared file survives a power loss as soon as it returns', () => {
  const directory = tempDirectory();
  writeFileSync(join(directory, name + PREPARED_SUFFIX), 'prepared');
  const disk = new FaultyDisk(directory);
  removeTemporaryFiles(disk, directory);
  disk.losePower(LOSSES['unsynced lost']);
  expect(readdirSync(directory)).toEqual([]);
});
