import type { Interruptible } from '../../basics/interruptible.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { readU32 } from '../../format/frame/frame-header.js';
import { healFrame } from '../../format/healing/heal-bits.js';
import { spliceFrame } from '../../format/healing/splice.js';
import { readBytes } from '../../format/scan/byte-source.js';
import type { Catalogue } from '../runs/catalogue.js';
import type { ChosenSpan } from '../model/choice.js';
import { LostRecordLocator, type LostRecordLocation } from './lost-record-locator.js';
import type { ReconstructedRecord, ReconstructionOptions } from '../model/reconstructed-record.js';
import type { FileBytes } from '../runs/run-cursor.js';
import type { Version } from '../runs/span.js';

/** Maximum number of reconstructed records per segment. They are kept in memory. */
const MAX_RECONSTRUCTED_RECORDS = 10_000;
/** Larger records are not spliced. */
const MAX_SPLICED_BYTES = 1024 * 1024;

/**
 * Tries to reconstruct the missing records by bit correction or splicing. Records that cannot be
 * reconstructed stay missing. Yields once per attempt.
 *
 * @param bytesOf must tolerate unreadable regions.
 */
export function* reconstructMissing(
  spans: readonly ChosenSpan<Version>[],
  catalogue: Catalogue,
  reconstruction: ReconstructionOptions,
  bytesOf: FileBytes,
): Interruptible<ChosenSpan<Version>[]> {
  const places = new LostRecordLocator(catalogue);
  const result: ChosenSpan<Version>[] = [];
  let allowance = MAX_RECONSTRUCTED_RECORDS;
  for (const [at, span] of spans.entries()) {
    if (span.kind !== 'missing') {
      result.push(span);
      continue;
    }
    let offset = span.first;
    let candidates = places.of(offset, span.end, result, from(spans, at + 1));
    for (; offset < span.end && allowance > 0; offset++, allowance--) {
      yield 0;
      const record =
        (reconstruction.healBits ? heal(candidates, bytesOf) : null) ??
        (reconstruction.splice ? splice(candidates, bytesOf) : null);
      if (!record) break;
      const bytes = record.frame.length;
      const version = { bytes, holders: [], made: record };
      result.push({ kind: 'known', first: offset, end: offset + 1n, version });
      candidates = candidates.map((place) => nextLocation(place, bytes));
    }
    if (offset < span.end) result.push({ ...span, first: offset });
  }
  return result;
}

function* from<T>(list: readonly T[], start: number): Generator<T, void> {
  for (let at = start; at < list.length; at++) yield list[at] as T;
}

/** The location of the next record. */
function nextLocation(place: LostRecordLocation, bytes: number): LostRecordLocation {
  const { position, offset, records } = place;
  const next = { position: position + bytes, offset: offset + 1n };
  return { ...place, ...next, records: records === null ? null : records - 1 };
}

/** Corrects a single flipped bit. All correctable files must yield the same record. */
function heal(
  places: readonly LostRecordLocation[],
  bytesOf: FileBytes,
): ReconstructedRecord | null {
  let record: ReconstructedRecord | null = null;
  for (const place of places) {
    const result = healFrame(bytesOf(place.file), place);
    if (result.kind !== 'healed') continue;
    const { frame, flip } = result;
    if (record && Buffer.compare(record.frame, frame) !== 0) return null;
    record ??= { kind: 'healed', frame, file: place.file, flip };
  }
  return record;
}

function splice(
  places: readonly LostRecordLocation[],
  bytesOf: FileBytes,
): ReconstructedRecord | null {
  const bytes = frameBytes(places, bytesOf);
  if (bytes === null || bytes < MIN_FRAME_BYTES || bytes > MAX_SPLICED_BYTES) return null;
  const candidates = places.filter(({ position, end }) => position + bytes <= end);
  const [first] = candidates;
  if (!first) return null;
  const versions = candidates.map(({ file, position }) => ({
    bytes: readBytes(bytesOf(file), position, bytes),
    position,
  }));
  const result = spliceFrame(versions, first.offset);
  if (result.kind !== 'spliced') return null;
  const { frame, blocks } = result;
  return { kind: 'spliced', frame, blocks, files: candidates.map(({ file }) => file) };
}

/** The frame length from the surrounding records, or else the headers; `null` if files disagree. */
function frameBytes(places: readonly LostRecordLocation[], bytesOf: FileBytes): number | null {
  const exactPlaces = places.filter(({ records }) => records === 1);
  const lengths =
    exactPlaces.length > 0 ? exactPlaces.map(({ position, end }) => end - position) : [];
  for (const { file, position, end } of exactPlaces.length > 0 ? [] : places) {
    if (end - position < MIN_FRAME_BYTES) continue;
    const head = readBytes(bytesOf(file), position, FRAME_HEADER_BYTES);
    lengths.push(FRAME_HEADER_BYTES + readU32(head, 2));
  }
  const [first = null] = lengths;
  return lengths.every((length) => length === first) ? first : null;
}
