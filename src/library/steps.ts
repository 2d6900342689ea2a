/** Wrappers that accept the call signatures of all earlier releases. */
import type { Interruptible } from '../basics/interruptible.js';
import { withDiskDefaults, type OwnDisk } from '../disk/custom-disk.js';
import type { FrameKernel } from '../format/kernel/frame-kernel.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import type { FramesBeyond, FoundFrame } from '../format/scan/find-frames.js';
import * as resync from '../format/scan/find-frames.js';
import type { CopyToSettle as CopyToSeal } from '../operations/settle/plan-copy.js';
import * as settle from '../operations/settle/seal-at.js';
import type { CopyResult as SealResult } from '../operations/settle/copy-result.js';
import { RaftReplays } from '../engine/raft/raft-replays.js';

type OnFrame = (frame: FoundFrame) => void;

/**
 * Summarizes the valid frames from `from` to the end of the file. Periodically yields its position.
 *
 * @param nextOffset the next expected offset. Frames at or above it count as new.
 * @param onFrame called for each frame.
 * @param kernel see `findFrames`.
 */
export function beyondSteps(
  source: ByteSource,
  from: number,
  nextOffset: bigint,
  onFrame?: OnFrame,
  kernel?: FrameKernel,
): Interruptible<FramesBeyond>;
/** Overload for an unknown next offset: every frame counts as new. */
export function beyondSteps(
  source: ByteSource,
  from: number,
  onFrame?: OnFrame,
  kernel?: FrameKernel,
): Interruptible<FramesBeyond>;
export function beyondSteps(
  source: ByteSource,
  from: number,
  third?: bigint | OnFrame,
  fourth?: OnFrame | FrameKernel,
  fifth?: FrameKernel,
): Interruptible<FramesBeyond> {
  const [nextOffset, onFrame, kernel] =
    typeof third === 'bigint'
      ? [third, fourth as OnFrame | undefined, fifth]
      : [0n, third, fourth as FrameKernel | undefined];
  return resync.beyondSteps(source, from, nextOffset, onFrame, kernel);
}

export interface SealOptions extends Omit<settle.SealOptions, 'assumeStopped'> {
  /** Proceed where a running node cannot be detected, as on NFS or macOS. DATA LOSS if one is running. */
  readonly assumeStopped?: boolean;
  /** Another name for `assumeStopped`, which takes precedence. */
  readonly assumeUnused?: boolean;
}

/** A program settles one copy after another, and need not replay unchanged Raft state for each. */
const replays = new RaftReplays();

/**
 * Like the server's `seal_at`: truncates one copy to its sealed length and fences it, or returns
 * the reason why it cannot. Locks the log directory while it writes. Paths may be relative, and
 * `logRoot` may be a symbolic link.
 *
 * DATA LOSS: this sees neither the other replicas nor the time of the seal, so an old seal can truncate live
 * records under a reused segment name. Prefer `settle`, which checks both.
 */
export function sealAtSteps(
  disk: OwnDisk,
  copy: CopyToSeal,
  options: SealOptions,
): Interruptible<SealResult> {
  const assumeStopped = (options.assumeStopped ?? options.assumeUnused) === true;
  return settle.sealAtSteps(withDiskDefaults(disk), copy, { ...options, assumeStopped }, replays);
}
