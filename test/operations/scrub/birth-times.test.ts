/* A state outlives the system that wrote it: `scrub` may run with and without birth times in turn. */
import { renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk, FileStat } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { place, scrubbed } from '../../helpers/operations/scrubbing.js';

const withBirthTime = (birthOf: (stat: FileStat) => bigint): Disk =>
  overlay(nodeDisk, {
    stat: (path) => {
      const stat = nodeDisk.stat(path);
      return { ...stat, birthNs: birthOf(stat) };
    },
  });

const DISKS = {
  'no birth times': withBirthTime(() => 0n),
  'birth times': withBirthTime(() => 1_000_000_000n),
  'the change times of 0.13.0': withBirthTime(({ ctimeNs }) => ctimeNs),
};
type System = keyof typeof DISKS;

test.each<[System, System]>([
  ['no birth times', 'no birth times'],
  ['no birth times', 'birth times'],
  ['the change times of 0.13.0', 'no birth times'],
])('a state with %s detects a rewritten file with %s', async (first, second) => {
  const { root, state, files } = place(2);
  await scrubbed(root, state, { disk: DISKS[first] });
  writeFileSync(files[0] ?? '', framesOf(0, 5, 'other'));

  const { findings } = await scrubbed(root, state, { disk: DISKS[second] });

  expect(findings).toMatchObject([{ path: files[0], kind: 'changed' }]);
});

test.each<[System, System]>([
  ['birth times', 'no birth times'],
  ['no birth times', 'birth times'],
  ['the change times of 0.13.0', 'no birth times'],
])('a state with %s reports no recreated copy with %s', async (first, second) => {
  const { root, state, files } = place(2);
  await scrubbed(root, state, { disk: DISKS[first] });
  const copy = dirname(files[0] ?? '');
  renameSync(copy, `${root}-old`);
  writeLog(copy, 0, framesOf(0, 5, 'new topic'));
  writeFileSync(join(copy, 'SEALED'), '');

  const result = await scrubbed(root, state, { disk: DISKS[second] });

  expect(result).toMatchObject({ filesChecked: 3, findings: [] });
});

test('does not take a directory that was created after the check for the one with its inode', async () => {
  const { root, state, files } = place(2);
  await scrubbed(root, state, { disk: DISKS['no birth times'] });
  writeFileSync(files[0] ?? '', framesOf(0, 5, 'new topic'));
  const tomorrowNs = BigInt(Date.now() + 86_400_000) * 1_000_000n;

  const { findings } = await scrubbed(root, state, { disk: withBirthTime(() => tomorrowNs) });

  expect(findings).toEqual([]);
});
