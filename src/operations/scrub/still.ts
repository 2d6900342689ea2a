import { dirname } from 'node:path';
import { larger } from '../../basics/bigints.js';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import type { Clock } from './clock.js';

/** A copy that is filled from another one, or deleted, changes more often than this. */
const STILL_AFTER_MS = 5000;
/** Signals are heard in between. */
const STEP_MS = 100;

/** When a file or its directory last changed, in ns since the Unix epoch; `null` if it has gone. @throws StorageError */
export function lastChange(disk: Disk, path: string): bigint | null {
  return unlessMissing(() => larger(disk.stat(path).mtimeNs, disk.stat(dirname(path)).mtimeNs));
}

/** Sleeps until a change is so old that another one would have followed it. A clock that is wrong makes that no longer. */
export function* sleepSince(clock: Clock, changeNs: bigint): Steps<void> {
  const age = clock.wallMs() - Number(changeNs / 1_000_000n);
  const untilMs = clock.nowMs() + STILL_AFTER_MS - Math.max(0, age);
  while (clock.nowMs() < untilMs) {
    clock.sleepMs(STEP_MS);
    yield 0;
  }
}
