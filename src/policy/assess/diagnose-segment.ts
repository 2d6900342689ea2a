import type { CompareVerdict } from '../model/compare-verdict.js';
import type { CopyNeed, SegmentFacts } from '../findings/segment-facts.js';
import { lackedBy, lacksPrimary } from '../findings/segments/at-risk.js';
import { recordsAmong } from '../findings/segments/unowned.js';
import { readIn, isMeasured, type CopyHolding, type UnreadStretch } from '../model/copy-holding.js';
import { joined, overlapping, without, type Stretch } from '../common/offset-ranges.js';
import type { Mending, MendingOfCopy } from './mending.js';
import {
  COPY_STATES,
  isOrphanedFence,
  stateOf,
  type CopyState,
  type ReplicaState,
  type ComparedFacts,
} from './copy-state.js';
import { NEEDS, needAtSeal, type Need } from '../model/need.js';
import { needOfStray } from './stray-copies.js';

export interface CopyDiagnosis extends CopyNeed {
  /** Records of the seal that can be read from its start on, or all of a log that goes on; `null` if not known. */
  readonly records: bigint | null;
  readonly state: CopyState;
  /** Its node deletes it once it runs, for the control plane does not list it there. */
  readonly swept: boolean;
  /** It is the primary's of a segment that goes on, and fenced: beside all else, the control plane has to seal that. */
  readonly orphanedFence: boolean;
  /** Rot stands behind its recorded end, and settling leaves it there unless that is asked for. */
  readonly keepsRot: boolean;
  /** The command that was cut short while it changed the copy; else `null`. */
  readonly unfinished: string | null;
  /** Nodes that have what it lacks. */
  readonly from: readonly string[];
  /** Where it is, if something is to be done there. */
  readonly directory: string | null;
  /** Offsets of the records that its node reads for sure, once it is repaired. */
  readonly readable: readonly Stretch[];
  /** Whole records that no reader reaches, as the copy stands now. */
  readonly behindDamage: readonly UnreadStretch[];
}

/** A segment that something is to be done about. */
export interface SegmentDiagnosis extends SegmentFacts {
  readonly verdict: CompareVerdict;
  /** The worst first. */
  readonly copies: readonly CopyDiagnosis[];
}

/** The one judgement of a segment over all its copies, from which every advice is made. */
export function diagnoseSegment(facts: ComparedFacts, mending: Mending): SegmentDiagnosis {
  const { segment, control, verdict, notSupplied } = facts;
  const { lost, unsure, conflictRecords, differing, notKnown } = mending;
  const unowned = facts.unowned ? recordsAmong(facts.unowned, facts.copies) : [];
  const copies = [...facts.copies.keys(), ...notSupplied].map((node): CopyDiagnosis => {
    let state = stateOf(facts, node);
    const ownMending = mending.copies.get(node) ?? null;
    const standing = facts.seal?.copies.get(node);
    const unfinished = facts.unfinished.get(node) ?? null;
    const swept = facts.unlisted && state !== 'missing';
    let need = needOf(state, ownMending, facts, conflictRecords);
    // An inventory may leave open of one copy whether it fits the seal, where the others show that it does not.
    if (need === 'retake' && state === 'good_after_settle') state = 'damaged';
    if (facts.unlisted) need = swept ? 'look' : 'nothing';
    if (need === 'settle' && unowned.length > 0) need = 'retake';
    if (unfinished !== null) need = 'finish';
    return {
      ...copyAsItStands(node, facts.copies.get(node), state, need),
      swept,
      unfinished,
      orphanedFence: isOrphanedFence(facts, node),
      ...(standing && { records: standing.records, keepsRot: standing.keepsRot }),
      ...(ownMending && {
        from: ownMending.from,
        directory: ownMending.directory,
        reason: ownMending.reason,
        behindDamage: verifiedParts(facts.copies.get(node), ownMending),
      }),
      // Repairing tells whether unsure records are there, and changes nothing if not.
      ...(ownMending?.outcome === 'mended' && unsure.length === 0 && { readable: ownMending.due }),
    };
  });
  const readableOffsets = copies.flatMap(({ readable }) => readable);
  for (const [node, copy] of facts.strays) {
    const need = conflictRecords > 0n ? 'keep' : needOfStray(copy, facts, readableOffsets);
    const directory = mending.copies.get(node)?.directory ?? null;
    copies.push({ ...copyAsItStands(node, copy, 'stray', need), swept: true, directory });
  }
  copies.sort(compareCopyGravity);
  const primary = control?.state === 'active' ? facts.primary : null;
  const verified = joined([...mending.copies.values()].flatMap((copy) => copy.held));
  const atRisk = (primary === null ? [] : lackedBy(primary, facts.copies)).flatMap((stretch) =>
    mending.copies.size > 0 ? overlapping(verified, stretch) : stretch,
  );
  const findings = { lost, unsure, conflictRecords, differing, notKnown, atRisk, unowned };
  return { segment, control, primary, verdict, copies, ...findings };
}

