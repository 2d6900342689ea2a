/*
 * The server declares a loss in the metadata first, and writes the manifests afterwards. An inventory is taken without
 * metadata, so in between it lists the holes as corruption. `locateHoles` does for a local file what this does for an entry.
 */
import { larger, smaller } from '../../basics/bigints.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import {
  containsOffset,
  mergeRanges,
  subtractRanges,
  countOffsets,
} from '../../basics/offset-ranges.js';
import { rangeOfStretch, type LostStretch } from '../../control-plane/lost-offsets.js';
import { expectedRanges, isSealedAroundRot, spanEnd, type Seal } from '../../control-plane/seal.js';
import { isDamage } from '../../format/scan/tail.js';
import type { ScannedLogFile } from '../../policy/overruns/seal-decision.js';
import { isMeasured } from '../../policy/segment/model/copy-holding.js';
import { endOfRecords, startOfRecords } from '../../policy/common/file-offsets.js';
import type { CopyReading } from '../reading/copy-reading.js';
import type { Digests } from '../../policy/segment/digests/digests.js';

interface Entry {
  readonly reading: CopyReading;
  readonly digests: Digests;
}

/**
 * Returns the entry as if its files declared the seal's holes, if those explain all of its corruption. Any other entry
 * is returned as it is. Example: offset 3 is lost, the scan halts there, and offsets 0 to 2 and 4 to 7 have the sealed size.
 */
export function withHolesOfSeal<T extends Entry>(entry: T, seal: Seal | null): T {
  const { tail: _tail, ...reading } = entry.reading;
  const { holding, scanned } = reading;
  if (!seal || !isSealedAroundRot(seal) || !scanned || !isMeasured(holding)) return entry;
  if (!isDamage(holding.status)) return entry;

  const expected = expectedRanges(seal);
  const ranges = entry.digests.ranges.filter(({ first }) => containsOffset(expected, first));
  const isComplete =
    subtractRanges(expected, mergeRanges(ranges)).length === 0 &&
    BigInt(sumOf(ranges, ({ bytes }) => bytes)) === seal.byteSize;
  if (!isComplete) return entry;

  // A range can span two files, so only the total size after the holes is known. One file gets all of it.
  const firstCorrupt = scanned.findIndex(({ classification }) => isDamage(classification));
  const bytesAfterHoles = Number(seal.byteSize) - sumOf(scanned, (file) => file.logicalBytes);
  const files = scanned.flatMap((file, at) => {
    if (!isDamage(file.classification)) return file;
    const end = scanned[at + 1]?.baseOffset ?? spanEnd(seal);
    const logicalBytes = file.logicalBytes + (at === firstCorrupt ? bytesAfterHoles : 0);
    return acrossHoles({ ...file, logicalBytes }, end, seal) ?? [];
  });
  if (files.length < scanned.length) return entry;

  const {
    behindDamage: _found,
    lostIfSealed: _forecast,
    unfinishedWrite: _torn,
    ...rest
  } = holding;
  const released = {
    ...rest,
    status: 'ok' as const,
    records: sumOf(files, ({ records }) => records),
    bytes: Number(seal.byteSize),
    firstOffset: startOfRecords(itemAt(files, 0)),
    nextOffset: endOfRecords(itemAt(files, files.length - 1)),
    trailing: 0,
    files: files.map(({ records, validBytes, holes }, at) => ({
      ...itemAt(holding.files, at),
      records,
      valid: validBytes,
      ...(holes && { holes }),
    })),
  };
  const { tail: _end, unverified: _unverified, ...digests } = entry.digests;
  return {
    ...entry,
    reading: { ...reading, holding: released, scanned: files },
    digests: { ...digests, ranges, doubtful: [] },
  };
}

/** `null` unless the file's scan halts where a hole starts. @param end the offset at which the next file starts. */
function acrossHoles(file: ScannedLogFile, end: bigint, { lost }: Seal): ScannedLogFile | null {
  const holes = lost.flatMap(({ from, count, bound }): LostStretch[] => {
    const first = larger(from, file.baseOffset);
    const inFile = smaller(from + count, end) - first;
    return inFile > 0n ? [{ from: first, count: inFile, bound }] : [];
  });
  if (holes[0]?.from !== file.baseOffset + BigInt(file.records)) return null;

  const lostOffsets = countOffsets(holes.map(rangeOfStretch));
  return {
    ...file,
    holes,
    classification: 'clean',
    records: Number(end - file.baseOffset - lostOffsets),
    validBytes: file.sizeBytes,
  };
}
