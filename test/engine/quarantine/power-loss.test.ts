/* Other commands trust an entry that has its manifest or record, and never delete an entry without it. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { listForChange } from '../../../src/engine/copies/copy-directory.js';
import { discardEntry, quarantineCopy } from '../../../src/engine/quarantine/quarantine-entry.js';
import { RAFT_STATE, removeRaftBackup } from '../../../src/engine/quarantine/raft-backup.js';
import { makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { MANY_SEEDS } from '../../helpers/disk/reorderings.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

const newCopy = () => makeCopy(tempDirectory(), { end: 2, files: [{ base: 0, records: 2 }] });

/** Backs up the copy's only log file. */
function backUp(disk: Disk, copy: MadeCopy): string {
  const presentFiles = listForChange(nodeDisk, copy.logRoot, copy.directory);
  const changes = presentFiles.map(({ name }) => ({ kind: 'remove', name }) as const);
  const change = { ...copy, node: null, operation: 'settle', presentFiles, changes } as const;
  return quarantineCopy(disk, join(copy.root, 'quarantine'), change, new Date());
}

function expectNoManifestWithoutPiece({ root }: MadeCopy, where: string): void {
  const paths = [...readTree(root).keys()];
  if (paths.some((path) => path.endsWith('manifest.json')))
    expect(paths, where).toContainEqual(expect.stringMatching(/\.log\.0-\d+$/));
}

test('an interrupted backup has no manifest without its pieces', () => {
  forEachCrash({
    prepare: newCopy,
    root: ({ root }) => root,
    seeds: MANY_SEEDS,
    work: backUp,
    check: expectNoManifestWithoutPiece,
  });
});

test('a partly discarded backup has no manifest without its pieces', () => {
  forEachCrash({
    prepare: () => {
      const copy = newCopy();
      return { ...copy, entry: backUp(nodeDisk, copy) };
    },
    root: ({ root }) => root,
    seeds: MANY_SEEDS,
    work: (disk, { entry }) => discardEntry(disk, entry),
    check: expectNoManifestWithoutPiece,
  });
});

test('a partly removed Raft backup has its record as long as it has any data', () => {
  forEachCrash({
    prepare: () => {
      const root = tempDirectory();
      const entry = join(root, 'entry');
      mkdirSync(join(entry, RAFT_STATE), { recursive: true });
      for (const name of ['backup.json', `${RAFT_STATE}/1.wal`])
        writeFileSync(join(entry, name), name);
      return { root, entry };
    },
    root: ({ root }) => root,
    seeds: MANY_SEEDS,
    work: (disk, { entry }) => removeRaftBackup(disk, entry),
    check: ({ root, entry }, where) => {
      if (existsSync(join(entry, 'backup.json'))) return;
      expect(
        [...readTree(root).keys()].filter((path) => path !== 'entry'),
        where,
      ).toEqual([]);
    },
  });
});