/** The frames after corruption in a copy that are verified records. */
function verifiedParts(copy: CopyHolding | undefined, mending: MendingOfCopy): UnreadStretch[] {
  return (copy?.behindDamage ?? []).flatMap((stretch) =>
    without(stretch, mending.unverified).map((part) => ({ ...stretch, ...part })),
  );
}

/** Offsets of the records that are whole in copies, behind damage too. */
export function wholeIn(copies: readonly CopyDiagnosis[]): Stretch[] {
  return joined(copies.flatMap(({ readable, behindDamage }) => [...readable, ...behindDamage]));
}

/** @param copy absent if it was not given. */
function copyAsItStands(
  node: string,
  copy: CopyHolding | undefined,
  state: CopyState,
  need: Need,
): CopyDiagnosis {
  return {
    node,
    records: copy && isMeasured(copy) ? BigInt(copy.records) : null,
    state,
    status: copy ? copy.status : null,
    need,
    swept: false,
    orphanedFence: false,
    keepsRot: false,
    unfinished: null,
    from: [],
    directory: null,
    readable: copy ? readIn(copy) : [],
    behindDamage: copy?.behindDamage ?? [],
    reason: null,
  };
}

function needOf(
  state: ReplicaState,
  mending: MendingOfCopy | null,
  facts: ComparedFacts,
  conflictRecords: bigint,
): Need {
  if (state === 'unknown') return 'look';
  switch (mending?.outcome) {
    case 'mended':
      // It has every record: settling writes its sidecars anew, too.
      return state === 'good_after_settle' && mending.from.length === 0 ? 'settle' : 'repair';
    case 'unsettled':
      return 'settle';
    case 'incomplete':
      return 'keep';
    case 'conflict':
      return conflictRecords > 0n ? 'decide' : 'retake';
    case 'refused':
      return 'look';
    default:
      // No record is due in it, so that a repair would make no copy.
      if (
        mending &&
        mending.outcome !== 'short' &&
        state === 'missing' &&
        facts.control?.state === 'active'
      )
        return 'nothing';
      return needOfState(state, facts);
  }
}

/** What a copy needs that a repair would leave as it is. */
function needOfState(state: ReplicaState, { control, seal }: ComparedFacts): Need {
  switch (state) {
    case 'orphaned_fence':
      return 'seal';
    case 'behind':
      // Without metadata nobody knows whether the others have too much.
      return control ? 'repair' : 'keep';
    case 'bad_index':
      return 'repair';
    default:
      if (seal) return needAtSeal(state, seal.reached);
      return state === 'missing' && !control ? 'backfill' : needAtSeal(state, true);
  }
}

/** The worst first. */
export function compareCopyGravity(a: CopyDiagnosis, b: CopyDiagnosis): number {
  return rankOf(a) - rankOf(b);
}

function rankOf({ state, need }: CopyDiagnosis): number {
  return NEEDS.indexOf(need) * COPY_STATES.length + COPY_STATES.indexOf(state);
}

/** The worst first: a primary without a copy, then by what the worst copy needs, then by how it is. */
export function compareGravity(a: SegmentDiagnosis, b: SegmentDiagnosis): number {
  const gravity = ({ copies: [worst] }: SegmentDiagnosis): number => (worst ? rankOf(worst) : 0);
  return Number(lacksPrimary(b)) - Number(lacksPrimary(a)) || gravity(a) - gravity(b);
}
