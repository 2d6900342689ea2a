import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { lockLogRoot } from '../../../src/disk/lock.js';
import { overlay } from '../../../src/disk/overlay.js';
import { RaftSwap, swapProgress } from '../../../src/engine/commit/swap-raft.js';
import { digestAt } from '../../../src/engine/raft/raft-tree.js';
import { StorageError } from '../../../src/errors.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { N1, N3, pathsBelow, remove } from '../../helpers/raft/real-volumes.js';
import { remoteVolumes } from '../../helpers/raft/rebuild.js';
import { MemoryHosts, quietDisk } from '../../helpers/remote/memory-hosts.js';
import { lockedVolume } from '../../helpers/operations/locking.js';

test.each([
  ['old', 'new', 'old', null, 'before'],
  ['old', 'new', null, 'old', 'swapping'],
  ['old', 'new', 'new', 'old', 'archiving'],
  ['old', 'new', 'new', null, 'after'],
  ['old', 'new', null, null, null],
  ['old', 'new', 'old', 'old', null],
  ['old', 'new', 'new', 'other', null],
  ['old', 'new', 'other', null, null],
  [null, 'new', null, null, 'before'],
  [null, 'new', 'new', null, 'after'],
  ['old', null, null, 'old', 'archiving'],
  ['old', null, null, null, 'after'],
])(
  'a swap from %s to %s that finds %s, with %s set aside, is at %s',
  (before, after, current, old, progress) => {
    expect(swapProgress({ before, after }, current, old)).toBe(progress);
  },
);

test('moves a directory aside without a replacement, and puts it back', async () => {
  const volume = tempDirectory();
  const at = (path: string) => join(volume, path);
  for (const path of ['log', 'ra/a@b']) mkdirSync(at(path), { recursive: true });
  writeFileSync(at('ra/a@b/1.wal'), 'entries');
  const original = readTree(volume);
  const change = {
    directory: at('ra/a@b'),
    staged: at('ra/.new'),
    superseded: at('ra/.old'),
    backup: at('backup'),
    before: digestAt(quietDisk, at('ra/a@b')),
    after: null,
  };
  const swap = () => new RaftSwap(quietDisk, change);
  const locked = lockedVolume({ logRoot: at('log') });
  await swap().install(locked, () => Promise.resolve());
  expect(pathsBelow(volume, /\.wal$/)).toEqual([at('backup/1.wal')]);
  swap().undo(locked, { path: change.backup, mayMove: true });
  expect(readTree(volume)).toEqual(original);
});

async function planned(name = 'raft-all-corrupt') {
  const { root, hosts, plan } = remoteVolumes(name);
  await plan();
  return { root, hosts, raft: join(root, 'n1/ra', N1) };
}

/** A disk on which a hidden process has every WAL open once `isRunning` returns true. */
function withNode(isRunning: () => boolean): Disk {
  return overlay(quietDisk, {
    readLink: (path) => (path.endsWith('ns/pid') ? 'pid:[1]' : quietDisk.readLink(path)),
    whoHolds: (paths) => {
      const path = paths.find((one) => one.endsWith('.wal'));
      return path !== undefined && isRunning() ? { kind: 'held', path } : { kind: 'free' };
    },
  });
}

describe.each([
  ['apply', /\.malachi-new-\w+\/names\.dets$/],
  ['undo', /\.malachi-old-\w+$/],
] as const)('%s', (goal, prepared) => {
  async function ready() {
    const cluster = await planned();
    if (goal === 'undo') await cluster.hosts.run('apply');
    const volume = join(cluster.root, 'n1');
    const state = () => [...readTree(volume)].filter(([path]) => /^ra|\/state/.test(path));
    return { ...cluster, state, isPrepared: () => pathsBelow(volume, prepared).length > 0 };
  }

  test('leaves the directory in place if the node starts during the preparation', async () => {
    const { hosts, state, isPrepared } = await ready();
    const before = state();
    hosts.disks.set(N1, withNode(isPrepared));
    expect((await hosts.run(goal)).errors).toMatchObject([{ code: 'EINUSE' }]);
    expect(state()).toEqual(before);
    hosts.disks.clear();
    expect((await hosts.run(goal)).errors).toEqual([]);
  });

  test('leaves the directory in place if a file changes during the preparation', async () => {
    const { hosts, raft, isPrepared } = await ready();
    const file = join(raft, 'meta.dets');
    const syncDirectory = (): void => {
      if (isPrepared()) appendFileSync(file, 'written later');
    };
    hosts.disks.set(N1, overlay(quietDisk, { syncDirectory }));
    expect((await hosts.run(goal)).errors).toMatchObject([{ code: 'EOUTDATED' }]);
    expect(readFileSync(file, 'latin1')).toMatch(/written later$/);
    expect(isPrepared()).toBe(false);
  });
});

test('refuses a running node that has no log directory yet', async () => {
  const { root, hosts, plan } = remoteVolumes('intact');
  remove(join(root, 'n3/log'));
  pathsBelow(join(root, 'n3'), /names\.dets$/).forEach(remove);
  await plan();
  const before = readTree(root);
  hosts.disks.set(
    N3,
    withNode(() => true),
  );
  for (const apply of [false, true])
    expect(await hosts.run('apply', { apply, confirmedVolumes: [N3] })).toMatchObject({
      applied: false,
      errors: [{ code: 'EINUSE' }],
    });
  expect(readTree(root)).toEqual(before);
});

