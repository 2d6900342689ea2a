import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { recreateCopy } from '../../../src/engine/commit/change-copy.js';
import type { LockedVolume } from '../../../src/engine/commit/write-session.js';
import { RefusedError, isExpected, orNull } from '../../../src/errors.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test.each<[string, sinceUnusedMs: number, isRunning: boolean, checks: string[]]>([
  ['the first copy', Infinity, false, ['log directory', 'copy']],
  ['a later copy', 0, false, ['copy']],
  ['the first copy of a running node', Infinity, true, ['log directory']],
  ['a later copy of a node that has just started', 0, true, ['copy']],
])(
  'checks %s, and leaves its directory only if the node is stopped',
  (_, sinceUnusedMs, isRunning, expected) => {
    const directory = join(tempDirectory(), 'orders-r0-s0');
    const checks: string[] = [];
    const requireUnused = (__: Disk, copy?: string): void => {
      checks.push(copy ? 'copy' : 'log directory');
      if (isRunning) throw new RefusedError('EINUSE', 'a node is running');
    };
    const volume = { sinceUnusedMs, requireUnused } as unknown as LockedVolume;

    orNull(() => recreateCopy(nodeDisk, volume, directory), isExpected);

    expect([checks, existsSync(directory)]).toEqual([expected, !isRunning]);
  },
);
