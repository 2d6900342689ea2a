/*
 * Compares the bytes of a corrupt tail with the records that other sources supply for it.
 * assess/uncovered-tails.ts has the overview.
 */
import { larger } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import { offsetAt } from '../../../format/frame/frame-header.js';
import { followBatches } from '../../../format/healing/corrupt-batches.js';
import type { ChosenSpan } from '../model/choice.js';
import type { Evidence, TailComparison, TailFrames } from '../model/evidence.js';
import { endOf, filesOf } from '../model/outline.js';
import type { Catalogue } from '../frame-runs/catalogue.js';
import { batchBoundaryAfter, type FrameBoundary } from '../frame-runs/corrupt-regions.js';
import type { FileBytes, KnownSource } from '../frame-runs/run-cursor.js';
import { cursorAt, chosenFrames } from '../frame-runs/span-records.js';
import type { Version } from '../frame-runs/span.js';
import { compareWithBatch, compareWithFrame } from './compare-frames.js';

type Spans = readonly ChosenSpan<Version>[];
type Encoding = 'record' | 'batch' | 'compressed';
type Size = number | 'unknown';

/** @param bytesOf must tolerate unreadable regions. */
export function tailComparisons(
  catalogue: Catalogue,
  bytesOf: FileBytes,
): Pick<Evidence<Version>, 'accountsFor' | 'compareTail'> {
  return {
    accountsFor: (source, frames, spans) => accountsFor(catalogue, source, frames, spans, bytesOf),
    compareTail: (source, spans) => compareTail(catalogue, source, spans, bytesOf),
  };
}

/**
 * Whether the chosen records after a tail's recognized frames are large enough to have filled its unidentified bytes.
 * Example: 200 bytes after offset 7 are destroyed on n1. If offsets 8 and 9 of n2 take 200 bytes, n1 had no offset 10.
 */
function accountsFor(
  { files }: Catalogue,
  source: number,
  { end: framesEndOffset, unidentifiedBytes }: TailFrames,
  spans: Spans,
  bytesOf: FileBytes,
): boolean {
  // A file that was overwritten entirely may have had the encoding of any other.
  const lastFile = filesOf(files, source).at(-1);
  const candidates = lastFile?.format ? [lastFile] : files;

  return candidates.some((file) => {
    const encoding = encodingOf(bytesOf(files.indexOf(file)));
    const size = sizeOfRecordsFrom(framesEndOffset, spans, encoding, bytesOf);
    // An unknown size counts as large enough. Otherwise a loss would be reported whenever the encodings differ.
    return size === 'unknown' || size >= unidentifiedBytes;
  });
}

/** Compares the chosen records with the frames in their place in a source's tail. Only the last record can agree. */
function compareTail(
  catalogue: Catalogue,
  source: number,
  spans: Spans,
  bytesOf: FileBytes,
): TailComparison {
  const { files } = catalogue;
  const lastFile = filesOf(files, source).at(-1);
  const lastSpan = spans.at(-1);
  if (!lastFile || lastSpan?.kind !== 'known') return 'unknown';
  // A reconstructed record may come from this very tail.
  if (lastSpan.version.isFilled || lastSpan.version.holders.length === 0) return 'unknown';

  return compareFramesBefore(lastSpan.end, files.indexOf(lastFile), catalogue, spans, bytesOf);
}

/**
 * Compares the corrupt frames of a file that directly precede `endOffset` with the chosen records. If they differ, the
 * frame at `endOffset` continues another history. Returns `unknown` if the record before it is intact.
 */
export function compareFramesBefore(
  endOffset: bigint,
  file: number,
  catalogue: Catalogue,
  spans: Spans,
  bytesOf: FileBytes,
): TailComparison {
  const { files, runs } = catalogue;
  const outline = itemAt(files, file);
  const run = runs.findLast((one) => one.file === file && one.firstOffset < endOffset);
  const offset = run ? endOf(run) : outline.baseOffset;
  if (offset === null || offset > endOffset) return 'unknown';

  const source = bytesOf(file);
  const boundary = outline.format === 'batch' ? batchBoundaryAfter(run, outline, source) : null;
  const position = run ? run.position + run.bytes : 0;
  const result = boundary
    ? compareBatches(boundary, endOffset, spans, bytesOf)
    : compareRecords({ source, position, offset }, endOffset, spans, bytesOf);
  if (run || result !== 'unknown') return result;

  // The corruption can begin in the preceding file.
  const previous = filesOf(files, outline.source).findLast(({ baseOffset }) => baseOffset < offset);
  if (!previous) return 'unknown';
  const earlier = compareFramesBefore(offset, files.indexOf(previous), catalogue, spans, bytesOf);
  return afterNextFrame(earlier, result);
}

