import { itemAt, sumOf } from '../../../basics/lists.js';
import { TolerantSource } from '../../../format/scan/tolerant-source.js';
import { containsOffset, edgesOf } from '../../../basics/offset-ranges.js';
import { selectRuns, type Evidence, type TailComparison } from '../model/evidence.js';
import { endOf, runContains, ownerOf, sourceOf } from '../model/outline.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import { bytesWrittenAfter, type Catalogue, type Run } from '../frame-runs/catalogue.js';
import {
  insertPlaceholders,
  paddingSpan,
  replacesPlaceholders,
  dropSupersededPlaceholders,
} from './insert-placeholders.js';
import { measureTail } from '../frame-runs/corrupt-regions.js';
import { reconstructBatches } from './reconstruct-batches.js';
import {
  RunCursor,
  firstTimestampOf,
  type FileBytes,
  type KnownSource,
} from '../frame-runs/run-cursor.js';
import type { Version } from '../frame-runs/span.js';
import { findVersions } from '../frame-runs/versions.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import { offsetAt, readU32, startsWithMagic } from '../../../format/frame/frame-header.js';
import { healFrame } from '../../../format/healing/heal-bits.js';
import { spliceFrame } from '../../../format/healing/splice.js';
import { readBytes } from '../../../format/scan/byte-source.js';
import type { ChosenSpan, SpanBounds } from '../model/choice.js';
import { LostRecordLocator, type LostRecordLocation } from './lost-record-locator.js';
import type { ReconstructedRecord, ReconstructionOptions } from '../model/reconstructed-record.js';
import { compareWithFrame } from './compare-frames.js';
import { reconstructUncontested, type Contest, type Voters } from './contested-frames.js';
import { compareFramesBefore, tailComparisons } from './compare-tails.js';
import { checkManifests } from './check-manifests.js';
import { disprovenRuns } from '../proof/placement.js';
import { larger, MAX_U64, smaller } from '../../../basics/bigints.js';

/** A corrupt tail can contain any number of records. The reconstruction has its own limits. */
const MAX_TAIL_RECORDS = 2n ** 40n;

export interface ByteEvidence extends Evidence<Version> {
  readonly outline: Catalogue;
  readonly bytesOf: FileBytes;
}

/** Implements `Evidence` by reading the log files. */
export function byteEvidence(
  catalogue: Catalogue,
  bytesOf: FileBytes,
  question: Pick<AssessmentRequest, 'seal' | 'activeFrom' | 'prefer' | 'openedAt'>,
): ByteEvidence {
  const { seal, prefer } = question;
  const damagedBytesOf = toleratingReadErrors(bytesOf);
  const { files, runs } = catalogue;
  const runsOf = (source: number) => runs.filter((run) => sourceOf(catalogue, run) === source);
  return {
    outline: catalogue,
    bytesOf,

    *versions(start, end, cuts) {
      const fillEdges = files.flatMap(({ filled }) => filled.flatMap(edgesOf));
      const spans = yield* findVersions(runs, start, end, [...cuts, ...fillEdges], bytesOf);
      return dropSupersededPlaceholders(spans, catalogue, bytesOf);
    },

    withRuns: (selection) => byteEvidence(selectRuns(catalogue, selection), bytesOf, question),

    disprovenRuns: (proven) =>
      disprovenRuns(catalogue, proven, damagedBytesOf, seal?.startOffset ?? question.activeFrom),

    checkManifests: (spans) => checkManifests(spans, catalogue, bytesOf),

    sizeOf(spans) {
      const bytes = sumOf(spans, ({ version }) => version.bytes);
      return { least: bytes, most: bytes };
    },

    firstTimestamp: (source) => firstTimestampOf(runsOf(source)[0], files, bytesOf),

    lastNewerOffset: (source, time, within) => lastNewerIn(runsOf(source), time, bytesOf, within),

    hasPlaceholder: (source, offset) =>
      files.some((file) => file.source === source && containsOffset(file.filled, offset)),

    corruptTail(file) {
      const ownRuns = runs.filter((run) => run.file === file);
      const bytes = bytesWrittenAfter(ownRuns, damagedBytesOf(file));
      if (bytes === 0) return null;
      const rejected = catalogue.unverified?.filter((run) => run.file === file);
      const extent = measureTail(ownRuns, itemAt(files, file), damagedBytesOf(file), rejected);
      return { bytes, ...extent };
    },

    ...tailComparisons(catalogue, damagedBytesOf),

    // Takes records from the preferred source only, until their sizes cover the corrupt bytes.
    coverCorruptTail(from, { bytes, end: tailEnd }) {
      const offers = runs.filter((run) => ownerOf(catalogue, run).name === prefer);
      let end = from;
      for (let run; bytes !== null && (run = offers.find((one) => runContains(one, end)));) {
        const cursor = new RunCursor(run, bytesOf);
        while (end < endOf(run)) {
          cursor.seekOffset(end++);
          bytes -= cursor.frameBytes();
          if (tailEnd === undefined ? bytes <= 0 : end >= tailEnd) return { end, damage: null };
        }
      }
      return { end, damage: { bytes: bytes !== null && bytes > 0 ? bytes : null, end: tailEnd } };
    },

    pad: (bounds, previous) => paddingSpan(bounds, previous, question.openedAt ?? null, bytesOf),

    *reconstruct(spans, reconstruction, openEnd, owners) {
      const history = { ...catalogue, sources: owners };
      if (reconstruction.healBits || reconstruction.splice) {
        const voters = { outline: history, prefer };
        spans = yield* reconstructSpans(spans, voters, reconstruction, openEnd, damagedBytesOf);
      }
      return reconstruction.fillLost === true || replacesPlaceholders(spans, catalogue)
        ? insertPlaceholders(spans, {
            catalogue: history,
            byteSize: seal && seal.byteSize,
            bytesOf,
          })
        : spans;
    },
  };
}

