import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { applyAccess } from '../../src/disk/access.js';
import type { Disk } from '../../src/disk/disk.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { StorageError } from '../../src/errors.js';
import { malachiInNewProcess } from '../helpers/cli/cli.js';
import { goldenRoot } from '../helpers/clusters/golden.js';
import { logName } from '../helpers/clusters/log-files.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { requireLinux } from '../helpers/machine/linux.js';

const shellOutput = (line: string): string =>
  spawnSync('sh', ['-c', line], { encoding: 'utf8' }).stdout.trim();
const aclOf = (path: string): string =>
  execFileSync('getfacl', ['-cnp', path], { encoding: 'utf8' });

describe.each([
  ['perl', shellOutput('command -v perl')],
  ['python3', shellOutput('python3 -c "import sys; print(sys.executable)"')],
])('on a host with only %s, a rewritten file', (name, program) => {
  test.skipIf(program === '' || shellOutput('command -v setfacl') === '').each([
    ['keeps its access control list', 'u::rw,u:4242:r,g::-,o::-'],
    ["does not inherit the directory's default ACL if it had no ACL", 'u::rw,g::r,o::-'],
  ])('%s', (_, list) => {
    requireLinux('POSIX access control lists');
    const place = tempDirectory();
    const [copy, PATH] = [join(place, 'n1/events-r0-s0'), join(place, 'bin')];
    mkdirSync(PATH);
    symlinkSync(program, join(PATH, name));
    symlinkSync(shellOutput('command -v mkfifo'), join(PATH, 'mkfifo'));
    cpSync(join(goldenRoot, 'sealed-with-index'), copy, { recursive: true });
    const index = join(copy, logName(0, '.idx'));
    writeFileSync(index, 'cut');
    execFileSync('setfacl', ['--set', list, index]);
    execFileSync('setfacl', ['-dm', 'u:4343:r', copy]);
    const before = aclOf(index);
    expect(
      malachiInNewProcess(['reindex', copy, '--apply'], { environment: { PATH } }).stdout,
    ).toContain('Rebuilt 1.');
    expect(aclOf(index)).toBe(before);
  });
});

test.each([
  ['660', '600'],
  ['664', '644'],
  ['644', '644'],
])('without an interpreter, a rewritten file of mode %s gets mode %s', (before, after) => {
  requireLinux('POSIX access control lists');
  const place = tempDirectory();
  const copy = join(place, 'n1/events-r0-s0');
  cpSync(join(goldenRoot, 'sealed-with-index'), copy, { recursive: true });
  const index = join(copy, logName(0, '.idx'));
  writeFileSync(index, 'cut');
  chmodSync(index, before);
  const environment = { PATH: place };
  const { stdout } = malachiInNewProcess(['reindex', copy, '--apply'], { environment });
  expect(stdout).toContain('Rebuilt 1.');
  expect((statSync(index).mode & 0o777).toString(8)).toBe(after);
});

describe('if neither the owner nor the ACL can be copied', () => {
  const [NODE, OPERATOR, GROUP] = [1000, 1001, 50];

  /** Returns the mode of a file that another member of the node's group creates. */
  function modeFor(permissions: number): number {
    const stat = { ...nodeDisk.stat('.'), ownerId: OPERATOR, groupId: GROUP, permissions: 0o600 };
    const disk: Disk = {
      ...nodeDisk,
      fstat: () => stat,
      changeOwner: (_, ownerId) => {
        if (ownerId !== OPERATOR) throw new StorageError('EPERM', 'new', 'not permitted');
      },
      copyAccessList: () => {
        throw new StorageError('ENOSYS', 'new', 'not implemented');
      },
      changeMode: (_, mode) => void (stat.permissions = mode),
    };
    applyAccess(disk, -1, { ownerId: NODE, groupId: GROUP, permissions, aclSource: 'old.log' });
    return stat.permissions;
  }

  test('fails instead of locking the node out', () => {
    expect(() => modeFor(0o660)).toThrow(/^old.log: cannot copy its owner or its ACL/);
  });

  test('keeps a mode that gives the group no more than other users', () => {
    expect(modeFor(0o666)).toBe(0o666);
  });
});
