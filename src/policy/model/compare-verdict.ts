import {
  hasFalseFrames,
  isMeasured,
  type CopyHolding,
  type CopyStatus,
  type ComparedFile,
} from './copy-holding.js';
import type { DifferingRun } from './differing-run.js';
import { minorityOf } from '../common/minority.js';
import type { SegmentStanding } from '../seal/seal-standing.js';

/*
 * Do the copies of a segment hold the same records? Copies may differ as files (roll points, a blank tail)
 * and still agree: what counts is the bytes of their records, in order.
 */

/** What the metadata records of a segment. */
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
      readonly length: bigint;
      readonly byteSize: bigint;
    };

export interface SegmentCopies {
  /** `null` without metadata, or if the metadata does not list the segment. */
  readonly control: ControlFacts | null;
  /** Whether the metadata is known not to list it. */
  readonly unlisted: boolean;
  /** By node, each node that is to have a copy; at least one. */
  readonly copies: ReadonlyMap<string, CopyHolding>;
}

/**
 * In the order in which they are tried; the first that holds is the segment's. Verification calls bytes
 * behind the frames torn or rot, so today every copy with garbage is `damaged` first.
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
  /** Replicas whose node was not given. */
  readonly notSupplied: readonly string[];
  readonly segment: string;
  /** Given nodes that hold a copy and are not of the replica set; their copies are not compared. */
  readonly stray: readonly string[];
  /** How its copies stand to the seal, those not given included; `null` where no seal is recorded. */
  readonly seal: SegmentStanding | null;
  /** Where the copies differ that could be read. */
  readonly differs: readonly DifferingRun[];
  /** By node, the command that was cut short while it changed its copy. */
  readonly unfinished: ReadonlyMap<string, string>;
}

const DAMAGED: readonly CopyStatus[] = ['torn', 'rot', 'bad_index', 'unreadable'];

/** Of a batch that cannot be unpacked nobody can say whether it is the same as another. */
function hasNoDigest(file: ComparedFile): boolean {
  return file.logicalBytes !== undefined && file.firstUnreadablePosition !== undefined;
}

/** Compares the copies of one segment. */
export function compareHoldings(segment: SegmentCopies): SegmentVerdict {
  const { control, copies } = segment;
  const where = (test: (copy: CopyHolding) => boolean): string[] =>
    [...copies].filter(([, copy]) => test(copy)).map(([node]) => node);
  const nodes = [...copies.keys()];

  const damagedNodes = where(
    ({ status, files }) => DAMAGED.includes(status) || files.some(hasNoDigest),
  );
  if (damagedNodes.length > 0) return { verdict: 'damaged', nodes: damagedNodes };
  const garbage = where((copy) => isMeasured(copy) && copy.trailing > 0);
  if (garbage.length > 0) return { verdict: 'trailing_garbage', nodes: garbage };
  const missingNodes = where(({ status }) => status === 'missing');
  if (missingNodes.length > 0) {
    const nobodyHasAny = where((copy) => isMeasured(copy) && copy.records > 0).length === 0;
    const noneIsDue = control?.state !== 'sealed' || control.length === 0n;
    return { verdict: nobodyHasAny && noneIsDue ? 'benign' : 'missing', nodes: missingNodes };
  }
  const emptyNodes = where(({ status }) => status === 'empty');
  if (emptyNodes.length > 0) return { verdict: 'empty', nodes: emptyNodes };
  if (segment.unlisted) return { verdict: 'extra', nodes };

  const laggingNodes = minority(copies, ({ records }) => records);
  if (laggingNodes.length > 0) return { verdict: 'lagging', nodes: laggingNodes };
  if (control?.state === 'sealed') {
    const other = where((copy) => !holdsOffsets(copy, control));
    if (other.length > 0) return { verdict: 'length_mismatch', nodes: other };
  }
  const content = minority(copies, contentOf);
  if (content.length > 0) return { verdict: 'content', nodes: content };
  const otherFiles = minority(copies, fileLayout);
  return { verdict: otherFiles.length > 0 ? 'benign' : 'identical', nodes: otherFiles };
}

/** Whether a copy holds a record at each offset of the seal, and no other. */
function holdsOffsets(
  { records, firstOffset, nextOffset, gaps }: CopyHolding,
  { startOffset, length }: Extract<ControlFacts, { state: 'sealed' }>,
): boolean {
  if (records === null) return length === 0n;
  if (BigInt(records) !== length || gaps.length > 0) return false;
  return length === 0n || (firstOffset === startOffset && nextOffset === startOffset + length);
}

/** Tells two copies apart that differ in a record or in its offset. */
export function contentOf({ digest, firstOffset, gaps, records }: CopyHolding): string {
  if (records === null || records === 0) return '';
  const gapsText = gaps.map(({ kind, first, last }) => `${kind} ${first} ${last}`).join(' ');
  return `${digest} ${firstOffset} ${gapsText}`;
}

/** Tells two copies apart whose files differ in a name or a byte. */
export function fileLayout(copy: CopyHolding): string {
  return copy.files.map(({ baseOffset, md5 }) => `${baseOffset}:${md5}`).join(' ');
}

function minority(
  copies: ReadonlyMap<string, CopyHolding>,
  trait: (copy: CopyHolding) => string | number | null,
): string[] {
  // Inventories that say the same of their copies are read as one.
  if (new Set(copies.values()).size < 2) return [];
  return minorityOf(new Map([...copies].map(([node, copy]) => [node, trait(copy)])));
}

/**
 * The nodes whose readable records are not those of the metadata: they carry other offsets than their places, begin
 * elsewhere than the segment, or are not the seal's: another number, or as many at other offsets or in other bytes. A copy that could not be read is
 * none of them.
 */
export function nodesOffSeal({ control, copies }: SegmentCopies): string[] {
  if (!control) return [];
  const isOff = (copy: CopyHolding): boolean =>
    copy.files.some(hasFalseFrames) ||
    (control.state === 'active' &&
      copy.firstOffset !== null &&
      copy.firstOffset !== control.startOffset) ||
    (control.state === 'sealed' &&
      (!holdsOffsets(copy, control) ||
        (isMeasured(copy) && BigInt(copy.bytes) !== control.byteSize)));
  return [...copies]
    .filter(([, copy]) => copy.status !== 'unreadable' && isOff(copy))
    .map(([node]) => node);
}
