import { BATCH_FRONT_BYTES, BATCH_HEADER_BYTES } from './batches';
import { HEADER_BYTES, STAMP_NAME_BYTES, fieldEnd, u32At } from './fields';

/* Counts expiry stamps. src/format/sidecar/expiry-stamps.ts has the rule, and the reference that this must match. */

/** `malachi-expires-at-ms` as little-endian words. The last two overlap. */
const NAME_START: u64 = 0x2d696863616c616d;
const NAME_MIDDLE: u64 = 0x2d73657269707865;
const NAME_END: u64 = 0x736d2d74612d7365;
const MAX_DIGITS: i32 = 15;
const NO_STAMP: i64 = -1;

// Results of the most recent count, read by the host.
export let stamped: i32 = 0;
export let latestStamp: f64 = 0;

/** Counts the stamps of the verified record frames in `[from, end)`. A malformed payload has none. */
export function countRecordStamps(from: i32, end: i32): void {
  stamped = 0;
  latestStamp = 0;
  for (let frame = from; frame < end;) {
    const payload = frame + HEADER_BYTES;
    frame = payload + <i32>u32At(frame + 2);
    let at = fieldEnd(payload + 17, frame);
    if (at != 0) at = fieldEnd(at, frame);
    if (at != 0 && frame - at >= 4) countHeaders(at, frame, false);
  }
}

/** Counts the stamps of the batches in `[from, end)`, which `plainBatchesEnd` must have accepted. */
export function countBatchStamps(from: i32, end: i32): void {
  stamped = 0;
  latestStamp = 0;
  for (let at = from; at < end;) {
    const batchEnd = at + BATCH_HEADER_BYTES + <i32>u32At(at + 14);
    for (at += BATCH_FRONT_BYTES; at < batchEnd;) {
      const valueAt = load<u8>(at, 1) == 1 ? fieldEnd(at + 2, batchEnd) : at + 2;
      at = countHeaders(fieldEnd(valueAt, batchEnd) + 8, batchEnd, true);
    }
  }
}

/**
 * Counts the stamp of one record, and returns the end of its headers.
 * @param from the address of the header count.
 * @param hasFlags a presence flag precedes each name and value, as in a batch.
 */
function countHeaders(from: i32, end: i32, hasFlags: bool): i32 {
  let at = from + 4;
  let occurrences = 0;
  let stamp = NO_STAMP;
  for (let headers = u32At(from); headers > 0; headers--) {
    const hasName = !hasFlags || load<u8>(at++) == 1;
    const name = at + 4;
    if (hasName) at = fieldEnd(at, end);
    if (at == 0) return end;
    const isStamp = at - name == STAMP_NAME_BYTES && isStampName(name);

    const hasValue = !hasFlags || load<u8>(at++) == 1;
    const value = at + 4;
    if (hasValue) at = fieldEnd(at, end);
    if (at == 0) return end;

    if (isStamp) {
      occurrences++;
      stamp = parseDigits(value, at);
    }
  }

  if (occurrences == 1 && stamp != NO_STAMP) {
    stamped++;
    if (<f64>stamp > latestStamp) latestStamp = <f64>stamp;
  }
  return at;
}

function isStampName(at: i32): bool {
  return (
    load<u64>(at) == NAME_START &&
    load<u64>(at, 8) == NAME_MIDDLE &&
    load<u64>(at, STAMP_NAME_BYTES - 8) == NAME_END
  );
}

function parseDigits(from: i32, end: i32): i64 {
  if (end <= from || end - from > MAX_DIGITS) return NO_STAMP;
  let value: i64 = 0;
  for (let at = from; at < end; at++) {
    const digit = <u32>load<u8>(at) - 0x30;
    if (digit > 9) return NO_STAMP;
    value = value * 10 + <i64>digit;
  }
  return value;
}
