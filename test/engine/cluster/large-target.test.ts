/* A target such as /mnt can have thousands of unrelated directories beside the volumes. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { searchTarget } from '../../../src/engine/cluster/describe-target.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

// Every time slice is over at once, so that no result depends on the speed of this machine.
vi.mock('../../../src/engine/runtime/monotonic.js', () => {
  let nowMs = 0;
  return { monotonicMs: () => (nowMs += 1000) };
});

function targetWith(emptyDirectories: number, log: string): string {
  const target = join(tempDirectory(), 'v');
  for (const node of ['n1', 'n2']) writeLog(join(target, node, log, 't-r0-s0'), 0, framesOf(0, 1));
  for (let number = 0; number < emptyDirectories; number++)
    mkdirSync(join(target, `empty${number}`));
  return target;
}

test.each([
  ['volumes', 'log'],
  ['log directories', ''],
])('empty directories beside %s add no listing of the target', async (_, log) => {
  const listingsWith = async (emptyDirectories: number): Promise<number> => {
    const [disk, target] = [new FaultyDisk(), targetWith(emptyDirectories, log)];
    await searchTarget(disk, target);
    return disk.calls.filter(({ name, path }) => name === 'readDirectory' && path === target)
      .length;
  };

  expect(await listingsWith(20)).toBe(await listingsWith(1));
});

test('the event loop, which handles signals, runs from the first directory to the last', async () => {
  const disk = new FaultyDisk();
  const callsAtTurns = [0];
  let turn = setImmediate(function record() {
    callsAtTurns.push(disk.calls.length);
    turn = setImmediate(record);
  });

  await searchTarget(disk, targetWith(100, 'log'));
  clearImmediate(turn);

  const ends = [...callsAtTurns.slice(1), disk.calls.length];
  const callsBetweenTurns = callsAtTurns.map((start, at) => Number(ends[at]) - start);
  expect(Math.max(...callsBetweenTurns)).toBeLessThan(100);
});
