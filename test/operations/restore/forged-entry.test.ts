import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { restoreEntries } from '../../../src/operations/restore/restore-entries.js';
import { makeCopy, tornAt } from '../../helpers/clusters/copies.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { settle } from '../../helpers/operations/settling.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/* A forged or modified quarantine entry must not affect anything outside its original copy. */

function settledCopy(): { root: string; entry: string } {
  const { root, ...copy } = makeCopy(tempDirectory(), {
    end: 4,
    files: [
      { base: 0, records: 3, sealed: true },
      { base: 3, records: 2, tail: tornAt(5) },
    ],
  });
  return { root, entry: settle(nodeDisk, { root, ...copy }).quarantine ?? '' };
}

const applied = { apply: true, assumeStopped: false };

test.each<[string, (manifest: Record<string, unknown>) => void, string]>([
  ['a log directory elsewhere', (made) => (made['log_root'] = '/tmp'), '/log_root'],
  ['another segment', (made) => (made['segment'] = 'events-r0-s2'), '/directory'],
  [
    'a path that escapes the log directory',
    (made) => (made['directory'] = `${String(made['log_root'])}/../n1/events-r0-s1`),
    '/directory',
  ],
  [
    'a size that does not match its data',
    (made) => {
      const [, file] = made['files'] as { before: { bytes: number } }[];
      if (file) file.before.bytes = 1e12;
    },
    '/files/1/before/bytes',
  ],
  ['more bytes of log than its files', (made) => (made['to_byte'] = 1e12), '/to_byte'],
  [
    'a file twice',
    (made) => {
      const files = made['files'] as unknown[];
      files.push(files[0]);
    },
    '/files',
  ],
])('rejects a manifest with %s as invalid input', async (_, change, pointer) => {
  const { root, entry } = settledCopy();
  const path = join(entry, 'manifest.json');
  const manifest = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
  change(manifest);
  writeFileSync(path, JSON.stringify(manifest));
  const before = readTree(root);
  const { results, errors } = await restoreEntries(nodeDisk, [entry], applied);
  expect(results).toEqual([]);
  expect(errors).toMatchObject([{ path: entry, exitCode: 2 }]);
  expect(errors[0]?.message).toContain(`${path}: ${pointer}: expected`);
  expect(readTree(root)).toEqual(before);
});

test('neither writes to nor locks a directory that is not a copy for a forged entry', async () => {
  const root = tempDirectory();
  const directory = join(root, 'home', 'events-r0-s1');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'letters'), 'mine');
  const log = { bytes: 1e12, left_bytes: 0, piece: null, blank_bytes: 1e12 };
  const fence = { bytes: 0, left_bytes: 0, piece: null, blank_bytes: 0 };
  const manifest = {
    schema: 'malachi.quarantine/1',
    operation: 'settle',
    created_at: '2026',
    node: null,
    segment: 'events-r0-s1',
    log_root: join(root, 'home'),
    directory,
    from_byte: 0,
    to_byte: 1e12,
    files: [
      { name: '00000000000000000000.log', before: log, after: null },
      { name: 'SEALED', before: fence, after: null },
    ],
  };
  const entry = join(root, 'made.events-r0-s1.0-1.20261130T010203.004Z');
  mkdirSync(entry);
  writeFileSync(join(entry, 'manifest.json'), JSON.stringify(manifest));
  const before = readTree(root);
  const disk = new FaultyDisk();
  const { results, errors } = await restoreEntries(disk, [entry], applied);
  expect(results).toEqual([]);
  expect(errors).toMatchObject([{ code: 'ENOCOPY', exitCode: 4 }]);
  expect(disk.changes).toBe(0);
  expect(readTree(root)).toEqual(before);
});

test('refuses to restore more data than fits on the disk', async () => {
  const { root, entry } = settledCopy();
  const before = readTree(root);
  const full = { ...nodeDisk, freeBytes: () => 10 };
  const { errors } = await restoreEntries(full, [entry], applied);
  expect(errors).toMatchObject([{ code: 'ENOSPC', exitCode: 3 }]);
  expect(readTree(root)).toEqual(before);
});
