import type { CopyFacts, ControlFacts, CopyStatus } from '../compare-verdict.js';
import { hasFalseFrames } from '../compare-verdict.js';
import type { SegmentStanding, Standing } from '../seal-standing.js';
import { UNKNOWN_COPY } from '../seal-standing.js';
import { isDamage } from '../../format/scan/tail.js';

/**
 * What one copy is, the worst first. `behind`, `orphaned_fence`, `stray` and `bad_index` stand beside the standings to a
 * seal: a copy of a log that goes on which ends before another one; one that is fenced on the primary of such a
 * log; one on a node outside of the replica set; one whose records are good, and whose sidecar index is not.
 */
export const COPY_STATES = [
  'damaged',
  'missing',
  'short',
  'orphaned_fence',
  'unknown',
  'behind',
  'stray',
  'bad_index',
  'good_after_settle',
  'good',
] as const satisfies readonly (Standing | 'orphaned_fence' | 'behind' | 'stray' | 'bad_index')[];
export type CopyState = (typeof COPY_STATES)[number];
/** What a copy of the replica set is. */
export type ReplicaState = Exclude<CopyState, 'stray'>;

/** What of a segment its copies' states are told by. */
export interface StateFacts {
  readonly control: ControlFacts | null;
  /** `null` for a copy that was not given. */
  readonly copies: ReadonlyMap<string, CopyFacts | null>;
  /** `null` where no seal is recorded. */
  readonly seal: SegmentStanding | null;
  /** The node that writes go to; `null` if that is not known, or there is none any more. */
  readonly primary: string | null;
}

/** Tells what a node's copy is. */
export function stateOf(facts: StateFacts, node: string): ReplicaState {
  const { copies, seal } = facts;
  const copy = copies.get(node) ?? null;
  if (!copy || copy.status === 'unreadable') return 'unknown';
  const hasLeft = isDamage(copy.status);
  if (seal) {
    const { standing, records } = seal.copies.get(node) ?? UNKNOWN_COPY;
    if (standing !== 'good') return standing;
    // Settling has vouched for the records, and damaged bytes, or more records, stand behind them.
    const hasMore = records !== null && BigInt(copy.records ?? 0) > records;
    if (hasLeft || hasMore) return 'good_after_settle';
    return copy.status === 'bad_index' ? 'bad_index' : 'good';
  }
  if (copy.status === 'missing' || copy.status === 'empty') return 'missing';
  if ((hasLeft && !copy.unfinishedWrite) || copy.gaps.length > 0 || isOutOfSequence(copy))
    return 'damaged';
  if (
    facts.control &&
    copy.firstOffset !== null &&
    copy.firstOffset !== facts.control.startOffset
  ) {
    return copy.firstOffset > facts.control.startOffset ? 'short' : 'damaged';
  }
  if (copy.files.at(-1)?.namedEnd !== undefined) return 'damaged';
  if (isOrphanedFence(facts, node)) return 'orphaned_fence';
  if (copy.status === 'bad_index') return 'bad_index';
  const reached = [...copies.values()].some((other) => {
    // Where records stand at other places than theirs, these tell no end.
    return other && !isOutOfSequence(other) && (other.nextOffset ?? 0n) > (copy.nextOffset ?? 0n);
  });
  return reached ? 'behind' : 'good';
}

function isOutOfSequence({ files }: CopyFacts): boolean {
  return files.some(hasFalseFrames);
}

/** Whether a copy refuses the writes that the control plane sends it, whatever else is wrong with it. */
export function isOrphanedFence({ copies, seal, primary }: StateFacts, node: string): boolean {
  return seal === null && node === primary && copies.get(node)?.fenced === true;
}

/** Whether a copy was given, and is more than an empty directory. */
export function hasLogFile({ status }: { readonly status: CopyStatus | null }): boolean {
  return status !== null && status !== 'missing' && status !== 'empty';
}
