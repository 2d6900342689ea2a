import { closeSync, openSync, truncateSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { InventoriedCopy } from '../../../src/engine/inventory/inventory-copies.js';
import { framesOf, logName, writeLog } from '../../helpers/clusters/log-files.js';
import { inventoryOneCopy } from '../../helpers/clusters/inventory-copy.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const HELD = 5;
const frames = framesOf(0, HELD);
const next = framesOf(HELD, HELD + 1);

/** Inventories a copy while a record is appended in two writes, before the given reads. */
function recordWhileWritten(preallocated: number, begun: number, ended: number): InventoriedCopy {
  const path = join(tempDirectory(), 'events-r0-s1');
  writeLog(path, 0, frames);
  const log = join(path, logName(0));
  if (preallocated > 0) truncateSync(log, preallocated);
  let reads = 0;
  const write = (from: number, end: number): void => {
    const fd = openSync(log, 'r+');
    writeSync(fd, next, from, end - from, frames.length + from);
    closeSync(fd);
  };
  const disk: Disk = {
    ...nodeDisk,
    read: (fd, target, position) => {
      if (reads === begun) write(0, 20);
      if (reads === ended) write(20, next.length);
      reads++;
      return nodeDisk.read(fd, target, position);
    },
  };
  return inventoryOneCopy(path, disk);
}

test.each([0, 4096])(
  'does not report an in-flight write as corruption (%i bytes preallocated)',
  (preallocated) => {
    for (let begun = 0; begun < 12; begun++) {
      for (let ended = begun; ended < begun + 4; ended++) {
        const { log, errors } = recordWhileWritten(preallocated, begun, ended);
        expect({ errors, ...log }, `${begun} ${ended}`).toMatchObject({
          errors: [],
          status: 'ok',
          trailing: 0,
          missing: [],
          doubtful: [],
          ranges: [{ first: 0n, records: log.records }],
        });
        expect([HELD, HELD + 1]).toContain(log.records);
      }
    }
  },
);

test('reports a record that stays half written as corruption', () => {
  expect(recordWhileWritten(4096, 0, Infinity).log.status).toBe('torn');
});
