import { utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { isSegmentName } from '../../../src/format/layout/names.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { prefetchListing, listCopyFiles } from '../../../src/engine/copies/copy-files.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import { takeInventory } from '../../../src/engine/inventory/take-inventory.js';
import { readCopiesSteps } from '../../../src/engine/reading/read-copies.js';
import { reindex } from '../../../src/operations/reindex/reindex.js';
import { repair } from '../../../src/operations/repair/repair.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { compare } from '../../helpers/operations/comparing.js';

const home = join(fixtures, 'three-nodes');
const nodes = ['n1', 'n2', 'n3'].map((name) => ({
  node: `malachi@${name}`,
  root: join(home, name),
}));
const cluster = {
  nodes,
  metadata: [join(home, 'metadata.json')],
  inventories: [],
  ignoreFormat: false,
};

function dryRepair(disk: Disk) {
  const reconstructing = { healBits: false, splice: false };
  const choices = {
    segments: [],
    donors: [],
    without: [],
    prefer: null,
    maxMend: null,
    reconstruction: reconstructing,
  };
  return repair(
    disk,
    {
      ...cluster,
      ...choices,
      apply: false,
      yes: false,
      assumeStopped: false,
      quarantine: null,
      out: null,
    },
    { onInterrupt: () => () => undefined, unseen: () => undefined, runner: inProcessRunner(disk) },
  );
}

test.each<[string, (disk: Disk) => Promise<unknown>]>([
  ['inventory', (disk) => takeInventory(disk, nodes, {})],
  ['compare', (disk) => compare(disk, nodes, null, {}, inProcessRunner(disk))],
  ['diagnose', (disk) => diagnose(disk, cluster, inProcessRunner(disk))],
  ['a dry repair', dryRepair],
])('%s lists each copy once', async (_, run) => {
  const copies: string[] = [];
  const readDirectory = (path: string) => {
    if (isSegmentName(basename(path))) copies.push(path);
    return nodeDisk.readDirectory(path);
  };
  await run({ ...nodeDisk, readDirectory });
  expect([copies.length, new Set(copies).size]).toEqual([8, 8]);
});

test('reads a file that is created while the job for its copy is queued', () => {
  const path = join(tempDirectory(), 'events-r0-s0');
  writeLog(path, 0, framesOf(0, 2));
  utimesSync(path, 1, 1);
  const cachedListings = [prefetchListing(nodeDisk, path)];
  writeLog(path, 2, framesOf(2, 4));
  const { copies } = runToEnd(
    readCopiesSteps(nodeDisk, { paths: [path], cachedListings, endOffset: null }),
  );
  expect(copies[0]?.files).toHaveLength(2);
});

test('reindex lists a copy of many files no more often than a copy of two', async () => {
  const listingsWith = async (files: number): Promise<number> => {
    const copy = join(tempDirectory(), 'events-r0-s0');
    for (let n = 0; n < files; n++) writeLog(copy, n, framesOf(n, n + 1));
    writeFileSync(join(copy, 'SEALED'), '');
    let listings = 0;
    const readDirectory = (path: string) => {
      if (path === copy) listings++;
      return nodeDisk.readDirectory(path);
    };
    const request = {
      apply: true,
      assumeStopped: true,
      indexInterval: null,
      onInterrupt: () => () => undefined,
    };
    const { summary } = await reindex({ ...nodeDisk, readDirectory }, [copy], request);
    expect(summary.rebuilt).toBe(files);
    expect(listCopyFiles(nodeDisk, copy).logFiles.every(({ indexed }) => indexed)).toBe(true);
    return listings;
  };
  expect(await listingsWith(12)).toBe(await listingsWith(2));
});
