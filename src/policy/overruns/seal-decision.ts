import { sumOf } from '../../basics/lists.js';
import { isSealedAroundRot, recordCount, type Seal } from '../../control-plane/seal.js';
import type { FormatName } from '../../format/frame-format.js';
import type { TailClass } from '../../format/scan/tail.js';
import type { LostStretch } from '../../control-plane/lost-offsets.js';

/** The scan result for one log file. Sizes are in bytes. */
export interface ScannedLogFile {
  readonly name: string;
  readonly baseOffset: bigint;
  readonly sizeBytes: number;
  readonly records: number;
  readonly validBytes: number;
  /** The declared holes that the scan skipped. Absent if there are none. */
  readonly holes?: readonly LostStretch[];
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
 * The files are read in order, and the first case that applies decides. The code and the tests use the same labels.
 *
 * | Case              | Condition                                        | Outcome   | Fence | Removes            |
 * | ----------------- | ------------------------------------------------ | --------- | ----- | ------------------ |
 * | [inverted-seal]   | The seal ends before it starts                   | refused   | no    | nothing            |
 * | [around-rot]      | The server sealed the segment around rot         | refused   | no    | nothing            |
 * | [no-files]        | The copy has no log file                         | stale     | no    | nothing            |
 * | [wrong-start]     | The first file starts at another offset          | damaged   | no    | nothing            |
 * | In each file, up to the sealed end:                                                                           |
 * | [discontinuous]   | It does not start where the previous file ends   | damaged   | yes   | nothing            |
 * | [out-of-sequence] | A record has an unexpected offset                | damaged   | yes   | nothing            |
 * | [undecodable]     | A frame verifies, but cannot be decoded          | damaged   | yes   | nothing            |
 * | [corrupt]         | Rot, or a torn frame before more data            | damaged   | yes   | nothing            |
 * | If the records reach the sealed end:                                                                          |
 * | [overlap]         | A later file starts before the sealed end        | damaged   | yes   | nothing            |
 * | [wrong-size]      | The sealed records do not have the sealed size   | damaged   | no    | nothing            |
 * | [overrun]         | More records follow                              | trimmed   | yes   | all after the seal |
 * | [rot-after-seal]  | Rot follows, and `dropRot` is not set            | confirmed | yes   | nothing            |
 * | [exact]           | Otherwise                                        | fenced    | yes   | all after the seal |
 * | If the records end earlier:                                                                                   |
 * | [short-but-full]  | They already have the sealed size, or more       | damaged   | no    | nothing            |
 * | [short]           | Otherwise                                        | short     | yes   | torn or blank tail |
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

  // [inverted-seal]
  if (endOffset < startOffset) {
    const reason = `the end offset ${endOffset} is below the start offset ${startOffset}`;
    return untouched('refused', files, reason);
  }

  // [around-rot] Such a file declares its holes only while it keeps its size, so even its blank tail must stay.
  if (isSealedAroundRot(seal)) {
    const reason =
      'the segment was sealed around corrupt records, and its copies are never settled';
    return untouched('refused', files, reason);
  }

  // [no-files] Retention can delete a copy after it was chosen.
  const [first] = files;
  if (!first) return untouched('stale', files, 'the copy no longer has a log file');

  // [wrong-start] The log may belong to another segment, so it is not fenced. Example: the sealed s0 starts
  // at offset 0, and this s0 at 500. A fence could stop the writes to a live segment of the same name.
  if (first.baseOffset !== startOffset) {
    return untouched('damaged', files, misplacedText(first, startOffset));
  }

