import { smaller, MAX_U64 } from '../../../basics/bigints.js';
import {
  containsOffset,
  mergeRanges,
  subtractFromRange,
  commonRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import type { CopyNeed, SegmentFacts } from '../findings/segment-facts.js';
import { offsetsMissingOn, lacksPrimary, recordsAmong } from '../findings/segments.js';
import {
  sealedRecordsIn,
  recordsOutsideHoles,
  type CompareVerdict,
} from '../model/compare-verdict.js';
import {
  isIntactCopy,
  readableRangesOf,
  isMeasured,
  type CopyHolding,
  type UnreachableRange,
} from '../model/copy-holding.js';
import { NEEDS, needAtSeal, type Need } from '../model/need.js';
import {
  COPY_STATES,
  isOrphanedFence,
  stateOf,
  type CopyState,
  type ReplicaState,
  type ComparedFacts,
} from './copy-state.js';
import {
  EMPTY_REPAIR_PREVIEW,
  type RepairPreview,
  type CopyRepairPreview,
} from './repair-preview.js';
import { needOfStray } from './stray-copies.js';
import { blockedCopies } from './health.js';
import { nonEmptyLists } from '../../../basics/lists.js';

export interface CopyDiagnosis extends CopyNeed {
  /**
   * Records readable from the start of a sealed segment, up to the sealed length, or all records of
   * an unsealed segment; `null` if unknown.
   */
  readonly records: bigint | null;
  /** The records after the sealed length; absent if there are none or they were not counted. */
  readonly overrunRecords?: bigint;
  readonly state: CopyState;
  /** The copy is `damaged` only because another replica has different records. */
  readonly diverged?: true;
  /** The copy is `damaged` only because its intact records do not fit the metadata. */
  readonly mismatch?: true;
  /** The node will delete this copy once started, because the metadata does not list it there. */
  readonly swept: boolean;
  /** The copy must leave the log directory. A plan quarantines it, so it needs no other backup. */
  readonly toRemove?: true;
  /** The primary's copy of an active segment is fenced. The control plane must seal the segment. */
  readonly orphanedFence: boolean;
  /** There is rot after the sealed end, which `settle` only removes on request. */
  readonly keepsRot: boolean;
  /** The command that was interrupted while changing this copy, or `null`. */
  readonly unfinished: string | null;
  /** Nodes that can supply the missing records. */
  readonly from: readonly string[];
  /** The copy's directory, if an action is needed there. */
  readonly directory: string | null;
  /** Offsets that the node is certain to read after the repair. */
  readonly readable: readonly OffsetRange[];
  /** Intact records that are currently unreadable because they follow corruption. */
  readonly behindDamage: readonly UnreachableRange[];
}

/** The offsets of a segment that are intact on no replica, including those of truncated batches. */
export function unrecoverableIn({ lost, truncated = [] }: SegmentDiagnosis): OffsetRange[] {
  return [...lost, ...truncated];
}

/** Considers only the nodes that were given. */
export function isMissingEverywhere({ copies }: SegmentDiagnosis): boolean {
  const given = copies.filter(({ status }) => status !== null);
  return given.length > 0 && given.every(({ status }) => status === 'missing');
}

/** A segment that needs attention. */
export interface SegmentDiagnosis extends SegmentFacts {
  readonly verdict: CompareVerdict;
  /** Offsets in corrupt batches at the end, which the repair truncates. They are not in `lost`. */
  readonly truncated?: readonly OffsetRange[];
  /** A repair truncates corrupt bytes, and the number of records in them is unknown. */
  readonly uncountedLoss?: true;
  /** Most severe first. */
  readonly copies: readonly CopyDiagnosis[];
}

/** Determines the state and required action of every copy. All advice derives from this result. */
export function diagnoseSegment(compared: ComparedFacts, preview: RepairPreview): SegmentDiagnosis {
  const facts = withEmptyLeftovers(compared, preview);
  const { segment, control, verdict, notSupplied } = facts;
  const { lost, unsure, conflictRecords, differing, notKnown, endBeforeCommit } = preview;
  const unowned = facts.unowned ? recordsAmong(facts.unowned, facts.copies) : [];
  const lacksTail = endBeforeCommit !== undefined && containsOffset(lost, endBeforeCommit);
  const copies = [...facts.copies.keys(), ...notSupplied].map((node): CopyDiagnosis => {
    const copyPreview = preview.copies.get(node) ?? null;
    const ownState = replicaStateOf(facts, node, copyPreview);
    const standing = facts.seal?.copies.get(node);
    const unfinished = facts.unfinished.get(node) ?? null;
    const swept = facts.unlisted && ownState !== 'missing';
    const usual = needOf(ownState, copyPreview, facts, conflictRecords);
    // The first row that applies decides.
    const overrides: readonly (readonly [boolean, Need])[] = [
      [unfinished !== null, 'finish'],
      [facts.unlisted, swept ? 'look' : 'nothing'],
      // Truncating or resyncing first would gain nothing: the repair that pads the copies does both.
      [usual === 'repair' && lacksTail, 'keep'],
      [usual === 'settle' && unowned.length > 0, 'retake'],
    ];
    const need = overrides.find(([applies]) => applies)?.[1] ?? usual;
    // One inventory may not show a mismatch with the seal that the other inventories prove.
    let state: CopyState =
      usual === 'retake' && ownState === 'good_after_settle' ? 'damaged' : ownState;
    if (state === 'good') state = lacksTail ? 'short' : stateOfIntact(facts, copyPreview);
    const isDiverged =
      preview.leftovers.includes(node) || (copyPreview?.isDiverged === true && state !== 'damaged');
    if (isDiverged || (preview.conflictCause === 'manifest' && state === 'bad_index'))
      state = 'damaged';
    return {
      ...baseDiagnosis(node, facts.copies.get(node), state, need),
      ...(isDiverged && { diverged: true }),
      ...(state === 'good_after_settle' && overrunOf(facts, node)),
      swept,
      unfinished,
      orphanedFence: isOrphanedFence(facts, node),
      ...(standing && { records: standing.records, keepsRot: standing.keepsRot }),
      ...(usual === 'retake' && state === 'damaged' && !isDiverged && mismatchOf(facts, node)),
      ...(copyPreview && {
        from: copyPreview.from,
        directory: copyPreview.directory,
        reason: copyPreview.reason,
        ...(copyPreview.reasonCode && { reasonCode: copyPreview.reasonCode }),
        behindDamage: verifiedParts(facts.copies.get(node), copyPreview),
      }),
      // Only the repair can confirm uncertain records. It changes nothing if they are absent.
      ...(copyPreview?.outcome === 'mended' &&
        unsure.length === 0 && { readable: copyPreview.expected }),
    };
  });
  copies.push(...diagnoseStrays(facts, preview, copies));
  copies.sort(compareCopySeverity);
  const primary = control?.state === 'active' ? facts.primary : null;
  const atRisk = primary === null ? [] : recordsAtRisk(primary, facts, preview);
  const findings = { lost, unsure, conflictRecords, differing, notKnown, atRisk, unowned };
  const { truncated, unproven, conflictCause, fencedFollowers, unwritten } = preview;
  return {
    segment,
    control,
    primary,
    verdict,
    copies,
    ...findings,
    ...(truncated.length > 0 && { truncated }),
    ...(preview.hasUncountedLoss === true && { uncountedLoss: true }),
    ...(unproven.length > 0 && { unproven }),
    ...(fencedFollowers && { fencedFollowers }),
    ...nonEmptyLists({ emptySealedFiles: blockedCopies(facts, preview) }),
    ...(conflictCause && { conflictCause }),
    ...(unwritten && { unwritten }),
    ...lossAtStartOf(facts, copies),
  };
}

/** The verified records that the primary of an active segment lacks. */
function recordsAtRisk(
  primary: string,
  { copies }: ComparedFacts,
  preview: RepairPreview,
): OffsetRange[] {
  const missing = offsetsMissingOn(primary, copies);
  if (preview.copies.size === 0) return missing;

  const verified = mergeRanges([...preview.copies.values()].flatMap((copy) => copy.intact));
  return commonRanges(verified, missing);
}

/** With other replicas, a failover seals the segment on those instead, and loses nothing. */
function lossAtStartOf(
  { control, copies, notSupplied }: ComparedFacts,
  diagnoses: readonly CopyDiagnosis[],
): Pick<SegmentFacts, 'lossAtStart'> {
  const [copy] = copies.values();
  const isOnlyCopy = control?.state === 'active' && copies.size + notSupplied.length === 1;
  if (!isOnlyCopy || !copy?.lostIfSealed) return {};

  const offsets = copy.lostIfSealed;
  const found = intactOffsetsIn(diagnoses.filter(({ node }) => copies.has(node)));
  const bounds = offsets.map(({ first, last }) => ({ first, last: last ?? MAX_U64 }));
  return { lossAtStart: { offsets, intact: commonRanges(found, bounds) } };
}

/** A primary that was fenced before the first write has no log file, but it lacks nothing. */
function replicaStateOf(
  facts: ComparedFacts,
  node: string,
  preview: CopyRepairPreview | null,
): ReplicaState {
  const state = stateOf(facts, node);
  const lacksNothing = state === 'missing' && preview?.outcome === 'whole';
  return lacksNothing && isOrphanedFence(facts, node) ? 'orphaned_fence' : state;
}

/** A leftover has none of this segment's records, so no other copy is behind it. */
function withEmptyLeftovers(facts: ComparedFacts, { leftovers }: RepairPreview): ComparedFacts {
  const nothing = { records: 0, bytes: 0, firstOffset: null, nextOffset: null, files: [] };
  const copies = [...facts.copies].map(([node, copy]): [string, CopyHolding] => [
    node,
    leftovers.includes(node) && isMeasured(copy) ? { ...copy, ...nothing } : copy,
  ]);
  return { ...facts, copies: new Map(copies) };
}

function diagnoseStrays(
  facts: ComparedFacts,
  preview: RepairPreview,
  replicas: readonly Pick<CopyDiagnosis, 'readable'>[],
): CopyDiagnosis[] {
  const offsets = replicas.flatMap(({ readable }) => readable);
  return [...facts.strays].map(([node, copy]) => {
    const need =
      preview.conflictRecords > 0n ? 'keep' : needOfStray([node, copy], facts, offsets, preview);
    const directory = preview.copies.get(node)?.directory ?? null;
    const isLeftover = preview.leftovers.includes(node);
    return {
      ...baseDiagnosis(node, copy, 'stray', need),
      ...(need === 'settle' && {
        records: sealedRecordsIn(facts.control),
        ...overrunOf(facts, node),
      }),
      // A leftover has none of this segment's records, so a start cannot lose any.
      ...(isLeftover && { readable: [], behindDamage: [] }),
      swept: true,
      directory,
    };
  });
}

/** Describes an unlisted segment that has expired, and whose copies on `nodes` must be removed. */
export function diagnoseExpired(
  facts: ComparedFacts,
  preview: RepairPreview,
  nodes: readonly string[],
): SegmentDiagnosis {
  const copies = nodes.map((node) => ({
    ...baseDiagnosis(node, facts.copies.get(node) ?? facts.strays.get(node), 'stray', 'keep'),
    readable: [],
    behindDamage: [],
    swept: true,
    directory: preview.copies.get(node)?.directory ?? null,
  }));
  return { ...diagnoseSegment(facts, EMPTY_REPAIR_PREVIEW), copies };
}

/** Sets `toRemove` on the given copies. */
export function withRemovals(
  segments: readonly SegmentDiagnosis[],
  removals: readonly { readonly segment: string; readonly node: string }[],
): SegmentDiagnosis[] {
  const keys = new Set(removals.map(({ segment, node }) => `${segment}/${node}`));
  return segments.map((diagnosis) => ({
    ...diagnosis,
    copies: diagnosis.copies.map((copy) =>
      keys.has(`${diagnosis.segment}/${copy.node}`) ? { ...copy, toRemove: true } : copy,
    ),
  }));
}

/** The longest readable copy is behind if another has intact records after its corruption. */
function stateOfIntact({ control }: ComparedFacts, preview: CopyRepairPreview | null): CopyState {
  return control?.state === 'active' && preview && preview.from.length > 0 ? 'behind' : 'good';
}

/** The frames after corruption in a copy that are verified records. */
function verifiedParts(
  copy: CopyHolding | undefined,
  preview: CopyRepairPreview,
): UnreachableRange[] {
  return (copy?.behindDamage ?? []).flatMap((range) =>
    subtractFromRange(range, preview.unverified).map((part) => ({ ...range, ...part })),
  );
}

/** Offsets that are intact in any of the copies, including records after corruption. */
export function intactOffsetsIn(copies: readonly CopyDiagnosis[]): OffsetRange[] {
  return mergeRanges(
    copies.flatMap(({ readable, behindDamage }) => [...readable, ...behindDamage]),
  );
}

/** Counts the records of an intact copy, because the count shows what is wrong with the metadata. */
function mismatchOf(facts: ComparedFacts, node: string) {
  const copy = facts.copies.get(node);
  if (!copy || !isIntactCopy(copy)) return {};
  const stored = BigInt(copy.records);
  const records = smaller(stored, sealedRecordsIn(facts.control) ?? stored);
  return { mismatch: true as const, records, ...overrunOf(facts, node) };
}

function overrunOf({ copies, strays, control }: ComparedFacts, node: string) {
  const copy = copies.get(node) ?? strays.get(node);
  const length = sealedRecordsIn(control);
  const records = copy ? recordsOutsideHoles(copy, control) : null;
  const extra = records !== null && length !== null ? BigInt(records) - length : 0n;
  return extra > 0n ? { overrunRecords: extra } : {};
}

/** @param copy `undefined` if the copy was not supplied. */
function baseDiagnosis(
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
    readable: copy ? readableRangesOf(copy) : [],
    behindDamage: copy?.behindDamage ?? [],
    reason: null,
  };
}

