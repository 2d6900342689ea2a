import type { Stretch } from './holdings/stretches.js';
import { minorityOf } from './minority.js';
import type { SegmentGap } from './segment-gaps.js';

/*
 * Do the copies of a segment hold the same records? Copies may differ as files (roll points, a blank tail)
 * and still agree: what counts is the bytes of their records, in order.
 */

/**
 * What reading one copy came to. `torn`, `rot` and `bad_index` are refused by verification; `unreadable`
 * is there and could not be read as a whole; `empty` has a directory and no log file; `missing` has none.
 */
export const COPY_STATUSES = [
  'ok',
  'torn',
  'rot',
  'bad_index',
  'unreadable',
  'empty',
  'missing',
] as const;
export type CopyStatus = (typeof COPY_STATUSES)[number];

export interface ComparedFile {
  readonly baseOffset: bigint;
  /** Bytes. */
  readonly size: number;
  /** Of the whole file, its tail included. */
  readonly md5: string;
  readonly records: number;
  /** Bytes of the valid frames at its front. */
  readonly valid: number;
  /** The first of them that carries another offset than its place has; absent if there is none. */
  readonly firstOutOfSequencePosition?: number;
  /** The first of them whose checksum holds and that no reader can read; absent if there is none. */
  readonly firstUnreadablePosition?: number;
  /** Of a file of batches alone: what its records would take as record frames. */
  readonly logicalBytes?: number;
  /** Of a sealed file whose index tells of records that it does not have: the offset behind the last of them. */
  readonly namedEnd?: bigint;
}

/** Whether verification passes frames of a file that readers do not get as the records that they are due. */
export function hasFalseFrames(file: ComparedFile): boolean {
  return (
    file.firstOutOfSequencePosition !== undefined || file.firstUnreadablePosition !== undefined
  );
}

/** What was measured is `null` for a copy that is missing or unreadable. */
export interface CopyFacts {
  readonly status: CopyStatus;
  /** The `SEALED` marker is there. */
  readonly fenced: boolean | null;
  /** Records, and the bytes of their frames, in the valid prefixes of all files. */
  readonly records: number | null;
  readonly bytes: number | null;
  /** Offset of its first record, and the one behind its last; by the files' names and their records. */
  readonly firstOffset: bigint | null;
  readonly nextOffset: bigint | null;
  /** Where its files do not follow each other. */
  readonly gaps: readonly SegmentGap[];
  /** MD5 over the valid prefixes, in order. */
  readonly digest: string | null;
  /** Non-zero bytes behind the valid prefixes. */
  readonly trailing: number | null;
  readonly files: readonly ComparedFile[];
  /** Offsets whose records were given up, and have empty ones in their places; absent if there are none. */
  readonly filled?: readonly Stretch[];
  /** Its only flaw is a write that did not finish, at its very end, which a restart drops; absent otherwise. */
  readonly unfinishedWrite?: true;
  /** Whole records that no reader reaches; absent if there are none. */
  readonly behindDamage?: readonly UnreadStretch[];
}

/** Offsets of whole records that stand behind a damage in their file. */
export interface UnreadStretch extends Stretch {
  /** A restart of the node discards them, with the torn end that they are in. */
  readonly discarded: boolean;
  /** They may be part of a damaged record's value, and none of the log's. */
  readonly doubtful: boolean;
}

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
  readonly copies: ReadonlyMap<string, CopyFacts>;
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

export interface SegmentJudgement {
  readonly verdict: CompareVerdict;
  /** The nodes that disagree, in the copies' order: the minority, or all on a tie. */
  readonly nodes: readonly string[];
}

const DAMAGED: readonly CopyStatus[] = ['torn', 'rot', 'bad_index', 'unreadable'];

/** Compares the copies of one segment. */
export function judgeSegment(segment: SegmentCopies): SegmentJudgement {
  const { control, copies } = segment;
  const where = (test: (copy: CopyFacts) => boolean): string[] =>
    [...copies].filter(([, copy]) => test(copy)).map(([node]) => node);
  const all = [...copies.keys()];

  const damaged = where(({ status }) => DAMAGED.includes(status));
  if (damaged.length > 0) return { verdict: 'damaged', nodes: damaged };
  const garbage = where(({ trailing }) => (trailing ?? 0) > 0);
  if (garbage.length > 0) return { verdict: 'trailing_garbage', nodes: garbage };
  const missing = where(({ status }) => status === 'missing');
  if (missing.length > 0) {
    const nobodyHasAny = where(({ records }) => (records ?? 0) > 0).length === 0;
    const noneIsDue = (control?.length ?? 0n) === 0n;
    return { verdict: nobodyHasAny && noneIsDue ? 'benign' : 'missing', nodes: missing };
  }
  const empty = where(({ status }) => status === 'empty');
  if (empty.length > 0) return { verdict: 'empty', nodes: empty };
  if (segment.unlisted) return { verdict: 'extra', nodes: all };

  const lagging = minority(copies, ({ records }) => records);
  if (lagging.length > 0) return { verdict: 'lagging', nodes: lagging };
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
  { records, firstOffset, nextOffset, gaps }: CopyFacts,
  { startOffset, length }: Extract<ControlFacts, { state: 'sealed' }>,
): boolean {
  if (BigInt(records ?? 0) !== length || gaps.length > 0) return false;
  return length === 0n || (firstOffset === startOffset && nextOffset === startOffset + length);
}

/** Tells two copies apart that differ in a record or in its offset. */
export function contentOf({ digest, firstOffset, gaps, records }: CopyFacts): string {
  if ((records ?? 0) === 0) return '';
  const gapsText = gaps.map(({ kind, first, last }) => `${kind} ${first} ${last}`).join(' ');
  return `${digest} ${firstOffset} ${gapsText}`;
}

/** Tells two copies apart whose files differ in a name or a byte. */
export function fileLayout(copy: CopyFacts): string {
  return copy.files.map(({ baseOffset, md5 }) => `${baseOffset}:${md5}`).join(' ');
}

function minority(
  copies: ReadonlyMap<string, CopyFacts>,
  trait: (copy: CopyFacts) => string | number | null,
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
  const isOff = (copy: CopyFacts): boolean =>
    copy.files.some(hasFalseFrames) ||
    (control.state === 'active' &&
      copy.firstOffset !== null &&
      copy.firstOffset !== control.startOffset) ||
    (control.state === 'sealed' &&
      (!holdsOffsets(copy, control) || BigInt(copy.bytes ?? 0) !== control.byteSize));
  return [...copies]
    .filter(([, copy]) => copy.status !== 'unreadable' && isOff(copy))
    .map(([node]) => node);
}
