import type { Steps } from '../../basics/steps.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { readU32 } from '../../format/frame/frame-header.js';
import { healFrame } from '../../format/healing/heal-bits.js';
import { spliceFrame } from '../../format/healing/splice.js';
import { readBytes } from '../../format/scan/byte-source.js';
import type { Catalogue } from './catalogue.js';
import type { ChosenSpan } from '../judge/choice.js';
import type { LostPlace } from './lost-places.js';
import { LostPlaces } from './lost-places.js';
import type { MadeRecord, Remaking } from './made-record.js';
import type { FileBytes } from './run-cursor.js';
import type { Version } from './span.js';

/** So many records of a segment are made, at most: their bytes are held in memory. */
const MADE_AT_MOST = 10_000;
/** Larger records are not spliced. */
const SPLICED_BYTES = 1024 * 1024;

/**
 * Tries to make the records that are whole nowhere; what cannot be made stays missing. Yields after each record that
 * was tried.
 *
 * @param bytesOf gives the bytes of a file also where some of them cannot be read.
 */
export function* remakeLost(
  spans: readonly ChosenSpan<Version>[],
  catalogue: Catalogue,
  remaking: Remaking,
  bytesOf: FileBytes,
): Steps<ChosenSpan<Version>[]> {
  const places = new LostPlaces(catalogue);
  const done: ChosenSpan<Version>[] = [];
  let left = MADE_AT_MOST;
  for (const [at, span] of spans.entries()) {
    if (span.kind !== 'missing') {
      done.push(span);
      continue;
    }
    let offset = span.first;
    let found = places.of(offset, span.end, done, from(spans, at + 1));
    for (; offset < span.end && left > 0; offset++, left--) {
      yield 0;
      const made =
        (remaking.healBits ? heal(found, bytesOf) : null) ??
        (remaking.splice ? splice(found, bytesOf) : null);
      if (!made) break;
      const bytes = made.frame.length;
      const version = { bytes, holders: [], made };
      done.push({ kind: 'known', first: offset, end: offset + 1n, version });
      found = found.map((place) => behind(place, bytes));
    }
    if (offset < span.end) done.push({ ...span, first: offset });
  }
  return done;
}

function* from<T>(list: readonly T[], start: number): Generator<T, void> {
  for (let at = start; at < list.length; at++) yield list[at] as T;
}

/** The place of the record that follows. */
function behind(place: LostPlace, bytes: number): LostPlace {
  const { position, offset, records } = place;
  const next = { position: position + bytes, offset: offset + 1n };
  return { ...place, ...next, records: records === null ? null : records - 1 };
}

/** Every file that can be healed has to give the same record. */
function heal(places: readonly LostPlace[], bytesOf: FileBytes): MadeRecord | null {
  let made: MadeRecord | null = null;
  for (const place of places) {
    const answer = healFrame(bytesOf(place.file), place);
    if (answer.kind !== 'healed') continue;
    const { frame, flip } = answer;
    if (made && Buffer.compare(made.frame, frame) !== 0) return null;
    made ??= { kind: 'healed', frame, file: place.file, flip };
  }
  return made;
}

function splice(places: readonly LostPlace[], bytesOf: FileBytes): MadeRecord | null {
  const bytes = frameBytes(places, bytesOf);
  if (bytes === null || bytes < MIN_FRAME_BYTES || bytes > SPLICED_BYTES) return null;
  const fitting = places.filter(({ position, end }) => position + bytes <= end);
  const [first] = fitting;
  if (!first) return null;
  const versions = fitting.map(({ file, position }) => ({
    bytes: readBytes(bytesOf(file), position, bytes),
    position,
  }));
  const answer = spliceFrame(versions, first.offset);
  if (answer.kind !== 'spliced') return null;
  const { frame, blocks } = answer;
  return { kind: 'spliced', frame, blocks, files: fitting.map(({ file }) => file) };
}

/** The length that the places give the record, or all that its versions claim; `null` if they do not agree. */
function frameBytes(places: readonly LostPlace[], bytesOf: FileBytes): number | null {
  const exact = places.filter(({ records }) => records === 1);
  const lengths = exact.length > 0 ? exact.map(({ position, end }) => end - position) : [];
  for (const { file, position, end } of exact.length > 0 ? [] : places) {
    if (end - position < MIN_FRAME_BYTES) continue;
    const head = readBytes(bytesOf(file), position, FRAME_HEADER_BYTES);
    lengths.push(FRAME_HEADER_BYTES + readU32(head, 2));
  }
  const [first = null] = lengths;
  return lengths.every((length) => length === first) ? first : null;
}
