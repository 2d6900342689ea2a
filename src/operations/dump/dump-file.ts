import { basename, dirname } from 'node:path';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { formatOf, storedPosition, type FrameFormat } from '../../format/frame-format.js';
import { offsetAt } from '../../format/frame/frame-header.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { parseLogName } from '../../format/layout/names.js';
import { sumFrames, type Beyond } from '../../format/scan/find-frames.js';
import { forwardOnly, type Progress } from '../../engine/runtime/progress.js';
import type { Disk } from '../../disk/disk.js';
import { withFileSteps, requireUnchanged, type FileSource } from '../../disk/file-source.js';
import { prefixSource, sliceSource, type ByteSource } from '../../format/scan/byte-source.js';
import {
  readChain,
  recordsOf,
  type ValidFrames,
  type ChainEnd,
} from '../../format/frame/frame-chain.js';
import { createKernel } from '../../format/kernel/create-kernel.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { readStoredRecord, type StoredRecord } from '../../format/frame/stored-record.js';
import { judgeTail, type TailContext } from '../../format/scan/judge-tail.js';
import { integrityVerdict, type IntegrityVerdict } from '../../format/scan/tail.js';
import { extentOf, NOT_SEARCHED, type FileExtent } from '../../policy/segment/findings/logs.js';
import { LAST_RECORD, seekRecord } from '../../engine/reading/seek-record.js';
import type { FileTarget } from '../../engine/copies/file-targets.js';
import { matchesFilter, type RecordFilter } from './record-filter.js';
import { mapPositions } from '../../format/scan/walk.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { badSectorsIn } from '../../engine/runtime/bad-sectors.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { BATCH_FRONT_BYTES, parseBatchHead } from '../../format/batch/batch-head.js';
import { decodeEntries, someEntry, type Entries } from '../../format/batch/entries.js';
import { walkBatches } from '../../format/batch/walk-batches.js';
import { LoadedBytes } from '../../format/scan/loaded-bytes.js';
import { rulesOfCopy } from '../../store/node-release.js';
import { larger } from '../../basics/bigints.js';
import type { VolumeLosses } from '../../engine/cluster/volume-losses.js';
import { declaredHolesOf } from '../../engine/copies/declared-holes.js';
import { locateHoles, type LossInFile } from '../../engine/reading/locate-holes.js';
import type { CrossedHole } from '../../format/sidecar/holes.js';
import type { DeclaredLoss } from '../../policy/segment/findings/declared-loss.js';
import { crossHoles, partsOfFile, type FilePart } from './file-parts.js';
import { requireKnownBatches, newerManifestOf } from '../../engine/reading/newer-files.js';
import { RefusedError, isStorageError, orNull } from '../../errors.js';
import { findManifest } from '../../engine/reading/check-manifest.js';
import { findMissingRecords, sidecarsListMore } from '../../engine/reading/missing-records.js';

export interface DumpOptions {
  /** Skip records below this offset. */
  readonly fromOffset: bigint;
  /** Maximum number of records. Reading stops once the limit is reached. */
  readonly limit: number;
  /** Output the last record first. */
  readonly reverse: boolean;
  /** Skip records that do not match. They do not count towards the limit. */
  readonly filter?: RecordFilter | undefined;
  readonly progress?: Progress | undefined;
}

/** Records of one file in output order. `source` is valid only until the generator resumes. */
export interface DumpedRecords {
  readonly file: Pick<FileTarget, 'path' | 'segment'>;
  readonly source: ByteSource;
  readonly records: Iterable<StoredRecord>;
}

/** Corruption that ends the readable records before the end of the file. */
export interface FileDamage extends IntegrityVerdict {
  readonly path: string;
  /** Valid frames after the corruption that are not shown; `null` if a limit skipped the search. */
  readonly beyond: Beyond | null;
  /** Position after the corruption from which records are shown, as found through the index. */
  readonly shownFrom: number | null;
  /** A seal with lost offsets could explain the corruption, but no metadata was available. */
  readonly mayBeDeclared?: true;
}

/** Read size when a limit is set; small because only a few records are needed. */
const LIMITED_WINDOW_BYTES = 60 * 1024;
/** With a limit, search for valid frames only if the unreadable region is at most this large. */
const SEARCHED_BYTES = 1024 * 1024;

type EndStep = number | { readonly damage: FileDamage } | { readonly extent: FileExtent };