/** @param openEnd where a corrupt tail begins, which may contain more records; `null` if there is none. */
function* reconstructSpans(
  spans: readonly ChosenSpan<Version>[],
  voters: Voters,
  reconstruction: ReconstructionOptions,
  openEnd: bigint | null,
  damagedBytesOf: FileBytes,
): Interruptible<readonly ChosenSpan<Version>[]> {
  const tailSpan =
    openEnd === null
      ? null
      : ({ kind: 'missing', first: openEnd, end: openEnd + MAX_TAIL_RECORDS } as const);
  if (tailSpan) spans = [...spans, tailSpan];
  spans = yield* reconstructBatches(spans, voters, reconstruction, damagedBytesOf);
  spans = yield* reconstructMissing(spans, voters, reconstruction, damagedBytesOf);
  // Drop the rest of the speculative span: there is no evidence that those records existed.
  // Records after a gap in the tail are only usable if the gap gets placeholders.
  if (tailSpan) {
    const gap = reconstruction.fillLost
      ? spans.length - 1
      : spans.findIndex(({ kind, first }) => kind === 'missing' && first >= tailSpan.first);
    spans = spans.slice(0, gap);
  }
  return spans;
}

/** Tolerates read errors, so that partly unreadable records can still be examined. */
function toleratingReadErrors(bytesOf: FileBytes): FileBytes {
  const sources = new Map<number, KnownSource>();
  return (file) => {
    const bytes = bytesOf(file);
    // The view of a batch file already tolerates read errors.
    const source =
      sources.get(file) ?? (bytes.batches ? { ...bytes, diff: null } : new TolerantSource(bytes));
    sources.set(file, source);
    return source;
  };
}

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
function* reconstructMissing(
  spans: readonly ChosenSpan<Version>[],
  voters: Voters,
  reconstruction: ReconstructionOptions,
  bytesOf: FileBytes,
): Interruptible<ChosenSpan<Version>[]> {
  const places = new LostRecordLocator(voters.outline);
  const result: ChosenSpan<Version>[] = [];
  let allowance = MAX_RECONSTRUCTED_RECORDS;
  for (const [at, span] of spans.entries()) {
    if (span.kind !== 'missing') {
      result.push(span);
      continue;
    }
    let offset = span.first;
    let candidates = places.of(offset, span.end, result, from(spans, at + 1));
    const followsOtherRecords = historyCheck(span.first, result, voters.outline, bytesOf);
    for (; offset < span.end && allowance > 0; offset++, allowance--) {
      yield 0;
      candidates = candidates.filter((place) => !followsOtherRecords(place));
      const contest = contestOf(candidates, reconstruction, bytesOf);
      const { results, losers } = reconstructUncontested(contest, voters);
      const [record] = results.values();
      if (!record) break;
      const bytes = record.frame.length;
      const version = { bytes, holders: [], made: record };
      result.push({ kind: 'known', first: offset, end: offset + 1n, version });
      candidates = candidates
        .filter((place) => !losers.has(place))
        .map((place) => nextLocation(place, bytes));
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

/** Returns a test of whether the corrupt frames before `first`, in the file of a place, are those of another history. */
function historyCheck(
  first: bigint,
  spans: readonly ChosenSpan<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): (place: LostRecordLocation) => boolean {
  const histories = new Map<number, TailComparison>();
  return ({ file, position, offset }) => {
    // The comparison reads a whole corrupt region. A place without any trace of a header cannot mislead a repair.
    const source = bytesOf(file);
    if (position + MIN_FRAME_BYTES > source.size) return false;
    const hasMagic = startsWithMagic(readBytes(source, position, FRAME_HEADER_BYTES));
    if (!hasMagic && offsetAt(source, position) !== offset) return false;

    if (!histories.has(file))
      histories.set(file, compareFramesBefore(first, file, catalogue, spans, bytesOf));
    return histories.get(file) === 'differs';
  };
}

function contestOf(
  places: readonly LostRecordLocation[],
  methods: ReconstructionOptions,
  bytesOf: FileBytes,
): Contest<LostRecordLocation> {
  return {
    places,
    reconstruct: (suppliers) => reconstructRecord(suppliers, methods, bytesOf),
    compare: ({ frame }, place) =>
      compareWithFrame(frame, { ...place, source: bytesOf(place.file) }),
  };
}

/** Maps each place that the record was made from to the record. */
function reconstructRecord(
  places: readonly LostRecordLocation[],
  methods: ReconstructionOptions,
  bytesOf: FileBytes,
): Map<LostRecordLocation, ReconstructedRecord> {
  const record =
    (methods.healBits ? heal(places, bytesOf) : null) ??
    (methods.splice ? splice(places, bytesOf) : null);
  if (!record) return new Map();
  const files = record.kind === 'healed' ? [record.file] : record.files;
  return new Map(places.filter(({ file }) => files.includes(file)).map((place) => [place, record]));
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

function lastNewerIn(
  runs: readonly Run[],
  time: bigint,
  bytesOf: FileBytes,
  { first, end }: SpanBounds = { first: 0n, end: MAX_U64 },
): bigint | null {
  let last: bigint | null = null;
  for (const run of runs) {
    const cursor = new RunCursor(run, bytesOf);
    const runEnd = smaller(endOf(run), end);
    for (let offset = larger(run.firstOffset, first); offset < runEnd; offset++) {
      cursor.seekOffset(offset);
      if (cursor.timestamp() > time) last = larger(last ?? offset, offset);
    }
  }
  return last;
}
