import { joined, type Stretch } from '../common/offset-ranges.js';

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
export function hasFalseFrames(
  file: Pick<ComparedFile, 'firstOutOfSequencePosition' | 'firstUnreadablePosition'>,
): boolean {
  return (
    file.firstOutOfSequencePosition !== undefined || file.firstUnreadablePosition !== undefined
  );
}

/** What one copy holds: read from its files, or told by an inventory. */
export type CopyHolding = MeasuredHolding | UnmeasuredHolding;

type Measure =
  'fenced' | 'records' | 'bytes' | 'firstOffset' | 'nextOffset' | 'digest' | 'trailing';

/** Of a copy that is missing or unreadable nothing was measured, and nothing is listed. */
export interface UnmeasuredHolding
  extends Omit<MeasuredHolding, 'status' | Measure>, Readonly<Record<Measure, null>> {
  readonly status: 'missing' | 'unreadable';
}

export interface MeasuredHolding {
  readonly status: Exclude<CopyStatus, UnmeasuredHolding['status']>;
  /** The `SEALED` marker is there. */
  readonly fenced: boolean;
  /** Records, and the bytes of their frames, in the valid prefixes of all files. */
  readonly records: number;
  readonly bytes: number;
  /** Offset of its first record, and the one behind its last; by the files' names and their records. */
  readonly firstOffset: bigint | null;
  readonly nextOffset: bigint | null;
  /** Where its files do not follow each other. */
  readonly gaps: readonly SegmentGap[];
  /** MD5 over the valid prefixes, in order. */
  readonly digest: string;
  /** Non-zero bytes behind the valid prefixes. */
  readonly trailing: number;
  readonly files: readonly ComparedFile[];
  /** Offsets whose records were given up, and have empty ones in their places; absent if there are none. */
  readonly filled?: readonly Stretch[];
  /** Its only flaw is a write that did not finish, at its very end, which a restart drops; absent otherwise. */
  readonly unfinishedWrite?: true;
  /** Whole records that no reader reaches; absent if there are none. */
  readonly behindDamage?: readonly UnreadStretch[];
}

export function isMeasured(copy: CopyHolding): copy is MeasuredHolding {
  return copy.records !== null;
}

/** What is known of a copy that was not read. */
export function unmeasured(status: 'unreadable' | 'missing'): CopyHolding {
  const nothing = { fenced: null, records: null, bytes: null, digest: null, trailing: null };
  const offsets = { firstOffset: null, nextOffset: null, gaps: [] };
  return { status, ...nothing, ...offsets, files: [] };
}

/** Offsets of whole records that stand behind a damage in their file. */
export interface UnreadStretch extends Stretch {
  /** A restart of the node discards them, with the torn end that they are in. */
  readonly discarded: boolean;
  /** They may be part of a damaged record's value, and none of the log's. */
  readonly doubtful: boolean;
}

/** Offsets of the records that a node reads in a copy. */
export function readIn({ files }: Pick<CopyHolding, 'files'>): Stretch[] {
  return joined(
    files.flatMap(({ baseOffset, records }) =>
      records > 0 ? { first: baseOffset, last: baseOffset + BigInt(records) - 1n } : [],
    ),
  );
}

/** The same without files whose records do not all carry the offsets of their places. */
export function readInPlace({ files }: Pick<CopyHolding, 'files'>): Stretch[] {
  return readIn({ files: files.filter((file) => !hasFalseFrames(file)) });
}

export interface SegmentGap {
  readonly segment: string;
  readonly kind: 'missing' | 'overlap';
  /** Offsets that no file holds, or that two do; ends included. */
  readonly first: bigint;
  readonly last: bigint;
  /** Paths of the two files, in the order of their offsets. */
  readonly after: string;
  readonly before: string;
}
