/*
 * Corrects a single flipped bit in a record frame without another replica. The difference between
 * the stored and computed CRC locates a bit in the payload or checksum. Bits of the magic and
 * length are tried directly.
 */
import { itemAt } from '../../basics/lists.js';
import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, MAGIC, MIN_FRAME_BYTES, MIN_PAYLOAD_BYTES } from '../frame/frame.js';
import { readU32, readU16 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { isIntactRecord } from './intact-record.js';
import { bitsOfSyndrome, type BitPlace } from './syndrome.js';

const MAGIC_BYTES = 2;

/**
 * Larger payloads are skipped by default, because the risk of a false correction grows with size.
 */
const HEAL_MAX_PAYLOAD_BYTES = 4096;

/** A corrupt byte range where a frame was expected. */
export interface CorruptRegion {
  /** End of the preceding intact frame, or the start of the file. */
  readonly position: number;
  /** Start of the next intact frame, or the end of the file. */
  readonly end: number;
  /** The offset that the frame at `position` must carry. */
  readonly offset: bigint;
  /**
   * Number of records that exactly fill the region, derived from the next intact frame's offset.
   * `null` if unknown, or if other bytes may follow the records, as at the end of a file.
   */
  readonly records: number | null;
}

/** A flipped bit in the byte at file position `position`. Bit 0 is the least significant. */
export interface BitFlip {
  readonly field: 'magic' | 'length' | 'crc' | 'payload';
  readonly position: number;
  readonly bit: number;
}

/** A bit whose correction makes the record at `offset` intact. */
export interface HealedBit extends BitFlip {
  readonly offset: bigint;
  /** For a batch: the number of records recovered, from `offset` onward. */
  readonly records?: number;
}

interface HealedFrame {
  readonly kind: 'healed';
  /** The corrected frame. */
  readonly frame: Uint8Array;
  readonly flip: BitFlip;
}

/**
 * - `none`: the frame is already intact (`sound`), exceeds the size limit and was skipped
 *   (`too_large`), or has more than a single-bit error (`not_one_bit`)
 * - `ambiguous`: several corrections are valid, so none is trusted
 */
export type HealResult =
  | HealedFrame
  | { readonly kind: 'none'; readonly reason: 'sound' | 'too_large' | 'not_one_bit' }
  | { readonly kind: 'ambiguous'; readonly flips: readonly BitFlip[] };

/**
 * Searches for a single flipped bit that explains a corrupt frame. The corrected frame must match
 * its checksum, parse, have the expected offset and end at a plausible boundary. The correction
 * must also be unique. `maxPayloadBytes` bounds the running time.
 * @throws any read error from the source.
 */
export function healFrame(
  source: ByteSource,
  place: CorruptRegion,
  maxPayloadBytes = HEAL_MAX_PAYLOAD_BYTES,
): HealResult {
  const { position, end, offset } = place;
  const regionBytes = end - position;
  if (regionBytes < MIN_FRAME_BYTES) return { kind: 'none', reason: 'not_one_bit' };
  // Read the largest allowed frame plus the next magic, which confirms the frame boundary.
  const bytes = readBytes(
    source,
    position,
    Math.min(regionBytes, FRAME_HEADER_BYTES + MAGIC_BYTES + maxPayloadBytes),
  );

  const fits = (length: number): boolean =>
    length >= MIN_PAYLOAD_BYTES &&
    length <= maxPayloadBytes &&
    mayEndAt(bytes, FRAME_HEADER_BYTES + length, regionBytes, place.records);
  const claimedLength = readU32(bytes, 2);
  if (
    fits(claimedLength) &&
    isIntactRecord(bytes.subarray(0, FRAME_HEADER_BYTES + claimedLength), offset)
  ) {
    return { kind: 'none', reason: 'sound' };
  }

  const frames: HealedFrame[] = [];
  for (const { at, bit } of candidateBits(bytes, fits)) {
    const length = readU32(flipped(bytes.subarray(0, FRAME_HEADER_BYTES), at, bit), 2);
    if (!fits(length)) continue;
    const frame = flipped(bytes.subarray(0, FRAME_HEADER_BYTES + length), at, bit);
    if (!isIntactRecord(frame, offset)) continue;
    frames.push({
      kind: 'healed',
      frame,
      flip: { field: fieldAt(at), position: position + at, bit },
    });
  }
  const [only] = frames;
  if (only === undefined) {
    const length = place.records === 1 ? regionBytes - FRAME_HEADER_BYTES : claimedLength;
    const tooLarge = length > maxPayloadBytes && FRAME_HEADER_BYTES + length <= regionBytes;
    return { kind: 'none', reason: tooLarge ? 'too_large' : 'not_one_bit' };
  }
  if (frames.length > 1) return { kind: 'ambiguous', flips: frames.map(({ flip }) => flip) };
  return only;
}

/** Yields candidate bits: in the magic, in the length, and those located by the CRC syndrome. */
function* candidateBits(bytes: Uint8Array, fits: (length: number) => boolean): Generator<BitPlace> {
  const magic = magicDamage(bytes);
  if (magic !== 0) {
    if (isOneBit(magic)) yield* bitsSet(magic, 0, 2);
    return;
  }
  yield* bitsSet(0xffff_ffff, 2, 4);
  const length = readU32(bytes, 2);
  if (!fits(length)) return;
  const payload = bytes.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + length);
  const syndrome = (crc32(payload) ^ readU32(bytes, 6)) >>> 0;
  if (isOneBit(syndrome)) yield* bitsSet(syndrome, 6, 4);
  for (const { at, bit } of bitsOfSyndrome(syndrome, length)) {
    yield { at: FRAME_HEADER_BYTES + at, bit };
  }
}

/** Yields the set bits of a big-endian mask that covers `maskBytes` bytes at `at`. */
export function* bitsSet(mask: number, at: number, maskBytes: number): Generator<BitPlace> {
  for (let n = 0; n < maskBytes * 8; n++) {
    if ((mask >>> n) & 1) yield { at: at + maskBytes - 1 - (n >>> 3), bit: n & 7 };
  }
}

/**
 * Whether `at` is a plausible frame end. A sole record must fill the region. Otherwise the
 * remaining records must still fit, and the next bytes must be zeros or a magic with at most one
 * flipped bit.
 */
function mayEndAt(
  bytes: Uint8Array,
  at: number,
  regionBytes: number,
  records: number | null,
): boolean {
  const leftBytes = regionBytes - at;
  if (records === 1) return leftBytes === 0;
  if (records !== null && leftBytes < (records - 1) * MIN_FRAME_BYTES) return false;
  if (leftBytes < MAGIC_BYTES) return leftBytes === 0;
  const damage = magicDamage(bytes, at);
  return damage === 0 || damage === MAGIC || isOneBit(damage);
}

/** Returns the bits that differ from the expected magic. For zeros, that is `MAGIC` itself. */
function magicDamage(bytes: Uint8Array, at = 0): number {
  return readU16(bytes, at) ^ MAGIC;
}

export function isOneBit(mask: number): boolean {
  return mask !== 0 && (mask & (mask - 1)) === 0;
}

function flipped(bytes: Uint8Array, at: number, bit: number): Uint8Array {
  const copy = Uint8Array.from(bytes);
  if (at < copy.length) copy[at] = itemAt(copy, at) ^ (1 << bit);
  return copy;
}

function fieldAt(at: number): BitFlip['field'] {
  if (at < 2) return 'magic';
  if (at < 6) return 'length';
  return at < FRAME_HEADER_BYTES ? 'crc' : 'payload';
}
