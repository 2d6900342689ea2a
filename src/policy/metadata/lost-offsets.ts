/*
 * The rules for settling and repairing take a seal's length for its number of records. That is wrong if the seal
 * declares offsets lost, so no command assesses or changes such a segment. Example: a seal of length 8 gives up
 * offset 3. A repair would count a missing record, and overwrite the manifest by which the node reads past it.
 */
import { isSealedByOperator, type ListedSegment } from '../../control-plane/listed-segment.js';
import { RefusedError } from '../../errors.js';

export const LOST_OFFSETS = 'ELOSTOFFSETS';

/** Why `repair` skips the copies of such a segment. */
export const LOST_OFFSETS_REASON = 'the seal has lost offsets';

/** @param entry is absent if only a manifest declares the loss. */
export function lostOffsetsText(segment: string, entry?: ListedSegment | null): string {
  const finding = `${segment} was sealed with lost offsets, so it is neither checked nor changed`;
  // The segment may be unlisted, so that no node serves it.
  if (!entry) return `${finding}. Do not edit its files`;
  return isSealedByOperator(entry)
    ? `${finding}. A node that starts truncates its copy at the seal, even if the later records were acknowledged. Copy the segment's directory out of each log directory, and only then start the nodes`
    : `${finding}. Leave its files as they are: the nodes skip those offsets, and serve the other records`;
}

export function lostOffsetsError(segment: string, entry?: ListedSegment | null): RefusedError {
  return new RefusedError(LOST_OFFSETS, lostOffsetsText(segment, entry));
}

export function omittedHolesText(segment: string): string {
  return `${segment}: refused, a manifest declares lost offsets that the metadata omits. Use the nodes' Raft state, or save a new snapshot with "malachi metadata"`;
}
