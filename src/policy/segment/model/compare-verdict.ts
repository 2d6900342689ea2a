import {
  failsVerification,
  isIntactCopy,
  isMeasured,
  readableRangesOf,
  type CopyHolding,
  type ComparedFile,
} from './copy-holding.js';
import type { DifferingRun } from './differing-run.js';
import { minorityOf } from '../../common/minority.js';
import type { SegmentStanding } from '../../overruns/seal-standing.js';
import { holesOf, recordCount, sealOf, type Seal } from '../../../control-plane/seal.js';
import type { LostStretch } from '../../../control-plane/lost-offsets.js';
import {
  skipRanges,
  commonRanges,
  countOffsets,
  subtractFromRange,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import { hasInvalidFrames } from '../../common/file-offsets.js';

/*
 * Decides whether the copies of a segment contain the same records. Only the record bytes and their
 * order matter, so copies with different roll points or blank tails still agree.
 */

/** A segment's state and bounds according to the metadata. */
export type ControlFacts =
  | {
      readonly state: 'active';
      readonly startOffset: bigint;
      readonly length: null;
      readonly byteSize: null;
    }
  | {
      readonly state: 'sealed';
      readonly startOffset: bigint;
      /** The span of offsets, including the lost ones. */
      readonly length: bigint;
      readonly byteSize: bigint;
      /** Absent if there are none. */
      readonly lost?: readonly LostStretch[];
    };

/** `null` unless the segment is sealed. */
export function sealIn(control: ControlFacts | null): Seal | null {
  return control?.state === 'sealed' ? sealOf(control) : null;
}

/** The number of sealed records; `null` unless the segment is sealed. */
export function sealedRecordsIn(control: ControlFacts | null): bigint | null {
  const seal = sealIn(control);
  return seal && recordCount(seal);
}

export interface SegmentCopies {
  /** `null` without metadata, or if the metadata does not list the segment. */
  readonly control: ControlFacts | null;
  /** Metadata is available and does not list the segment. */
  readonly unlisted: boolean;
  /** One entry per node that should have a copy. Never empty. */
  readonly copies: ReadonlyMap<string, CopyHolding>;
}

/**
 * In order of precedence: a segment gets the first verdict that applies. Verification classifies
 * trailing bytes as torn or rot, so `damaged` currently always shadows `trailing_garbage`.
 */
export const COMPARE_VERDICTS = [
  'damaged',
  'trailing_garbage',
  'missing',
  'empty',
  'extra',
  'lagging',
  'length_mismatch',
  'content',
  'benign',
  'identical',
] as const;
export type CompareVerdict = (typeof COMPARE_VERDICTS)[number];

export function passes(verdict: CompareVerdict): boolean {
  return verdict === 'benign' || verdict === 'identical';
}

export interface SegmentVerdict {
  readonly verdict: CompareVerdict;
  /** The nodes that disagree, in the copies' order: the minority, or all on a tie. */
  readonly nodes: readonly string[];
}

export interface ComparedSegment extends SegmentCopies, SegmentVerdict {
  readonly offSeal: readonly string[];
  /** Replicas that were not supplied. */
  readonly notSupplied: readonly string[];
  readonly segment: string;
  /** Supplied nodes that have a copy but are outside the replica set. They are not compared. */
  readonly stray: readonly string[];
  /** How each replica, supplied or not, compares with the seal; `null` without a seal. */
  readonly seal: SegmentStanding | null;
  /** The ranges in which the readable copies differ. */
  readonly differs: readonly DifferingRun[];
  /** By node, the command that was interrupted while changing the copy. */
  readonly unfinished: ReadonlyMap<string, string>;
}

/** A file with a batch that cannot be decompressed cannot be compared. */
function hasNoDigest(file: ComparedFile): boolean {
  return file.logicalBytes !== undefined && file.firstUnreadablePosition !== undefined;
}

/** Compares the copies of one segment. */
export function segmentVerdictOf(
  segment: SegmentCopies & Pick<ComparedSegment, 'differs'>,
): SegmentVerdict {
  const { control, copies } = segment;
  const where = (test: (copy: CopyHolding) => boolean): string[] =>
    [...copies].filter(([, copy]) => test(copy)).map(([node]) => node);
  const nodes = [...copies.keys()];

  const damagedNodes = where((copy) => failsVerification(copy) || copy.files.some(hasNoDigest));
  if (damagedNodes.length > 0) return { verdict: 'damaged', nodes: damagedNodes };
  const garbage = where((copy) => isMeasured(copy) && copy.trailing > 0);
  if (garbage.length > 0) return { verdict: 'trailing_garbage', nodes: garbage };
  const missingNodes = where(({ status }) => status === 'missing');
  if (missingNodes.length > 0) {
    const nobodyHasAny = where((copy) => isMeasured(copy) && copy.records > 0).length === 0;
    const noneIsDue = control?.state !== 'sealed' || sealedRecordsIn(control) === 0n;
    return { verdict: nobodyHasAny && noneIsDue ? 'benign' : 'missing', nodes: missingNodes };
  }
  const emptyNodes = where(({ status }) => status === 'empty');
  // A segment that is sealed before its first record has only a fence.
  if (emptyNodes.length > 0 && sealedRecordsIn(control) !== 0n)
    return { verdict: 'empty', nodes: emptyNodes };
  if (segment.unlisted) return { verdict: 'extra', nodes };

  const laggingNodes = minority(copies, (copy) => recordsOutsideHoles(copy, control));
  if (laggingNodes.length > 0) return { verdict: 'lagging', nodes: laggingNodes };
  if (control?.state === 'sealed') {
    const other = where((copy) => !holdsOffsets(copy, control));
    if (other.length > 0) return { verdict: 'length_mismatch', nodes: other };
  }
  const content = nodesWithOtherContent(segment);
  if (content.length > 0) return { verdict: 'content', nodes: content };
  const otherFiles = minority(copies, fileLayout);
  return { verdict: otherFiles.length > 0 ? 'benign' : 'identical', nodes: otherFiles };
}

/** A copy's digest covers whatever it has inside the holes, so only a comparison by offset applies to such a segment. */
function nodesWithOtherContent({
  control,
  copies,
  differs,
}: SegmentCopies & Pick<ComparedSegment, 'differs'>): string[] {
  const holes = holesIn(control);
  if (holes.length === 0) return minority(copies, contentOf);

  const runs = differs.filter((run) => subtractFromRange(run, holes).length > 0);
  return [...copies.keys()].filter((node) => runs.some(({ nodes }) => nodes.includes(node)));
}

function holesIn(control: ControlFacts | null): readonly OffsetRange[] {
  const seal = control?.state === 'sealed' && control.lost ? sealOf(control) : null;
  return seal ? holesOf(seal) : [];
}

/** Omits the records inside the seal's holes, such as those of a restored backup. No consumer gets them. */
export function recordsOutsideHoles(
  copy: CopyHolding,
  control: ControlFacts | null,
): number | null {
  const holes = holesIn(control);
  if (copy.records === null || holes.length === 0) return copy.records;
  return copy.records - Number(countOffsets(commonRanges(readableRangesOf(copy), holes)));
}

/** Whether a copy contains exactly the sealed records' offsets. Its declared gaps must have been dropped. */
export function holdsOffsets(
  copy: CopyHolding,
  control: Extract<ControlFacts, { state: 'sealed' }>,
): boolean {
  const { firstOffset, nextOffset, gaps } = copy;
  const records = recordsOutsideHoles(copy, control);
  const seal = sealOf(control);
  const sealedRecords = recordCount(seal);
  if (records === null) return sealedRecords === 0n;
  if (BigInt(records) !== sealedRecords || gaps.length > 0) return false;
  if (sealedRecords === 0n) return true;

  const holes = holesOf(seal);
  const isAt = (offset: bigint | null, bound: bigint): boolean =>
    offset !== null && skipRanges(holes, offset) === skipRanges(holes, bound);
  return isAt(firstOffset, seal.startOffset) && isAt(nextOffset, seal.endOffset);
}

/** The nodes whose intact copies contradict a seal that no copy confirms, so that the seal is in doubt. */
export function mismatchedNodes({ seal, copies }: ComparedSegment): string[] {
  if (!seal || seal.reached) return [];
  return [...copies]
    .filter(([node, copy]) => seal.copies.get(node)?.standing === 'damaged' && isIntactCopy(copy))
    .map(([node]) => node);
}

/** A comparison key that covers a copy's records and their offsets. */
export function contentOf({ digest, firstOffset, gaps, records }: CopyHolding): string {
  if (records === null || records === 0) return '';
  const gapsText = gaps.map(({ kind, first, last }) => `${kind} ${first} ${last}`).join(' ');
  return `${digest} ${firstOffset} ${gapsText}`;
}

/** A comparison key that covers a copy's file names and file contents. */
export function fileLayout(copy: CopyHolding): string {
  return copy.files.map(({ baseOffset, md5 }) => `${baseOffset}:${md5}`).join(' ');
}

function minority(
  copies: ReadonlyMap<string, CopyHolding>,
  trait: (copy: CopyHolding) => string | number | null,
): string[] {
  // Identical inventory entries share one object.
  if (new Set(copies.values()).size < 2) return [];
  return minorityOf(new Map([...copies].map(([node, copy]) => [node, trait(copy)])));
}

/**
 * Lists the nodes whose readable records contradict the metadata: they are out of sequence, start
 * at the wrong offset, or differ from the seal in count, offsets or size. Ignores unreadable
 * copies.
 */
export function nodesOffSeal({ control, copies }: SegmentCopies): string[] {
  if (!control) return [];
  const hasOtherSize = (copy: CopyHolding, byteSize: bigint): boolean =>
    isMeasured(copy) &&
    BigInt(copy.bytes) !== byteSize &&
    recordsOutsideHoles(copy, control) === copy.records;
  const isOff = (copy: CopyHolding): boolean =>
    copy.files.some(hasInvalidFrames) ||
    (control.state === 'active' &&
      copy.firstOffset !== null &&
      copy.firstOffset !== control.startOffset) ||
    (control.state === 'sealed' &&
      (!holdsOffsets(copy, control) || hasOtherSize(copy, control.byteSize)));
  return [...copies]
    .filter(([, copy]) => copy.status !== 'unreadable' && isOff(copy))
    .map(([node]) => node);
}
