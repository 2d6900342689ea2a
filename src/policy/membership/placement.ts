/*
 * Finds the runs of one file whose positions and offsets fit the records around them.
 *
 * Offsets ascend within a file, and the bytes between two frames bound the gap between their
 * offsets. Starting from the valid prefix, runs are tried in the order of their evidence. A run is
 * accepted if it fits between its nearest accepted neighbours, so a weak run never displaces a
 * strong one.
 *
 * A misdirected write leaves an island: a short run with corrupt bytes on both sides. So do two
 * separate corruptions. An island is accepted only if nothing else contradicts its position.
 */
import { differInOneBit } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import { partitionPoint } from '../../basics/search.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { endOf, type FileOutline } from '../model/outline.js';
import type { Run } from '../runs/catalogue.js';
import { examineGap, type Boundary, type GapEvidence } from '../runs/gap-evidence.js';
import { boundaryAfter, claimedStart, endingOf, startOf, type Ending } from '../runs/run-edges.js';
import { MAX_VALUE_BYTES, type Comparison, type Witnesses } from './witnesses.js';

export interface FileContext {
  readonly file: Pick<FileOutline, 'baseOffset' | 'format'>;
  readonly bytes: () => ByteSource;
  /** Where the previous file ends or the segment starts; `null` if unknown. */
  readonly expectedStart: bigint | null;
  /** Where the next file starts or the segment is sealed; `null` if unknown. */
  readonly expectedEnd: bigint | null;
  /** The first offset of the next file, if that file starts with intact records. */
  readonly nextFileStart: bigint | null;
  /** The runs of all files that are verified so far. */
  readonly verified: ReadonlySet<Run>;
  readonly witnesses: Witnesses;
  readonly acceptsIslands: boolean;
}

interface Candidate {
  readonly run: Run;
  readonly comparison: Comparison;
  /** Length fields lead from the start of the file to this run. */
  readonly isConnected: boolean;
  readonly ending: Ending;
}

/** Longer runs are not treated as islands. */
const MAX_ISLAND_BYTES = 64 * 1024;
/** A run after a skip in the offsets must be this many times longer than the skip. */
const SKIP_RATIO = 10;
/** How far the average size of zeroed records may differ from that of the records before them. */
const SIZE_TOLERANCE = 0.1;
const BLOCK_SIZE_TOLERANCE = 0.25;
const MIN_SAMPLE_RECORDS = 4;
const SECTOR_BYTES = 512;
const PAGE_BYTES = 4096;
/** Bytes missing from a file can shrink the two records they touch below the minimum size. */
const SHRUNKEN_RECORDS = 2;

/** Returns the runs that fit, including the valid prefix. `runs` must be in file order. */
export function placeRuns(runs: readonly Run[], context: FileContext): readonly Run[] {
  const { verified, acceptsIslands } = context;
  if (runs.every((run) => verified.has(run))) return runs;
  const start = fileStart(itemAt(runs, 0), context);
  const candidates = describe(runs, start, context);
  const accepted = candidates.filter(({ run }) => verified.has(run));
  const tryAccept = (candidate: Candidate): boolean => {
    const { run, comparison } = candidate;
    const at = partitionPoint(
      accepted.length,
      (n) => itemAt(accepted, n).run.position < run.position,
    );
    const [previous, next] = [accepted[at - 1], accepted[at]];
    const from = previous ? boundaryAfter(previous.run) : start;
    if (!follows(from, candidate, context) || hasCorruptOffset(candidate, context)) return false;
    if (next && !follows(boundaryAfter(run), next, context)) return false;
    // The file agrees with another replica again after this run, so it has not diverged.
    if (comparison === 'different' && next?.comparison === 'same') return false;
    // Bytes between two consecutive offsets mean that the first frame is inside a value.
    if (next?.run.firstOffset === endOf(run) && mayBeEmbedded(candidate, context)) return false;
    if (isIsland(candidate) && (!acceptsIslands || isDisputed(from, candidate, next, context)))
      return false;
    if (from && !next && isStrayBlock(from, previous?.run, candidate, context)) return false;
    accepted.splice(at, 0, candidate);
    return true;
  };
  const ranking = candidates.filter(({ run }) => !verified.has(run)).sort(compareEvidence);
  const rejected = new Set(ranking.filter((candidate) => !tryAccept(candidate)));
  // A run can depend on a weaker neighbour that was accepted after it was tried.
  for (const candidate of candidates) if (rejected.has(candidate)) tryAccept(candidate);
  return accepted.map(({ run }) => run);
}

/** The file's name gives its first offset, unless its first frame continues the previous file. */
function fileStart(first: Run, context: FileContext): Boundary | null {
  const { baseOffset, format } = context.file;
  if (gapBytes(0, first, context) === 0 && first.firstOffset === context.expectedStart)
    return startOf(first);
  if (baseOffset !== null) return { position: 0, offset: baseOffset };
  // Without a name, the first header gives the offset, provided that it leads to the run.
  const claimed = format === 'batch' ? null : claimedStart(context.bytes());
  return claimed && gapBefore(claimed, first, context) === 'connected' ? claimed : null;
}