function needOf(
  state: ReplicaState,
  preview: CopyRepairPreview | null,
  facts: ComparedFacts,
  conflictRecords: bigint,
): Need {
  if (state === 'unknown') return 'look';
  switch (preview?.outcome) {
    case 'mended':
      // If the copy has every record, settling suffices: it also rebuilds the sidecar indexes.
      return state === 'good_after_settle' && preview.from.length === 0 ? 'settle' : 'repair';
    case 'unsettled':
      return 'settle';
    case 'incomplete':
      return 'keep';
    case 'conflict':
      return conflictRecords > 0n ? 'decide' : 'retake';
    case 'refused':
      return 'look';
    default:
      // The copy has no records to hold, so a repair would not create it.
      if (
        preview &&
        preview.outcome !== 'short' &&
        state === 'missing' &&
        facts.control?.state === 'active'
      )
        return 'nothing';
      return needOfState(state, facts);
  }
}

/** The action needed for a copy that the repair preview leaves unchanged. */
function needOfState(state: ReplicaState, { control, seal }: ComparedFacts): Need {
  switch (state) {
    case 'orphaned_fence':
      return 'seal';
    case 'behind':
      // Without metadata, the longer copies could be overrun.
      return control ? 'repair' : 'keep';
    case 'bad_index':
      return 'repair';
    default:
      if (seal) return needAtSeal(state, seal.reached);
      return state === 'missing' && !control ? 'backfill' : needAtSeal(state, true);
  }
}

/** Sorts the most severe copy first. */
export function compareCopySeverity(a: CopyDiagnosis, b: CopyDiagnosis): number {
  return rankOf(a) - rankOf(b);
}

function rankOf({ state, need }: CopyDiagnosis): number {
  return NEEDS.indexOf(need) * COPY_STATES.length + COPY_STATES.indexOf(state);
}

/** Sorts segments whose primary has no copy first, then by the worst copy's need and state. */
export function compareSeverity(a: SegmentDiagnosis, b: SegmentDiagnosis): number {
  const severity = ({ copies: [worst] }: SegmentDiagnosis): number => (worst ? rankOf(worst) : 0);
  return Number(lacksPrimary(b)) - Number(lacksPrimary(a)) || severity(a) - severity(b);
}
