/* Applies the rule for exceeded seals to the segments of one batch, for `plan-overrun` and `settle`. */
import type { NodeCopies } from '../../documents/inventory.js';
import type { SealFindings, UndecidedSeal } from '../../control-plane/lost-safeguards.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { SealEvidence } from './authorize.js';
import { isLarger, type BlankSpace } from './exceeded-seals.js';
import {
  findExceededSeal,
  measuredCopies,
  type ExceededSeal,
  type SealClaim,
} from './protected-overruns.js';

/** Examines each segment once, however many of its copies the batch has. */
export class BatchMajorities {
  readonly #evidence: SealEvidence;
  readonly #nodes: readonly NodeCopies[];
  readonly #blankSpace: BlankSpace;
  readonly #bySegment = new Map<string, ExceededSeal | null>();

  /** @param nodes the measured nodes, including those of inventories. */
  constructor(evidence: SealEvidence, nodes: readonly NodeCopies[], blankSpace: BlankSpace) {
    this.#evidence = evidence;
    this.#nodes = nodes;
    this.#blankSpace = blankSpace;
  }

  /** Call it right after `authorize`, whose listings of the copies are then reused. */
  examine(claim: SealClaim): ExceededSeal | null {
    const { segment } = claim;
    const known = this.#bySegment.get(segment);
    if (known !== undefined) return known;

    const copies = measuredCopies(this.#evidence.files, this.#nodes, segment);
    const exceeded = findExceededSeal(this.#evidence, claim, copies, this.#blankSpace);
    this.#bySegment.set(segment, exceeded);
    return exceeded;
  }

  /** The findings about the segments that were examined. */
  findings(): SealFindings {
    const exceededSeals: string[] = [];
    const undecidedSeals: UndecidedSeal[] = [];
    for (const [segment, exceeded] of this.#bySegment) {
      if (!exceeded) continue;

      if (exceeded.evidence !== 'records')
        undecidedSeals.push(undecidedSeal(segment, exceeded.evidence, exceeded));
      if (exceeded.isProtected || isSuspectBySize(exceeded)) exceededSeals.push(segment);
    }
    return {
      ...(exceededSeals.length > 0 && { exceededSeals }),
      ...(undecidedSeals.length > 0 && { undecidedSeals }),
    };
  }
}

/** If sizes cannot decide, the batch names the nodes that may exceed the seal, so that each host can decide. */
function undecidedSeal(
  segment: string,
  cause: UndecidedSeal['cause'],
  { excesses }: ExceededSeal,
): UndecidedSeal {
  if (cause !== 'sizes_only') return { segment, cause };

  const nodes = [...excesses.keys()].filter((node) => excesses.get(node) !== 'lagging');
  return { segment, cause, nodes: nodes.sort(compareUtf8) };
}

/** Blank tails on the followers are normal, so sizes raise a warning only if no replica ends at the seal. */
function isSuspectBySize({
  seal,
  copies,
  replicaSet,
  excesses,
  isFromBatch,
}: ExceededSeal): boolean {
  if (isFromBatch) return true;

  const suspects = copies.filter((copy) => isLarger(copy, seal) && excesses.has(copy.node));
  return replicaSet.every((replica) => suspects.some(({ node }) => node === replica));
}
