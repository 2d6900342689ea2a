/* Three hosts have their volumes at one path, and share a quarantine. Only n3 has a backup. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CurrentRun } from '../../src/engine/quarantine/current-run.js';
import { newRunRecord } from '../../src/engine/quarantine/run-record.js';
import { runToEnd } from '../../src/format/scan/walk.js';
import { HostQuarantines } from '../../src/operations/hosts/quarantine-hosts.js';
import { restoreEntries } from '../../src/operations/restore/restore-entries.js';
import { sealAtSteps } from '../../src/operations/settle/seal-at.js';
import { openHosts } from '../../src/remote/transport/hosts.js';
import { FaultyDisk, type DiskCall } from '../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../helpers/disk/quiet-disk.js';
import { readTree } from '../helpers/disk/tree.js';
import {
  backupRecords,
  copyVolume,
  mountedAt,
  removeMarks,
  replaceWithCopy,
} from '../helpers/disk/volumes.js';
import { SEALED } from '../helpers/gate/hazards.js';
import { FRAME_BYTES, frames, nameOf, nodeOf } from '../helpers/gate/metadata.js';
import { copyPath, HOSTS, logPath, Site } from '../helpers/gate/site.js';
import { MemoryHosts, quietDisk } from '../helpers/remote/memory-hosts.js';

/** Where the names of the volumes come from. SSH destinations supply none. */
type Names = 'ra/' | 'the cluster file' | 'nowhere';

class SharedQuarantine {
  readonly site = new Site();
  readonly path = this.site.at('backups');
  /** The value of `--quarantine`. */
  location = this.path;
  readonly original: Map<string, string>;
  readonly runs: string[];
  readonly #root = this.site.at('data/log');
  /** The path that a command gives for each host. */
  target = this.#root;
  /** A directory of mode 700 that belongs to another user. */
  unreadable: string | null = null;
  readonly #names: Names;

  constructor(names: Names) {
    const { site } = this;
    this.#names = names;
    if (names === 'ra/') site.writeRaft([SEALED]);
    // Settling makes the replicas identical, so the backup of n3 fits each of them.
    for (const host of ['n1', 'n2']) {
      site.write(logPath(host, SEALED), frames(0, 5));
      this.#settle(host, null);
    }
    site.write(logPath('n3', SEALED), frames(0, 8));
    this.original = this.volumes();
    this.runs = [this.#settle('n3', this.path)];
  }

  volumes(): Map<string, string> {
    return readTree(this.site.at('v'));
  }

  restore(hosts = HOSTS) {
    const options = { runs: this.runs, apply: true, assumeStopped: false };
    return this.#on(hosts, (quarantines) =>
      quarantines.restore(options, () => expect.unreachable()),
    );
  }

  list(hosts = HOSTS) {
    const selection = { runs: [], topics: [], olderThanSeconds: null };
    return this.#on(hosts, (quarantines) => quarantines.list(selection));
  }

  prune(apply: boolean, hosts = HOSTS) {
    const options = { runs: this.runs, topics: [], olderThanSeconds: null, apply };
    return this.#on(hosts, (quarantines) => quarantines.prune(options));
  }

  diskOf(host: string) {
    const isDenied = ({ name, path }: DiskCall): boolean =>
      dirname(path) === this.unreadable || (path === this.unreadable && name === 'readDirectory');
    const disk = this.unreadable
      ? withoutProcesses(new FaultyDisk().inject({ kind: 'fail', code: 'EACCES' }, isDenied))
      : quietDisk;
    return mountedAt(disk, this.site.at('data'), this.site.at(`v/${host}`));
  }

