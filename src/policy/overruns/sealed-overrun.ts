import { itemAt } from '../../basics/lists.js';
import { partitionPoint } from '../../basics/search.js';
import { compareCopyKeys, type CopyKey } from '../../control-plane/copy-key.js';
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import { isSealedAroundRot, sealOf } from '../../control-plane/seal.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { InvalidInputError } from '../../errors.js';
import { segmentName } from '../../format/layout/names.js';

/** One `seal_at` call: truncate this replica's copy to `endOffset` and fence it. */
export interface SealAction extends CopyKey {
  readonly segment: SealedSegment;
  readonly startOffset: bigint;
  /** The end that the control plane recorded: start + length, or where the lost offsets of an operator's seal start. */
  readonly endOffset: bigint;
}

/**
 * Plans up to `batchSize` sorted, distinct `seal_at` calls. Mirrors `SealedOverrun.plan` in the
 * Malachi server.
 *
 * - Copies of active or unlisted segments have no sealed length. They are skipped and do not count
 *   toward the batch size.
 * - So are the copies of a segment that the server sealed around rot. They keep their corrupt frames.
 * - The batch starts after `afterKey`, which need not exist, and wraps around. Passing the last key
 *   to the next call visits every copy before repeating any.
 *
 * @throws {InvalidInputError} if `batchSize` is not a positive integer.
 */
export function plan(
  metadata: Snapshot,
  copies: readonly CopyKey[],
  batchSize: number,
  afterKey: CopyKey | null = null,
): SealAction[] {
  if (!Number.isSafeInteger(batchSize) || batchSize < 1) {
    throw new InvalidInputError(
      `batch size: expected a whole number of 1 or more, found ${batchSize}`,
    );
  }
  const actions = sealActions(metadata, copies);
  const start = afterKey ? firstPast(actions, afterKey) : 0;
  const untilEnd = actions.slice(start, start + batchSize);
  return [...untilEnd, ...actions.slice(0, Math.min(start, batchSize - untilEnd.length))];
}

/** One action per distinct copy of a sealed segment, sorted by key. */
function sealActions(metadata: Snapshot, copies: readonly CopyKey[]): SealAction[] {
  const actions: SealAction[] = [];
  let previous: CopyKey | null = null;
  for (const key of copies.toSorted(compareCopyKeys)) {
    const isDuplicate = previous !== null && compareCopyKeys(previous, key) === 0;
    previous = key;
    const segment = metadata.byName.get(segmentName(key.segment));
    if (isDuplicate || segment?.state !== 'sealed') continue;
    if (isSealedAroundRot(segment)) continue;
    actions.push({
      segment,
      replica: key.replica,
      startOffset: segment.startOffset,
      endOffset: sealOf(segment).endOffset,
    });
  }
  return actions;
}

/** Index of the first action after `key`, or `actions.length`. */
function firstPast(actions: readonly SealAction[], key: CopyKey): number {
  return partitionPoint(actions.length, (at) => compareCopyKeys(itemAt(actions, at), key) <= 0);
}
