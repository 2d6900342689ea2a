import { sumOf, itemAt } from '../../basics/lists.js';
import { endOffset as endOf, type SealedSegment } from '../../control-plane/listed-segment.js';
import type { FormatName } from '../../format/frame-format.js';
import type { TailClass } from '../../format/scan/tail.js';

/** A sealed segment's bounds according to the metadata. Settling truncates a copy to them. */
export interface Seal {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** The sealed size: the total size of the record frames in the range. */
  readonly byteSize: bigint;
}

export function sealOf(segment: SealedSegment): Seal {
  const { startOffset, byteSize } = segment;
  return { startOffset, endOffset: endOf(segment), byteSize };
}

/** The scan result for one log file. Sizes are in bytes. */
export interface ScannedLogFile {
  readonly name: string;
  readonly baseOffset: bigint;
  readonly sizeBytes: number;
  readonly records: number;
  readonly validBytes: number;
  /** The count and stored size of the records before the sealed end. */
  readonly recordsBelowEnd: number;
  readonly bytesBelowEnd: number;
  readonly format: FormatName;
  /** Logical sizes measure records as record frames, as the sealed size does. */
  readonly logicalBytes: number;
  readonly logicalBytesBelowEnd: number;
  readonly classification: TailClass;
  /** Intact frames after the first corrupt byte. */
  readonly framesBeyond: number;
  /** The torn tail is a full-length frame, so it may be a corrupt record. Only `settle` checks that. */
  readonly mayBeRecord?: boolean;
  /** Position of the first record with an unexpected offset, if any. */
  readonly firstOutOfSequencePosition?: number;
  /** Position of the first frame that verifies but cannot be decoded, if any. */
  readonly firstUnreadablePosition?: number;
}

export type SealOutcome = (typeof SEAL_OUTCOMES)[number];

export const SEAL_OUTCOMES = [
  'trimmed',
  'fenced',
  'confirmed',
  'short',
  'damaged',
  'failed',
  'refused',
  'stale',
] as const;

/** The planned result of settling one copy (`seal_at`). */
export interface SealDecision {
  readonly outcome: SealOutcome;
  /** The copy's record count, up to any corruption or gap that prevents settling. */
  readonly heldRecords: number;
  readonly droppedRecords: number;
  /** The size of the records before the sealed end. */
  readonly keptBytes: number;
  /** The retained files and their target sizes. */
  readonly keep: readonly { readonly file: ScannedLogFile; readonly sizeBytes: number }[];
  /** The other log files, for the result. `listFileChanges` derives the deletions from `keep`, with the sidecars. */
  readonly remove: readonly ScannedLogFile[];
  readonly fence: boolean;
  /** Set with `damaged` if the records may be intact, and the sealed length or size wrong. */
  readonly sizeMismatch?: true;
  /** For the operator: why the copy cannot be settled. */
  readonly reason: string | null;
}

/**
 * Decides how to settle one copy, following the decision table of `seal_at`: truncate the copy to
 * the sealed end and fence it, or report why that is not possible. Truncates only if the remaining
 * records match the seal, or if a short copy keeps all of its records.
 *
 * Example: the primary n1 wrote offsets 0 to 32 and failed, and the failover sealed at 30, where n2 and n3
 * end. The next segment has other records at offsets 30 to 32, so n1 is truncated to 30.
 *
 * @param files the copy's fully scanned log files, sorted by base offset.
 * @param dropRot also remove rot after the sealed end.
 */
export function decideSeal(
  files: readonly ScannedLogFile[],
  seal: Seal,
  dropRot: boolean,
): SealDecision {
  const { startOffset, endOffset } = seal;
  if (endOffset < startOffset) {
    return untouched(
      'refused',
      files,
      `the end offset ${endOffset} is below the start offset ${startOffset}`,
    );
  }
  if (files.length === 0) return untouched('stale', files, 'the copy no longer has a log file');

  let nextOffset = startOffset;
  for (const [at, file] of files.entries()) {
    if (file.baseOffset !== nextOffset) return misplaced(files, at, nextOffset);
    const { firstOutOfSequencePosition: other = Infinity } = file;
    if (other < file.bytesBelowEnd) {
      // Truncating by record count would keep a duplicate and remove real records.
      const reason = `${file.name} has out-of-sequence records from byte ${other} onward`;
      return damaged(files, at, reason);
    }
    const { firstUnreadablePosition: unreadable = Infinity } = file;
    nextOffset += BigInt(file.recordsBelowEnd);
    if (unreadable < (nextOffset === endOffset ? file.bytesBelowEnd : Infinity)) {
      return damaged(
        files,
        at,
        `${file.name} has undecodable records from byte ${unreadable} onward`,
      );
    }
    if (nextOffset === endOffset) return decideAtEnd(files, at, seal, dropRot);
    const isLast = at === files.length - 1;
    if (isDamaged(file, isLast)) {
      const { name, classification, validBytes } = file;
      const reason = `${name} is corrupt (${classification}) at byte ${validBytes}, before the sealed end`;
      return damaged(files, at, reason);
    }
  }
  return decideShort(files, seal);
}