  #settle(host: string, quarantine: string | null): string {
    const segment = nameOf(SEALED);
    const copy = {
      replica: nodeOf(host),
      segment,
      logRoot: this.#root,
      directory: `${this.#root}/${segment}`,
      seal: { startOffset: 0n, endOffset: 5n, byteSize: BigInt(5 * FRAME_BYTES), lost: [] },
      plannedBytes: null,
    };
    const run = new CurrentRun(newRunRecord('malachi settle', {}));
    const options = { apply: true, assumeStopped: false, dropRot: false, quarantine, run };
    const { outcome } = runToEnd(sealAtSteps(this.diskOf(host), copy, options));
    expect(outcome).toBe(quarantine === null ? 'fenced' : 'trimmed');
    return run.record.id;
  }

  #on<T>(hosts: readonly string[], work: (quarantines: HostQuarantines) => Promise<T>): Promise<T> {
    const isNamed = this.#names === 'the cluster file';
    const nameOfHost = (host: string) => (isNamed ? nodeOf(host) : `root@${host}`);
    const remote = new MemoryHosts(new Map(hosts.map((host) => [nameOfHost(host), this.target])));
    remote.disks = new Map(hosts.map((host) => [nameOfHost(host), this.diskOf(host)]));
    return remote.command((controller) => {
      const places = openHosts(controller, remote.cluster).map((host) => ({ host }));
      const locations = { local: this.path, remote: this.location };
      return work(new HostQuarantines(controller, places, locations, isNamed ? places : []));
    });
  }
}

const HISTORIES = {
  'a new backup': () => undefined,
  'a backup whose volume was copied': ({ site }) => replaceWithCopy(site.at('v/n3')),
  'a backup of an earlier release': ({ path }) => removeMarks(path),
} satisfies Record<string, (shared: SharedQuarantine) => void>;

type Case = [keyof typeof HISTORIES, Names];

function prepare(...[history, names]: Case): SharedQuarantine {
  const shared = new SharedQuarantine(names);
  HISTORIES[history](shared);
  return shared;
}

const refusal = (code: string, reason: RegExp) => ({
  code,
  exitCode: 4,
  message: expect.stringMatching(reason) as unknown,
});

describe.each<Case>([
  ['a new backup', 'ra/'],
  ['a new backup', 'the cluster file'],
  ['a new backup', 'nowhere'],
  ['a backup whose volume was copied', 'ra/'],
  ['a backup whose volume was copied', 'the cluster file'],
  ['a backup of an earlier release', 'ra/'],
  ['a backup of an earlier release', 'the cluster file'],
])('%s, with names from %s', (...setup) => {
  test('is restored on its own host only', async () => {
    const shared = prepare(...setup);
    const { results, errors } = await shared.restore();
    expect(errors).toEqual([]);
    expect(results.map(({ directory }) => directory)).toEqual([expect.stringMatching(/^\w+@n3:/)]);
    expect(shared.volumes()).toEqual(shared.original);
  });

  test('is refused if its host is not given', async () => {
    const shared = prepare(...setup);
    const before = shared.volumes();
    const [restored, pruned] = [
      await shared.restore(['n1', 'n2']),
      await shared.prune(true, ['n1', 'n2']),
    ];
    expect(restored.errors).toMatchObject([refusal('ENOCOPY', /from the volume of malachi@n3/)]);
    expect(pruned.errors).toMatchObject([refusal('ENEEDED', /from the volume of malachi@n3/)]);
    expect(shared.volumes()).toEqual(before);
    expect(backupRecords(shared.path)).toHaveLength(1);
    expect(await shared.list(['n1', 'n2'])).toMatchObject({ runs: [{ entries: 1 }], errors: [] });
  });

  test('is listed and pruned once, but not while its change is interrupted', async () => {
    const shared = prepare(...setup);
    expect(await shared.list()).toMatchObject({ runs: [{ entries: 1 }], errors: [] });
    const marker = `${copyPath('n3', SEALED)}/SETTLING`;
    shared.site.write(marker, '');
    const refused = await shared.prune(true);
    expect(refused).toMatchObject({
      pruned: [],
      errors: [refusal('ENEEDED', /interrupted settle/)],
    });
    shared.site.remove(marker);
    for (const apply of [false, true]) {
      expect(await shared.prune(apply)).toMatchObject({
        pruned: [{ node: 'malachi@n3' }],
        errors: [],
      });
      expect(backupRecords(shared.path)).toHaveLength(apply ? 0 : 1);
    }
  });
});

test.each<Case>([
  ['a backup whose volume was copied', 'nowhere'],
  ['a backup of an earlier release', 'nowhere'],
])('%s, with names from %s, is restored only by its entry, on its host', async (...setup) => {
  const shared = prepare(...setup);
  const before = shared.volumes();
  const { errors } = await shared.restore();
  expect(errors).toMatchObject([refusal('ENOCOPY', /several hosts may have that volume/)]);
  expect(shared.volumes()).toEqual(before);
  const entry = String(/malachi restore (\S+)$/.exec(String(errors[0]?.message))?.[1]);
  await restoreEntries(shared.diskOf('n3'), [entry], { apply: true, assumeStopped: false });
  expect(shared.volumes()).toEqual(shared.original);
});

