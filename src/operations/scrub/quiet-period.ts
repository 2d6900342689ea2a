import { dirname } from 'node:path';
import { larger } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import type { Clock } from './clock.js';

/** A copy that is being backfilled or deleted changes at least once in this interval. */
const QUIET_PERIOD_MS = 5000;
/** Sleep in short steps so that signals are handled. */
const STEP_MS = 100;

/**
 * The later modification time of a file and its directory, in epoch nanoseconds; `null` if deleted.
 *
 * @throws StorageError
 */
export function lastChange(disk: Disk, path: string): bigint | null {
  return unlessMissing(() => larger(disk.stat(path).mtimeNs, disk.stat(dirname(path)).mtimeNs));
}

/** Sleeps until the quiet period after a change has passed. Clock skew cannot extend the wait. */
export function* waitForQuietPeriod(clock: Clock, changeNs: bigint): Interruptible<void> {
  const age = clock.wallMs() - Number(changeNs / 1_000_000n);
  const untilMs = clock.nowMs() + QUIET_PERIOD_MS - Math.max(0, age);
  while (clock.nowMs() < untilMs) {
    clock.sleepMs(STEP_MS);
    yield 0;
  }
}
