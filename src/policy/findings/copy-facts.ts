import type { CopyHolding } from '../model/copy-holding.js';
import type { CopyAtSeal, Standing } from '../seal/seal-standing.js';
import type { Explanation } from './finding.js';

/** A replica's copy beside its seal and the other copies. */
export type ReplicaFacts =
  /** It was not given, or could not be read. */
  | { readonly kind: 'unread' }
  | { readonly kind: 'sealed'; readonly copy: CopyHolding; readonly atSeal: CopyAtSeal }
  | UnsealedCopy;

/** A copy of a segment of which no seal is known. */
export interface UnsealedCopy {
  readonly kind: 'unsealed';
  readonly copy: CopyHolding;
  /** Where the segment starts; `null` without metadata. */
  readonly startOffset: bigint | null;
  /** Writes go to it. */
  readonly isPrimary: boolean;
  /** All of the segment that were given, by node. */
  readonly copies: ReadonlyMap<string, CopyHolding>;
}

/** What a copy as a whole can be, beside its seal and the other copies. */
export interface CopyFinding extends Explanation {
  readonly tone: 'good' | 'work' | 'bad' | 'unknown';
  /** In a sentence, for a legend. */
  readonly meaning: string;
  holdsOfCopy(facts: ReplicaFacts): boolean;
  /** Of one copy, behind its node's name. @param records what it holds: `3 of 5 records`. */
  story(records: string): string;
}

/** How a copy stands to its seal; `null` if it was held against none. */
export function standingIn(facts: ReplicaFacts): Standing | null {
  return facts.kind === 'sealed' ? facts.atSeal.standing : null;
}
