import { HEADER_BYTES, MAGIC, MIN_PAYLOAD_BYTES, parses, u32At, u64At } from './fields';
import { checksum } from './fold';
import { ENTRIES, ENTRIES_END } from './memory';
import { holdTogether, lookedAt } from './together';

/*
 * Checks frames where they lie in memory, faster than one checksum call a frame can. `npm run build:wasm` compiles it.
 */
export { checksum };
export { plainBatchesEnd } from './batches';
export { prepare } from './memory';

// What `run` leaves behind for the host, each for the last call alone.
/** Where the last good frame ends, and where it starts. */
export let at: i32 = 0;
export let lastFrame: i32 = 0;
export let records: i32 = 0;
export let outOfSequence: i32 = 0;
/** 0: none. */
export let firstOutOfSequence: i32 = 0;
export let entriesEnd: i32 = 0;
/** Some frame has no key, and a value of less than 8 bytes. */
export let hasEmpty: i32 = 0;

/** Why `run` stopped: STOPS of wasm-kernel.ts in their order. */
const NOT_WHOLE: i32 = 0;
const AT_LIMIT: i32 = 1;
const BAD_CRC: i32 = 2;
const BAD_PAYLOAD: i32 = 3;
const ENTRIES_FULL: i32 = 4;

/**
 * Takes good frames from `from` on, as far as they are whole before `end`.
 *
 * @param position in the file, of address 0.
 * @param expected offset that the next frame should carry.
 * @param indexAt address from which on a frame is indexed.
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
  /** Frames before this address have good checksums; those before the other were looked at together. */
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
    // Both lengths at once, as they lie in memory.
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
 * First address from `from` on with a magic and a length of 29 or more, at most `room` (bytes from there to the end
 * of the file) less the header; also no key longer than the payload, if its length is in sight. Otherwise the first
 * address whose header is not whole before `end`.
 */
export function findCandidate(from: i32, end: i32, room: f64): i32 {
  const fileEnd = <i64>from + <i64>room;
  let at = from;
  while (at + HEADER_BYTES <= end) {
    // Eight bytes without a 4D are passed at once.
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
