import { u32At } from './fields';
import { checksum } from './fold';
import { HEADERS, HEADERS_END, INITIALS } from './memory';

/*
 * One checksum for many frames. For its duration each header is overwritten: with the checksum that the frame before
 * claims, which brings the running one to zero if it is true, and then with bytes that make the initial value of that
 * zero. If all claims are true, the whole has the last frame's checksum. One false claim always shows; several hide each
 * other once in 2^32 times, as often as random damage escapes a frame's own checksum.
 */

/** So many bytes stay in the processor's cache until their frames are parsed. */
const STRETCH_BYTES: i32 = 256 * 1024;
const KEPT_BYTES: i32 = 20;

/** Where the frames end that `holdTogether` looked at. */
export let lookedAt: i32 = 0;

/**
 * Whether some frames from `from` on, whole before `end`, all have good checksums. A `false` says nothing of any one of them.
 *
 * @param magic as a little-endian load reads it.
 * @param headerBytes 10 to 18: what the checksum does not cover. The length of the rest, and the checksum, stand in them.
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
    // What is kept of a frame must not reach into the next.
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
