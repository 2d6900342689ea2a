import type { Interruptible } from '../basics/interruptible.js';
import type { Disk } from '../disk/disk.js';
import { sealOf, type Seal } from '../control-plane/seal.js';
import type { CopyToSettle } from '../operations/settle/plan-copy.js';
import * as settle from '../operations/settle/seal-at.js';
import type { CopyResult as SealResult } from '../operations/settle/copy-result.js';
import { RaftReplays } from '../engine/raft/raft-replays.js';

export interface CopyToSeal extends Omit<CopyToSettle, 'seal'> {
  /**
   * Pass the segment's `lost`, if it has any. For an operator's seal, `endOffset` may be where the lost offsets start
   * or end. The copy is truncated where they start. A copy that the server sealed around rot is refused.
   */
  readonly seal: Omit<Seal, 'lost'> & { readonly lost?: Seal['lost'] | undefined };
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
  disk: Disk,
  copy: CopyToSeal,
  options: SealOptions,
): Interruptible<SealResult> {
  const assumeStopped = (options.assumeStopped ?? options.assumeUnused) === true;
  const { startOffset, endOffset, byteSize, lost = [] } = copy.seal;
  const seal = sealOf({ startOffset, length: endOffset - startOffset, byteSize, lost });
  return settle.sealAtSteps(disk, { ...copy, seal }, { ...options, assumeStopped }, replays);
}