type DumpStep =
  EndStep | DumpedRecords | { readonly lost: DeclaredLoss } | { readonly problem: Problem };

/** A log file that is being dumped. */
interface OpenFile {
  readonly disk: Disk;
  readonly target: FileTarget & TailContext;
  readonly opened: FileSource;
  readonly stored: TolerantSource;
  readonly format: FrameFormat;
  readonly kernel: FrameKernel;
  /** `null` unless the file is sealed and has a readable manifest. */
  readonly manifest: Uint8Array | null;
  readonly losses: VolumeLosses;
}

/**
 * Yields a file's records, the declared holes and any corruption encountered, and the file's extent.
 *
 * @throws StorageError on a read error, or `ECHANGED` if a concurrent write may explain the
 *   corruption.
 */
export function dumpFileSteps(
  disk: Disk,
  target: FileTarget,
  options: DumpOptions,
  losses: VolumeLosses,
): Generator<DumpStep, void> {
  const judged = { ...target, rules: rulesOfCopy(disk, dirname(target.path)) };
  const read = (kernel: FrameKernel): Generator<DumpStep, void> =>
    withFileSteps(disk, target.path, (opened) => {
      const stored = new TolerantSource(opened);
      const format = formatOf(stored);
      const manifest = orNull(() => findManifest(disk, target), isStorageError);
      const file = { disk, target: judged, opened, stored, format, kernel, manifest, losses };
      return dumpOpenFile(file, options);
    });
  return Number.isFinite(options.limit)
    ? read(createKernel(LIMITED_WINDOW_BYTES))
    : withKernel(read);
}

function* dumpOpenFile(file: OpenFile, options: DumpOptions): Generator<DumpStep, void> {
  const { disk, target, stored, format, manifest, losses } = file;
  const declared = declaredHolesOf(disk, target, {
    ...(manifest && { manifest }),
    fileBytes: stored.size,
  });
  const holes = yield* crossHoles(stored, format, target.baseOffset, declared);

  let unreleased: Unreleased | null = null;
  for (const step of dumpParts(file, holes, options)) {
    if (typeof step === 'number' || !('damage' in step) || holes.length > 0) {
      yield step;
      continue;
    }

    // A newer manifest may declare this corruption lost.
    const newer = newerManifestOf(disk, target);
    if (newer) throw new RefusedError(newer.code, newer.message);

    // Only corruption is worth a replay of the Raft state, which may declare it lost.
    const loss = losses.ofFile(target);
    if (typeof loss === 'object') unreleased = yield* findUnreleased(file, step.damage, loss);
    if (unreleased) break;
    yield loss === 'unknown' ? { damage: { ...step.damage, mayBeDeclared: true } } : step;
  }
  if (!unreleased) return;

  // A forward dump has shown the records before the corruption. A reverse dump finds it before it shows any.
  const fromOffset = options.reverse
    ? options.fromOffset
    : larger(options.fromOffset, unreleased.reached.from);
  yield* dumpParts(file, unreleased.holes, { ...options, fromOffset });
}

/** The holes that a seal declares, and no manifest yet. */
interface Unreleased {
  readonly holes: readonly CrossedHole[];
  /** The hole at which the dump has stopped. */
  readonly reached: CrossedHole;
}

/** Returns `null` unless the seal declares this corruption lost. */
function* findUnreleased(
  { target, stored, format }: OpenFile,
  { position, shownFrom }: FileDamage,
  loss: LossInFile,
): Interruptible<Unreleased | null> {
  // A reverse dump that has passed the corruption by the index has already shown later records.
  if (shownFrom !== null) return null;

  const { baseOffset } = target;
  const located = yield* withKernel((kernel) => locateHoles(stored, kernel, baseOffset, loss));
  const holes = yield* crossHoles(stored, format, baseOffset, located);
  const reached = holes.find((hole) => hole.position === position);
  return reached ? { holes, reached } : null;
}

function* dumpParts(
  file: OpenFile,
  holes: readonly CrossedHole[],
  options: DumpOptions,
): Generator<DumpStep, void> {
  const { path, baseOffset } = file.target;
  const parts = partsOfFile({ baseOffset, fileBytes: file.stored.size }, holes, options.fromOffset);
  for (const part of options.reverse ? parts.toReversed() : parts) {
    if ('bound' in part) yield { lost: { path, ...part } };
    else yield* dumpPart(file, part, options);
  }
}

