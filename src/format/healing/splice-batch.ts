import {
  BATCH_CHECKSUM_AT,
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_AT,
  BATCH_MAGIC,
  declaredSizes,
  expectedHeader,
  lengthsAgree,
} from '../batch/batch-head.js';
import { decodeBatch } from '../batch/entries.js';
import { readU64 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { MAX_RECONSTRUCTED_BATCH_BYTES } from './heal-batch.js';
import { spliceVersions, type SplicedBlock, type SpliceVersion } from './splice.js';

/** The position of a corrupt batch in one file. */
export interface BatchPlace {
  readonly source: ByteSource;
  readonly position: number;
}

export interface SplicedBatch<Place> {
  readonly frame: Uint8Array;
  /** The places that the blocks refer to. */
  readonly places: readonly Place[];
  readonly blocks: readonly SplicedBlock[];
}

/**
 * Reconstructs the batch at `offset` from corrupt copies of the same stored frame. Replicas can
 * store different batches there, so there is one result for each frame size that succeeds.
 */
export function spliceBatches<Place extends BatchPlace>(
  places: readonly Place[],
  offset: bigint,
): SplicedBatch<Place>[] {
  const fronts = places.flatMap((place) =>
    place.position + BATCH_FRONT_BYTES > place.source.size
      ? []
      : { place, front: readBytes(place.source, place.position, BATCH_FRONT_BYTES) },
  );
  const sizes = new Set(fronts.flatMap(({ front }) => declaredSizes(front)));
  return [...sizes].flatMap((bytes) => {
    const candidates = fronts.flatMap(({ place, front }) => {
      const isOtherBatch = lengthsAgree(front) && !declaredSizes(front).includes(bytes);
      return isOtherBatch || place.position + bytes > place.source.size ? [] : place;
    });
    if (candidates.length < 2 || bytes > MAX_RECONSTRUCTED_BATCH_BYTES) return [];
    const versions = candidates.map(({ source, position }) => ({
      bytes: readBytes(source, position, bytes),
      position,
    }));
    const result = spliceVersions(versions, {
      header: expectedHeader(offset, bytes),
      checksumAt: BATCH_CHECKSUM_AT,
      isIntact: (frame) =>
        versions.some((version) => confirmsOffset(version, frame, offset)) &&
        decodeBatch(frame, offset) !== null,
    });
    return result.kind === 'spliced'
      ? { frame: result.frame, places: candidates, blocks: result.blocks }
      : [];
  });
}

/**
 * No checksum covers the offset, so one version must have both the offset and the frame's checksum
 * or body. Otherwise a misdirected write of another batch could be spliced onto this offset.
 */
function confirmsOffset({ bytes }: SpliceVersion, frame: Uint8Array, offset: bigint): boolean {
  const matches = (from: number, end?: number): boolean =>
    Buffer.compare(bytes.subarray(from, end), frame.subarray(from, end)) === 0;
  return (
    readU64(bytes, BATCH_MAGIC.length) === offset &&
    (matches(BATCH_CHECKSUM_AT, BATCH_LENGTH_AT) || matches(BATCH_HEADER_BYTES))
  );
}
