import { execFileSync } from 'node:child_process';
import { readdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { lockFile, lockLogRoot } from '../../src/disk/lock.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { overlay } from '../../src/disk/overlay.js';
import { currentProcess } from '../../src/disk/process-identity.js';
import { StorageError } from '../../src/errors.js';
import { CrashError, FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { isLinux, requireLinux } from '../helpers/machine/linux.js';

const self = currentProcess(nodeDisk);
/** A dead process. On Linux, which shows start times, this process has reused its PID. */
const dead = isLinux ? { ...self, startTime: '1' } : { ...self, pid: 2 ** 22 };

describe('the lock on a log directory', () => {
  test('excludes a second run and leaves no files after release', () => {
    const root = tempDirectory();
    const lock = lockLogRoot(nodeDisk, root);
    expect(() => lockLogRoot(nodeDisk, root)).toThrow(
      expect.objectContaining({ code: 'ELOCKED', exitCode: 4 }),
    );
    expect(() => lockLogRoot(nodeDisk, root)).toThrow(`process ${process.pid}`);
    lock.release();
    lock.release();
    expect(readdirSync(root)).toEqual([]);
    lockLogRoot(nodeDisk, root).release();
  });

  test('is taken over from a dead process', () => {
    requireLinux('boot IDs');
    const pid = Number(execFileSync(process.execPath, ['-p', 'process.pid'], { encoding: 'utf8' }));
    for (const holder of [
      { ...self, pid },
      dead,
      { ...self, bootId: 'an earlier start of the machine' },
    ]) {
      const root = tempDirectory();
      lockLogRoot(nodeDisk, root, holder);
      const lock = lockLogRoot(nodeDisk, root);
      expect(readdirSync(root)).toHaveLength(1);
      expect(() => lockLogRoot(nodeDisk, root)).toThrow(`process ${process.pid}: wait`);
      lock.release();
      expect(readdirSync(root)).toEqual([]);
    }
  });

  test.each(['h'.repeat(23), 'h'.repeat(64), 'höst: '.repeat(9)])(
    'fits in an ext4 inode on the host %s',
    (host) => {
      const tenYears = String(10 * 365 * 86_400 * 100);
      const holder = {
        ...self,
        pid: 2 ** 22,
        startTime: tenYears,
        host,
        expirySeconds: 30 * 86_400,
      };
      const root = tempDirectory();
      const { path } = lockLogRoot(nodeDisk, root, holder);
      expect(readlinkSync(path, 'buffer').length).toBeLessThan(60);
      const namesake = { ...self, host: `${host}2` };
      expect(() => lockLogRoot(nodeDisk, root, namesake)).toThrow('not visible from here');
      lockLogRoot(nodeDisk, root, { ...self, host }).release();
      expect(readdirSync(root)).toEqual([]);
    },
  );

  test('respects the JSON lock of an earlier release until its process is dead', () => {
    const lockedBy = (holder: object): string => {
      const root = tempDirectory();
      symlinkSync(JSON.stringify(holder), join(root, 'malachi-toolkit.lock.1'));
      return root;
    };
    expect(() => lockLogRoot(nodeDisk, lockedBy(self))).toThrow(`process ${process.pid}: wait`);
    expect(() => lockLogRoot(nodeDisk, lockedBy({ ...dead, host: 'n9' }))).toThrow('on host n9');
    const root = lockedBy(dead);
    lockLogRoot(nodeDisk, root).release();
    expect(readdirSync(root)).toEqual([]);
  });

  test('is never taken over from another host or container', () => {
    for (const holder of [
      { ...dead, host: 'elsewhere' },
      { ...dead, pidNamespace: 'pid:[1]' },
    ]) {
      const root = tempDirectory();
      const { path } = lockLogRoot(nodeDisk, root, holder);
      expect(() => lockLogRoot(nodeDisk, root)).toThrow(`remove ${path}`);
    }
  });

  test('is taken over from an earlier boot only on a local file system', () => {
    requireLinux('boot IDs');
    const holder = { ...self, bootId: 'another start, or another machine of the same name' };
    const root = tempDirectory();
    const { path } = lockLogRoot(nodeDisk, root, holder);
    const shared = { ...nodeDisk, isLocal: () => false };
    expect(() => lockLogRoot(shared, root)).toThrow(`remove ${path}`);
    lockLogRoot(nodeDisk, root).release();
    expect(readdirSync(root)).toEqual([]);
  });

  test.each(['ENOENT', 'EACCES'])('is not taken over from a hidden process (%s)', (code) => {
    const root = tempDirectory();
    const holder = { ...self, pid: process.ppid, startTime: startTimeOf(process.ppid) };
    const { path } = lockLogRoot(nodeDisk, root, holder);
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code },
      (call) => call.path === `/proc/${process.ppid}/stat`,
    );
    expect(() => lockLogRoot(disk, root)).toThrow(`remove ${path}`);
  });

  test('provides exclusion and stale lock takeover without /proc', () => {
    const root = tempDirectory();
    const disk = new FaultyDisk().inject({ kind: 'fail', code: 'ENOENT' }, ({ path }) =>
      path.startsWith('/proc'),
    );
    const lock = lockLogRoot(disk, root);
    expect(() => lockLogRoot(disk, root)).toThrow(`process ${process.pid}`);
    lock.release();
    const pid = Number(execFileSync(process.execPath, ['-p', 'process.pid'], { encoding: 'utf8' }));
    lockLogRoot(disk, root, { ...currentProcess(disk), pid });
    lockLogRoot(disk, root).release();
    expect(readdirSync(root)).toEqual([]);
  });

  test('is not taken over if it identifies no holder', () => {
    const root = tempDirectory();
    const lock = lockLogRoot(nodeDisk, root, dead);
    nodeDisk.unlink(lock.path);
    writeFileSync(lock.path, '');
    expect(() => lockLogRoot(nodeDisk, root)).toThrow(expect.objectContaining({ code: 'ELOCKED' }));
    lock.release();
    expect(readdirSync(root)).toHaveLength(1);
  });

  test('has exactly one winner in every race for a stale lock', () => {
    const rival = { ...self, pid: process.ppid, startTime: startTimeOf(process.ppid) };
    let moments = 0;
    for (let moment = 1; ; moment++) {
      const root = tempDirectory();
      lockLogRoot(nodeDisk, root, dead);
      let rivalLock: ReturnType<typeof lockLogRoot> | null = null;
      let calls = 0;
      const disk = new FaultyDisk().inject({ kind: 'short', bytes: 0 }, () => {
        if (++calls === moment) rivalLock = attempt(() => lockLogRoot(nodeDisk, root, rival));
        return false;
      });
      const lock = attempt(() => lockLogRoot(disk, root, self));
      if (calls < moment) break;
      moments++;
      expect([lock, rivalLock].filter(Boolean), `moment ${moment}`).toHaveLength(1);
      for (const held of [lock, rivalLock]) held?.release();
      const next = lockLogRoot(nodeDisk, root);
      next.release();
      expect(readdirSync(root)).toEqual([]);
    }
    // On Linux, reading /proc adds to the steps.
    expect(moments).toBeGreaterThan(isLinux ? 8 : 7);
  });

  test('can be acquired after a crash at any step of acquisition', () => {
    for (const when of ['before', 'after'] as const) {
      for (let nth = 1; nth <= 3; nth++) {
        const root = tempDirectory();
        lockLogRoot(nodeDisk, root, dead);
        const disk = new FaultyDisk().injectAtChange({ kind: 'crash', when }, nth);
        expect(() => {
          lockLogRoot(disk, root, { ...dead, startTime: '2' }).release();
        }).toThrow(CrashError);
        lockLogRoot(nodeDisk, root).release();
        expect(readdirSync(root)).toEqual([]);
      }
    }
  });

  test('cannot be acquired on a read-only file system', () => {
    const disk = new FaultyDisk().inject({ kind: 'fail', code: 'EROFS' }, ({ changes }) => changes);
    expect(() => lockLogRoot(disk, tempDirectory())).toThrow(
      expect.objectContaining({ code: 'EROFS', exitCode: 3 }),
    );
  });
});

