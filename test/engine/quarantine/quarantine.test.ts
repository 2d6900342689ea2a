import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { listForChange } from '../../../src/engine/copies/copy-directory.js';
import { quarantineCopy } from '../../../src/engine/quarantine/quarantine-entry.js';
import { readManifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import { entryName } from '../../../src/engine/quarantine/quarantine-name.js';
import {
  makeQuarantine,
  resolveNewQuarantine,
  resolveQuarantine,
} from '../../../src/engine/quarantine/quarantine-place.js';
import { makeCopy } from '../../helpers/clusters/copies.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const now = new Date('2026-01-02T03:04:05.678Z');

describe('the quarantine directory', () => {
  test('is resolved without side effects, then created with its parents', () => {
    const root = tempDirectory();
    symlinkSync(root, join(root, 'link'));
    const place = resolveQuarantine(nodeDisk, join(root, 'link/a/b'), []);
    expect(place).toBe(join(root, 'a/b'));
    expect(readdirSync(root)).toEqual(['link']);
    makeQuarantine(nodeDisk, place);
    makeQuarantine(nodeDisk, place);
    expect(readdirSync(join(root, 'a'))).toEqual(['b']);
  });

  test('is reported with a remedy if it is inaccessible', () => {
    const place = join(tempDirectory(), 'kept');
    mkdirSync(place);
    const disk: Disk = {
      ...nodeDisk,
      lstat: (path) => {
        if (path.startsWith(`${place}/`)) throw new StorageError('EACCES', path, `EACCES: ${path}`);
        return nodeDisk.lstat(path);
      },
    };
    const message = `${place}: cannot be used as the quarantine (EACCES), because this user lacks permission: choose another location with --quarantine DIR`;
    const refused = expect.objectContaining({ code: 'EACCES', message }) as Error;
    expect(() => resolveQuarantine(disk, place, [])).toThrow(refused);
  });

  test('must not be inside a target log directory or any with a format marker', () => {
    const root = tempDirectory();
    const refused = expect.objectContaining({ code: 'EINSIDE', exitCode: 4 }) as Error;
    mkdirSync(join(root, 'n1/shard_0'), { recursive: true });
    const inside = join(root, 'n1/shard_0/q');
    expect(resolveQuarantine(nodeDisk, inside, [])).toBe(inside);
    expect(() => resolveQuarantine(nodeDisk, inside, [join(root, 'n1')])).toThrow(refused);
    writeFileSync(join(root, 'n1/malachi.format'), 'format=1\n');
    expect(() => resolveQuarantine(nodeDisk, inside, [])).toThrow(refused);
    expect(resolveQuarantine(nodeDisk, join(root, 'n1/../q'), [join(root, 'n1')])).toBe(
      join(root, 'q'),
    );
  });

  test.each([
    ['ra/malachi@n1', true],
    ['ra/malachi@n1/a/b', true],
    ['malachi_ra/malachi@n1/q', true],
    ['raft/malachi@n1/q', true],
    ['link/q', true],
    ['ra/q', false],
    ['home/user@example/q', false],
  ])('whether %s is refused for new backups as part of a Raft directory', (name, isRefused) => {
    const root = tempDirectory();
    mkdirSync(join(root, 'raft/malachi@n1'), { recursive: true });
    writeFileSync(join(root, 'raft/malachi@n1/names.dets'), '');
    symlinkSync(join(root, 'raft/malachi@n1'), join(root, 'link'));
    const path = join(root, name);
    const resolve = () => resolveNewQuarantine(nodeDisk, path, []);
    if (isRefused) expect(resolve).toThrow(expect.objectContaining({ code: 'EINSIDE' }));
    else expect(resolve()).toBe(path);
  });

  test('must not be a regular file', () => {
    const root = tempDirectory();
    writeFileSync(join(root, 'file'), '');
    symlinkSync(join(root, 'nothing'), join(root, 'dangling'));
    for (const name of ['file', 'file/below', 'dangling', 'dangling/below']) {
      expect(() => resolveQuarantine(nodeDisk, join(root, name), [])).toThrow(
        expect.objectContaining({ code: 'ENOTDIR', exitCode: 2 }),
      );
    }
  });
});

describe('a quarantine entry', () => {
  const one = { node: 'malachi@n1', segment: 'events-r0-s1', fromByte: 123, toByte: 164, now };

  test('is named by node, segment, byte range and time', () => {
    expect(entryName(one)).toBe('malachi@n1.events-r0-s1.123-164.20260102T030405.678Z');
    expect(entryName({ ...one, node: null })).toBe('events-r0-s1.123-164.20260102T030405.678Z');
  });

  test('has a portable name that stays unique for long or unusual inputs', () => {
    const names = ['../../etc', 'a\u001b[2J', 'a b', 'x'.repeat(255), `${'x'.repeat(254)}y`, '.'];
    const made = names.map((node) => entryName({ ...one, node, segment: 's'.repeat(250) }));
    expect(new Set(made).size).toBe(names.length);
    for (const name of made) {
      expect(name).toMatch(/^[A-Za-z0-9@_][A-Za-z0-9@_.~-]*$/);
      expect(name.length).toBeLessThan(255);
    }
  });

  test('is never overwritten, even by an entry with the same timestamp', () => {
    const copy = makeCopy(tempDirectory(), { end: 1, files: [{ base: 0, records: 2 }] });
    const presentFiles = listForChange(nodeDisk, copy.logRoot, copy.directory);
    const name = '00000000000000000000.log';
    const changes = [{ kind: 'cut', name, keepBytes: 10, sizeBytes: 10 }] as const;
    const endangered = { ...copy, operation: 'settle', node: copy.replica, presentFiles, changes };
    const quarantine = join(copy.root, 'quarantine');
    const first = quarantineCopy(nodeDisk, quarantine, endangered, now);
    const kept = readTree(first);
    const second = quarantineCopy(nodeDisk, quarantine, endangered, now);
    expect(second).toBe(`${first}-2`);
    expect(readTree(first)).toEqual(kept);
    expect(readTree(second)).toEqual(kept);
    expect(readManifest(nodeDisk, first)).toMatchObject({
      operation: 'settle',
      createdAt: '2026-01-02T03:04:05.678Z',
      segment: 'events-r0-s1',
      directory: copy.directory,
      fromByte: 10,
    });
  });
});