/** Positions are relative to the part, except in a `FileDamage`. */
function* dumpPart(
  open: OpenFile,
  part: FilePart,
  options: DumpOptions,
): Generator<DumpStep, void> {
  const { disk, format, kernel } = open;
  const { limit, reverse, fromOffset, filter } = options;
  const isWholeFile = part.start === 0 && part.isLast;
  const storedFile = isWholeFile ? open.stored : sliceSource(open.stored, part.start, part.end);

  // The index has positions in the whole file.
  const target = {
    ...open.target,
    baseOffset: part.baseOffset,
    indexed: open.target.indexed && part.start === 0,
  };
  const baseOffset = parseLogName(basename(target.path)) === null ? null : part.baseOffset;
  const file = format.view(storedFile, baseOffset);
  let start = seekRecord(disk, target, file, fromOffset);
  const advance = forwardOnly(
    storedFile.size,
    (bytes) => options.progress?.advance(bytes),
    storedPosition(file, start),
  );
  // A file without a base offset may have batches in any order, which rules out seeking.
  if (filter && format.name === 'batch' && baseOffset !== null && start === 0) {
    const skipping = skipBatchesWithoutMatch(storedFile, kernel, baseOffset, filter);
    start = seekRecord(disk, target, file, yield* withPositions(skipping, advance));
  }
  const reach = (position: number): void => advance(storedPosition(file, position));
  /** A reverse dump takes two passes, each of which counts for half of the progress. */
  const reachInPass = (position: number): void => reach(reverse ? position / 2 : position);
  let lastEnd: number | null = null;
  const chain = { source: file, kernel, baseOffset: part.baseOffset };
  const steps = reverse
    ? reverseSteps(chain, start, Math.max(start, seekBack(disk, target, file, limit)))
    : forwardSteps(chain, start);
  for (const step of steps) {
    if (typeof step === 'number') {
      reachInPass(step);
      yield step;
    } else if ('halt' in step) {
      const maxSearchBytes = Number.isFinite(limit) ? SEARCHED_BYTES : Infinity;
      const end =
        file === storedFile ? step : yield* storedEnd(storedFile, file, format, step, target);
      let isCorrupt = false;
      for (const endStep of endSteps(target, storedFile, format, end, maxSearchBytes)) {
        if (typeof endStep === 'number') reachInPass(endStep);
        else if ('damage' in endStep) isCorrupt = true;
        yield* inWholeFile(endStep, open, part);
      }
      if (part.isLast) yield* problemsAtEnd(open, part, isCorrupt ? null : end);
    } else {
      yield { file: target, source: step.source, records: selectRecords(step, options) };
      lastEnd ??= step.until;
      reach(reverse ? Math.floor(file.size * (1 - step.from / lastEnd / 2)) : step.until);
    }
  }
  reach(file.size);
}

/** @param cleanEnd the end of the file's last part; `null` if corruption was reported there. */
function* problemsAtEnd(
  open: OpenFile,
  part: FilePart,
  cleanEnd: ChainEnd | null,
): Generator<DumpStep, void> {
  const { disk, target, stored, losses } = open;

  // The dump of this file ends at a bad sector, so its output is incomplete.
  const badSectors = badSectorsIn(target.path, stored);
  if (badSectors) yield { problem: { ...badSectors, exitCode: 3 } };

  if (badSectors || !cleanEnd || !mayLackRecords(open, part, cleanEnd)) return;
  for (const problem of yield* findMissingRecords(disk, target, losses)) yield { problem };
}

function mayLackRecords(open: OpenFile, part: FilePart, end: ChainEnd): boolean {
  const { disk, target, format, manifest } = open;

  // A backup or an export can have any offsets.
  if (parseLogName(basename(target.path)) === null) return false;
  if (!end.isInSequence) return true;

  const nextOffset = nextAfter(end.lastOffset, part.baseOffset);
  const validBytes = part.start + end.validBytes;
  return sidecarsListMore(disk, target, manifest, { format, nextOffset, validBytes });
}

/**
 * Translates a step at the end of a part to the whole file.
 * @throws StorageError `ECHANGED` if a concurrent write may explain corruption.
 */
