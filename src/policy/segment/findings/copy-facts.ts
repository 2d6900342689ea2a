import type { CopyHolding } from '../model/copy-holding.js';
import type { Explanation } from './finding.js';
import type { CopyAtSeal, Standing } from '../../overruns/copy-at-seal.js';

/** The inputs for classifying a copy. */
export type ReplicaFacts =
  /** The copy was not supplied or could not be read. */
  | { readonly kind: 'unread' }
  | { readonly kind: 'sealed'; readonly copy: CopyHolding; readonly atSeal: CopyAtSeal }
  | UnsealedCopy;

/** A copy of a segment that is active or has no metadata. */
export interface UnsealedCopy {
  readonly kind: 'unsealed';
  readonly copy: CopyHolding;
  /** Where the segment starts; `null` without metadata. */
  readonly startOffset: bigint | null;
  readonly isPrimary: boolean;
  /** All supplied copies of the segment, by node. */
  readonly copies: ReadonlyMap<string, CopyHolding>;
}

/** A possible state of a copy, with its predicate and descriptions. */
export interface CopyFinding extends Explanation {
  readonly tone: 'good' | 'work' | 'bad' | 'unknown';
  /** One sentence for a legend. */
  readonly meaning: string;
  /** The state is in doubt unless the metadata shows whether and where the segment is sealed. */
  readonly dependsOnSeal?: true;
  appliesToCopy(facts: ReplicaFacts): boolean;
}

/** The result of comparing a copy with its seal; `null` if it was not compared. */
export function sealStatusOf(facts: ReplicaFacts): Standing | null {
  return facts.kind === 'sealed' ? facts.atSeal.standing : null;
}
