import { itemAt } from '../../basics/lists.js';
import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, MAGIC, MIN_FRAME_BYTES, MIN_PAYLOAD_BYTES } from '../frame/frame.js';
import { readU32, readU16 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { isSoundRecord } from './sound-record.js';
import { bitsOfSyndrome, type BitPlace } from './syndrome.js';

const MAGIC_BYTES = 2;

/** Larger payloads are left alone by default: how often healing can be wrong grows with the bits. */
const HEAL_MAX_PAYLOAD_BYTES = 4096;

/** A place where a frame should stand, and no sound one does. */
export interface DamagedPlace {
  /** Where the sound frame before it ended, or the file's start. */
  readonly position: number;
  /** Where the next sound frame starts; the file's end if there is none. */
  readonly end: number;
  /** The offset that the frame at `position` must carry. */
  readonly offset: bigint;
  /**
   * Records that fill the place to its end, as the next sound frame's offset tells; `null` if nothing
   * tells, or if something else may stand behind them, as at a file's end.
   */
  readonly records: number | null;
}

/** A flipped bit: bit 0 is the lowest of the byte at this position of the file. */
export interface BitFlip {
  readonly field: 'magic' | 'length' | 'crc' | 'payload';
  readonly position: number;
  readonly bit: number;
}

/** A record that is whole with this bit flipped back. */
export interface HealedBit extends BitFlip {
  readonly offset: bigint;
}

export interface HealedFrame {
  readonly kind: 'healed';
  /** The whole frame as it must have been written. */
  readonly frame: Uint8Array;
  readonly flip: BitFlip;
}

/**
 * - `none`: no single flip explains the place; `sound`: a whole frame stands there as it is, `too_large`:
 *   its payload is over the limit, so it was not looked at
 * - `ambiguous`: several flips would, so none is believed
 */
export type HealAnswer =
  | HealedFrame
  | { readonly kind: 'none'; readonly reason: 'sound' | 'too_large' | 'not_one_bit' }
  | { readonly kind: 'ambiguous'; readonly flips: readonly BitFlip[] };

/**
 * Looks for the ONE flipped bit that explains why no sound frame stands at a place. It is believed only if
 * the frame then has its checksum, parses, carries the offset, ends where a frame may end, and if it is
 * the only such bit. Takes a time that `maxPayloadBytes` bounds.
 *
 * @throws whatever reading the source throws.
 */
export function healFrame(
  source: ByteSource,
  place: DamagedPlace,
  maxPayloadBytes = HEAL_MAX_PAYLOAD_BYTES,
): HealAnswer {
  const { position, end, offset } = place;
  const room = end - position;
  if (room < MIN_FRAME_BYTES) return { kind: 'none', reason: 'not_one_bit' };
  // The largest frame, and what tells whether it may end there.
  const bytes = readBytes(
    source,
    position,
    Math.min(room, FRAME_HEADER_BYTES + MAGIC_BYTES + maxPayloadBytes),
  );

  const fits = (length: number): boolean =>
    length >= MIN_PAYLOAD_BYTES &&
    length <= maxPayloadBytes &&
    mayEndAt(bytes, FRAME_HEADER_BYTES + length, room, place.records);
  const claimedLength = readU32(bytes, 2);
  if (
    fits(claimedLength) &&
    isSoundRecord(bytes.subarray(0, FRAME_HEADER_BYTES + claimedLength), offset)
  ) {
    return { kind: 'none', reason: 'sound' };
  }

  const frames: HealedFrame[] = [];
  for (const { at, bit } of suspects(bytes, fits)) {
    const length = readU32(flipped(bytes.subarray(0, FRAME_HEADER_BYTES), at, bit), 2);
    if (!fits(length)) continue;
    const frame = flipped(bytes.subarray(0, FRAME_HEADER_BYTES + length), at, bit);
    if (!isSoundRecord(frame, offset)) continue;
    frames.push({
      kind: 'healed',
      frame,
      flip: { field: fieldAt(at), position: position + at, bit },
    });
  }
  const [only] = frames;
  if (only === undefined) {
    const length = place.records === 1 ? room - FRAME_HEADER_BYTES : claimedLength;
    const tooLarge = length > maxPayloadBytes && FRAME_HEADER_BYTES + length <= room;
    return { kind: 'none', reason: tooLarge ? 'too_large' : 'not_one_bit' };
  }
  if (frames.length > 1) return { kind: 'ambiguous', flips: frames.map(({ flip }) => flip) };
  return only;
}

/** The bits that are worth a try: of the magic, the length, and those that the checksum points at. */
function* suspects(bytes: Uint8Array, fits: (length: number) => boolean): Generator<BitPlace> {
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

/** The bits set in a big-endian mask of some bytes at `at`. */
function* bitsSet(mask: number, at: number, maskBytes: number): Generator<BitPlace> {
  for (let n = 0; n < maskBytes * 8; n++) {
    if ((mask >>> n) & 1) yield { at: at + maskBytes - 1 - (n >>> 3), bit: n & 7 };
  }
}

/**
 * Whether a frame may end there: at the place's end if it is the only one, else with room for the others
 * and in front of what may follow one: a magic, however one bit of it rotted, or zeros.
 */
function mayEndAt(bytes: Uint8Array, at: number, room: number, records: number | null): boolean {
  const leftBytes = room - at;
  if (records === 1) return leftBytes === 0;
  if (records !== null && leftBytes < (records - 1) * MIN_FRAME_BYTES) return false;
  if (leftBytes < MAGIC_BYTES) return leftBytes === 0;
  const damage = magicDamage(bytes, at);
  return damage === 0 || damage === MAGIC || isOneBit(damage);
}

/** The bits in which a magic is not as it should be: `MAGIC` itself for zeros. */
function magicDamage(bytes: Uint8Array, at = 0): number {
  return readU16(bytes, at) ^ MAGIC;
}

function isOneBit(mask: number): boolean {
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