test('sees a node start beside a log directory that is a link, before it changes a copy', async () => {
  const { root, hosts } = remoteVolumes('intact');
  const elsewhere = join(tempDirectory(), 'log');
  renameSync(join(root, 'n3/log'), elsewhere);
  symlinkSync(elsewhere, join(root, 'n3/log'));
  remove(join(elsewhere, 'orders-r0-s4'));
  await hosts.plan();
  const before = readTree(elsewhere);
  hosts.disks.set(
    N3,
    withNode(() => pathsBelow(elsewhere, /\.malachi-new$/).length > 0),
  );
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'EINUSE' }]);
  expect(readTree(elsewhere)).toEqual(before);
});

describe('refuses before any host changes', () => {
  function withMounts(line: string, more: Partial<Disk> = {}): Disk {
    const table = join(tempDirectory(), 'mountinfo');
    writeFileSync(table, `${'1 0 8:1 / / rw - ext4 /dev/sda1 rw\n'.repeat(200)}${line}\n`);
    return overlay(quietDisk, {
      open: (path, ...rest) =>
        quietDisk.open(path === '/proc/self/mountinfo' ? table : path, ...rest),
      ...more,
    });
  }

  test.each<[string, string, (raft: string) => Disk]>([
    ['a bind mount', 'ERAFT', (raft) => withMounts(`2 1 8:1 /x ${raft} rw - ext4 /dev/sda1 rw`)],
    [
      'a lower layer',
      'ERAFT',
      (raft) =>
        withMounts(`2 1 0:9 / ${join(raft, '../..')} rw - overlay overlay rw,redirect_dir=off`, {
          stat: (path) => ({ ...quietDisk.stat(path), birthNs: path === raft ? 1n : 2n }),
          rename: (from) => {
            throw new StorageError('EXDEV', from, 'a lower layer');
          },
        }),
    ],
    [
      'a read-only subdirectory',
      'EACCES',
      (raft) =>
        overlay(quietDisk, {
          checkWritable: (path) => {
            if (path.startsWith(`${raft}/`)) throw new StorageError('EACCES', path, 'read-only');
          },
        }),
    ],
  ])('%s', async (_, code, diskOf) => {
    const { root, hosts, raft } = await planned();
    const before = readTree(root);
    hosts.disks.set(N1, diskOf(raft));
    for (const apply of [false, true])
      expect(await hosts.run('apply', { apply })).toMatchObject({
        applied: false,
        errors: [{ code }],
      });
    expect(readTree(root)).toEqual(before);
  });
});

test.each(['this version', 'version 0.2.0'])(
  'prunes a backup of %s only under the lock',
  async (version) => {
    const { root, hosts } = await planned();
    await runInProcess([
      'apply',
      hosts.planPath,
      root,
      '--apply',
      '--yes',
      '--quarantine',
      join(root, 'q'),
    ]);
    const record = String(pathsBelow(root, /raft\.malachi@n1\/backup\.json$/)[0]);
    const { log_root, ...released } = JSON.parse(readFileSync(record, 'utf8')) as {
      log_root: string;
      run: { id: string };
    };
    if (version !== 'this version') writeFileSync(record, JSON.stringify(released));
    const prune = () =>
      runInProcess([
        'quarantine',
        'prune',
        join(root, 'q'),
        '--run',
        released.run.id,
        '--apply',
        '--yes',
      ]);
    const lock = lockLogRoot(quietDisk, log_root);
    expect((await prune()).stderr).toContain('locked by process');
    expect(existsSync(record)).toBe(true);
    lock.release();
    await prune();
    expect(existsSync(record)).toBe(false);
  },
);

describe('with one quarantine for all paths', () => {
  const at = (hosts: MemoryHosts, root: string, other: string) =>
    new MemoryHosts(
      new Map([...hosts.roots].map(([node, path]) => [node, path.replace(root, other)])),
    );
  const optionsOf = ({ planPath: path, workplace }: MemoryHosts) => ({
    path,
    quarantine: { local: '/nonexistent', remote: join(workplace, 'q') },
  });

  test.each(['first', 'second'])(
    'undoes a rehearsal that was applied %s, and then the cluster',
    async (order) => {
      const { root, hosts } = await planned();
      const copy = join(tempDirectory(), 'copy');
      execFileSync('cp', ['-a', root, copy]);
      const [original, rehearsal, options] = [
        readTree(root),
        at(hosts, root, copy),
        optionsOf(hosts),
      ];
      for (const one of order === 'first' ? [rehearsal, hosts] : [hosts, rehearsal])
        expect((await one.run('apply', options)).errors).toEqual([]);
      for (const one of [rehearsal, rehearsal, hosts])
        expect((await one.run('undo', options)).errors).toEqual([]);
      expect([readTree(root), readTree(copy)]).toEqual([original, original]);
      // The quarantine is on none of the volumes, so each keeps its three backups.
      expect(pathsBelow(hosts.workplace, /backup\.json$/)).toHaveLength(6);
    },
  );

  test('undoes a copy of the repaired volumes without using up their backups', async () => {
    const { root, hosts } = await planned();
    const [original, copy, options] = [readTree(root), tempDirectory(), optionsOf(hosts)];
    await hosts.run('apply', options);
    cpSync(root, copy, { recursive: true });
    const moved = at(hosts, root, copy);
    for (const one of [moved, hosts]) expect((await one.run('undo', options)).errors).toEqual([]);
    expect([readTree(root), readTree(copy)]).toEqual([original, original]);
    expect(moved.notes.join()).toContain('backups remain until you prune them');
  });
});
