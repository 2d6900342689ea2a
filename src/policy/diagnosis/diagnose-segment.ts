import type { CompareVerdict, ControlFacts } from '../compare-verdict.js';
import type { CopyNeed, SegmentFacts } from '../findings/segment-facts.js';
import { lackedBy, lacksPrimary } from '../findings/segments/at-risk.js';
import { recordsAmong } from '../findings/segments/unowned.js';
import type { CopyHolding, UnreadStretch } from '../holdings/copy-holding.js';
import { readIn } from '../holdings/copy-holding.js';
import type { DifferingRun } from '../holdings/differing-run.js';
import type { Stretch } from '../holdings/stretches.js';
import { joined } from '../holdings/stretches.js';
import type { Mending, MendingOfCopy } from '../judge/mending.js';
import type { SegmentStanding } from '../seal-standing.js';
import type { CopyState, ReplicaState } from './copy-state.js';
import { COPY_STATES, isOrphanedFence, stateOf } from './copy-state.js';
import type { Need } from './need.js';
import { NEEDS, needAtSeal } from './need.js';
import { needOfStray } from './stray-copies.js';

/** What comparing the copies of a segment came to. */
export interface ComparedFacts {
  readonly segment: string;
  /** `null` without metadata, or if it does not list the segment. */
  readonly control: ControlFacts | null;
  /** Whether the metadata is known not to list it. */
  readonly unlisted: boolean;
  readonly primary: string | null;
  readonly verdict: CompareVerdict;
  readonly copies: ReadonlyMap<string, CopyHolding>;
  /** Copies on nodes outside of the replica set. */
  readonly strays: ReadonlyMap<string, CopyHolding>;
  /** Replicas whose nodes were not given. */
  readonly notSupplied: readonly string[];
  readonly offSeal: readonly string[];
  readonly differs: readonly DifferingRun[];
  /** Offsets behind its seal that the metadata gives to no segment. */
  readonly unowned: Stretch | null;
  readonly seal: SegmentStanding | null;
  /** By node, the command that was cut short while it changed its copy. */
  readonly unfinished: ReadonlyMap<string, string>;
}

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
  const all = new Map<string, CopyHolding | null>(facts.copies);
  for (const node of notSupplied) all.set(node, null);
  const { lost, unsure, conflictRecords, differing, notKnown } = mending;
  const unowned = facts.unowned ? recordsAmong(facts.unowned, facts.copies) : [];
  const copies = [...all].map(([node, copy]): CopyDiagnosis => {
    const held = { ...facts, copies: all };
    const state = stateOf(held, node);
    const orphanedFence = isOrphanedFence(held, node);
    const mended = mending.copies.get(node) ?? null;
    const standing = facts.seal?.copies.get(node);
    const own = copy?.records ?? null;
    const records = standing ? standing.records : own === null ? null : BigInt(own);
    const unlisted = state === 'missing' ? 'nothing' : 'look';
    const unfinished = facts.unfinished.get(node) ?? null;
    const due = facts.unlisted ? unlisted : needOf(state, mended, facts, conflictRecords);
    const need =
      unfinished !== null ? 'finish' : due === 'settle' && unowned.length > 0 ? 'retake' : due;
    const status = copy?.status ?? null;
    const { from = [], directory = null, reason = null } = mended ?? {};
    const swept = facts.unlisted && state !== 'missing';
    const known = { swept, orphanedFence, keepsRot: standing?.keepsRot ?? false, unfinished };
    // Repairing tells whether the others are there, and changes nothing if not.
    const readable =
      mended?.outcome === 'mended' && unsure.length === 0 ? mended.due : copy ? readIn(copy) : [];
    const { behindDamage = [] } = copy ?? {};
    const told = { from, directory, readable, behindDamage, reason };
    return { node, records, state, status, need, ...known, ...told };
  });
  const held = copies.flatMap(({ readable }) => readable);
  for (const [node, copy] of facts.strays) {
    const need = conflictRecords > 0n ? 'keep' : needOfStray(copy, facts, held);
    const directory = mending.copies.get(node)?.directory ?? null;
    copies.push({ ...strayCopy(copy), node, need, directory });
  }
  copies.sort((a, b) => rankOf(a) - rankOf(b));
  const primary = control?.state === 'active' ? facts.primary : null;
  const atRisk = primary === null ? [] : lackedBy(primary, facts.copies);
  const findings = { lost, unsure, conflictRecords, differing, notKnown, atRisk, unowned };
  return { segment, control, primary, verdict, copies, ...findings };
}

/** Offsets of the records that are whole in copies, behind damage too. */
export function wholeIn(copies: readonly CopyDiagnosis[]): Stretch[] {
  return joined(copies.flatMap(({ readable, behindDamage }) => [...readable, ...behindDamage]));
}

function strayCopy(copy: CopyHolding): Omit<CopyDiagnosis, 'node' | 'need' | 'directory'> {
  return {
    records: copy.records === null ? null : BigInt(copy.records),
    state: 'stray',
    status: copy.status,
    swept: true,
    orphanedFence: false,
    keepsRot: false,
    unfinished: null,
    from: [],
    readable: readIn(copy),
    behindDamage: copy.behindDamage ?? [],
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
      return needOfState(state, facts);
  }
}

/** What a copy needs where nobody has put the records of all copies together. */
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

function rankOf({ state, need }: CopyDiagnosis): number {
  return NEEDS.indexOf(need) * COPY_STATES.length + COPY_STATES.indexOf(state);
}

/** The worst first: a primary without a copy, then by what the worst copy needs, then by how it is. */
export function compareGravity(a: SegmentDiagnosis, b: SegmentDiagnosis): number {
  const gravity = ({ copies: [worst] }: SegmentDiagnosis): number => (worst ? rankOf(worst) : 0);
  return Number(lacksPrimary(b)) - Number(lacksPrimary(a)) || gravity(a) - gravity(b);
}