function inWholeFile(
  step: EndStep,
  { opened, target }: OpenFile,
  { start, isLast }: FilePart,
): EndStep[] {
  if (typeof step === 'number') return [step];
  if ('extent' in step)
    return isLast ? [{ extent: { ...step.extent, baseOffset: target.baseOffset } }] : [];

  requireUnchanged(opened, `dump a copy of the file. ${BEFORE_A_STOP}`);
  const { position, shownFrom, beyond } = step.damage;
  const shifted = (at: number | null): number | null => (at === null ? null : start + at);
  const damage = {
    ...step.damage,
    position: start + position,
    beyond: beyond && {
      ...beyond,
      firstPosition: shifted(beyond.firstPosition),
      endPosition: shifted(beyond.endPosition),
    },
    shownFrom: shifted(shownFrom),
  };
  return [{ damage }];
}

/** Passes each yielded position to `onPosition`. */
function withPositions<T>(
  steps: Interruptible<T>,
  onPosition: (position: number) => void,
): Interruptible<T> {
  return mapPositions(steps, (position) => {
    onPosition(position);
    return position;
  });
}

function* selectRecords(
  run: ValidFrames,
  { fromOffset, reverse, filter }: DumpOptions,
): Generator<StoredRecord> {
  for (const record of reverse ? recordsInReverse(run) : recordsOf(run)) {
    if (filter && !matchesFilter(filter, run.source, record)) continue;
    if (record.offset >= fromOffset) yield record;
  }
}

/** A part of a file, as record frames. */
interface Chain {
  readonly source: ByteSource;
  readonly kernel: FrameKernel;
  readonly baseOffset: bigint;
}

/** @param from 0, or the position of a frame that a seek has found. */
function readFrom({ source, kernel, baseOffset }: Chain, from: number) {
  const hasFrame = from > 0 && from + MIN_FRAME_BYTES <= source.size;
  return readChain(source, kernel, from, hasFrame ? offsetAt(source, from) : baseOffset);
}

function* forwardSteps(
  chain: Chain,
  start: number,
): Generator<ValidFrames | number | ReadEnd, void> {
  yield { ...(yield* readFrom(chain, start)), shownFrom: null };
}

/** Translates the end position and halt reason from the record view to the stored file. */
function* storedEnd(
  file: ByteSource,
  view: ByteSource,
  format: FrameFormat,
  end: ReadEnd,
  target: FileTarget,
): Interruptible<ReadEnd> {
  const from = storedPosition(view, end.validBytes);
  const next = {
    baseOffset: nextAfter(end.lastOffset, target.baseOffset),
    from,
    parse: false,
    recordLimit: 0,
  };
  const { halt } = yield* withKernel((kernel) => format.walk(file, kernel, next));
  const shownFrom = end.shownFrom && storedPosition(view, end.shownFrom);
  // 'limit' means that the frame passes verification, so unpacking it must have failed.
  return { ...end, halt: halt === 'limit' ? 'bad_payload' : halt, validBytes: from, shownFrom };
}

/** Yields the corruption report and the file extent at the end of a run of valid records. */
function* endSteps(
  { path, sealed, baseOffset, rules }: FileTarget & TailContext,
  file: ByteSource,
  format: FrameFormat,
  { halt, validBytes, lastOffset, shownFrom }: ReadEnd,
  maxSearchBytes: number,
): Generator<EndStep, void> {
  const nextOffset = nextAfter(lastOffset, baseOffset);
  const scanEnd = { format, halt, validBytes, state: { nextOffset } };
  yield* requireKnownBatches(path, file, scanEnd);
  const tail = judgeTail(file, scanEnd, { rules, sealed });
  const verdict = integrityVerdict(tail, sealed, false);
  let beyond: Beyond | null = null;
  if (verdict) {
    const end = shownFrom ?? file.size;
    const unreadableBytes = end - validBytes;
    if (unreadableBytes <= maxSearchBytes)
      beyond = yield* sumFrames(format.find(prefixSource(file, end), validBytes + 1), nextOffset);
    yield { damage: { path, ...verdict, unreadableBytes, beyond, shownFrom } };
  }
  if (shownFrom !== null) return;
  const sizes = { fileBytes: file.size, validBytes, format: format.name };
  const framesAfter = verdict && (beyond ?? NOT_SEARCHED);
  yield { extent: extentOf({ path, baseOffset, nextOffset, ...sizes, beyond: framesAfter }) };
}

/** Estimates a frame position at least `records` records before the end; 0 if unknown. */
function seekBack(disk: Disk, target: FileTarget, file: ByteSource, records: number): number {
  if (!Number.isFinite(records)) return 0;
  const last = seekRecord(disk, target, file, LAST_RECORD);
  if (last === 0) return 0;
  const firstOffset = offsetAt(file, last) - BigInt(records);
  return firstOffset > 0n ? seekRecord(disk, target, file, firstOffset) : 0;
}

