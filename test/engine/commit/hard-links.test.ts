import { linkSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { restoreAll, settle } from '../../helpers/operations/settling.js';

const overrunCopy = (): MadeCopy =>
  makeCopy(tempDirectory(), { end: 4, files: [{ base: 0, records: 6 }] });

function settledCopy(): MadeCopy {
  const copy = overrunCopy();
  settle(nodeDisk, copy);
  return copy;
}

/** Backs up a copy as `cp -al` does. */
function withBackup(copy: MadeCopy): MadeCopy & { backup: string } {
  const backup = tempDirectory();
  for (const name of readdirSync(copy.directory))
    linkSync(join(copy.directory, name), join(backup, name));
  return { ...copy, backup };
}

describe.each([
  ['settle', settle, overrunCopy, settledCopy],
  ['restore', restoreAll, settledCopy, overrunCopy],
])('%s', (_, work, makeInitial, makeFinal) => {
  test('leaves the other names of a file unchanged, wherever it crashes', () => {
    const before = readTree(makeInitial().directory);
    const after = readTree(makeFinal().directory);
    forEachCrash({
      prepare: () => withBackup(makeInitial()),
      root: ({ root }) => root,
      work,
      check: (copy, where) => {
        work(nodeDisk, copy);
        expect(readTree(copy.directory), where).toEqual(after);
        expect(readTree(copy.backup), where).toEqual(before);
      },
    });
  });
});

test('changes nothing if the copy of a hard-linked file does not fit', () => {
  const copy = withBackup(overrunCopy());
  const before = readTree(copy.root);
  const fullDisk = overlay(nodeDisk, { freeBytes: () => 10 });
  expect(settle(fullDisk, copy, null).error).toMatchObject({ code: 'ENOSPC' });
  expect(readTree(copy.root)).toEqual(before);
});
