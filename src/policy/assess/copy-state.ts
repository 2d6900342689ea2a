import type { ComparedSegment } from '../model/compare-verdict.js';
import { orphanedFenceCopy } from '../findings/copies/orphaned-fence.js';
import type { ReplicaFacts } from '../findings/copy-facts.js';
import { COPY_FINDINGS } from '../findings/kinds.js';
import type { CopyHolding, CopyStatus } from '../model/copy-holding.js';
import type { Stretch } from '../common/offset-ranges.js';
import { UNKNOWN_COPY } from '../seal/seal-standing.js';

export type CopyState = keyof typeof COPY_FINDINGS;
/** The worst first. */
export const COPY_STATES = Object.keys(COPY_FINDINGS) as CopyState[];
/** What a copy of the replica set is. */
export type ReplicaState = Exclude<CopyState, 'stray'>;

/** A compared segment, and what only a diagnosis asks of it. */
export interface ComparedFacts extends ComparedSegment {
  /** The node that writes go to; `null` if that is not known. */
  readonly primary: string | null;
  /** Copies on nodes outside of the replica set. */
  readonly strays: ReadonlyMap<string, CopyHolding>;
  /** Offsets behind its seal that the metadata gives to no segment. */
  readonly unowned: Stretch | null;
}

const REPLICA_STATES = COPY_STATES.filter((state) => state !== 'stray');

/** Tells what a node's copy is. */
export function stateOf(segment: ComparedFacts, node: string): ReplicaState {
  const facts = factsOf(segment, node);
  return REPLICA_STATES.find((state) => COPY_FINDINGS[state].holdsOfCopy(facts)) ?? 'unknown';
}

function factsOf({ control, copies, seal, primary }: ComparedFacts, node: string): ReplicaFacts {
  const copy = copies.get(node);
  if (!copy || copy.status === 'unreadable') return { kind: 'unread' };
  if (seal) return { kind: 'sealed', copy, atSeal: seal.copies.get(node) ?? UNKNOWN_COPY };
  const startOffset = control && control.startOffset;
  return { kind: 'unsealed', copy, startOffset, isPrimary: node === primary, copies };
}

/** Whether a copy refuses the writes that the control plane sends it, whatever else is wrong with it. */
export function isOrphanedFence(segment: ComparedFacts, node: string): boolean {
  return orphanedFenceCopy.holdsOfCopy(factsOf(segment, node));
}

/** Whether a copy was given, and is more than an empty directory. */
export function hasLogFile({ status }: { readonly status: CopyStatus | null }): boolean {
  return status !== null && status !== 'missing' && status !== 'empty';
}

export function hasAllRecords({ state }: { readonly state: CopyState }): boolean {
  return state === 'good' || state === 'good_after_settle';
}
