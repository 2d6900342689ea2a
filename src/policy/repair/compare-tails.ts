/*
 * Compares the bytes of a corrupt tail with the records that other sources supply for it.
 * assess/uncovered-tails.ts has the overview.
 */
import { larger } from '../../basics/bigints.js';
import { framesOfBatch } from '../../format/batch/pack.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { followBatches } from '../../format/healing/corrupt-batches.js';
import { healFrame } from '../../format/healing/heal-bits.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import type { ChosenSpan } from '../model/choice.js';
import type { Evidence, TailComparison, TailFrames } from '../model/evidence.js';
import { endOf, filesOf } from '../model/outline.js';
import type { Catalogue } from '../runs/catalogue.js';
import { batchBoundaryAfter, type FrameBoundary } from '../runs/corrupt-regions.js';
import type { FileBytes, KnownSource } from '../runs/run-cursor.js';
import { cursorAt } from '../runs/span-records.js';
import type { Version } from '../runs/span.js';

/** The checksum is the last field of a record frame's header. */
const CHECKSUM_POSITION = FRAME_HEADER_BYTES - 4;

type Spans = readonly ChosenSpan<Version>[];
type Encoding = 'record' | 'batch' | 'compressed';
type Size = number | 'unknown';

interface ChosenRecord {
  readonly offset: bigint;
  /** A record frame, even if the record is stored in a batch. */
  readonly frame: Uint8Array;
}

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

/** Compares the last chosen record with the bytes at its expected position in a source's tail. */
function compareTail(
  { files, runs }: Catalogue,
  source: number,
  spans: Spans,
  bytesOf: FileBytes,
): TailComparison {
  const lastFile = filesOf(files, source).at(-1);
  if (!lastFile) return 'unknown';
  const chosen = readLastChosenRecord(spans, bytesOf);
  if (!chosen) return 'unknown';

  const lastRun = runs.findLast((run) => files[run.file] === lastFile);
  const fileBytes = bytesOf(files.indexOf(lastFile));
  const boundary =
    lastFile.format === 'batch' ? batchBoundaryAfter(lastRun, lastFile, fileBytes) : null;
  if (boundary) return compareWithBatch(chosen, boundary);

  const tailPosition = lastRun ? lastRun.position + lastRun.bytes : 0;
  const tailOffset = lastRun ? endOf(lastRun) : lastFile.baseOffset;
  if (tailOffset > chosen.offset) return 'unknown';

  // The lengths in the tail may be corrupt. If it is of the chosen history, its records have the chosen sizes.
  const size = sizeOfRecordsFrom(tailOffset, spans, 'record', bytesOf);
  if (size === 'unknown') return 'unknown';
  const endPosition = tailPosition + size;
  if (endPosition > fileBytes.size) return 'unknown';
  return compareWithFrame(chosen, fileBytes, endPosition - chosen.frame.length);
}

/** Returns `null` unless a source has the record intact. A placeholder or a reconstructed record is not compared. */
function readLastChosenRecord(spans: Spans, bytesOf: FileBytes): ChosenRecord | null {
  const lastSpan = spans.at(-1);
  if (lastSpan?.kind !== 'known' || lastSpan.version.isFilled) return null;
  const offset = lastSpan.end - 1n;
  const cursor = cursorAt(lastSpan.version, offset, bytesOf);
  if (!cursor) return null;
  return { offset, frame: readBytes(cursor.source, cursor.position, cursor.frameBytes()) };
}

function compareWithFrame(
  { offset, frame }: ChosenRecord,
  file: ByteSource,
  position: number,
): TailComparison {
  const corrupt = readBytes(file, position, frame.length);
  const isSame = (from: number, to: number): boolean =>
    Buffer.compare(corrupt.subarray(from, to), frame.subarray(from, to)) === 0;

  // Either the checksum or the payload may be the corrupt part, so one of them is enough.
  if (isSame(CHECKSUM_POSITION, FRAME_HEADER_BYTES)) return 'agrees';
  if (isSame(FRAME_HEADER_BYTES, frame.length)) return 'agrees';

  // Both can be corrupt too. One flipped bit cannot change both, so a frame that can be reconstructed is another record.
  const healing = healFrame(file, { position, end: file.size, offset, records: null });
  return healing.kind === 'healed' ? 'differs' : 'unknown';
}

/** A batch has no checksum for each record, so it is compared only if it can be reconstructed. */
function compareWithBatch(chosen: ChosenRecord, tailStart: FrameBoundary): TailComparison {
  if (tailStart.offset > chosen.offset) return 'unknown';

  for (const batch of followBatches(tailStart.source, tailStart.position, tailStart.offset)) {
    const endOffset = batch.offset + BigInt(batch.records);
    if (endOffset <= chosen.offset) continue;
    if (!batch.healed) return 'unknown';
    const frame = framesOfBatch(batch.healed.frame, chosen.offset, 1);
    return frame.equals(chosen.frame) ? 'agrees' : 'differs';
  }
  return 'unknown';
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
