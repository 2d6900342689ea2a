import type { Disk } from '../../disk/disk.js';
import { overlay } from '../../disk/overlay.js';
import type { RateLimiter } from '../../policy/scrub/rate-limiter.js';
import type { Clock } from './clock.js';

/**
 * Wraps a disk to rate-limit all reads and cap each at `pace.pieceBytes`. Waiting blocks the
 * thread, so no caller can bypass the limit. `open` also waits, so that a file is not held open
 * until its first read is allowed.
 */
export function pacedDisk(disk: Disk, pace: RateLimiter, clock: Clock): Disk {
  const wait = (): void => {
    for (let leftMs = pace.waitMs(clock.nowMs()); leftMs > 0; leftMs = pace.waitMs(clock.nowMs())) {
      clock.sleepMs(leftMs);
    }
  };
  return overlay(disk, {
    open: (path, mode, permissions) => {
      if (mode === 'read') wait();
      return disk.open(path, mode, permissions);
    },
    read: (fd, target, position) => {
      const piece = target.subarray(0, pace.pieceBytes);
      wait();
      pace.take(piece.length, clock.nowMs());
      return disk.read(fd, piece, position);
    },
  });
}
