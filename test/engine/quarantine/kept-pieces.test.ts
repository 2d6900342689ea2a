/* The undo of a repair backs up the records that it removes, unless the quarantine cannot take them. */
import { readFileSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { TEMPORARY_SUFFIX } from '../../../src/disk/durable.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { storeRemoval } from '../../../src/engine/quarantine/kept-pieces.js';
import { readManifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import { restoreEntry } from '../../../src/engine/quarantine/restore-entry.js';
import { StorageError } from '../../../src/errors.js';
import { prune } from '../../../src/operations/quarantine/prune.js';
import { restoreEntries } from '../../../src/operations/restore/restore-entries.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { entriesOf, recordsOf } from '../../helpers/gate/backups.js';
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
  const undo = async (disk: Disk, apply: boolean) => {
    const { results, errors } = await restoreEntries(withoutProcesses(disk), [entry], {
      apply,
      assumeStopped: false,
    });
    expect(errors).toEqual([]);
    return results[0]?.removed;
  };
  const keptPieces = () => readdirSync(entry).filter((name) => /\.log\.0\d/.test(name));
  return { site, entry, damaged, undo, keptPieces };
}

test.each([
  ['missing', 0, 5],
  ['short', 2, 5],
  ['corrupt', 1, 2],
  ['shifted', 1, 2],
] as const)('keeps only the records that a %s copy lacked', async (damage, first, end) => {
  const { site, entry, damaged, undo, keptPieces } = repaired(damage);
  const expected = { records: end - first, kept: true };

  expect([await undo(nodeDisk, false), keptPieces()]).toEqual([expected, []]);
  expect(await undo(nodeDisk, true)).toEqual(expected);

  const piece = `${NAME}.0${first * FRAME_BYTES}-${end * FRAME_BYTES}`;
  expect(keptPieces()).toEqual([piece]);
  expect(readFileSync(join(entry, piece))).toEqual(frames(first, end));
  expect(readTree(site.at('v/n1/log'))).toEqual(damaged);
});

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

  const piece = `${NAME}.0${2000 * FRAME_BYTES}-${3501 * FRAME_BYTES}`;
  expect(results[0]?.removed).toEqual({ records: 2, kept: true });
  expect(readFileSync(join(entry, piece)).equals(frames(2000, 3501))).toBe(true);
});

test('keeps nothing if the repair only inserted a placeholder', async () => {
  const { undo, keptPieces } = repaired('corrupt on every replica', ' --fill-lost');

  expect([await undo(nodeDisk, true), keptPieces()]).toEqual([undefined, []]);
});

const isKeptPiece = (path: string): boolean => /\.log\.0\d/.test(path);

test.each<[string, (entry: string) => Disk, boolean]>([
  [
    'is too full',
    (entry) => overlay(nodeDisk, { freeBytes: (path) => (path === entry ? 4096 : 2 ** 30) }),
    false,
  ],
  [
    'is read-only',
    (entry) =>
      overlay(nodeDisk, {
        checkWritable: (path) => {
          if (path === entry) throw new StorageError('EROFS', path, 'read-only');
        },
      }),
    false,
  ],
  [
    'fills up during the write',
    () =>
      new FaultyDisk().inject(
        { kind: 'fail', code: 'ENOSPC' },
        ({ name, path }) => name === 'write' && isKeptPiece(path),
      ),
    true,
  ],
])('proceeds without a backup if the quarantine %s', async (_, diskFor, isPredictedKept) => {
  const { site, entry, damaged, undo, keptPieces } = repaired('missing');

  expect(await undo(diskFor(entry), false)).toEqual({ records: 5, kept: isPredictedKept });
  expect(await undo(diskFor(entry), true)).toEqual({ records: 5, kept: false });

  expect([keptPieces(), readTree(site.at('v/n1/log'))]).toEqual([[], damaged]);
});

test.each([
  ['needs no space for an intact piece', INTACT, true],
  ['does not trust a corrupt piece', corrupt(INTACT), false],
])('a rerun %s', async (_, contents, kept) => {
  const { entry, undo } = repaired('missing');
  writeFileSync(join(entry, `${NAME}.00-${INTACT.length}`), contents);
  const full = overlay(nodeDisk, { freeBytes: (path) => (path === entry ? 0 : 2 ** 30) });

  expect(await undo(full, true)).toEqual({ records: 5, kept });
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
        keep: (removal) => storeRemoval(disk, removal),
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