function describe(runs: readonly Run[], start: Boundary | null, context: FileContext): Candidate[] {
  const source = context.bytes();
  let frontier = start;
  return runs.map((run, at) => {
    const isConnected =
      run.chain || (frontier !== null && gapBefore(frontier, run, context) === 'connected');
    frontier = isConnected ? boundaryAfter(run) : null;
    return {
      run,
      isConnected,
      comparison: run.chain ? 'same' : context.witnesses.compare(run),
      ending: endingOf(source, run, runs[at + 1]),
    };
  });
}

/** Orders the strongest evidence first. */
function compareEvidence(a: Candidate, b: Candidate): number {
  // Islands keep their file order, so that each is measured from its nearest predecessor.
  const weight = (one: Candidate): number =>
    isIsland(one) ? Math.min(one.run.records, 2) : one.run.bytes;
  return (
    Number(b.comparison === 'same') - Number(a.comparison === 'same') ||
    Number(b.isConnected) - Number(a.isConnected) ||
    weight(b) - weight(a)
  );
}

/** Whether the run ends the file's data. A lone frame before zeros could be part of a value. */
function endsData({ run, ending }: Candidate): boolean {
  return ending === 'eof' || (ending === 'blank' && run.records > 1);
}

function isIsland(candidate: Candidate): boolean {
  const { run, comparison, isConnected } = candidate;
  const isShort = (run.stored?.bytes ?? run.bytes) <= MAX_ISLAND_BYTES;
  return isShort && comparison !== 'same' && !isConnected && !endsData(candidate);
}

function gapBefore(from: Boundary, run: Run, { bytes }: FileContext): GapEvidence {
  return run.storedGap ?? examineGap(bytes(), 'record', from, startOf(run));
}

/** Whether another copy, or the corrupt bytes around an island, contradict its position. */
function isDisputed(
  from: Boundary | null,
  { run, comparison }: Candidate,
  next: Candidate | undefined,
  context: FileContext,
): boolean {
  const evidenceOf = (start: Boundary, end: Run): GapEvidence => {
    const evidence = gapBefore(start, end, context);
    if (evidence === 'connected' || context.file.format === 'batch') return evidence;
    const bytes = context.witnesses.sizeBetween(start.offset, end.firstOffset);
    if (bytes === null || bytes === 0) return evidence;
    return start.position + bytes === end.position ? 'connected' : 'contradicted';
  };
  const sides = [from && evidenceOf(from, run), next && evidenceOf(boundaryAfter(run), next.run)];
  if (sides.includes('connected')) return false;
  if (comparison === 'different') return true;
  if (belongsInLaterFile(run, context)) return true;
  // With no boundary before it, nothing shows that the island is not part of a value.
  if (from === null && context.file.format !== 'batch') return true;
  return endOf(run) !== context.expectedEnd && sides.includes('contradicted');
}

/** Whether the last run of a file was written into preallocated space, after the end of the log. */
function isStrayBlock(
  from: Boundary,
  previous: Run | undefined,
  candidate: Candidate,
  context: FileContext,
): boolean {
  const { run, comparison, isConnected, ending } = candidate;
  const { witnesses, expectedEnd, file } = context;
  const records = Number(run.firstOffset - from.offset);
  const bytes = run.position - from.position;
  if (comparison === 'same' || isConnected || records === 0 || endOf(run) === expectedEnd)
    return false;
  const gap = gapBefore(from, run, context);
  if (gap === 'connected') return false;
  if (belongsInLaterFile(run, context)) return true;
  if (witnesses.sizeBetween(from.offset, run.firstOffset) === bytes) return false;
  // The gap cannot hold the skipped offsets, and too many are skipped to blame a shortened file.
  const isCrowded = gap === 'contradicted' && records > SHRUNKEN_RECORDS && file.format !== 'batch';
  if (isCrowded && run.bytes <= MAX_ISLAND_BYTES) return true;
  if (file.format === 'batch' && isIsland(candidate))
    return !hasEvenDensity(previous, records, run);
  const isBlock = isIsland(candidate) && ending === 'next_record';
  const startsBlank = gap === 'unwritten' || gap === 'blank';
  const sizeError = (sample: Run): number => Math.abs(bytes / records / meanSize(sample) - 1);
  // A block with records of another size is foreign, unless the gap could be a corrupt sector.
  const isMismatch = records > SHRUNKEN_RECORDS && sizeError(run) > BLOCK_SIZE_TOLERANCE;
  if (isBlock && isMismatch && (gap === 'unwritten' || bytes < SECTOR_BYTES)) return true;
  // Equally sized records predict the size of the gap, unless the earlier records vouch for them.
  const isUnlike = !previous || Math.abs(meanSize(previous) / meanSize(run) - 1) > SIZE_TOLERANCE;
  if (isBlock && isUnlike && sizeError(run) > SIZE_TOLERANCE && isUniform(run, witnesses))
    return true;
  if (!startsBlank) return false;
  // Zeroed records are unlikely to start exactly where the other copies end.
  const othersEndHere = witnesses.othersEndAt(from.offset, run.file);
  if (othersEndHere && bytes > 2 * PAGE_BYTES) return true;
  if (sizeError(previous ?? run) <= (records === 1 ? 1 : SIZE_TOLERANCE)) return false;
  return (
    (othersEndHere && bytes > SECTOR_BYTES) ||
    (bytes > MAX_ISLAND_BYTES && bytes > run.bytes) ||
    (isBlock && gap === 'unwritten')
  );
}

