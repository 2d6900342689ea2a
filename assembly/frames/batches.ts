import { fieldEnd, noteHeaderName, u32At, u64At } from './fields';
import { holdTogether, lookedAt } from './together';

/*
 * Fast path for ordinary uncompressed batches. src/format/batch documents the layout and validates
 * every batch that is not accepted here.
 */
const MAGIC: u32 = 0x424d;
export const BATCH_HEADER_BYTES: i32 = 18;
export const BATCH_FRONT_BYTES: i32 = 62;
/** Version 1, no attributes and no codec, as a little-endian load reads them. */
const PLAIN: u32 = 1;
const MIN_ENTRY_BYTES: i32 = 18;
const MIN_FRAME_BYTES: i32 = 39;

/**
 * Returns the end of the consecutive uncompressed batches at `from` that match their checksums and
 * declared totals.
 */
export function plainBatchesEnd(from: i32, end: i32): i32 {
  let frame = from;
  while (holdTogether(frame, end, MAGIC, BATCH_HEADER_BYTES, 14, 10)) {
    while (frame < lookedAt) {
      const next = frame + BATCH_HEADER_BYTES + <i32>u32At(frame + 14);
      const bytes = next - frame - BATCH_FRONT_BYTES;
      if (bytes < 0 || load<u32>(frame, 18) != PLAIN) return frame;
      if (u32At(frame + 42) != <u32>bytes || u32At(frame + 58) != <u32>bytes) return frame;
      if (!areAsTold(frame, next)) return frame;
      frame = next;
    }
  }
  return frame;
}

/**
 * Whether a batch's entries match its declared totals. Also false if an entry has no key and a
 * value under 8 bytes, because it may be a placeholder.
 */
function areAsTold(frame: i32, end: i32): bool {
  let at = frame + BATCH_FRONT_BYTES;
  let records: u32 = 0;
  let logicalBytes = 0;
  let greatest: u64 = 0;
  for (; end - at >= MIN_ENTRY_BYTES; records++) {
    const start = at;
    if ((load<u16>(at) & 0xfefe) != 0) return false;
    const hasKey = load<u8>(at, 1) == 1;
    at += 2;
    if (hasKey) at = fieldEnd(at, end);
    if (at != 0) at = fieldEnd(at, end);
    if (at == 0 || end - at < 12 || (!hasKey && at - start < 14)) return false;
    const timestamp = u64At(at);
    if (records == 0 && timestamp != u64At(frame + 26)) return false;
    greatest = max(greatest, timestamp);
    at += 12;
    for (let texts = <u64>u32At(at - 4) * 2; texts > 0; texts--) {
      const mark = load<u8>(at++);
      if (at > end || mark > 1) return false;
      const text = at;
      if (mark == 1) at = fieldEnd(at, end);
      if (at == 0) return false;
      if (texts % 2 == 0) noteHeaderName(text, at);
      // A record frame has no presence flag but always stores a length.
      logicalBytes += mark == 1 ? -1 : 3;
    }
    logicalBytes += at - start + MIN_FRAME_BYTES - MIN_ENTRY_BYTES - (hasKey ? 4 : 0);
  }
  if (at != end || records == 0 || records != u32At(frame + 22)) return false;
  return greatest == u64At(frame + 34) && <u64>logicalBytes == u64At(frame + 46);
}
