/* Reduces one reading of a segment to the facts that matter while some of its replicas run. */
import { larger, smaller } from '../../../basics/bigints.js';
import { endOffset, isDeletionCommitted } from '../../../control-plane/listed-segment.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { hasLogFile, type ComparedFacts } from '../../segment/assess/copy-state.js';
import type { SegmentReading } from '../../segment/assess/running-copies.js';
import {
  countOffsets,
  intersectRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import { isDamaged } from '../../segment/findings/copies.js';
import type { NotKnown } from '../../segment/findings/segment-facts.js';
import { passes, sealIn, type ControlFacts } from '../../segment/model/compare-verdict.js';
import {
  closedSizeOf,
  hasIntactLogs,
  isMeasured,
  intactOffsetsOf,
  type CopyHolding,
  type MeasuredHolding,
} from '../../segment/model/copy-holding.js';
import { judgedByLength, replicasWithOtherSize } from './wrong-size.js';
import { recordCount, firstRecordOffset } from '../../../control-plane/seal.js';
import { assuredRules } from '../../../control-plane/assured-rules.js';
import type { ServerRules } from '../../../format/server-rules.js';
import { canSeal } from '../../common/failover.js';

/**
 * - `intact`: consecutive records from the segment's start, and at most a torn write that a start drops
 * - `blank_tail`, `overrun`: every sealed record, followed by preallocated space or by other bytes
 * - `lasting_overrun`: an overrun that the server may never trim, because it has rot or the copy is marked as settled
 * - `stray_overrun`: an intact stray with records beyond the seal, which `settle` would refuse to truncate
 * - `unfillable`: a short copy, or an open copy of an active segment, to which the server cannot append
 * - `expired`: the records of an earlier segment of this name, whose deletion is committed
 * - `foreign`: records that belong to another segment, without that proof
 * - `interrupted`: a command other than `settle` has not finished changing the copy
 */
export type Condition =
  | 'missing'
  | 'intact'
  | 'blank_tail'
  | 'overrun'
  | 'lasting_overrun'
  | 'stray_overrun'
  | 'unfillable'
  | 'corrupt'
  | 'expired'
  | 'foreign'
  | 'interrupted'
  | 'unreadable';

export interface LiveCopy {
  readonly node: string;
  /** Every replica of a sealed segment is a `follower`. */
  readonly role: 'primary' | 'follower' | 'stray';
  readonly isRunning: boolean;
  readonly condition: Condition;
  /** The offset after the last intact record, even if that record follows corruption. */
  readonly end: bigint;
  readonly isFenced: boolean;
  /** The nodes that have another version of one of the copy's records. */
  readonly rivals: readonly string[];
  /** Whether `rivals` accounts for every record that has a valid checksum. */
  readonly isCompared: boolean;
}

export interface LiveSegment extends Pick<Snapshot, 'assuredRules'> {
  /** `null` if the segment is active. */
  readonly sealedEnd: bigint | null;
  /** Some records are intact in no copy. */
  readonly hasLoss: boolean;
  /** The seal has the right length, but a wrong size. See `wrong-size.ts`. */
  readonly hasWrongSize?: boolean;
  readonly copies: readonly LiveCopy[];
  /** The replicas that have no entry in `copies`, because their nodes are lost. The server still counts them. */
  readonly lost: readonly string[];
}

/** Returns `null` unless the metadata listed the segment when it was read, and `snapshot` still does. */
export function liveSegmentOf(
  asRead: SegmentReading,
  snapshot: Snapshot,
  running: readonly string[],
): LiveSegment | null {
  const reading = judgedByLength(asRead, snapshot);
  const { facts, preview } = reading;
  const { segment, control } = facts;
  const entry = snapshot.byName.get(segment);
  if (!control || !entry) return null;

  const hasWrongSize = replicasWithOtherSize(asRead, snapshot).length > 0;
  const primary = control.state === 'active' ? facts.primary : null;
  const wasAssessed = preview.copies.size > 0 || (passes(facts.verdict) && facts.strays.size === 0);
  const leftover = snapshot.deleted?.get(segment)?.every(isDeletionCommitted)
    ? 'expired'
    : 'foreign';
  const copies = allCopiesOf(facts).map(([node, copy]): LiveCopy => ({
    node,
    role: facts.strays.has(node) ? 'stray' : node === primary ? 'primary' : 'follower',
    isRunning: running.includes(node),
    condition:
      preview.leftovers.includes(node) && !facts.unfinished.has(node)
        ? leftover
        : conditionOf(node, copy, reading, {
            control,
            hasWrongSize,
            isRunning: running.includes(node),
            rules: assuredRules(snapshot),
          }),
    end: intactOffsetsOf(copy).reduce(
      (end, { last }) => larger(end, last + 1n),
      control.startOffset,
    ),
    isFenced: copy.fenced === true,
    rivals: preview.copies.get(node)?.rivals ?? [],
    isCompared:
      wasAssessed &&
      questionsAbout(copy, reading).length === 0 &&
      !hasUnmatchedFrames(node, reading),
  }));

  const sealedEnd = sealIn(control)?.endOffset ?? null;
  const lost = entry.replicaSet.filter((node) => !facts.copies.has(node));
  return {
    sealedEnd,
    hasLoss: preview.lost.length > 0,
    ...(hasWrongSize && { hasWrongSize }),
    ...(snapshot.assuredRules && { assuredRules: snapshot.assuredRules }),
    copies,
    lost,
  };
}

/** By node, including the strays. */
export function allCopiesOf({ copies, strays }: ComparedFacts): [string, CopyHolding][] {
  return [...copies, ...strays];
}

interface CopyContext {
  readonly control: ControlFacts;
  readonly hasWrongSize: boolean;
  readonly isRunning: boolean;
  readonly rules: ServerRules;
}

function conditionOf(
  node: string,
  copy: CopyHolding,
  { facts, preview }: SegmentReading,
  context: CopyContext,
): Condition {
  const { control } = context;
  const { byteSize } = control;
  const seal = sealIn(control);
  const length = seal && recordCount(seal);
  const startOffset = seal ? firstRecordOffset(seal) : control.startOffset;
  const command = facts.unfinished.get(node);
  const atSeal = facts.seal?.copies.get(node);

  // Settling again resumes an interrupted settle.
  if (command) return command === 'settle' && atSeal ? 'overrun' : 'interrupted';
  if (copy.status === 'unreadable') return 'unreadable';
  if (!isMeasured(copy) || !hasLogFile(copy)) return 'missing';
  if (startsOutside(copy, control)) return 'foreign';
  if (hidesRecords(copy, facts)) return 'corrupt';
  if (facts.strayOverruns?.get(node) === 'settle')
    return conditionOfComplete(copy, 'good_after_settle', length);
  if (facts.strayOverruns?.has(node)) return hasIntactLogs(copy) ? 'stray_overrun' : 'corrupt';
  if (atSeal?.standing === 'good' || atSeal?.standing === 'good_after_settle') {
    return conditionOfComplete(copy, atSeal.standing, length);
  }

  const isPrefix = copy.firstOffset === startOffset && !isDamaged({ copy, startOffset });
  const fitsSeal =
    !atSeal ||
    length === null ||
    byteSize === null ||
    (copy.records < length && copy.bytes < byteSize);
  if (!isPrefix || !fitsSeal) return 'corrupt';

  // A failover can fence an empty follower, and then seal the segment without records.
  const isOpenReplica = facts.copies.has(node) && !copy.fenced;
  if (!atSeal && !isOpenReplica) return 'intact';
  const isNameTaken = preview.copies.get(node)?.blocksAppends === true;
  return isNameTaken || misleadsHealing(copy, context) ? 'unfillable' : 'intact';
}

/** For a copy that has every sealed record. If more follows although it is `good`, it has a `SETTLED` marker. */
function conditionOfComplete(
  copy: MeasuredHolding,
  standing: 'good' | 'good_after_settle',
  length: bigint | null,
): Condition {
  const endsAtSeal = hasIntactLogs(copy) && BigInt(copy.records) === length;
  if (standing === 'good') return endsAtSeal ? 'intact' : 'lasting_overrun';
  if (endsAtSeal) return 'blank_tail';
  return copy.status === 'rot' ? 'lasting_overrun' : 'overrun';
}

/** Whether the blank space in a short copy of a sealed segment keeps healing from refilling it. */
function misleadsHealing(copy: MeasuredHolding, context: CopyContext): boolean {
  const { control, hasWrongSize, isRunning, rules } = context;
  if (control.state !== 'sealed') return false;
  const size = BigInt(closedSizeOf(copy));

  // A wrong size is that of a preallocated file, so any such file looks complete. With the right size, the scrubber would step in.
  if (hasWrongSize && size === control.byteSize) return true;
  if (rules.adoptsEmptyFile) return false;

  // Healing takes a copy that is too large for an overrun, and seals its files. That takes the name of an empty last file.
  // Example: n1 has one file of 16,384 zeros, and the seal has 1,242 bytes. On a running node, a refill may have just created that file.
  const endsWithoutRecords = copy.files.at(-1)?.records === 0;
  return !isRunning && size > control.byteSize && endsWithoutRecords;
}

function startsOutside({ firstOffset }: CopyHolding, control: ControlFacts): boolean {
  if (firstOffset === null || firstOffset === control.startOffset) return false;
  const isAfterSeal = control.state === 'sealed' && firstOffset >= endOffset(control);
  return firstOffset < control.startOffset || isAfterSeal;
}

/** Whether the copy has a placeholder for a record that another copy has. */
function hidesRecords({ filled = [] }: CopyHolding, facts: ComparedFacts): boolean {
  if (filled.length === 0) return false;
  const records = mergeRanges(allCopiesOf(facts).flatMap(([, other]) => recordsOf(other)));
  return filled.some((range) => overlaps(records, range));
}

/** Omits the placeholders. */
function recordsOf(copy: CopyHolding): OffsetRange[] {
  return subtractRanges(intactOffsetsOf(copy), copy.filled ?? []);
}

function overlaps(ranges: readonly OffsetRange[], range: OffsetRange): boolean {
  return intersectRanges(ranges, range).length > 0;
}

/** The offsets at which digests did not show whether the copy matches the others. */
export function questionsAbout(copy: CopyHolding, { facts, preview }: SegmentReading): NotKnown[] {
  const records = recordsOf(copy);
  return preview.notKnown.filter(
    (one) => one.what !== 'damaged_end' && !isOverrun(one, facts) && overlaps(records, one),
  );
}

/**
 * Frames after corruption can differ from the other copies without causing a conflict. Example: n3 has
 * another history, and its first record is corrupt. A repair would discard the rest as misplaced data.
 */
function hasUnmatchedFrames(node: string, { facts, preview }: SegmentReading): boolean {
  const { isOutvoted = false, unverified = [] } = preview.copies.get(node) ?? {};
  return isOutvoted || unverified.some((range) => !isOverrun(range, facts));
}

function isOverrun({ first }: OffsetRange, { control }: ComparedFacts): boolean {
  const seal = sealIn(control);
  return seal !== null && first >= seal.endOffset;
}

/** The most records that a divergent or foreign copy can have and its peers lack. */
export function countOtherRecords(
  { node, condition }: LiveCopy,
  { facts, preview }: SegmentReading,
): bigint {
  const copy = facts.copies.get(node) ?? facts.strays.get(node);
  const [fork] = condition === 'foreign' ? [] : preview.differing;
  const shared = fork && fork.first > 0n ? [{ first: 0n, last: fork.first - 1n }] : [];
  return countOffsets(subtractRanges(copy ? recordsOf(copy) : [], shared));
}

export function replicasIn({ copies }: LiveSegment): LiveCopy[] {
  return copies.filter(({ role }) => role !== 'stray');
}

export function peersIn(segment: LiveSegment): LiveCopy[] {
  return replicasIn(segment).filter(({ isRunning }) => isRunning);
}

/** Whether the copy has every record from the segment's start to its own end. */
export function isSound({ condition }: LiveCopy): boolean {
  return ['missing', 'intact', 'blank_tail'].includes(condition) || hasOverrun({ condition });
}

export function hasOverrun({ condition }: Pick<LiveCopy, 'condition'>): boolean {
  return condition === 'overrun' || condition === 'lasting_overrun';
}

export function differsFrom({ rivals }: LiveCopy, others: readonly LiveCopy[]): boolean {
  return others.some(({ node }) => rivals.includes(node));
}

export function endOfLongest(copies: readonly LiveCopy[]): bigint {
  return copies.map(({ end }) => end).reduce(larger, 0n);
}

/**
 * Ignores the records of an active segment that were written after an earlier reading. Example: n1 is read with 10
 * records, and then its follower with 12. That shows a loss only if some copy already had 12 in the earlier reading.
 *
 * @param earlierEnd the end of the longest copy in that reading, if there was one.
 */
export function withoutNewRecords(segment: LiveSegment, earlierEnd?: bigint): LiveSegment {
  if (segment.sealedEnd !== null || earlierEnd === undefined) return segment;
  const copies = segment.copies.map((copy) => ({ ...copy, end: smaller(copy.end, earlierEnd) }));
  return { ...segment, copies };
}

/**
 * A fenced follower can never catch up with an open primary. If the primary is fenced or lost, the server seals the
 * segment. Since 0.30, it does so for any fence.
 */
export function isFencedOut({ role, isFenced }: LiveCopy, segment: LiveSegment): boolean {
  if (assuredRules(segment).sealsFencedSegments) return false;
  const staysOpen = peersIn(segment).some((peer) => peer.role === 'primary' && !peer.isFenced);
  return staysOpen && role === 'follower' && isFenced;
}

/**
 * Whether the server seals an active segment at its longest running copy before it assigns another offset. A fenced
 * follower starts that failover too, but a short primary that is open can take writes until then.
 */
export function sealsAtLongest(segment: LiveSegment): boolean {
  const peers = peersIn(segment);
  return (
    assuredRules(segment).sealsFencedSegments &&
    peers.some(({ role, isFenced }) => role === 'primary' && isFenced) &&
    canSeal(peers.length, replicasIn(segment).length + segment.lost.length)
  );
}