/**
 * No checksum covers the offset of a batch. It is probably corrupt if another copy has different
 * records there, or if flipping one of its bits would make the batch end where the file should.
 */
function hasCorruptOffset(
  { run, comparison, isConnected }: Candidate,
  { expectedEnd }: FileContext,
): boolean {
  if (run.isLoneBatch !== true || isConnected || comparison === 'same') return false;
  const finalOffset = expectedEnd === null ? null : expectedEnd - BigInt(run.records);
  return (
    comparison === 'different' ||
    (finalOffset !== null && differInOneBit(run.firstOffset, finalOffset))
  );
}

function belongsInLaterFile({ firstOffset }: Run, { nextFileStart }: FileContext): boolean {
  return nextFileStart !== null && firstOffset >= nextFileStart;
}

function meanSize({ bytes, records }: Run): number {
  return bytes / records;
}

/** Whether a run of batches, the gap before it and the previous run have similar sizes per record. */
function hasEvenDensity(previous: Run | undefined, gapRecords: number, run: Run): boolean {
  if (!run.stored || Math.min(run.records, (previous ?? run).records) < MIN_SAMPLE_RECORDS)
    return false;
  const before = previous?.stored;
  const gap = run.stored.position - (before ? before.position + before.bytes : 0);
  const sizes = [gap / gapRecords, ...(before ? [before.bytes / previous.records] : [])];
  const ownSize = run.stored.bytes / run.records;
  return sizes.every((size) => Math.abs(size / ownSize - 1) <= BLOCK_SIZE_TOLERANCE);
}

/** Whether a run has enough records, all of similar size, to predict the size of others. */
function isUniform(run: Run, witnesses: Witnesses): boolean {
  if (run.records < MIN_SAMPLE_RECORDS) return false;
  for (let offset = run.firstOffset; offset < endOf(run); offset++) {
    const bytes = witnesses.sizeOf(run, offset, offset + 1n);
    if (Math.abs(bytes / meanSize(run) - 1) > SIZE_TOLERANCE) return false;
  }
  return true;
}

/** Frames inside the values of a batch are never exposed as runs. */
function mayBeEmbedded(candidate: Candidate, { file }: FileContext): boolean {
  const { run, ending, comparison, isConnected } = candidate;
  const isProven = isConnected || comparison === 'same' || file.format === 'batch';
  return !isProven && run.records === 1 && ending !== 'eof' && ending !== 'next_record';
}

/** The record view of a batch file marks a break in the offsets with one minimal frame of filler. */
function gapBytes(from: number, { position }: Run, { file }: FileContext): number {
  return file.format === 'batch' && position - from === MIN_FRAME_BYTES ? 0 : position - from;
}

/** Whether a run can be the next intact run after a boundary; `null` if no boundary is known. */
function follows(from: Boundary | null, candidate: Candidate, context: FileContext): boolean {
  const { run, ending, comparison } = candidate;
  const isLoneFrame = mayBeEmbedded(candidate, context);
  if (from === null) return !isLoneFrame;
  const records = Number(run.firstOffset - from.offset);
  const bytes = gapBytes(from.position, run, context);
  if (records < 0 || (isLoneFrame && bytes > 0 && ending === 'value')) return false;
  const isLarge = run.bytes > MAX_VALUE_BYTES;
  const isAnchored = isLarge || comparison === 'same' || endsData(candidate);
  if (records === 0) {
    // The run has the offset that was due before the gap, as a frame inside that record would.
    if (bytes === 0 || isLarge || comparison === 'same' || ending === 'eof') return true;
    return isAnchored && gapBefore(from, run, context) === 'blank';
  }
  if (records * MIN_FRAME_BYTES <= bytes) return true;
  // The gap is too small for its offsets. Either bytes are missing, or the run is foreign.
  if (comparison === 'different') return false;
  if (endsData(candidate) && endOf(run) === context.expectedEnd) return true;
  // The first frame of the file contradicts the file's name.
  if (from.position === 0 && bytes === 0) return false;
  // A salvaged file skips offsets without leaving a gap.
  if ((isLarge || (bytes === 0 && isAnchored)) && records * SKIP_RATIO <= run.records) return true;
  return !isLoneFrame && records <= SHRUNKEN_RECORDS;
}
