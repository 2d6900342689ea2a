import { compareBigints, smaller } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt } from '../../../basics/lists.js';
import { readBatchHead } from '../../../format/batch/batch-head.js';
import { plausibleHead } from '../../../format/healing/corrupt-batches.js';
import { healBatch, healBatchOffset } from '../../../format/healing/heal-batch.js';
import { spliceBatches } from '../../../format/healing/splice-batch.js';
import { memorySource } from '../../../format/scan/byte-source.js';
import type { ChosenSpan, SpanBounds } from '../model/choice.js';
import type { ReconstructedRecord, ReconstructionOptions } from '../model/reconstructed-record.js';
import type { Catalogue, CatalogueFile } from '../frame-runs/catalogue.js';
import { batchBoundaryAfter, type FrameBoundary } from '../frame-runs/corrupt-regions.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import { isRejectedIn } from '../model/outline.js';
import type { TailComparison } from '../model/evidence.js';
import { chosenFrames } from '../frame-runs/span-records.js';
import type { Version } from '../frame-runs/span.js';
import { compareWithBatch, compareWithStoredBatch } from './compare-frames.js';
import { afterNextFrame, compareFramesBefore } from './compare-tails.js';
import { reconstructUncontested, type Voters } from './contested-frames.js';

/** Limits per segment. Reconstructed batches are kept in memory. */
const MAX_BATCHES = 10_000;
const MAX_TOTAL_BYTES = 256 * 1024 * 1024;

export interface ReconstructedBatch extends SpanBounds {
  readonly made: ReconstructedRecord;
}

/** The next batch in a corrupt region of one file. */
interface Cursor extends FrameBoundary {
  readonly file: number;
  /** The search stops at this offset, where the last missing span in the region ends. */
  readonly limit: bigint;
  /** The preceding batch, if it was reconstructed. */
  readonly previous?: ReconstructedRecord | undefined;
  /** How the corrupt batches so far compare with the chosen records. */
  readonly history: TailComparison;
}

/**
 * Heals or splices the stored batches that may contain missing records. Advances through all files
 * in offset order, so that the copies of one batch are examined together.
 *
 * @param spans the chosen records. A batch that follows one of another history is not used.
 * @returns the batches, ascending by first offset. They can overlap.
 */
export function* reconstructStoredBatches(
  missing: readonly SpanBounds[],
  spans: readonly ChosenSpan<Version>[],
  voters: Voters,
  options: ReconstructionOptions,
  bytesOf: FileBytes,
): Interruptible<ReconstructedBatch[]> {
  const waiting = regionsWith(missing, spans, voters.outline, bytesOf);
  const framesFrom = chosenFrames(spans, bytesOf);
  const batches: ReconstructedBatch[] = [];
  let cursors: Cursor[] = [];
  let totalBytes = 0;
  while (batches.length < MAX_BATCHES && totalBytes < MAX_TOTAL_BYTES) {
    const offsets = [...cursors, ...waiting.slice(-1)].map((cursor) => cursor.offset);
    if (offsets.length === 0) break;
    yield 0;
    const offset = offsets.reduce(smaller);
    while (waiting.at(-1)?.offset === offset) cursors.push(...waiting.splice(-1));
    const group = cursors
      .filter((cursor) => cursor.offset === offset)
      .map((cursor) => ({
        ...cursor,
        history: afterNextFrame(cursor.history, compareWithBatch(framesFrom, cursor)),
      }));
    const { results, losers } = reconstructUncontested(
      {
        places: group.filter(({ history }) => history !== 'differs'),
        reconstruct: (suppliers) => reconstructAt(suppliers, offset, options),
        compare: ({ frame }, cursor) => compareWithStoredBatch(frame, cursor),
      },
      voters,
    );
    for (const made of new Set(results.values())) {
      const records = readBatchHead(memorySource(made.frame), 0)?.records;
      if (records === undefined) continue;
      batches.push({ first: offset, end: offset + BigInt(records), made });
      totalBytes += made.frame.length;
    }
    cursors = [
      ...cursors.filter((cursor) => cursor.offset !== offset),
      ...group
        .filter((cursor) => !losers.has(cursor))
        .flatMap((cursor) => advance(cursor, results.get(cursor)) ?? []),
    ];
  }
  return batches;
}

