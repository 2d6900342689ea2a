import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { NewFile } from '../../../src/engine/output-files/new-file.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const place = (root: string, makesDirectory = false) => ({
  path: join(root, makesDirectory ? 'made/new.log' : 'new.log'),
  makesDirectory,
  replaces: false,
});

/** A disk on which the named operation fails. */
function failing(name: 'write' | 'sync' | 'rename' | 'syncDirectory' | 'open', code: string): Disk {
  return {
    ...nodeDisk,
    [name]: () => {
      throw new StorageError(code, 'new.log', `${code}: it failed`);
    },
  };
}

/** Writes a file as a command does. */
function create(disk: Disk, root: string, makesDirectory = false): void {
  const file = new NewFile(disk, place(root, makesDirectory));
  try {
    file.write(Buffer.from('first '));
    file.write(Buffer.alloc(3 << 20, 'x'));
    file.write(Buffer.from(' last'));
    file.finish();
  } catch (error) {
    file.discard();
    throw error;
  }
}

test('creates the complete file and its directory', () => {
  const root = tempDirectory();
  create(nodeDisk, root, true);
  const text = readFileSync(join(root, 'made/new.log'), 'latin1');
  expect(text).toBe(`first ${'x'.repeat(3 << 20)} last`);
  expect(readdirSync(join(root, 'made'))).toEqual(['new.log']);
});

test('keeps the old file until its replacement is complete', () => {
  const root = tempDirectory();
  const replaced = { ...place(root), replaces: true };
  writeFileSync(replaced.path, 'old');
  const failed = new NewFile(failing('rename', 'ENOSPC'), replaced);
  failed.write(Buffer.from('new'));
  expect(() => failed.finish()).toThrow('ENOSPC');
  failed.discard();
  expect(readFileSync(replaced.path, 'utf8')).toBe('old');

  const file = new NewFile(nodeDisk, replaced);
  file.write(Buffer.from('new'));
  file.finish();
  expect(readFileSync(replaced.path, 'utf8')).toBe('new');
  expect(readdirSync(root)).toEqual(['new.log']);
});

describe('cleanup after a failure', () => {
  test.each(['write', 'sync', 'rename'] as const)('leaves nothing behind if %s fails', (name) => {
    for (const makesDirectory of [false, true]) {
      const root = tempDirectory();
      expect(() => create(failing(name, 'ENOSPC'), root, makesDirectory)).toThrow('ENOSPC');
      expect(readdirSync(root)).toEqual([]);
    }
  });

  test('leaves nothing behind if open fails', () => {
    const root = tempDirectory();
    expect(() => create(failing('open', 'EACCES'), root, true)).toThrow('EACCES');
    expect(readdirSync(root)).toEqual([]);
  });
});

test('does not replace a file that was created concurrently', () => {
  const root = tempDirectory();
  const file = new NewFile(nodeDisk, place(root));
  writeFileSync(join(root, 'new.log'), 'another');
  expect(() => file.finish()).toThrow('another process created this file');
  file.discard();
  expect(readdirSync(root)).toEqual(['new.log']);
  expect(readFileSync(join(root, 'new.log'), 'utf8')).toBe('another');
});

test('removes the temporary files of killed runs but not of live runs', () => {
  const root = tempDirectory();
  const { pid: dead } = spawnSync('true');
  writeFileSync(join(root, `new.log.malachi-part.${dead}`), 'half');
  writeFileSync(join(root, `new.log.malachi-part.${process.ppid}`), 'another');
  create(nodeDisk, root);
  expect(readdirSync(root)).toEqual(['new.log', `new.log.malachi-part.${process.ppid}`]);
});

test('keeps a directory that it created if others use it', () => {
  const root = tempDirectory();
  const file = new NewFile(nodeDisk, place(root, true));
  mkdirSync(join(root, 'made/other'));
  file.discard();
  expect(readdirSync(join(root, 'made'))).toEqual(['other']);
});
