/* The undo of a repair backs up the records that it removes, or else is refused. */
import { readFileSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { sumOf } from '../../../src/basics/lists.js';
import type { Disk } from '../../../src/disk/disk.js';
import { TEMPORARY_SUFFIX } from '../../../src/disk/durable.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { readManifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import { keepOrRefuse } from '../../../src/engine/quarantine/removal-backups.js';
import { restoreEntry } from '../../../src/engine/quarantine/restore-entry.js';
import { newRunRecord } from '../../../src/engine/quarantine/run-record.js';
import { StorageError } from '../../../src/errors.js';
import { prune } from '../../../src/operations/quarantine/prune.js';
import { restoreEntries } from '../../../src/operations/restore/restore-entries.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { entriesOf, filesIn, recordsOf } from '../../helpers/gate/backups.js';
import { damagedSite, LOG, SEALED } from '../../helpers/gate/hazards.js';
import { corrupt, FRAME_BYTES, frames } from '../../helpers/gate/metadata.js';
import { copyPath, LOCAL, logPath, METADATA, QUARANTINE, Site } from '../../helpers/gate/site.js';
import { lockedVolume } from '../../helpers/operations/locking.js';

const INTACT = frames(0, 5);
const NAME = '00000000000000000000.log';

const DAMAGES = {
  missing: (site) => site.remove(copyPath('n1', SEALED)),
  short: (site) => site.write(LOG, frames(0, 2)),
  corrupt: (site) => site.write(LOG, corrupt(INTACT)),
  shifted: (site) => site.write(LOG, Buffer.concat([frames(0, 1), frames(1, 5).subarray(7)])),
  'corrupt on every replica': (site) => {
    for (const host of site.hosts) site.write(logPath(host, SEALED), corrupt(INTACT));
  },
} satisfies Record<string, (site: Site) => void>;

function repaired(damage: keyof typeof DAMAGES, options = '') {
  const site = damagedSite('default', 'overrun');
  DAMAGES[damage](site);
  const damaged = readTree(site.at('v/n1/log'));
  site.run(`repair ${LOCAL} --apply --yes${options}`);

  const entry = site.at(String(entriesOf(site)[0]));
  const restore = (disk: Disk, apply: boolean, discardRecoverable = false) =>
    restoreEntries(withoutProcesses(disk), [entry], {
      apply,
      discardRecoverable,
      assumeStopped: false,
    });
  const undo = async (disk: Disk, apply: boolean, discardRecoverable = false) => {
    const { results, errors } = await restore(disk, apply, discardRecoverable);
    expect(errors).toEqual([]);
    return results[0]?.removed;
  };
  const keptPieces = () => readdirSync(entry).filter((name) => /\.log\.0\d/.test(name));
  return { site, entry, damaged, restore, undo, keptPieces };
}

test.each([
  ['missing', 5, 0, 5],
  ['short', 3, 2, 5],
  ['corrupt', 1, 1, 3],
  ['shifted', 1, 1, 5],
] as const)(
  'keeps the records that a %s copy lacked, and those that prove the rest',
  async (damage, records, first, end) => {
    const { site, entry, damaged, undo, keptPieces } = repaired(damage);
    const expected = { records, kept: true };

    expect([await undo(nodeDisk, false), keptPieces()]).toEqual([expected, []]);
    expect(await undo(nodeDisk, true)).toEqual(expected);

    const piece = `${NAME}.0${first * FRAME_BYTES}-${end * FRAME_BYTES}`;
    expect(keptPieces()).toEqual([piece]);
    expect(readFileSync(join(entry, piece))).toEqual(frames(first, end));
    expect(readTree(site.at('v/n1/log'))).toEqual(damaged);
  },
);

test('finds the removed records between the equal parts of a large file', async () => {
  const site = new Site();
  const segment = { ...SEALED, length: 6000 };
  const intact = frames(0, 6000);
  site.writeMetadata([segment]);
  for (const host of site.hosts) site.write(logPath(host, segment), intact);
  const rotten = Buffer.from(intact);
  for (const offset of [2000, 3500]) rotten.write('X', offset * FRAME_BYTES + 20);
  site.write(LOG, rotten);
  site.run(`repair ${LOCAL} ${METADATA} --apply --yes`);
  const entry = site.at(String(entriesOf(site)[0]));

  const { results } = await restoreEntries(withoutProcesses(nodeDisk), [entry], {
    apply: true,
    assumeStopped: false,
  });

  const piece = `${NAME}.0${2000 * FRAME_BYTES}-${3502 * FRAME_BYTES}`;
  expect(results[0]?.removed).toEqual({ records: 2, kept: true });
  expect(readFileSync(join(entry, piece)).equals(frames(2000, 3502))).toBe(true);
});

test('keeps nothing if the repair only inserted a placeholder', async () => {
  const { undo, keptPieces } = repaired('corrupt on every replica', ' --fill-lost');

  expect([await undo(nodeDisk, true), keptPieces()]).toEqual([undefined, []]);
});

const isKeptPiece = (path: string): boolean => /\.log\.0\d/.test(path);

const withFreeBytes = (entry: string, bytes: number, disk: Disk = nodeDisk): Disk =>
  overlay(disk, { freeBytes: (path) => (path === entry ? bytes : 2 ** 30) });
const failingWrite = (code: string): Disk =>
  new FaultyDisk().inject(
    { kind: 'fail', code },
    ({ name, path }) => name === 'write' && isKeptPiece(path),
  );

describe.each<[string, (entry: string) => Disk, boolean]>([
  ['is full', (entry) => withFreeBytes(entry, 0, failingWrite('ENOSPC')), false],
  ['has no room beside the undo itself', (entry) => withFreeBytes(entry, 4096), false],
  [
    'is read-only',
    (entry) =>
      overlay(failingWrite('EROFS'), {
        checkWritable: (path) => {
          if (path === entry) throw new StorageError('EROFS', path, 'read-only');
        },
      }),
    false,
  ],
  ['is over a quota', () => failingWrite('EDQUOT'), true],
])('if the quarantine %s', (_, diskFor, isPredictedKept) => {
  const REFUSED = { results: [], errors: [{ code: 'ENOBACKUP', exitCode: 4 }] };

  test('the undo is refused, and changes nothing', async () => {
    const { site, entry, restore } = repaired('missing');
    const before = contentState(site.cwd);

    const predicted = await restore(diskFor(entry), false);
    const real = await restore(diskFor(entry), true);

    expect(predicted).toMatchObject(isPredictedKept ? { errors: [] } : REFUSED);
    expect(real).toMatchObject(REFUSED);
    expect(contentState(site.cwd)).toEqual(before);
  });

  test('discardRecoverable proceeds without a backup', async () => {
    const { site, entry, damaged, undo, keptPieces } = repaired('missing');

    expect(await undo(diskFor(entry), false, true)).toEqual({ records: 5, kept: isPredictedKept });
    expect(await undo(diskFor(entry), true, true)).toEqual({ records: 5, kept: false });

    expect([keptPieces(), readTree(site.at('v/n1/log'))]).toEqual([[], damaged]);
  });
});

test('discardRecoverable still makes the backups that are possible', async () => {
  expect(await repaired('missing').undo(nodeDisk, true, true)).toEqual({ records: 5, kept: true });
});

test('discardRecoverable makes the backups that its dry run has promised', async () => {
  const site = new Site();
  const segments = [0, 1, 2].map((seq) => ({ seq, start: 5 * seq, length: 5 }));
  site.writeMetadata(segments);
  for (const segment of segments) {
    const intact = frames(segment.start, segment.start + 5);
    for (const host of site.hosts)
      site.write(logPath(host, segment), host === 'n1' ? corrupt(intact) : intact);
  }
  site.run(`repair ${LOCAL} ${METADATA} --apply --yes`);

  // The quarantine has its own file system, with room for two more files. The record of each undo would take one.
  const limit = filesIn(site, QUARANTINE).length + 2;
  const freeFiles = () => limit - filesIn(site, QUARANTINE).length;
  const disk = overlay(withoutProcesses(nodeDisk), {
    freeBytes: (path) => (path.includes(QUARANTINE) ? 4096 * freeFiles() : 2 ** 30),
    stat: (path) => {
      const stat = nodeDisk.stat(path);
      return path.includes(QUARANTINE) ? { ...stat, identity: `0${stat.identity}` } : stat;
    },
    open: (path, mode, ...rest) => {
      const isNew = path.includes(QUARANTINE) && mode !== 'read';
      if (isNew && freeFiles() === 0) throw new StorageError('ENOSPC', path, 'full');
      return nodeDisk.open(path, mode, ...rest);
    },
  });
  const keptBy = async (apply: boolean) => {
    const options = {
      apply,
      discardRecoverable: true,
      assumeStopped: false,
      record: newRunRecord('restore', {}),
    };
    const { results } = await restoreEntries(disk, [site.at(QUARANTINE)], options);
    return results.map(({ removed }) => removed?.kept);
  };

  expect([await keptBy(false), await keptBy(true)]).toEqual([
    [true, true, false],
    [true, true, false],
  ]);
});

test('a backup that succeeds overrules the forecast', async () => {
  const { entry, restore, undo } = repaired('missing');
  const pessimistic = overlay(nodeDisk, {
    checkWritable: (path) => {
      if (path === entry) throw new StorageError('EACCES', path, 'denied');
    },
  });

  expect((await restore(pessimistic, false)).errors).toMatchObject([{ code: 'ENOBACKUP' }]);
  expect(await undo(pessimistic, true)).toEqual({ records: 5, kept: true });
});

test.each([
  ['needs no space for an intact piece', INTACT, []],
  ['does not trust a corrupt piece', corrupt(INTACT), ['ENOBACKUP']],
])('a rerun %s', async (_, contents, codes) => {
  const { entry, restore } = repaired('missing');
  writeFileSync(join(entry, `${NAME}.00-${INTACT.length}`), contents);

  const { errors } = await restore(withFreeBytes(entry, 0, failingWrite('ENOSPC')), true);

  expect(errors.map(({ code }) => code)).toEqual(codes);
});

test('moves refilled copies to the quarantine one at a time, if they do not fit at once', async () => {
  const site = new Site();
  const segments = [0, 1, 2].map((seq) => ({ seq, start: 2000 * seq, length: 2000 }));
  site.writeMetadata(segments);
  for (const segment of segments) {
    site.write(logPath('n2', segment), frames(segment.start, segment.start + 2000));
  }
  site.run(
    `repair --node malachi@n1=v/n1/log --node malachi@n2=v/n2/log ${METADATA} --apply --yes`,
  );
  const usedBytes = () => sumOf(filesIn(site, '.'), (path) => site.read(path).length);
  const capacity = usedBytes() + 1.5 * 2000 * FRAME_BYTES;
  const disk = overlay(nodeDisk, { freeBytes: () => capacity - usedBytes() });

  const { results, errors } = await restoreEntries(withoutProcesses(disk), [site.at(QUARANTINE)], {
    apply: true,
    assumeStopped: false,
  });

  expect(errors).toEqual([]);
  expect(results.map(({ removed }) => removed)).toEqual(
    segments.map(() => ({ records: 2000, kept: true })),
  );
});

test.each(['missing', 'corrupt'] as const)(
  'loses no record of a %s copy to a crash, and finishes on a rerun',
  (damage) => {
    const { site, entry: original, damaged } = repaired(damage);
    for (const host of ['n2', 'n3']) site.remove(`v/${host}`);
    const recorded = readManifest(nodeDisk, original);
    const undo = (disk: Disk, root: string): void => {
      const moved = (path: string): string => path.replace(site.cwd, root);
      const manifest = {
        ...recorded,
        logRoot: moved(recorded.logRoot),
        directory: moved(recorded.directory),
      };
      restoreEntry(withoutProcesses(disk), lockedVolume(manifest), moved(original), manifest, {
        keep: (view, removal) => keepOrRefuse(view, removal, false),
      });
    };
    const expectAllRecords = (root: string, where: string): void => {
      const logs = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) =>
        /\.log(\.0\d+-\d+)?$/.test(path),
      );
      const records = logs.flatMap((path) => recordsOf(readFileSync(join(root, path))));
      expect(new Set(records), where).toEqual(new Set(recordsOf(INTACT)));
    };

    forEachCrash({
      prepare: () => nodeDisk.realPath(tempCopy(site.cwd)),
      root: (root) => root,
      work: undo,
      check: (root, where) => {
        expectAllRecords(root, where);
        undo(nodeDisk, root);
        expectAllRecords(root, `after a rerun, ${where}`);
        expect(readTree(join(root, 'v/n1/log')), where).toEqual(damaged);
      },
    });
  },
);

test('prune counts the age of an entry from its newest piece, and deletes a partial piece too', async () => {
  const { site, entry, undo, keptPieces } = repaired('missing');
  const manifest = join(entry, 'manifest.json');
  writeFileSync(manifest, readFileSync(manifest, 'utf8').replaceAll(/(_at": ")\d{4}/g, '$12020'));
  await undo(nodeDisk, true);
  const piece = join(entry, String(keptPieces()[0]));
  writeFileSync(piece + TEMPORARY_SUFFIX, '');
  const pruneOlderThanADay = async () => {
    const selection = { olderThanSeconds: 86400, runs: [], topics: [] };
    const request = { ...selection, apply: true, onInterrupt: () => () => undefined };
    const { pruned, errors } = await prune(nodeDisk, site.at(QUARANTINE), request);
    return [pruned.length, errors];
  };

  expect(await pruneOlderThanADay()).toEqual([0, []]);

  utimesSync(piece, new Date('2021-01-01'), new Date('2021-01-01'));
  expect(await pruneOlderThanADay()).toEqual([1, []]);
  expect(readdirSync(site.at(QUARANTINE))).toEqual([]);
});
