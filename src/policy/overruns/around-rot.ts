/*
 * Classifies a copy of a segment that the server sealed around corruption. The server never trims or fences such a
 * copy, so there is nothing to settle: the copy either has every offset outside the holes, or needs a repair.
 */
import { sumOf, itemAt } from '../../basics/lists.js';
import {
  commonRanges,
  countOffsets,
  mergeRanges,
  subtractRanges,
} from '../../basics/offset-ranges.js';
import {
  expectedRanges,
  recordCount,
  isSealedAroundRot,
  type Seal,
} from '../../control-plane/seal.js';
import { isDamage } from '../../format/scan/tail.js';
import { offsetsOfFile, hasInvalidFrames } from '../common/file-offsets.js';
import type { ScannedLogFile } from './seal-decision.js';
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import type { MeasuredCopy } from '../../documents/inventory.js';
import type { CopyAtSeal, Standing } from './copy-at-seal.js';

/**
 * Example: the seal has offsets 0 to 7, of which 2 and 5 are lost. One file that declares both holes is good. So
 * are three files with 0-1, 3-4 and 6-7. Without the last file the copy is short, and without the second it is damaged.
 */
export function standingAcrossHoles(files: readonly ScannedLogFile[], seal: Seal): CopyAtSeal {
  const expected = expectedRanges(seal);
  const readable = mergeRanges(files.flatMap(offsetsOfFile));
  const sealed = commonRanges(readable, expected);
  const records = countOffsets(sealed);
  const bytes = BigInt(sumOf(files, ({ logicalBytes }) => logicalBytes));
  const copyAs = (standing: Standing): CopyAtSeal => {
    return { standing, records, bytes, bySize: false, keepsRot: false };
  };

  const stored = BigInt(sumOf(files, (file) => file.records));
  const hasOverlap = countOffsets(readable) !== stored;
  const startsEarly = readable.some(({ first }) => first < seal.startOffset);
  const isCorrupt = files.some((file) => isDamage(file.classification) || hasInvalidFrames(file));
  if (hasOverlap || startsEarly || isCorrupt) return copyAs('damaged');

  if (records < recordCount(seal)) {
    const firstMissing = itemAt(subtractRanges(expected, readable), 0).first;
    const isPrefix = sealed.every(({ last }) => last < firstMissing);
    return copyAs(isPrefix ? 'short' : 'damaged');
  }

  // Records inside a hole, such as those of a restored backup, add to the size, but no consumer gets them.
  const hasSealedSize = stored === records ? bytes === seal.byteSize : bytes > seal.byteSize;
  return copyAs(hasSealedSize ? 'good' : 'damaged');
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
