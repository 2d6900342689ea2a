import type { ComparedSegment } from '../model/compare-verdict.js';
import { orphanedFenceCopy } from '../findings/copies.js';
import type { ReplicaFacts } from '../findings/copy-facts.js';
import { COPY_FINDINGS } from '../findings/kinds.js';
import type { CopyHolding, CopyStatus } from '../model/copy-holding.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { UNKNOWN_COPY } from '../../overruns/seal-standing.js';

export type ShownState = keyof typeof COPY_FINDINGS;
/** Programs see a diverged or mismatched copy as `damaged`, with a flag. */
export type CopyState = Exclude<ShownState, 'diverged' | 'mismatch'>;
/** Most severe first. */
export const COPY_STATES = Object.keys(COPY_FINDINGS) as ShownState[];
/** The state of a copy that belongs to the replica set. */
export type ReplicaState = Exclude<CopyState, 'stray'>;

/** How a stray's records beyond the seal are saved: by `settle`, or by a backup if `settle` cannot truncate the copy. */
export type StrayOverrun = 'settle' | 'keep';

/** A compared segment, plus the facts that only a diagnosis needs. */
export interface ComparedFacts extends ComparedSegment {
  /** The node that receives writes; `null` if unknown. */
  readonly primary: string | null;
  /** Copies on nodes outside of the replica set. */
  readonly strays: ReadonlyMap<string, CopyHolding>;
  /** The strays on stopped nodes that have records beyond the seal. Absent if there are none. */
  readonly strayOverruns?: ReadonlyMap<string, StrayOverrun>;
  /** Offsets after the sealed end that the metadata assigns to no segment. */
  readonly unowned: OffsetRange | null;
}

const REPLICA_STATES = COPY_STATES.filter(
  (state) => state !== 'stray' && state !== 'diverged' && state !== 'mismatch',
);

/** Returns the most severe state that applies to a node's copy. */
export function stateOf(segment: ComparedFacts, node: string): ReplicaState {
  const facts = factsOf(segment, node);
  return REPLICA_STATES.find((state) => COPY_FINDINGS[state].appliesToCopy(facts)) ?? 'unknown';
}

function factsOf({ control, copies, seal, primary }: ComparedFacts, node: string): ReplicaFacts {
  const copy = copies.get(node);
  if (!copy || copy.status === 'unreadable') return { kind: 'unread' };
  if (seal) return { kind: 'sealed', copy, atSeal: seal.copies.get(node) ?? UNKNOWN_COPY };
  const startOffset = control && control.startOffset;
  return { kind: 'unsealed', copy, startOffset, isPrimary: node === primary, copies };
}

export function hasCorruptCopy(segment: ComparedFacts): boolean {
  return segment.copies.keys().some((node) => stateOf(segment, node) === 'damaged');
}

/** Whether a fence makes the copy reject writes to an active segment, regardless of its state. */
export function isOrphanedFence(segment: ComparedFacts, node: string): boolean {
  return orphanedFenceCopy.appliesToCopy(factsOf(segment, node));
}

/** Whether the copy was supplied and is neither missing nor an empty directory. */
export function hasLogFile({ status }: { readonly status: CopyStatus | null }): boolean {
  return status !== null && status !== 'missing' && status !== 'empty';
}

export function hasAllRecords({ state }: { readonly state: CopyState }): boolean {
  return state === 'good' || state === 'good_after_settle';
}

export function shownState({
  state,
  diverged,
  mismatch,
}: {
  readonly state: CopyState;
  readonly diverged?: true;
  readonly mismatch?: true;
}): ShownState {
  if (diverged) return 'diverged';
  return mismatch ? 'mismatch' : state;
}
