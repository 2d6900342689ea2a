import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PlanBackups } from '../../../src/engine/quarantine/backup-origin.js';
import { makeCopy } from '../../helpers/clusters/copies.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { settle } from '../../helpers/operations/settling.js';

test('lists the directory of a plan once, and omits the entries that were removed since', () => {
  const made = makeCopy(tempDirectory(), { end: 1, files: [{ base: 0, records: 2 }] });
  const copy = { ...made, node: made.replica };
  const quarantine = join(copy.root, 'quarantine');
  const entry = String(settle(new FaultyDisk(), copy).quarantine);
  mkdirSync(join(quarantine, 'unrelated'));
  const disk = new FaultyDisk();
  const backups = new PlanBackups(disk, quarantine);

  const none = { usable: [], own: [], redundant: [] };
  expect(backups.of(copy)).toEqual({ usable: [entry], own: [entry], redundant: [entry] });
  expect(backups.of({ ...copy, segment: 'other-r0-s0' })).toEqual(none);
  rmSync(entry, { recursive: true });
  expect(backups.of(copy)).toEqual(none);

  const listings = disk.calls.filter(({ name }) => name === 'readDirectory');
  expect(listings.map(({ path }) => path)).toEqual([quarantine]);
});