/**
 * Adds the comparison of one more frame. A difference stands until a later frame agrees. An agreement says nothing about
 * the next frame, at which the history may diverge.
 */
export function afterNextFrame(earlier: TailComparison, next: TailComparison): TailComparison {
  return next === 'unknown' && earlier === 'differs' ? 'differs' : next;
}

/**
 * Compares the corrupt record frames from `start` up to `endOffset` with the chosen records.
 * The stored lengths may be corrupt. If the frames are of the chosen history, they have the chosen sizes.
 */
function compareRecords(
  start: FrameBoundary,
  endOffset: bigint,
  spans: Spans,
  bytesOf: FileBytes,
): TailComparison {
  const { source } = start;
  let { position, offset } = start;
  let result: TailComparison = 'unknown';
  const framesFrom = chosenFrames(spans, bytesOf);
  for (const frame of framesFrom(offset)) {
    if (offset >= endOffset || position + frame.length > source.size) break;
    // A destroyed region can span millions of records, so most of them get only this test.
    const isComparable = offset + 1n === endOffset || offsetAt(source, position) === offset;
    const next = isComparable ? compareWithFrame(frame, { source, position, offset }) : 'unknown';
    result = afterNextFrame(result, next);
    position += frame.length;
    offset++;
  }
  return offset < endOffset ? afterNextFrame(result, 'unknown') : result;
}

/** Like `compareRecords`, but follows the stored lengths, because another replica may have packed the records differently. */
function compareBatches(
  { source, ...start }: FrameBoundary,
  endOffset: bigint,
  spans: Spans,
  bytesOf: FileBytes,
): TailComparison {
  const framesFrom = chosenFrames(spans, bytesOf);
  let { position, offset } = start;
  let result: TailComparison = 'unknown';
  for (const batch of followBatches(source, position, offset)) {
    if (offset >= endOffset) break;
    result = afterNextFrame(result, compareWithBatch(framesFrom, { source, position, offset }));
    position += batch.bytes;
    offset += BigInt(batch.records);
  }
  return offset < endOffset ? afterNextFrame(result, 'unknown') : result;
}

function encodingOf(file: KnownSource): Encoding {
  const view = file.batches?.();
  if (!view) return 'record';
  return view.totals.isCompressed ? 'compressed' : 'batch';
}

/** The bytes that the chosen records from `offset` onward would take in a file of this encoding. */
function sizeOfRecordsFrom(
  offset: bigint,
  spans: Spans,
  encoding: Encoding,
  bytesOf: FileBytes,
): Size {
  let totalBytes = 0;
  for (const span of spans) {
    if (span.end <= offset) continue;
    // Neither a missing record nor its placeholder shows how large the record was.
    if (span.kind !== 'known' || span.version.isFilled) return 'unknown';
    const size = sizeOfVersionFrom(larger(offset, span.first), span.version, encoding, bytesOf);
    if (size === 'unknown') return 'unknown';
    totalBytes += size;
  }
  return totalBytes;
}

function sizeOfVersionFrom(
  offset: bigint,
  version: Version,
  encoding: Encoding,
  bytesOf: FileBytes,
): Size {
  const [holder] = version.holders;
  const cursor = cursorAt(version, offset, bytesOf);
  if (!holder || !cursor) return sizeOfReconstructed(version, encoding);

  // Positions in a run are measured in record frames, even in a batch file, so this size is the same in every source.
  const recordBytes = holder.position + version.bytes - cursor.position;
  if (encoding === 'record') return recordBytes;

  // The size in batches depends on how they were packed, so only a file of the same encoding gives it.
  const view = cursor.source.batches?.();
  if (!view || encodingOf(cursor.source) !== encoding) return 'unknown';
  return Math.ceil(view.measure(cursor.position, recordBytes).storedBytes);
}

/** The whole frame counts, even if only some of its records were asked for. For a batch file, that is its stored size. */
function sizeOfReconstructed({ made, bytes: recordBytes }: Version, encoding: Encoding): number {
  if (encoding === 'record' || !made || made.kind === 'filled') return recordBytes;
  return made.frame.length;
}
