import { sumOf, itemAt } from '../../basics/lists.js';
import { endOffset as endOf, type SealedSegment } from '../../control-plane/listed-segment.js';
import type { FormatName } from '../../format/frame-format.js';
import type { TailClass } from '../../format/scan/tail.js';

/** What the control plane recorded of a sealed segment; settling brings a copy down to it. */
export interface Seal {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** Bytes of the frames of the records between the two. */
  readonly byteSize: bigint;
}

export function sealOf(segment: SealedSegment): Seal {
  const { startOffset, byteSize } = segment;
  return { startOffset, endOffset: endOf(segment), byteSize };
}

/** What a scan found in one log file of a copy. Sizes in bytes. */
export interface ScannedLogFile {
  readonly name: string;
  readonly baseOffset: bigint;
  readonly sizeBytes: number;
  readonly records: number;
  readonly validBytes: number;
  /** How many of its records lie below the seal's end, and the bytes that they take. */
  readonly recordsBelowEnd: number;
  readonly bytesBelowEnd: number;
  readonly format: FormatName;
  /** What its records, and those below the end, take as record frames: the seal's size is told in such bytes. */
  readonly logicalBytes: number;
  readonly logicalBytesBelowEnd: number;
  readonly classification: TailClass;
  /** Whole frames behind the first unreadable byte. */
  readonly framesBeyond: number;
  /** Where the first record is that carries another offset than its place has; absent if there is none. */
  readonly firstOutOfSequencePosition?: number;
  /** And the first frame that verification takes and no reader does. */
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

/** What is to be done to a copy (`seal_at`), and why. */
export interface SealDecision {
  readonly outcome: SealOutcome;
  /** Records that the copy holds; up to the first damage or gap where it is not settled for one. */
  readonly heldRecords: number;
  readonly droppedRecords: number;
  /** Bytes that its records up to the end take, or would if the copy were settled. */
  readonly keptBytes: number;
  /** The files that stay, each with the size that it is to have. */
  readonly keep: readonly { readonly file: ScannedLogFile; readonly sizeBytes: number }[];
  readonly remove: readonly ScannedLogFile[];
  readonly fence: boolean;
  /** Why it is not settled, for a person. */
  readonly reason: string | null;
}

/**
 * Decides on one copy of a sealed segment, by the table of `seal_at`: it is brought down to the recorded end
 * and fenced there, or it is told why not. Cuts nothing unless the records that stay are the seal's, or all
 * that a short copy has.
 *
 * @param files the copy's log files in the order of their base offsets, each scanned to its end.
 * @param dropRot also give up rot behind the recorded end.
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
      `it would end at ${endOffset}, below its start ${startOffset}`,
    );
  }
  if (files.length === 0) return untouched('stale', files, 'the copy has no log file any more');

  let nextOffset = startOffset;
  for (const [at, file] of files.entries()) {
    if (file.baseOffset !== nextOffset) return misplaced(files, at, nextOffset);
    const { firstOutOfSequencePosition: other = Infinity } = file;
    if (other < file.bytesBelowEnd) {
      // By their places, the last records would go and a doubled one stay.
      const reason = `${file.name} has records of other offsets than their places have, from byte ${other} on`;
      return damaged(files, at, reason);
    }
    const { firstUnreadablePosition: unreadable = Infinity } = file;
    nextOffset += BigInt(file.recordsBelowEnd);
    if (unreadable < (nextOffset === endOffset ? file.bytesBelowEnd : Infinity)) {
      return damaged(
        files,
        at,
        `${file.name} has records that no reader can read, from byte ${unreadable} on`,
      );
    }
    if (nextOffset === endOffset) return decideAtEnd(files, at, seal, dropRot);
    const isLast = at === files.length - 1;
    if (isDamaged(file, isLast)) {
      const { name, classification, validBytes } = file;
      const reason = `${name} is ${classification} from byte ${validBytes} on, below the recorded end`;
      return damaged(files, at, reason);
    }
  }
  return decideShort(files, seal);
}

/** All the records are there, the last of them in file `at`. */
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
  if (BigInt(keptBytes) !== seal.byteSize) {
    const reason = `its records up to the end take ${keptBytes} bytes, the seal's take ${seal.byteSize}`;
    return { ...untouched('damaged', files, reason), heldRecords, keptBytes };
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
    return decisionFor('confirmed', asTheyAre(files), []);
  }
  const cut = keptFiles.map((file) => ({ file, sizeBytes: file.bytesBelowEnd }));
  return decisionFor(droppedRecords > 0 ? 'trimmed' : 'fenced', cut, laterFiles);
}

function decideShort(files: readonly ScannedLogFile[], seal: Seal): SealDecision {
  const heldRecords = sumOf(files, (file) => file.records);
  const keptBytes = sumOf(files, (file) => file.logicalBytes);
  const length = seal.endOffset - seal.startOffset;
  if (BigInt(keptBytes) >= seal.byteSize) {
    const reason = `its ${heldRecords} records take ${keptBytes} bytes, the seal's ${length} take ${seal.byteSize}`;
    return { ...untouched('damaged', files, reason), heldRecords, keptBytes };
  }
  return {
    outcome: 'short',
    heldRecords,
    droppedRecords: 0,
    keptBytes,
    keep: files.map((file) => ({ file, sizeBytes: file.validBytes })),
    remove: [],
    fence: true,
    reason: `it holds ${heldRecords} of ${length} records, and is to be filled from a copy that has the others`,
  };
}

/** Torn is no damage in the last file alone, and only if nothing whole lies behind it. */
function isDamaged({ classification, framesBeyond }: ScannedLogFile, isLast: boolean): boolean {
  if (classification === 'torn') return !isLast || framesBeyond > 0;
  return classification === 'rot';
}

function misplaced(files: readonly ScannedLogFile[], at: number, dueOffset: bigint): SealDecision {
  const { name } = itemAt(files, at);
  const reason = `${name} starts at another offset than ${dueOffset}, where it has to go on`;
  // A log that starts elsewhere is not this segment's at all: not even fenced.
  if (at === 0) return untouched('damaged', files, reason);
  return damaged(files, at - 1, reason);
}

/** @param last the last file whose records can be read one after the other. */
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
    keep: asTheyAre(files),
    remove: [],
    fence: false,
    reason,
  };
}

function asTheyAre(files: readonly ScannedLogFile[]): SealDecision['keep'] {
  return files.map((file) => ({ file, sizeBytes: file.sizeBytes }));
}