  let nextOffset = startOffset;
  for (const [at, file] of files.entries()) {
    const { name, classification, validBytes, bytesBelowEnd } = file;

    // [discontinuous] A sequential read ends with the previous file.
    if (file.baseOffset !== nextOffset) {
      return damaged(files, at - 1, misplacedText(file, nextOffset));
    }

    // [out-of-sequence] The position of the seal is found by counting records. Example: the seal ends at offset 3,
    // and the file has offsets 0, 1, 1 and 2. Keeping three records would keep the duplicate and remove offset 2.
    const { firstOutOfSequencePosition: outOfSequence = Infinity } = file;
    if (outOfSequence < bytesBelowEnd) {
      const reason = `${name} has out-of-sequence records from byte ${outOfSequence} onward`;
      return damaged(files, at, reason);
    }

    nextOffset += BigInt(file.recordsBelowEnd);
    const reachesEnd = nextOffset === endOffset;

    // [undecodable] Such a frame is harmless only after the sealed end, where it is removed with the overrun.
    const { firstUnreadablePosition: undecodable = Infinity } = file;
    const sealedBytes = reachesEnd ? bytesBelowEnd : Infinity;
    if (undecodable < sealedBytes) {
      const reason = `${name} has undecodable records from byte ${undecodable} onward`;
      return damaged(files, at, reason);
    }

    if (reachesEnd) return decideAtEnd(files, at, seal, dropRot);

    // [corrupt] Sealed records can follow the corruption, and a repair needs them. Example: the seal ends at
    // offset 30, and offset 12 has a flipped bit. Truncating there would also remove the intact offsets 13 to 29.
    const isLast = at === files.length - 1;
    if (isDamaged(file, isLast)) {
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

  // [overlap] The later files would be deleted, so they must have no sealed offset. Example: the seal ends at
  // offset 10, one file has offsets 0 to 9, and the next has 5 to 9. Either version could be the acknowledged one.
  const overlapping = laterFiles.find((file) => file.baseOffset < seal.endOffset);
  if (overlapping) {
    const previous = files.indexOf(overlapping) - 1;
    return damaged(files, previous, misplacedText(overlapping, seal.endOffset));
  }

  // [wrong-size] The size ties the seal to these records. If it says 30 records in 1,520 bytes, and offsets 0 to 29
  // on n1 take 2,000, the seal may be that of an earlier segment of this name, and offset 30 a live record.
  const heldRecords = sumOf(files, (file) => file.records);
  const keptBytes = sumOf(keptFiles, (file) => file.logicalBytesBelowEnd);
  if (BigInt(keptBytes) !== seal.byteSize) {
    const reason = `the records up to the sealed end total ${keptBytes} bytes, but the sealed size is ${seal.byteSize}`;
    return { ...untouched('damaged', files, reason), heldRecords, keptBytes, sizeMismatch: true };
  }

  const droppedRecords = heldRecords - Number(recordCount(seal));
  const settled = { heldRecords, droppedRecords, keptBytes, fence: true, reason: null };
  const upToSeal = keptFiles.map((file) => ({ file, sizeBytes: file.bytesBelowEnd }));

  // [overrun] Any rot after the seal is removed with the records.
  if (droppedRecords > 0) {
    return { ...settled, outcome: 'trimmed', keep: upToSeal, remove: laterFiles };
  }

  // [rot-after-seal] Every sealed record is intact, and the rot may hide records that no check has counted.
  // Example: the seal ends at offset 30, offset 30 has a flipped bit, and offsets 31 and 32 follow it.
  const hasRot = files.slice(at).some((file) => file.classification === 'rot');
  if (droppedRecords === 0 && hasRot && !dropRot) {
    return { ...settled, outcome: 'confirmed', keep: withCurrentSizes(files), remove: [] };
  }

  // [exact] No readable record follows the seal, but a tail or an empty file may.
  return { ...settled, outcome: 'fenced', keep: upToSeal, remove: laterFiles };
}

/** Handles a copy whose records end before the sealed end. */
function decideShort(files: readonly ScannedLogFile[], seal: Seal): SealDecision {
  const heldRecords = sumOf(files, (file) => file.records);
  const keptBytes = sumOf(files, (file) => file.logicalBytes);
  const length = recordCount(seal);

  // [short-but-full] A part of the sealed records is smaller than all of them. If the seal has 30 records in
  // 1,520 bytes, and the copy has 20 in 1,600, then the seal is wrong or describes other records.
  if (BigInt(keptBytes) >= seal.byteSize) {
    const reason = `the copy has ${heldRecords} records in ${keptBytes} bytes, but the seal has ${length} records in ${seal.byteSize} bytes`;
    return { ...untouched('damaged', files, reason), heldRecords, keptBytes, sizeMismatch: true };
  }

  // [short] A torn tail is removed unless it may be a record. Example: the last sealed record has a flipped bit
  // before blank space, and so looks torn. A plan can correct that bit, but only while the record is there.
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

function misplacedText({ name }: ScannedLogFile, expectedOffset: bigint): string {
  return `${name} does not start at the expected offset ${expectedOffset}`;
}

/**
 * Fences a copy that cannot be settled, and removes nothing.
 *
 * @param last index of the last file that a sequential read reaches.
 */
function damaged(files: readonly ScannedLogFile[], last: number, reason: string): SealDecision {
  const readableFiles = files.slice(0, last + 1);
  return {
    ...untouched('damaged', files, reason),
    heldRecords: sumOf(readableFiles, (file) => file.records),
    keptBytes: sumOf(readableFiles, (file) => file.logicalBytesBelowEnd),
    fence: true,
  };
}

/** Neither fences nor changes the copy. */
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
