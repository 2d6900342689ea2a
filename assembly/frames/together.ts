import { u32At } from './fields';
import { checksum } from './fold';
import { HEADERS, HEADERS_END, INITIALS } from './memory';

/*
 * Verifies many frames with one checksum pass.
 *
 * Each header is temporarily overwritten. It starts with the previous frame's stored checksum,
 * which zeroes the running CRC if correct, and ends with bytes that restore the CRC's initial
 * value. If all frames are intact, the result equals the last frame's checksum. A single mismatch
 * is always detected. Several cancel out with probability 2^-32, the same as for corruption within
 * one frame.
 */

/** Small enough to stay in the CPU cache until the frames are parsed. */
const STRETCH_BYTES: i32 = 256 * 1024;
const KEPT_BYTES: i32 = 20;

/** End of the frames covered by the last `holdTogether` call. */
export let lookedAt: i32 = 0;

/**
 * Whether a group of complete frames at `from` all match their checksums. A `false` result does not
 * identify the corrupt frame.
 * @param magic byte-swapped for little-endian loads.
 * @param headerBytes size of the header (10 to 18), which contains the body's length and checksum.
 */
export function holdTogether(
  from: i32,
  end: i32,
  magic: u32,
  headerBytes: i32,
  lengthAt: i32,
  checksumAt: i32,
): bool {
  const initial = load<u32>(INITIALS + 12 * 4);
  let frame = from;
  let kept = HEADERS;
  let claim: u32 = 0;
  while (kept < HEADERS_END && frame - from < STRETCH_BYTES) {
    const body = frame + headerBytes;
    if (body > end || load<u16>(frame) != magic) break;
    const length = u32At(frame + lengthAt);
    // The 16 saved bytes must not overlap the next frame.
    if (length < 8 || length > <u32>(end - body)) break;
    const own = u32At(frame + checksumAt);
    v128.store(kept, v128.load(frame, 2));
    store<i32>(kept, frame, 16);
    store<u64>(body - 10, 0);
    store<u64>(frame, <u64>~claim);
    store<u32>(body - 4, initial);
    claim = own;
    kept += KEPT_BYTES;
    frame = body + <i32>length;
  }
  lookedAt = frame;
  const holds = frame > from && checksum(from + headerBytes, frame - from - headerBytes) == claim;
  for (let at = HEADERS; at < kept; at += KEPT_BYTES) {
    frame = load<i32>(at, 16);
    store<u16>(frame, <u16>magic);
    v128.store(frame, v128.load(at), 2);
  }
  return holds;
}
