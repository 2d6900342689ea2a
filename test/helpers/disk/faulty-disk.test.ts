import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { writeFully } from '../../../src/disk/durable.js';
import { forEachCrash, storageCode } from './crashes.js';
import { CrashError, FaultyDisk } from './faulty-disk.js';
import { reorderings } from './reorderings.js';
import { tempDirectory } from './temp.js';
import { readTree } from './tree.js';

const abcd = Buffer.from('abcd');

test('injects a fault into matching calls the requested number of times', () => {
  const path = join(tempDirectory(), 'a');
  const disk = new FaultyDisk();
  const fd = disk.open(path, 'create');
  disk.inject({ kind: 'fail', code: 'ENOSPC' }, ({ name }) => name === 'write', 1);
  expect(storageCode(() => disk.write(fd, abcd, 0))).toBe('ENOSPC');
  disk.inject({ kind: 'short', bytes: 1 }, ({ name }) => name === 'write');
  expect(disk.write(fd, abcd, 0)).toBe(1);
  writeFully(disk, fd, abcd, 0);
  disk.close(fd);
  expect(readFileSync(path, 'utf8')).toBe('abcd');
  expect(disk.openDescriptors).toBe(0);
});

test('a mid-write crash writes half the bytes and fails all later calls', () => {
  const path = join(tempDirectory(), 'a');
  const disk = new FaultyDisk().injectAtChange({ kind: 'crash', when: 'halfway' }, 2);
  const fd = disk.open(path, 'create');
  expect(() => disk.write(fd, abcd, 0)).toThrow(CrashError);
  expect(() => disk.stat(path)).toThrow(CrashError);
  expect(readFileSync(path, 'utf8')).toBe('ab');
});

test('power loss reverts contents and directory entries to the last fsync', () => {
  const root = tempDirectory();
  writeFileSync(join(root, 'old'), 'old');
  const disk = new FaultyDisk(root);
  const kept = disk.open(join(root, 'kept'), 'create');
  disk.write(kept, abcd, 0);
  disk.sync(kept);
  disk.syncDirectory(root);
  disk.write(kept, abcd, 4);
  disk.rename(join(root, 'kept'), join(root, 'old'));
  disk.close(kept);
  disk.losePower({ names: 'synced', keep: () => false });
  expect(readFileSync(join(root, 'kept'), 'utf8')).toBe('abcd');
  expect(readFileSync(join(root, 'old'), 'utf8')).toBe('old');
  disk.losePower({ names: 'all', keep: () => true });
  expect(existsSync(join(root, 'kept'))).toBe(false);
  expect(readFileSync(join(root, 'old'), 'utf8')).toBe('abcdabcd');
});

test('forEachCrash finds a replacement that is not durable', () => {
  const scenario = (sync: boolean) => ({
    prepare: () => {
      const root = tempDirectory();
      writeFileSync(join(root, 'a'), 'old');
      return { root };
    },
    root: ({ root }: { root: string }) => root,
    work: (disk: Disk, { root }: { root: string }) => {
      const fd = disk.open(join(root, 'tmp'), 'create');
      writeFully(disk, fd, abcd, 0);
      if (sync) disk.sync(fd);
      disk.close(fd);
      disk.rename(join(root, 'tmp'), join(root, 'a'));
    },
    check: ({ root }: { root: string }, where: string) => {
      expect(['old', 'abcd'], where).toContain(readFileSync(join(root, 'a'), 'utf8'));
    },
  });
  expect(forEachCrash(scenario(true))).toBe((4 * 2 + 1 + 1) * 5);
  expect(() => forEachCrash(scenario(false))).toThrow(/lost/);
});

/** Starts with the files `a`, `b`, `c` and `d/e`. Returns the paths that each reordering leaves. */
function reorderedPaths(work: (disk: Disk, at: (name: string) => string) => void): string[] {
  const root = tempDirectory();
  mkdirSync(join(root, 'd'));
  for (const name of ['a', 'b', 'c', 'd/e']) writeFileSync(join(root, name), name);
  const disk = new FaultyDisk(root);
  work(disk, (name) => join(root, name));
  const seeds = Array.from({ length: 64 }, (_, n) => n + 1);
  const outcomes = reorderings(disk, seeds).map(({ loss }) => {
    disk.losePower(loss);
    return [...readTree(root).keys()].join(' ');
  });
  return [...new Set(outcomes)].sort();
}

test('reorderings keep every subset of three removals except the prefixes', () => {
  const paths = reorderedPaths((disk, at) => {
    for (const name of ['a', 'b', 'c']) disk.unlink(at(name));
  });
  expect(paths).toEqual(['a b d d/e', 'a c d d/e', 'a d d/e', 'b d d/e']);
});

test('an fsync of one directory makes a whole rename durable, and no change in the other one', () => {
  const paths = reorderedPaths((disk, at) => {
    disk.unlink(at('a'));
    disk.rename(at('b'), at('d/b'));
    disk.syncDirectory(at('d'));
    disk.close(disk.open(at('f'), 'create'));
  });
  expect(paths).toEqual(['a c d d/b d/e f']);
});

test('reorderings keep the changes to one name in order, and remove only an empty directory', () => {
  const paths = reorderedPaths((disk, at) => {
    disk.rename(at('a'), at('old'));
    disk.rename(at('d/e'), at('a'));
    disk.removeDirectory(at('d'));
  });
  expect(paths).toEqual([]);
});

test('forEachCrash finds two removals without an fsync between them, and prints the seed', () => {
  const crashes = () =>
    forEachCrash({
      prepare: () => {
        const root = tempDirectory();
        for (const name of ['a', 'b']) writeFileSync(join(root, name), name);
        return root;
      },
      root: (root) => root,
      seeds: [7],
      work: (disk, root) => ['a', 'b'].forEach((name) => disk.unlink(join(root, name))),
      check: (root) => expect([...readTree(root).keys()]).not.toEqual(['a']),
    });
  expect(crashes).toThrow(/TEST_FIRST_SEED=7 TEST_SEEDS=1.*lost: remove a\s+kept: remove b/s);
});