/** Whether the copy loses everything after the sealed end. */
export function truncatesAtSeal({ outcome }: SealDecision): boolean {
  return outcome === 'trimmed' || outcome === 'fenced';
}

/** Handles a copy that reaches the sealed end in file `at`. */
function decideAtEnd(
  files: readonly ScannedLogFile[],
  at: number,
  seal: Seal,
  dropRot: boolean,
): SealDecision {
  const keptFiles = files.slice(0, at + 1);
  const laterFiles = files.slice(at + 1);
  const early = laterFiles.find((file) => file.baseOffset < seal.endOffset);
  if (early) return misplaced(files, files.indexOf(early), seal.endOffset);

  const keptBytes = sumOf(keptFiles, (file) => file.logicalBytesBelowEnd);
  const keptRecords = Number(seal.endOffset - seal.startOffset);
  const heldRecords = sumOf(files, (file) => file.records);
  // The size ties the seal to these records. If it says 30 records in 1,520 bytes, and offsets 0 to 29 on
  // n1 take 2,000, the seal may be that of an earlier segment of this name, and offset 30 a live record.
  if (BigInt(keptBytes) !== seal.byteSize) {
    const reason = `the records up to the sealed end total ${keptBytes} bytes, but the sealed size is ${seal.byteSize}`;
    return { ...untouched('damaged', files, reason), heldRecords, keptBytes, sizeMismatch: true };
  }
  const droppedRecords = heldRecords - keptRecords;
  const decisionFor = (
    outcome: SealOutcome,
    keep: SealDecision['keep'],
    remove: SealDecision['remove'],
  ): SealDecision => ({
    heldRecords,
    droppedRecords,
    keptBytes,
    fence: true,
    reason: null,
    outcome,
    keep,
    remove,
  });
  const hasRot = files.slice(at).some((file) => file.classification === 'rot');
  if (droppedRecords === 0 && hasRot && !dropRot) {
    return decisionFor('confirmed', withCurrentSizes(files), []);
  }
  const cut = keptFiles.map((file) => ({ file, sizeBytes: file.bytesBelowEnd }));
  return decisionFor(droppedRecords > 0 ? 'trimmed' : 'fenced', cut, laterFiles);
}

function decideShort(files: readonly ScannedLogFile[], seal: Seal): SealDecision {
  const heldRecords = sumOf(files, (file) => file.records);
  const keptBytes = sumOf(files, (file) => file.logicalBytes);
  const length = seal.endOffset - seal.startOffset;
  if (BigInt(keptBytes) >= seal.byteSize) {
    const reason = `the copy has ${heldRecords} records in ${keptBytes} bytes, but the seal has ${length} records in ${seal.byteSize} bytes`;
    return { ...untouched('damaged', files, reason), heldRecords, keptBytes, sizeMismatch: true };
  }

  // A torn tail is removed unless it may be a record. Example: the last sealed record has a flipped bit before
  // blank space, and so looks torn. A plan can correct that bit, but only while the record is there.
  const keep = files.map((file) => ({
    file,
    sizeBytes: file.mayBeRecord ? file.sizeBytes : file.validBytes,
  }));
  return {
    outcome: 'short',
    heldRecords,
    droppedRecords: 0,
    keptBytes,
    keep,
    remove: [],
    fence: true,
    reason: `the copy has ${heldRecords} of ${length} records: repair it from a replica that has the rest`,
  };
}

/** A torn tail is harmless only in the last file, and only if no intact frames follow it. */
function isDamaged({ classification, framesBeyond }: ScannedLogFile, isLast: boolean): boolean {
  if (classification === 'torn') return !isLast || framesBeyond > 0;
  return classification === 'rot';
}

function misplaced(
  files: readonly ScannedLogFile[],
  at: number,
  expectedOffset: bigint,
): SealDecision {
  const { name } = itemAt(files, at);
  const reason = `${name} does not start at the expected offset ${expectedOffset}`;
  // A log with the wrong start offset belongs to another segment, so do not fence it.
  if (at === 0) return untouched('damaged', files, reason);
  return damaged(files, at - 1, reason);
}

/** @param last index of the last file that a sequential read reaches. */
function damaged(files: readonly ScannedLogFile[], last: number, reason: string): SealDecision {
  const readableFiles = files.slice(0, last + 1);
  return {
    ...untouched('damaged', files, reason),
    heldRecords: sumOf(readableFiles, (file) => file.records),
    keptBytes: sumOf(readableFiles, (file) => file.logicalBytesBelowEnd),
    fence: true,
  };
}

function untouched(
  outcome: 'damaged' | 'refused' | 'stale',
  files: readonly ScannedLogFile[],
  reason: string,
): SealDecision {
  return {
    outcome,
    heldRecords: 0,
    droppedRecords: 0,
    keptBytes: 0,
    keep: withCurrentSizes(files),
    remove: [],
    fence: false,
    reason,
  };
}

function withCurrentSizes(files: readonly ScannedLogFile[]): SealDecision['keep'] {
  return files.map((file) => ({ file, sizeBytes: file.sizeBytes }));
}
