/*
 * Compares a copy with a seal that the server made around rot. Three layouts are complete:
 *
 * - the original files, whose manifests declare the holes
 * - the same files before the server has written those manifests, in which a scan halts at the first hole
 * - the files that healing writes, one for each readable stretch
 */
import { countOffsets, intersectRanges } from '../../basics/offset-ranges.js';
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import {
  expectedRanges,
  isSealedAroundRot,
  recordCount,
  type Seal,
} from '../../control-plane/seal.js';
import type { MeasuredCopy } from '../../documents/inventory.js';
import { isDamaged, type ScannedLogFile } from './seal-decision.js';

export interface ReadAroundRot {
  readonly standing: 'good' | 'short' | 'damaged';
  /** The sealed records that are readable from the start; `null` if unknown. */
  readonly records: bigint | null;
  readonly bytes: bigint;
  /** The scan halted at a lost stretch, so the records after that stretch were not read. */
  readonly bySize: boolean;
}

/** @param files sorted by base offset. A file that declares its holes counts the records on both sides of them. */
export function readAroundRot(files: readonly ScannedLogFile[], seal: Seal): ReadAroundRot {
  const expected = expectedRanges(seal);
  const recordsBefore = (offset: bigint): bigint =>
    countOffsets(intersectRanges(expected, { first: seal.startOffset, last: offset - 1n }));

  let records = 0n;
  let bytes = 0n;
  let bySize = false;
  const damaged = (): ReadAroundRot => ({ standing: 'damaged', records, bytes, bySize: false });

  for (const [at, file] of files.entries()) {
    const next = files[at + 1];
    if (file.baseOffset < seal.startOffset || recordsBefore(file.baseOffset) !== records)
      return damaged();
    if (file.firstOutOfSequencePosition !== undefined) return damaged();
    if (file.firstUnreadablePosition !== undefined) return damaged();

    records += BigInt(file.records);
    bytes += BigInt(file.logicalBytes);
    if (!isDamaged(file, next === undefined)) continue;

    // Corruption where a stretch starts is the declared loss. Example: offset 3 is lost, and the scan halts after 3 records.
    if (!startsStretch(file.baseOffset + BigInt(file.records), seal)) return damaged();
    const recordsToNext = next ? recordsBefore(next.baseOffset) : recordCount(seal);
    if (recordsToNext > records) {
      bySize = true;
      records = recordsToNext;
      bytes += BigInt(file.sizeBytes - file.validBytes);
    }
  }

  if (records < recordCount(seal)) return { standing: 'short', records, bytes, bySize };
  const hasSealedSize = bySize || bytes === seal.byteSize;
  if (records > recordCount(seal) || !hasSealedSize) return { ...damaged(), records: null };
  return { standing: 'good', records: bySize ? null : records, bytes, bySize };
}

function startsStretch(offset: bigint, { lost }: Seal): boolean {
  return lost.some(({ from }) => from === offset);
}

/**
 * Whether a copy is too small only because the server has yet to declare its holes. Until then, a corrupt file of
 * batches counts as 0 bytes. The server fences the copy after it writes the manifests, and replicates it only then.
 */
export function awaitsRelease(
  segment: SealedSegment,
  { fenced, fileFault }: MeasuredCopy,
): boolean {
  const isCorrupt = fileFault === 'rot' || fileFault === 'torn';
  return isCorrupt && !fenced && segment.replicaSet.length === 1 && isSealedAroundRot(segment);
}
