import * as fc from 'fast-check';
import { mkdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { Disk } from '../../../src/disk/disk.js';
import { inPathOrder } from '../../../src/engine/copies/path-order.js';
import { resolveTargets } from '../../../src/engine/copies/file-targets.js';
import { isSegmentName } from '../../../src/format/layout/names.js';
import { StorageError } from '../../../src/errors.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

test('merges consecutive, interleaved and duplicate sources in byte order', async () => {
  const name = fc.string({ unit: 'binary', maxLength: 4 });
  const source = fc.record({ lowerBound: name, rest: fc.array(name, { maxLength: 6 }) });
  await fc.assert(
    fc.property(fc.array(source, { maxLength: 6 }), (sources) => {
      const lists = sources.map(({ lowerBound, rest }) => ({
        lowerBound,
        paths: rest.map((text) => lowerBound + text).sort(byBytes),
      }));
      const merged = inPathOrder(
        lists.map(({ lowerBound, paths }) => ({
          lowerBound,
          files: paths.map((path) => ({ path })).values(),
        })),
      );
      const all = lists.flatMap(({ paths }) => paths);
      expect([...merged].map(({ path }) => path)).toEqual(all.sort(byBytes));
    }),
  );
});

/** A log directory whose entries sort differently by path and by name. */
function trickyRoot(): string {
  const root = tempDirectory();
  for (const place of ['a-r0-s1', 'a-r0-s1-r0-s0', 'a-r0-s10', 'shard_0/b-r0-s0', 'z-r0-s0']) {
    mkdirSync(join(root, place), { recursive: true });
    writeLog(join(root, place), 0, framesOf(0, 1));
    writeLog(join(root, place), 1, framesOf(1, 1));
  }
  return root;
}

const pathsOf = (paths: readonly string[], disk: Disk = nodeDisk): string[] =>
  [...resolveTargets(disk, paths, {}).files].map(({ path }) => path);

test('yields each file once, in path order, however it was specified', () => {
  const root = trickyRoot();
  const all = pathsOf([root]);
  expect(all).toHaveLength(10);
  expect(all).toEqual([...all].sort(byBytes));
  const copies = ['z-r0-s0', 'a-r0-s1'].map((name) => join(root, name));
  expect(pathsOf([...copies, root, ...copies, all[3] ?? ''])).toEqual(all);
  expect(pathsOf([`${root}/../${relative(join(root, '..'), root)}`, root])).toEqual(all);
  const shown = pathsOf([relative('.', root), copies[0] ?? '']);
  expect(shown).toHaveLength(10);
  expect(shown).toEqual([...shown].sort(byBytes));
});

test('lists each directory lazily, and each copy only once', () => {
  const listed: string[] = [];
  const disk: Disk = {
    ...nodeDisk,
    readDirectory: (path) => {
      listed.push(path);
      return nodeDisk.readDirectory(path);
    },
  };
  const root = trickyRoot();
  const files = resolveTargets(disk, [root], {}).files[Symbol.iterator]();
  expect(listed).toEqual([]);
  files.next();
  expect(listed).toEqual([root, join(root, 'a-r0-s1-r0-s0')]);
  for (let file = 1; file < 10; file++) files.next();
  expect(new Set(listed).size).toBe(listed.length);

  // The search for unread folders follows the last file.
  listed.length = 0;
  expect(files.next().done).toBe(true);
  expect(listed.filter((path) => isSegmentName(basename(path)))).toEqual([]);
});

test('reports each copy of a large log directory in which none can be listed', () => {
  const root = tempDirectory();
  const entries = Array.from({ length: 150_000 }, (_, n) => ({
    name: `a-r0-s${n}`,
    kind: 'directory' as const,
    utf8: true,
  }));
  const denied = new StorageError('EACCES', root, 'permission denied');
  const disk: Disk = {
    ...nodeDisk,
    readDirectory: (path) => {
      if (path === root) return entries;
      if (dirname(path) === root) throw denied;
      return nodeDisk.readDirectory(path);
    },
  };

  const { files, problems } = resolveTargets(disk, [root], {});

  expect([...files]).toEqual([]);
  expect(problems.length).toBe(entries.length);
});