/** The starts of the corrupt regions that overlap a missing span, descending by offset. */
function regionsWith(
  missing: readonly SpanBounds[],
  spans: readonly ChosenSpan<Version>[],
  catalogue: Catalogue,
  bytesOf: FileBytes,
): Cursor[] {
  const { files, runs, sources } = catalogue;
  const runsByFile = Map.groupBy(runs, ({ file }) => file);
  const regions = files.flatMap((outline, file) => {
    if (outline.format === 'record') return [];
    const owner = itemAt(sources, outline.source);
    const ownRuns = runsByFile.get(file) ?? [];
    return [undefined, ...ownRuns].flatMap((run, at) => {
      const boundary = batchBoundaryAfter(run, outline, bytesOf(file));
      if (!boundary) return [];
      const start = { ...boundary, ...resumeAfter(boundary.offset, outline) };
      const next = ownRuns[at]?.firstOffset;
      const last = missing.findLast(
        ({ first, end }) =>
          (next === undefined || first < next) && !isRejectedIn(owner, first, end),
      );
      if (!last || start.offset >= last.end) return [];
      const history = run
        ? 'unknown'
        : compareFramesBefore(start.offset, file, catalogue, spans, bytesOf);
      return { ...start, file, limit: last.end, history };
    });
  });
  return regions.sort((a, b) => compareBigints(b.offset, a.offset));
}

/** If a declared hole starts at the offset, the place after that hole. */
function resumeAfter(offset: bigint, { holes = [], resumes = [] }: CatalogueFile) {
  return resumes[holes.findIndex(({ from }) => from === offset)];
}

/** Returns the batch of each cursor that has one. Equal frames share one result. */
function reconstructAt(
  group: readonly Cursor[],
  offset: bigint,
  { healBits, splice }: ReconstructionOptions,
): Map<Cursor, ReconstructedRecord> {
  const results = new Map<Cursor, ReconstructedRecord>();
  const add = (cursor: Cursor, made: ReconstructedRecord): void => {
    const twin = [...results.values()].find(({ frame }) => Buffer.compare(frame, made.frame) === 0);
    results.set(cursor, twin ?? made);
  };
  const corrupt: Cursor[] = [];
  const healedCursors: [Cursor, ReconstructedRecord][] = [];
  for (const cursor of group) {
    const { source, position, file, previous } = cursor;
    const healed = healBatch(source, position, offset);
    if (!healed || healed.flip) corrupt.push(cursor);
    if (!healed) continue;
    const { frame, flip } = healed;
    if (flip && healBits)
      healedCursors.push([cursor, { kind: 'healed', frame, file, flip, isBatch: true }]);
    // The scan skipped this intact batch because its offset was unconfirmed. The preceding
    // reconstructed batch confirms the offset.
    if (!flip && previous) add(cursor, { ...previous, frame });
  }
  if (healBits) healedCursors.push(...healOffsets(corrupt, offset));
  for (const [cursor, made] of healedCursors) add(cursor, made);
  const outcomes = new Set(corrupt.map((cursor) => results.get(cursor)));
  // Copies that heal to different frames may include a wrong correction.
  if (!splice || (outcomes.size <= 1 && !outcomes.has(undefined))) return results;
  for (const { frame, places, blocks } of spliceBatches(corrupt, offset)) {
    const files = places.map(({ file }) => file);
    // Splicing makes far fewer guesses than bit correction, so its result takes precedence.
    for (const cursor of places) {
      const healed = results.get(cursor);
      if (healed && Buffer.compare(healed.frame, frame) !== 0) results.delete(cursor);
    }
    for (const cursor of places)
      add(cursor, { kind: 'spliced', frame, files, blocks, isBatch: true });
  }
  return results;
}

/**
 * Corrects base offsets. The corrected batch must end exactly where the missing records end, or
 * another file must have the same batch with a different bit flipped.
 */
function healOffsets(cursors: readonly Cursor[], offset: bigint): [Cursor, ReconstructedRecord][] {
  const candidates = cursors.flatMap((cursor) => {
    const healed = healBatchOffset(cursor.source, cursor.position, offset);
    return healed ? { cursor, ...healed } : [];
  });
  return candidates.flatMap(({ cursor, frame, head, flip, storedOffset }) => {
    const isConfirmed =
      offset + BigInt(head.records) === cursor.limit ||
      candidates.some((other) => other.frame.equals(frame) && other.storedOffset !== storedOffset);
    const made = { kind: 'healed', frame, file: cursor.file, flip, isBatch: true } as const;
    return isConfirmed ? [[cursor, { ...made, storedOffset }]] : [];
  });
}

/** Moves past a batch. The next batch's stored offset must confirm an unverified record count. */
function advance(cursor: Cursor, made: ReconstructedRecord | undefined): Cursor | null {
  const head = made
    ? readBatchHead(memorySource(made.frame), 0)
    : plausibleHead(cursor.source, cursor.position);
  if (!head) return null;
  const offset = cursor.offset + BigInt(head.records);
  const position = cursor.position + head.bytes;
  return offset < cursor.limit ? { ...cursor, position, offset, previous: made } : null;
}
