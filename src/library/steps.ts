/** Functions of the package that take their arguments in the form of any release. */
import type { Steps } from '../basics/steps.js';
import { wholeDisk, type OwnDisk } from '../disk/own-disk.js';
import type { FrameKernel } from '../format/kernel/frame-kernel.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import type { FramesBeyond, FoundFrame } from '../format/scan/resync.js';
import * as resync from '../format/scan/resync.js';
import type { CopyToSeal } from '../operations/settle/look-at-copy.js';
import type { SealOptions } from '../operations/settle/seal-at.js';
import * as settle from '../operations/settle/seal-at.js';
import type { SealResult } from '../operations/settle/seal-result.js';

type OnFrame = (frame: FoundFrame) => void;

/**
 * Sums up the valid frames from `from` to the end of the file; yields the position reached now and then.
 *
 * @param nextOffset offset that the next record of the file is to have: frames from there on are the new ones.
 * @param onFrame sees each frame.
 * @param kernel as for `findFrames`.
 */
export function beyondSteps(
  source: ByteSource,
  from: number,
  nextOffset: bigint,
  onFrame?: OnFrame,
  kernel?: FrameKernel,
): Steps<FramesBeyond>;
/** The same where it is not known which offset is the next: every frame counts as new. */
export function beyondSteps(
  source: ByteSource,
  from: number,
  onFrame?: OnFrame,
  kernel?: FrameKernel,
): Steps<FramesBeyond>;
export function beyondSteps(
  source: ByteSource,
  from: number,
  third?: bigint | OnFrame,
  fourth?: OnFrame | FrameKernel,
  fifth?: FrameKernel,
): Steps<FramesBeyond> {
  const [nextOffset, onFrame, kernel] =
    typeof third === 'bigint'
      ? [third, fourth as OnFrame | undefined, fifth]
      : [0n, third, fourth as FrameKernel | undefined];
  return resync.beyondSteps(source, from, nextOffset, onFrame, kernel);
}

/** As `seal_at`: brings one copy down to its recorded end and fences it there, or tells why not. */
export function sealAtSteps(
  disk: OwnDisk,
  copy: CopyToSeal,
  options: SealOptions,
): Steps<SealResult> {
  return settle.sealAtSteps(wholeDisk(disk), copy, options);
}
