import type { Disk } from '../../disk/disk.js';
import { overlay } from '../../disk/overlay.js';
import type { Pace } from '../../policy/scrub/pace.js';
import type { Clock } from './clock.js';

/**
 * A disk whose reads keep to a pace, one at a time and none larger than one of its pieces, whoever asks for them.
 * A read waits in this thread: it is the only way that none slips through. A file is opened only once its first read is due,
 * so that it is not open while that waits.
 */
export function pacedDisk(disk: Disk, pace: Pace, clock: Clock): Disk {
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
