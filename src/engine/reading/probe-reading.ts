import { sumOf } from '../../basics/lists.js';
import { isDamage } from '../../format/scan/tail.js';
import { recordBytesOf, type CopyProbe } from '../../policy/metadata/cluster-files.js';
import { sampleByWrittenBytes } from '../../policy/metadata/exceeded-seals.js';
import {
  intactEndOf,
  isMeasured,
  closedSizeOf,
  type CopyHolding,
} from '../../policy/segment/model/copy-holding.js';
import { framesEndOf, type LogTail } from '../../policy/segment/model/evidence.js';
import type { CopyReading } from './copy-reading.js';

/** Describes a copy that has been read already, or is in an inventory. Opens no file. */
export function probeReading(
  node: string,
  { holding, scanned, firstTimestamp, tail, storedBytes = null }: CopyReading,
): CopyProbe {
  const bytes = isMeasured(holding) ? BigInt(closedSizeOf(holding)) : storedBytes;
  const end = intactEndOf(holding);
  const tailClass = scanned?.at(-1)?.classification;
  const endsCorrupt =
    tailClass && isDamage(tailClass) && end === holding.nextOffset && !holding.unfinishedWrite;
  return {
    node,
    baseOffset: () => holding.firstOffset,
    corruptTailOffset: () => (endsCorrupt ? end : null),
    endOffset: () => end,
    fencedBytes: () => (holding.fenced ? bytes : null),
    firstIntactTimestamp: () => firstTimestamp ?? null,
    firstTimestamp: () => (holding.files[0]?.records ? (firstTimestamp ?? null) : null),
    framesEndOffset: () => framesEndOf(tail, end),
    logicalBytes: () => bytes,
    sampleSeal: sampleByWrittenBytes(writtenBytesOf(holding, tail)),
    recordBytes: () => scanned && BigInt(sumOf(scanned, recordBytesOf)),
  };
}

/**
 * Returns the position at which the blank tail starts, for a copy whose last records are on a bad sector. No record
 * can end after that position. Returns `null` for any other copy, and if a position in the file is no logical size,
 * as with batches or several files.
 */
export function writtenBytesOf({ files }: CopyHolding, tail: LogTail | undefined): bigint | null {
  const isPlainFile = files.length === 1 && files[0]?.logicalBytes === undefined;
  if (!isPlainFile || tail?.framesEndOffset !== null || !tail.frames) return null;
  return BigInt(tail.frames.position + tail.damagedBytes);
}