test.each([
  ['is refused', (shared: SharedQuarantine) => shared.path, 0],
  ['is pruned from a quarantine that no other host can see', () => '../backups', 1],
])('while the other hosts are down, a backup without evidence %s', async (_, location, count) => {
  const shared = prepare('a backup whose volume was copied', 'nowhere');
  shared.location = location(shared);
  for (const host of ['n1', 'n2']) shared.site.remove(`v/${host}`);
  expect((await shared.prune(true)).pruned).toHaveLength(count);
  expect(backupRecords(shared.path)).toHaveLength(1 - count);
});

test('reports the copy of an entry on a volume that was seeded from another node', async () => {
  const shared = new SharedQuarantine('ra/');
  const { site } = shared;
  site.move('backups', 'v/n3/backups');
  copyVolume(site.at('v/n3/backups'), site.at('v/n2/backups'));
  shared.location = 'backups';
  expect(await shared.restore()).toMatchObject({ results: [{ node: 'malachi@n3' }], errors: [] });
  expect(await shared.prune(true)).toMatchObject({
    pruned: [{ node: 'malachi@n3' }],
    errors: [refusal('ENEEDED', /belongs to malachi@n2/)],
  });
});

test('prunes a backup whose copy has expired, although no volume has a name', async () => {
  const shared = new SharedQuarantine('nowhere');
  for (const host of HOSTS) shared.site.remove(copyPath(host, SEALED));
  expect(await shared.prune(true)).toMatchObject({ pruned: [{ node: 'malachi@n3' }], errors: [] });
});

test('reports an unfinished entry and an interrupted prune once', async () => {
  const shared = new SharedQuarantine('ra/');
  const [entry] = backupRecords(shared.path).map((path) => dirname(path));
  for (const suffix of ['-2', '-3.pruned']) mkdirSync(`${entry}${suffix}`);
  const once = { unfinished: [expect.any(String)], errors: [] };
  const withPruned = { ...once, partlyPruned: [expect.any(String)] };
  expect(await shared.list()).toMatchObject(withPruned);
  expect(await shared.restore()).toMatchObject(once);
  for (const apply of [false, true]) expect(await shared.prune(apply)).toMatchObject(withPruned);
});

describe('an unreadable directory on a host', () => {
  /** The backup of n3 is on its volume. Only root can read `directory` there. */
  function withUnreadable(directory: string): SharedQuarantine {
    const shared = new SharedQuarantine('ra/');
    shared.site.move('backups', 'v/n3/backups');
    shared.location = 'backups';
    shared.target = shared.site.at('data');
    for (const host of HOSTS)
      mkdirSync(shared.site.at(`v/${host}/${directory}`), { recursive: true });
    shared.unreadable = shared.site.at(`v/n1/${directory}`);
    return shared;
  }

  test('is ignored if it is lost+found', async () => {
    const shared = withUnreadable('lost+found');

    const { results, errors } = await shared.restore();
    const pruning = await shared.prune(true);

    expect([results.length, errors]).toEqual([1, []]);
    expect([pruning.pruned.length, pruning.errors]).toEqual([1, []]);
  });

  test('is ignored if it is the log directory of a node without backups', async () => {
    const shared = new SharedQuarantine('the cluster file');
    shared.unreadable = shared.site.at('v/n1/log');

    const { results, errors } = await shared.restore();

    expect([results.length, errors]).toEqual([1, []]);
  });

  test.each([
    ['the quarantine', 'backups'],
    ['an entry', 'backups/malachi@n1.orders-r0-s0.0-1.20260101T000000.000Z'],
  ])('is an error if it is %s, which may have a part of the run', async (_, directory) => {
    const shared = withUnreadable(directory);

    const { results, errors } = await shared.restore();

    expect(results).toHaveLength(1);
    expect(errors).toMatchObject([{ code: 'EACCES', exitCode: 3 }]);
  });
});
