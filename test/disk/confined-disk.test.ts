import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { confinedDisk } from '../../src/disk/confined-disk.js';
import type { Disk } from '../../src/disk/disk.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { treeState } from '../helpers/disk/tree-state.js';

function directories() {
  const top = realpathSync(tempDirectory());
  const [copy, other] = [join(top, 'copy'), join(top, 'copy-2')];
  for (const directory of [copy, other]) {
    mkdirSync(join(directory, 'empty'), { recursive: true });
    writeFileSync(join(directory, 'file'), 'data');
  }
  symlinkSync(other, join(copy, 'link'));
  return { copy, other, disk: confinedDisk(nodeDisk, copy) };
}

const CHANGES: Record<string, (disk: Disk, at: string, copy: string) => void> = {
  create: (disk, at) => disk.close(disk.open(`${at}/new`, 'create')),
  write: (disk, at) => disk.close(disk.open(`${at}/file`, 'write')),
  link: (disk, at) => disk.symbolicLink('file', `${at}/new`),
  'rename from': (disk, at, copy) => disk.rename(`${at}/file`, `${copy}/new`),
  'rename to': (disk, at, copy) => disk.rename(`${copy}/file`, `${at}/new`),
  unlink: (disk, at) => disk.unlink(`${at}/file`),
  mkdir: (disk, at) => disk.makeDirectory(`${at}/new`),
  rmdir: (disk, at) => disk.removeDirectory(`${at}/empty`),
};

describe.each(Object.entries(CHANGES))('%s', (_, change) => {
  test('is allowed only inside the directory', () => {
    const { copy, other, disk } = directories();
    const before = treeState(other);
    for (const at of [other, `${copy}/../copy-2`, `${copy}/link`, `${copy}/link/../copy-2`])
      expect(() => change(disk, at, copy), at).toThrow('refused');
    expect(() => change(confinedDisk(nodeDisk, ''), copy, copy)).toThrow('refused');
    expect(() => change(disk, copy, copy)).not.toThrow();
    expect(treeState(other)).toEqual(before);
  });
});

test('without leases, only the files inside the directory are known to be unused', () => {
  const { copy, other } = directories();
  symlinkSync(`${other}/file`, `${copy}/file-link`);
  const withoutLeases: Disk = {
    ...nodeDisk,
    whoHolds: (paths) =>
      paths.length === 0 ? { kind: 'free' } : { kind: 'unknown', reason: 'no perl' },
  };
  const verdict = (directory: string, ...paths: string[]) =>
    confinedDisk(withoutLeases, directory).whoHolds([`${copy}/file`, ...paths], 'writers').kind;
  expect(verdict(copy)).toBe('free');
  expect(verdict('')).toBe('unknown');
  for (const path of [
    `${other}/file`,
    `${copy}/../copy-2/file`,
    `${copy}/link/file`,
    `${copy}/file-link`,
  ])
    expect(verdict(copy, path), path).toBe('unknown');
});
