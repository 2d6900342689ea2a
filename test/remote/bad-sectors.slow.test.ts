import { readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import { overlay } from '../../src/disk/overlay.js';
import { findRaftDirectories } from '../../src/engine/raft/raft-sources.js';
import { StorageError } from '../../src/errors.js';
import { FILLER } from '../../src/format/scan/tolerant-source.js';
import type { PlanChoices } from '../../src/policy/advice/plan/plan.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { readTree } from '../helpers/disk/tree.js';
import { N1, N2, N3, pathsBelow } from '../helpers/raft/real-volumes.js';
import { remoteVolumes } from '../helpers/raft/rebuild.js';
import { quietDisk } from '../helpers/remote/memory-hosts.js';
import { shareOf } from '../helpers/selection.js';

/** `read` affects the first sector, `open` the whole file, and `stat` even its size. */
type Failure = 'read' | 'open' | 'stat';

const identityOf = (path: string) => {
  const stat = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stat && `${stat.ino} ${stat.birthtimeNs}`;
};

/** Three intact nodes. A failure follows its file through renames. */
function cluster(route: string) {
  const { root, hosts } = remoteVolumes('intact');
  const failures = new Map<string | undefined, Failure>();
  const paths = new Map<number, string>();
  const check = (path: string, ...kinds: Failure[]): string => {
    const failure = failures.get(identityOf(path));
    if (failure && kinds.includes(failure))
      throw new StorageError('EIO', path, `${path}: i/o error (EIO)`);
    return path;
  };
  const disk = overlay(quietDisk, {
    stat: (path) => quietDisk.stat(check(path, 'stat')),
    lstat: (path) => quietDisk.lstat(check(path, 'stat')),
    open: (path, mode, permissions) => {
      const fd = quietDisk.open(check(path, 'open', 'stat'), mode, permissions);
      paths.set(fd, path);
      return fd;
    },
    read: (fd, target, position) => {
      if (position < 4096) check(String(paths.get(fd)), 'read');
      return quietDisk.read(fd, target, position);
    },
  });
  hosts.controllerDisk = disk;
  for (const node of [N1, N2, N3]) hosts.disks.set(node, disk);
  const metadata = findRaftDirectories(quietDisk, hosts.cluster.nodes);
  const options = route === 'local' ? { hosts: new Map(), metadata } : {};
  return {
    root,
    hosts,
    plan: (choices: Partial<PlanChoices> = {}) => hosts.plan(choices, options),
    run: (goal: 'apply' | 'undo') => hosts.run(goal, options),
    log: (volume: string) =>
      itemAt(pathsBelow(join(root, volume, 'log/orders-r0-s1'), /\.log$/), 0),
    raftFile: (pattern = /\.wal$/) => itemAt(pathsBelow(join(root, 'n2/ra'), pattern), 0),
    raft: () => readTree(join(root, 'n2/ra')),
    fail: (path: string, failure: Failure) => failures.set(identityOf(path), failure),
    recover: () => failures.clear(),
  };
}

const HEALTHY = { errors: [], diagnosis: { summary: { isHealthy: true } } };
const REBUILD = { rebuildRaft: true };
const refusal = (code: string, text: string) => ({
  errors: [{ code, message: expect.stringContaining(text) as string }],
});

const ROUTES = ['local', 'remote'];

describe.each(ROUTES)('on %s volumes', (route) => {
  describe.each(shareOf(['open', 'read'] as const, route, ROUTES))(
    'a file that fails to %s',
    (failure) => {
      test('is replaced from the other replicas if it is a segment', async () => {
        const { hosts, plan, run, log, fail } = cluster(route);
        fail(log('n2'), failure);
        await plan();
        expect(schemaViolations(readFileSync(hosts.planPath, 'utf8'))).toEqual([]);
        expect(await run('apply')).toMatchObject(HEALTHY);
        expect(readFileSync(log('n2'))).toEqual(readFileSync(log('n1')));
        expect((await run('undo')).errors).toEqual([]);
      });

      test('is reported with its host and range if a plan copies from it, and a new plan succeeds', async () => {
        const { plan, run, log, fail } = cluster(route);
        const [source, missing] = [log('n1'), log('n3')];
        rmSync(dirname(missing), { recursive: true });
        await plan();
        fail(source, failure);
        expect(await run('apply')).toMatchObject({
          ...refusal('ESOURCE', `cannot copy from ${N1}: ${source}: cannot read bytes 0-`),
          next: [{ command: expect.stringMatching(/diagnose .*--plan-out/) as string }],
        });
        await plan();
        expect(await run('apply')).toMatchObject(HEALTHY);
        for (const path of [source, missing])
          expect(readFileSync(path)).toEqual(readFileSync(log('n2')));
      });

      test.each([/\.wal$/, /names\.dets$/, /config$/])(
        'is rebuilt if it is the Raft file %s, and the undo accepts the backup when it reads again',
        async (pattern) => {
          const { hosts, plan, run, raft, raftFile, fail, recover } = cluster(route);
          const [original, path] = [raft(), raftFile(pattern)];
          fail(path, failure);
          await plan(REBUILD);
          const traffic = Buffer.concat(hosts.exchanges.flatMap(({ received }) => received));
          expect(traffic.includes(Buffer.alloc(64, FILLER))).toBe(false);
          expect(hosts.notes.join()).toMatch(RegExp(`${N2}: cannot read bytes 0-\\d+ of ${path}`));
          expect(schemaViolations(readFileSync(hosts.planPath, 'utf8'))).toEqual([]);
          expect(await run('apply')).toMatchObject(HEALTHY);
          recover();
          expect((await run('undo')).errors).toEqual([]);
          expect(raft()).toEqual(original);
          expect((await run('undo')).errors).toEqual([]);
        },
      );
    },
  );

  test('a rebuild is stale if the sector reads again before it is applied', async () => {
    const { plan, run, raftFile, fail, recover } = cluster(route);
    fail(raftFile(), 'read');
    await plan(REBUILD);
    recover();
    expect(await run('apply')).toMatchObject(refusal('EOUTDATED', 'can be read again'));
  });

  test('a rebuild is stale if another sector fails, and a new plan succeeds', async () => {
    const { plan, run, raftFile, fail } = cluster(route);
    fail(raftFile(), 'read');
    await plan(REBUILD);
    const table = raftFile(/meta\.dets$/);
    fail(table, 'read');
    const finding = `cannot read bytes 0-4095 of ${table}`;
    expect(await run('apply')).toMatchObject(refusal('EOUTDATED', finding));
    await plan(REBUILD);
    expect(await run('apply')).toMatchObject(HEALTHY);
  });

  test('an undo reports a new bad sector in the backup, but accepts a known one', async () => {
    const { hosts, root, plan, run, raftFile, fail, recover } = cluster(route);
    fail(raftFile(), 'read');
    await plan(REBUILD);
    await run('apply');
    const backup = (name: RegExp) =>
      itemAt(
        [root, hosts.workplace].flatMap((top) => pathsBelow(top, name)),
        0,
      );
    const table = backup(/state\/meta\.dets$/);
    fail(table, 'read');
    expect(await run('undo')).toMatchObject(refusal('ENOCOPY', `bytes 0-4095 of ${table}`));
    recover();
    fail(backup(/state\/\d+\.wal$/), 'read');
    expect((await run('undo')).errors).toEqual([]);
  });

  test('a Raft file of unknown size stops the rebuild until its directory is moved away', async () => {
    const { root, plan, run, raftFile, fail } = cluster(route);
    fail(raftFile(), 'stat');
    await expect(plan(REBUILD)).rejects.toThrow('move its Raft directory out of ra/');
    renameSync(join(root, 'n2/ra', N2), join(root, 'n2/unreadable'));
    await plan(REBUILD);
    expect(await run('apply')).toMatchObject(HEALTHY);
  });
});
