import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { recreateCopy } from '../../../src/engine/commit/change-copy.js';
import type { LockedVolume } from '../../../src/engine/commit/write-session.js';
import { RefusedError } from '../../../src/errors.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** A volume whose check of the whole log directory finds a running node. */
function busyVolume(sinceUnusedMs: number): LockedVolume {
  const requireUnused = () => {
    throw new RefusedError('EINUSE', 'a node is running');
  };
  return { sinceUnusedMs, requireUnused } as unknown as LockedVolume;
}

test('checks for a running node before it creates the first directory', () => {
  const directory = join(tempDirectory(), 'orders-r0-s0');

  expect(() => recreateCopy(nodeDisk, busyVolume(Infinity), directory)).toThrow(RefusedError);
  expect(existsSync(directory)).toBe(false);
});

test('does not check the whole log directory again for the next copy', () => {
  const directory = join(tempDirectory(), 'orders-r0-s0');

  recreateCopy(nodeDisk, busyVolume(0), directory);

  expect(existsSync(directory)).toBe(true);
});
