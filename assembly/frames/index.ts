import { HEADER_BYTES, MAGIC, MIN_PAYLOAD_BYTES, parses, u32At, u64At } from './fields';
import { checksum } from './fold';
import { ENTRIES, ENTRIES_END } from './memory';
import { holdTogether, lookedAt } from './together';

/*
 * The WebAssembly scan kernel. Validates frames in place, which is faster than one checksum call
 * per frame. Compile with `npm run build:wasm`.
 */
export { checksum };
export { adler32 } from './adler';
export { plainBatchesEnd } from './batches';
export { mayHaveStamps } from './fields';
export { prepare } from './memory';
export { countBatchStamps, countRecordStamps, latestStamp, stamped } from './stamps';

// Results of the most recent `run`, read by the host.
/** End of the last valid frame; `lastFrame` is its start. */
export let at: i32 = 0;
export let lastFrame: i32 = 0;
export let records: i32 = 0;
export let outOfSequence: i32 = 0;
/** Address of the first frame with an unexpected offset, or 0. */
export let firstOutOfSequence: i32 = 0;
export let entriesEnd: i32 = 0;
/** Set if some frame has no key and a value under 8 bytes, and so may be a placeholder. */
export let hasEmpty: i32 = 0;

/** Return values of `run`. Must match the order of STOPS in wasm-kernel.ts. */
const NOT_WHOLE: i32 = 0;
const AT_LIMIT: i32 = 1;
const BAD_CRC: i32 = 2;
const BAD_PAYLOAD: i32 = 3;
const ENTRIES_FULL: i32 = 4;

/**
 * Consumes consecutive valid frames that are entirely within `[from, end)`.
 * @param position file position that corresponds to address 0.
 * @param expected expected offset of the first frame.
 * @param indexAt the first frame at or after this address gets an index entry.
 */
export function run(
  from: i32,
  end: i32,
  position: i64,
  expected: u64,
  limit: i32,
  parse: bool,
  placed: bool,
  indexAt: i32,
  indexInterval: i32,
): i32 {
  let frame = from;
  let taken = 0;
  let last = 0;
  let entry = ENTRIES;
  /** Frames before `held` passed the bulk checksum; it was attempted up to `looked`. */
  let held = from;
  let looked = from;
  let stop: i32;
  hasEmpty = 0;
  outOfSequence = 0;
  firstOutOfSequence = 0;
  for (;;) {
    stop = AT_LIMIT;
    if (taken >= limit) break;
    stop = NOT_WHOLE;
    const payload = frame + HEADER_BYTES;
    if (payload > end || load<u16>(frame) != MAGIC) break;
    const length = u32At(frame + 2);
    if (length < MIN_PAYLOAD_BYTES || length > <u32>(end - payload)) break;
    const next = payload + <i32>length;
    if (frame >= looked) {
      if (holdTogether(frame, end, MAGIC, HEADER_BYTES, 2, 6)) held = lookedAt;
      looked = lookedAt;
    }
    stop = BAD_CRC;
    if (frame >= held && u32At(frame + 6) != checksum(payload, length)) break;
    stop = NOT_WHOLE;
    if (placed && u64At(payload) != expected) break;
    stop = BAD_PAYLOAD;
    if (parse && !parses(payload, next)) break;
    if (frame >= indexAt) {
      stop = ENTRIES_FULL;
      if (entry == ENTRIES_END) break;
      store<u64>(entry, load<u64>(payload));
      store<u64>(entry, bswap<u64>(position + frame), 8);
      entry += 16;
      indexAt = frame + indexInterval;
    }
    if (u64At(payload) != expected) {
      if (outOfSequence == 0) firstOutOfSequence = frame;
      outOfSequence++;
    }
    // Test the key length and the value length with one load.
    if ((load<u64>(payload, 17) & 0xf8ffffffffffffff) == 0) hasEmpty = 1;
    expected++;
    taken++;
    last = frame;
    frame = next;
  }
  at = frame;
  lastFrame = last;
  records = taken;
  entriesEnd = entry;
  return stop;
}

/**
 * Returns the first address with a plausible header: a valid magic, a length of at least 29 that
 * fits in the file, and a key (if its length is visible) that fits in the payload. If there is
 * none, returns the first address with less than a header left before `end`.
 * @param room bytes between `from` and the end of the file.
 */
export function findCandidate(from: i32, end: i32, room: f64): i32 {
  const fileEnd = <i64>from + <i64>room;
  let at = from;
  while (at + HEADER_BYTES <= end) {
    // Skip eight bytes at once if none is 0x4D, the first byte of the magic.
    if ((at & 7) == 0 && at + 18 <= end) {
      const word = load<u64>(at) ^ 0x4d4d4d4d4d4d4d4d;
      if (((word - 0x0101010101010101) & ~word & 0x8080808080808080) == 0) {
        at += 8;
        continue;
      }
    }
    if (load<u16>(at) == MAGIC) {
      const length = u32At(at + 2);
      if (length >= MIN_PAYLOAD_BYTES && <i64>(at + HEADER_BYTES) + <i64>length <= fileEnd) {
        if (at + 31 > end || u32At(at + 27) <= length - MIN_PAYLOAD_BYTES) return at;
      }
    }
    at++;
  }
  return at;
}
