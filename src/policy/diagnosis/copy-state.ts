import type { ControlFacts } from '../compare-verdict.js';
import { COPY_FINDINGS } from '../findings/copy-findings.js';
import { isMeasured, hasFalseFrames } from '../holdings/copy-holding.js';
import type { CopyHolding, CopyStatus } from '../holdings/copy-holding.js';
import type { SegmentStanding } from '../seal-standing.js';
import { UNKNOWN_COPY } from '../seal-standing.js';
import { isDamage } from '../../format/scan/tail.js';

export type CopyState = keyof typeof COPY_FINDINGS;
/** The worst first. */
export const COPY_STATES = Object.keys(COPY_FINDINGS) as CopyState[];
/** What a copy of the replica set is. */
export type ReplicaState = Exclude<CopyState, 'stray'>;

/** What of a segment its copies' states are told by. */
export interface StateFacts {
  readonly control: ControlFacts | null;
  /** `null` for a copy that was not given. */
  readonly copies: ReadonlyMap<string, CopyHolding | null>;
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
    const hasMore = records !== null && isMeasured(copy) && copy.records > records;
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
  // Blank room in front of the last file counts into the size that is recorded at the seal, which no copy has then.
  if (facts.control && copy.files.slice(0, -1).some(({ size, valid }) => size > valid))
    return 'damaged';
  if (isOrphanedFence(facts, node)) return 'orphaned_fence';
  if (copy.status === 'bad_index') return 'bad_index';
  const reached = [...copies.values()].some((other) => {
    // Where records stand at other places than theirs, these tell no end.
    return other && !isOutOfSequence(other) && (other.nextOffset ?? 0n) > (copy.nextOffset ?? 0n);
  });
  return reached ? 'behind' : 'good';
}

function isOutOfSequence({ files }: CopyHolding): boolean {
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