function attempt<T>(take: () => T): T | null {
  try {
    return take();
  } catch (error) {
    expect(error).toMatchObject({ code: 'ELOCKED' });
    return null;
  }
}

function startTimeOf(pid: number): string {
  return execFileSync('awk', ['{ print $22 }', `/proc/${pid}/stat`], { encoding: 'utf8' }).trim();
}

test('promises no expiry for an agent that may have been killed', () => {
  const root = tempDirectory();
  const agent = { ...currentProcess(nodeDisk), host: 'container', expirySeconds: 600 };
  lockLogRoot(nodeDisk, root, agent);
  expect(() => lockLogRoot(nodeDisk, root)).toThrow(/remove \S+ if that process has ended$/);
});

describe('a lock that cannot be created', () => {
  const failingWith = (code: string) =>
    overlay(nodeDisk, {
      symbolicLink: (_, path) => {
        throw new StorageError(code, path, code);
      },
    });

  test.each(['EPERM', 'ENOTSUP', 'ENOSYS'])('reports missing symbolic links after %s', (code) => {
    const [disk, root] = [failingWith(code), tempDirectory()];
    expect(() => lockFile(disk, join(root, 'plan.json'))).toThrow(
      /symbolic link.*write plan\.json to another file system$/,
    );
    expect(() => lockLogRoot(disk, root)).toThrow(
      /symbolic link.*copy the volume to another file system$/,
    );
  });

  test.each(['EACCES', 'EROFS'])('reports an unwritable directory after %s', (code) => {
    expect(() => lockLogRoot(failingWith(code), tempDirectory())).toThrow(
      'nothing was changed: check that the directory is writable',
    );
  });
});
