import { itemAt, sumOf } from '../../../basics/lists.js';
import { FORMATS } from '../../../format/frame-format.js';
import { MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import { isDamage, type TailClass } from '../../../format/scan/tail.js';
import {
  unfinishedWrite,
  type FileOutline,
  type Outline,
  type RunOutline,
  type Source,
  type UnfinishedWrite,
} from '../model/outline.js';
import type { ScannedLogFile } from '../../overruns/seal-decision.js';
import {
  inSequenceRangesOf,
  hasBadIndex,
  readableRangesOf,
  type MeasuredHolding,
} from '../model/copy-holding.js';
import type { Digests } from './digests.js';
import {
  subtractRanges,
  mergeRanges,
  commonRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import { hasInvalidFrames } from '../../common/file-offsets.js';

/** A copy with digests, computed from its files or loaded from an inventory. */
export interface DigestedCopy extends Digests, Pick<Source, 'role'> {
  readonly node: string;
  readonly holding: MeasuredHolding;
  readonly scanned: readonly ScannedLogFile[];
}

/** Builds an outline by assigning each digested range to the file that contains it. */
export function outlineOf(copies: readonly DigestedCopy[]): Outline {
  const files: FileOutline[] = [];
  const runs: RunOutline[] = [];
  const unverified: RunOutline[] = [];
  for (const [source, copy] of copies.entries()) {
    const { holding, scanned, ranges, tail } = copy;
    const addRun = (at: number, chain: boolean, { first, last }: OffsetRange, list = runs): void =>
      void list.push({
        file: files.length + at,
        chain,
        firstOffset: first,
        records: Number(last - first + 1n),
      });
    const prefix = chainOf(copy);
    const amongMisplaced = subtractRanges(prefix, inSequenceRangesOf(holding));
    for (const [at, file] of holding.files.entries()) {
      const places = readableRangesOf({ files: [file] });
      const chainRanges = hasInvalidFrames(file) ? commonRanges(amongMisplaced, places) : places;
      for (const range of chainRanges) addRun(at, true, range);
    }
    const finds = scanned.length > 0 ? subtractRanges(mergeRanges(ranges), prefix) : [];
    const suspects = copy.unverified ?? finds.filter((range) => !fitsInFiles(scanned, range));
    for (const range of subtractRanges(finds, suspects))
      addRun(likeliestFile(scanned, range.first), false, range);
    for (const range of commonRanges(suspects, finds))
      addRun(likeliestFile(scanned, range.first), false, range, unverified);
    for (const [at, file] of scanned.entries()) {
      const { format, baseOffset, records, holes, logicalBytes, classification } = file;
      const isLast = at === scanned.length - 1;
      // Batches after corruption are larger as record frames than as stored.
      const isPacked = isDamage(classification) && !FORMATS[format].countsBySize;
      files.push({
        source,
        format,
        baseOffset,
        records,
        ...(holes && { holes }),
        validBytes: logicalBytes,
        sizeBytes:
          logicalBytes +
          file.sizeBytes -
          file.validBytes +
          (isPacked ? sumOf(ranges, ({ bytes }) => bytes) : 0),
        verdict: classification,
        sealed: !isLast || tail?.sealed === true,
        // An inventory does not record which index is bad. The copy needs a repair either way.
        badIndex: hasBadIndex(holding),
        namedEnd: itemAt(holding.files, at).namedEnd ?? null,
        unfinished: isLast ? unfinishedIn(copy, classification) : null,
      });
    }
  }
  return {
    sources: copies.map(({ node, role }) => ({ name: node, role })),
    files,
    runs,
    unverified,
  };
}

/** Older inventories do not list unverified offsets. File sizes are the only evidence in them. */
function fitsInFiles(files: readonly ScannedLogFile[], { last }: OffsetRange): boolean {
  return files.some((file) => file.format === 'batch' || spareBytesAfter(file, last + 1n) >= 0);
}

/**
 * Returns the file's size minus the least space that its records up to `offset` would need. A
 * negative result means that the file cannot reach the offset. The size counts double, because up
 * to half of the file may have been lost.
 */
function spareBytesAfter({ baseOffset, sizeBytes }: ScannedLogFile, offset: bigint): number {
  return 2 * sizeBytes - Number(offset - baseOffset) * MIN_FRAME_BYTES;
}

/** Inventories do not record where a frame was found. Picks the file with the most spare bytes. */
function likeliestFile(files: readonly ScannedLogFile[], offset: bigint): number {
  const candidates = files.filter(
    (file) => isDamage(file.classification) || hasInvalidFrames(file),
  );
  const [file] = candidates.sort((a, b) => spareBytesAfter(b, offset) - spareBytesAfter(a, offset));
  return file ? files.indexOf(file) : files.length - 1;
}

function unfinishedIn({ tail, holding }: DigestedCopy, verdict: TailClass): UnfinishedWrite | null {
  if (tail) return tail.unfinished ? unfinishedWrite(verdict, tail.damagedBytes) : null;
  return holding.unfinishedWrite ? 'dropped' : null;
}

/** Offsets for which a copy has several versions. */
export function ambiguousIn({ ranges }: Digests): OffsetRange[] {
  return mergeRanges(
    ranges.filter(({ first, last, records }) => BigInt(records) !== last - first + 1n),
  );
}

/**
 * Offsets whose frames may be embedded in a value. Chain records are exempt: the digest covers the
 * chain's version.
 */
export function possiblyEmbeddedIn(copy: DigestedCopy): OffsetRange[] {
  const { doubtful, unverified = [] } = copy;
  return subtractRanges(mergeRanges([...doubtful, ...unverified]), chainOf(copy));
}

/** Offsets of the records that a node reads at their expected positions. */
export function chainOf({ inPlace, holding }: DigestedCopy): readonly OffsetRange[] {
  return inPlace ?? inSequenceRangesOf(holding);
}
