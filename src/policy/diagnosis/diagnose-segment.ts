import type { CompareVerdict, ControlFacts } from '../compare-verdict.js';
import type { NotKnown } from '../holdings/apart.js';
import type { CopyHolding, CopyStatus, UnreadStretch } from '../holdings/copy-holding.js';
import type { DifferingRun } from '../holdings/differing-run.js';
import type { Stretch } from '../holdings/stretches.js';
import { joined, overlapping, without } from '../holdings/stretches.js';
import type { JudgedOutcome } from '../repair/judge-copy.js';
import type { SegmentStanding } from '../seal-standing.js';
import type { CopyState, ReplicaState } from './copy-state.js';
import { COPY_STATES, isOrphanedFence, stateOf } from './copy-state.js';
import type { Need } from './need.js';
import { NEEDS, needAtSeal } from './need.js';
import { needOfStray, readIn } from './stray-copies.js';

/** Offsets whose records are whole nowhere, ends included, and the times (epoch ms) of the records around them. */
export interface LostRecords {
  readonly first: bigint;
  readonly last: bigint;
  readonly timestampBefore: bigint | null;
  readonly timestampAfter: bigint | null;
}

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

/** What putting the records of all copies together would make of one copy. */
export interface MendingOfCopy {
  readonly outcome: JudgedOutcome | 'refused' | 'failed' | 'stale' | 'backfilled';
  /** Records that it holds, or would hold then; `null` if it was not read. */
  readonly records: bigint | null;
  /** From whom it would take records. */
  readonly from: readonly string[];
  /** Where it is, on its own host; `null` for one on another host that is not there. */
  readonly directory: string | null;
  /** Why it is not whole and cannot be mended, for a person. */
  readonly reason: string | null;
}

export interface MendingOfSegment {
  readonly copies: ReadonlyMap<string, MendingOfCopy>;
  readonly lost: readonly LostRecords[];
  /** Offsets whose records are only whole where they may be part of another one's value: repairing tells. */
  readonly unsure: readonly Stretch[];
  /** Records of which copies hold different versions, and offsets among which these are. */
  readonly conflictRecords: bigint;
  readonly differing: readonly Stretch[];
  readonly notKnown: readonly NotKnown[];
}

export interface CopyDiagnosis {
  readonly node: string;
  /** Records of the seal that can be read from its start on, or all of a log that goes on; `null` if not known. */
  readonly records: bigint | null;
  readonly state: CopyState;
  /** What verification says of its bytes; `null` for a copy that was not given. */
  readonly status: CopyStatus | null;
  readonly need: Need;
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
  /** Why it cannot be mended as it is, or what repairing cuts off, for a person. */
  readonly reason: string | null;
}

/** Whether repairing cuts off damage that may have been records, for nobody knows where the copy is to end. */
export function losesDamage({ need, reason }: CopyDiagnosis): boolean {
  return need === 'repair' && reason !== null;
}

/** A segment that something is to be done about. */
export interface SegmentDiagnosis extends Omit<MendingOfSegment, 'copies'> {
  readonly segment: string;
  readonly control: ControlFacts | null;
  readonly verdict: CompareVerdict;
  /** The worst first. */
  readonly copies: readonly CopyDiagnosis[];
  /** The node that leads it, if it is active. */
  readonly primary: string | null;
  /** Records that other replicas have and the primary lacks: a start costs them, unless the copies are levelled first. */
  readonly atRisk: readonly Stretch[];
  /** Records behind its seal whose offsets the metadata gives to no segment. */
  readonly unowned: readonly Stretch[];
}

/** The one judgement of a segment over all its copies, from which every advice is made. */
export function diagnoseSegment(
  facts: ComparedFacts,
  mending: MendingOfSegment | null,
): SegmentDiagnosis {
  const { segment, control, verdict, notSupplied } = facts;
  const all = new Map<string, CopyHolding | null>(facts.copies);
  for (const node of notSupplied) all.set(node, null);
  const {
    lost = [],
    unsure = [],
    conflictRecords = 0n,
    differing = [],
    notKnown = [],
  } = mending ?? {};
  const present = joined([...facts.copies.values()].flatMap(readIn));
  const unowned = facts.unowned ? overlapping(present, facts.unowned) : [];
  const copies = [...all].map(([node, copy]): CopyDiagnosis => {
    const held = { ...facts, copies: all };
    const state = stateOf(held, node);
    const orphanedFence = isOrphanedFence(held, node);
    const mended = mending?.copies.get(node) ?? null;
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
    const readable = readableOf(copy, unsure.length > 0 ? null : mended, control);
    const { behindDamage = [] } = copy ?? {};
    const told = { from, directory, readable, behindDamage, reason };
    return { node, records, state, status, need, ...known, ...told };
  });
  const held = copies.flatMap(({ readable }) => readable);
  for (const [node, copy] of facts.strays) {
    const need = conflictRecords > 0n ? 'keep' : needOfStray(copy, facts, held);
    const directory = mending?.copies.get(node)?.directory ?? null;
    copies.push({ ...strayCopy(copy), node, need, directory });
  }
  copies.sort((a, b) => rankOf(a) - rankOf(b));
  const primary = control?.state === 'active' ? facts.primary : null;
  const atRisk = primary === null ? [] : lackedBy(facts.copies.get(primary), facts);
  const findings = { lost, unsure, conflictRecords, differing, notKnown, atRisk, unowned };
  return { segment, control, primary, verdict, copies, ...findings };
}

/** Records that other replicas read, and that are nowhere in a copy; none if that is not known. */
function lackedBy(copy: CopyHolding | undefined, { copies }: ComparedFacts): Stretch[] {
  if (!copy || copy.status === 'unreadable') return [];
  const spared = copy.behindDamage?.filter(({ discarded }) => !discarded) ?? [];
  const own = joined([...readIn(copy), ...spared]);
  return joined([...copies.values()].flatMap(readIn)).flatMap((stretch) => without(stretch, own));
}

/** The worst of all cases: the primary begins the segment anew, and no other node fills it. */
export function lacksPrimary({ copies, primary, atRisk }: SegmentDiagnosis): boolean {
  return (
    atRisk.length > 0 && copies.some(({ node, state }) => node === primary && state === 'missing')
  );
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

function readableOf(
  copy: CopyHolding | null,
  mended: MendingOfCopy | null,
  control: ControlFacts | null,
): Stretch[] {
  const first = control?.startOffset ?? copy?.firstOffset ?? null;
  if (mended?.outcome === 'mended' && mended.records !== null && first !== null) {
    return mended.records > 0n ? [{ first, last: first + mended.records - 1n }] : [];
  }
  return copy ? readIn(copy) : [];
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
    case 'backfilled':
      return 'backfill';
    case 'incomplete':
      return 'keep';
    case 'conflict':
      return conflictRecords > 0n ? 'decide' : 'retake';
    case 'refused':
    case 'failed':
    case 'stale':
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