function nextAfter(lastOffset: bigint | null, baseOffset: bigint): bigint {
  return lastOffset === null ? baseOffset : lastOffset + 1n;
}

/** The end of a run of consecutive valid records. */
interface ReadEnd extends ChainEnd {
  /** Position after this end from which further records were shown, if any. */
  readonly shownFrom: number | null;
}

/**
 * Yields the reason why reading ended, then runs of frames from the last back to `from`. Frames can
 * only be parsed forwards, so a first pass records where each run starts and a second pass rereads
 * the runs in reverse order.
 *
 * @param from a frame position.
 * @param near a known frame position close to the end. Earlier bytes are not read until all later
 *   frames have been consumed.
 */
function* reverseSteps(
  chain: Chain,
  from: number,
  near: number,
): Generator<ValidFrames | number | ReadEnd, void> {
  const last = yield* readStarts(chain, near, chain.source.size);
  yield { ...last.end, shownFrom: null };
  yield* backwards(chain, last);
  if (near === from) return;
  const first = yield* readStarts(chain, from, near);
  if (first.end.validBytes < near) yield { ...first.end, shownFrom: near };
  yield* backwards(chain, first);
}

function* recordsInReverse(run: ValidFrames): Generator<StoredRecord> {
  const positions: number[] = [];
  for (const { position } of recordsOf(run)) positions.push(position);
  let end = run.until;
  for (const position of positions.reverse()) {
    const record = readStoredRecord(run.source, position, end);
    if (record) yield record;
    end = position;
  }
}

interface Starts {
  readonly starts: readonly number[];
  readonly end: ChainEnd;
}

/** Scans the frames between `from` and `until` and records the start position of each run. */
function* readStarts(chain: Chain, from: number, until: number): Interruptible<Starts> {
  const starts: number[] = [];
  const steps = readFrom(chain, from);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return { starts, end: step.value };
    if (typeof step.value === 'number') {
      yield step.value;
      continue;
    }
    starts.push(step.value.from);
    yield step.value.until;
    if (step.value.until < until || until === chain.source.size) continue;
    const { until: validBytes } = upTo(step.value, until);
    return { starts, end: { halt: 'eof', validBytes, lastOffset: null, isInSequence: true } };
  }
}

function* backwards(
  { source, kernel }: Chain,
  { starts, end }: Starts,
): Generator<ValidFrames, void> {
  let until = end.validBytes;
  for (const start of starts.toReversed()) {
    for (const run of readChain(source, kernel, start)) {
      if (typeof run === 'number') continue;
      yield upTo(run, until);
      break;
    }
    until = start;
  }
}

/** The frames of a run that start before a position. */
function upTo(run: ValidFrames, position: number): ValidFrames {
  if (run.until <= position) return run;
  let until = run.from;
  for (const record of recordsOf(run)) {
    if (record.position >= position) break;
    until = record.position + record.bytes;
  }
  return { ...run, until };
}

/**
 * Returns the offset from which a search must read a batch file: that of the first batch that
 * matches or cannot be decoded, or else of the last valid batch. Testing entries in place is
 * several times faster than converting them to record frames. Yields positions in the file.
 */
function* skipBatchesWithoutMatch(
  file: ByteSource,
  kernel: FrameKernel,
  baseOffset: bigint,
  filter: RecordFilter,
): Interruptible<bigint> {
  const search = { offset: baseOffset, isDone: false };
  const onValidBytes = (bytes: Uint8Array): void => {
    let rest = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    while (rest.length > 0 && !search.isDone) {
      const head = parseBatchHead(rest.subarray(0, BATCH_FRONT_BYTES), rest.length);
      if (typeof head === 'string') throw new RangeError(`expected a valid batch, found ${head}`);
      const entries = decodeEntries(rest.subarray(0, head.bytes), head);
      search.offset = head.offset;
      search.isDone = entries === null || hasMatch(entries, filter);
      rest = rest.subarray(head.bytes);
    }
  };
  for (const position of walkBatches(file, kernel, { baseOffset, parse: false, onValidBytes })) {
    if (search.isDone) break;
    yield position;
  }
  return search.offset;
}

function hasMatch(entries: Entries, filter: RecordFilter): boolean {
  const source = new LoadedBytes(entries.bytes, 0);
  return someEntry(entries, (entry) => matchesFilter(filter, source, entry));
}
