/*
 * Checks one sealed file. Two rules find lost records:
 *
 * - A copy is `short` if it ends before the sealed length or, without metadata, before the next segment starts
 *   (`shortCopy` in `policy/segment/findings/copies.ts`). The copy must first have been unchanged for 5 seconds, because a
 *   backfill may be in progress.
 * - If the expected end is unknown, two signs are reported as `gaps` (`signOfLoss` in `policy/segment/findings/files.ts`):
 *   index entries past the end of the file, and trailing zeros in a file with a `.sealed` marker. A node removes
 *   unused space before it writes that marker.
 */
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import { StorageError, isMissing, unlessMissing, isExpected } from '../../errors.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { sidecarPath } from '../../format/layout/names.js';
import { mapPositions, zerosReachEnd } from '../../format/scan/walk.js';
import { findingsInSealed } from '../../policy/segment/findings/in-sealed-file.js';
import {
  unreadableAt,
  instabilityOf,
  dependsOnlyOnFile,
  type SealedRead,
} from '../../policy/segment/findings/logs.js';
import type {
  Baseline,
  SealedFacts,
  CorruptByteRange,
} from '../../policy/segment/findings/sealed-facts.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Clock } from './clock.js';
import type { SealedFile, SealedFiles } from './sealed-files.js';
import { dirname } from 'node:path';
import { larger } from '../../basics/bigints.js';
import { statRegularFile } from '../../disk/file-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { createHash, type Hash } from 'node:crypto';
import { DamagedRecords } from '../../format/frame/damaged-record.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import { sumFrames, type Beyond } from '../../format/scan/find-frames.js';
import { examineFile } from '../../engine/reading/examine-file.js';
import { rulesOfCopy } from '../../store/node-release.js';
import { isNewerData } from '../../format/newer-data.js';

/** Delay before a recheck, to let an in-flight write finish. */
const RECHECK_DELAY_MS = 20;

export interface CheckContext {
  /** Rate-limited. */
  readonly disk: Disk;
  readonly kernel: FrameKernel;
  readonly clock: Clock;
}

export type FileSkipReason = 'growing' | 'gone';

export type Unchecked =
  | { readonly kind: 'skipped'; readonly reason: FileSkipReason }
  /** The file was inaccessible, so nothing is known about its contents. */
  | { readonly kind: 'failed'; readonly problem: Problem };

export interface CheckedFile extends SealedRead {
  readonly kind: 'checked';
  /** The error that stopped the read, or the finding about a newer manifest. */
  readonly problem: Problem | null;
}

export type CheckOutcome = Unchecked | CheckedFile;

export const GONE: Unchecked = { kind: 'skipped', reason: 'gone' };
export const GROWING: Unchecked = { kind: 'skipped', reason: 'growing' };

/**
 * Checks one sealed file of a node that may be running. Confirms each finding by listing the
 * directory and reading the file again, so that concurrent writes are not reported as corruption.
 * Yields the file position.
 */
export function* checkSealedFile(
  context: CheckContext,
  files: SealedFiles,
  file: SealedFile,
  baseline: Baseline | null,
): Interruptible<CheckOutcome> {
  const { disk, clock } = context;
  const first = yield* checkOnce(context, files, file, baseline);
  if (first.kind !== 'checked' || first.findings.length === 0) return first;

  const isShort = first.findings.some(({ kind }) => kind === 'short');
  const changeBefore = isShort ? lastChange(disk, file.path) : null;
  if (changeBefore !== null) yield* waitForQuietPeriod(clock, changeBefore);
  clock.sleepMs(RECHECK_DELAY_MS);
  const fileNow = files.refresh(file);
  if (!fileNow) return GONE;
  if (!fileNow.copy.equals(file.copy)) return GROWING;
  const second = yield* checkOnce(context, files, fileNow, baseline);
  if (second.kind !== 'checked') return second;
  const isUnchanged = !isShort || lastChange(disk, file.path) === changeBefore;
  if (first.stamp !== second.stamp || !isUnchanged) return GROWING;

  const instability = instabilityOf(first, second);
  if (instability) return { kind: 'checked', findings: [instability], facts: null, problem: null };
  if (!second.facts) return second;
  const findings =
    nextPathOf(files.refresh(file)) === nextPathOf(fileNow)
      ? second.findings.filter(({ kind }) => kind !== 'short' || isShort)
      : second.findings.filter(dependsOnlyOnFile);
  return { ...second, findings };
}

function nextPathOf(file: SealedFile | null): string | null {
  return file?.end?.kind === 'next_file' ? file.end.path : null;
}

interface CheckAttempt extends CheckedFile {
  /** Fingerprint of the file and its index; `null` if `stat` failed. */
  readonly stamp: string | null;
}

function* checkOnce(
  { disk, kernel }: CheckContext,
  files: SealedFiles,
  file: SealedFile,
  baseline: Baseline | null,
): Interruptible<Unchecked | CheckAttempt> {
  let position = 0;
  let stamp: string | null = null;
  try {
    stamp = stampOf(disk, file);
    const source = new ReopeningSource(disk, file.path);
    const { newerManifest, ...scan } = yield* mapPositions(
      scanSealedFile(disk, source, kernel, file, baseline),
      (at) => (position = at),
    );
    // The file can be replaced between any two system calls.
    if (stampOf(disk, file) !== stamp || !stamp.startsWith(source.stamp)) return GROWING;
    const end = file.end ?? files.names.endOf(file.segment);
    const facts: SealedFacts = { end, loss: 'none', ...scan };

    // A seal can only explain findings, so an intact file needs no evidence of the release.
    const isIntact = findingsInSealed(facts).length === 0;
    const findings = isIntact ? [] : findingsInSealed({ ...facts, loss: files.lossOf(file) });
    return { kind: 'checked', findings, facts, problem: newerManifest, stamp };
  } catch (error) {
    if (isMissing(error)) return GONE;
    if (isExpected(error) && isNewerData(error))
      return { kind: 'failed', problem: toProblem(file.path, error) };
    if (!(error instanceof StorageError)) throw error;
    if (error.code === 'ECHANGED') return GROWING;
    const problem = toProblem(file.path, error);
    const finding = unreadableAt(position, error.code);
    if (!finding) return { kind: 'failed', problem };
    return { kind: 'checked', findings: [finding], facts: null, problem, stamp };
  }
}

function stampOf(disk: Disk, { path, indexed }: SealedFile): string {
  const log = stampOfStat(disk.stat(path));
  const index = indexed && unlessMissing(() => disk.stat(sidecarPath(path)));
  return index ? `${log} ${stampOfStat(index)}` : log;
}

/** A copy that is being backfilled or deleted changes at least once in this interval. */
const QUIET_PERIOD_MS = 5000;
/** Sleep in short steps so that signals are handled. */
const STEP_MS = 100;

/**
 * The later modification time of a file and its directory, in epoch nanoseconds; `null` if deleted.
 *
 * @throws StorageError
 */
function lastChange(disk: Disk, path: string): bigint | null {
  return unlessMissing(() => larger(disk.stat(path).mtimeNs, disk.stat(dirname(path)).mtimeNs));
}

/** Sleeps until the quiet period after a change has passed. Clock skew cannot extend the wait. */
function* waitForQuietPeriod(clock: Clock, changeNs: bigint): Interruptible<void> {
  const age = clock.wallMs() - Number(changeNs / 1_000_000n);
  const untilMs = clock.nowMs() + QUIET_PERIOD_MS - Math.max(0, age);
  while (clock.nowMs() < untilMs) {
    clock.sleepMs(STEP_MS);
    yield 0;
  }
}

/**
 * Reopens the file for each read. A throttled scrub can spend minutes on one file, and an open
 * descriptor would make writing commands refuse that file. Reads fail with `ECHANGED` if the file
 * is modified or replaced.
 */
class ReopeningSource implements ByteSource {
  readonly path: string;
  /** The file's fingerprint when it was first opened. */
  readonly stamp: string;
  readonly size: number;
  readonly #disk: Disk;

  /** @throws StorageError if the path cannot be opened or is not a file (`EISDIR`, `ENOTREG`). */
  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.path = path;
    const stat = this.#whileOpen((_, now) => now);
    this.stamp = stampOfStat(stat);
    this.size = stat.size;
  }

  readInto(target: Uint8Array, position: number): void {
    for (let doneBytes = 0; doneBytes < target.length;) {
      doneBytes += this.#whileOpen((fd, now) => {
        if (stampOfStat(now) !== this.stamp) throw this.#changed();
        const bytes = this.#disk.read(fd, target.subarray(doneBytes), position + doneBytes);
        if (bytes === 0) throw this.#changed();
        return bytes;
      });
    }
  }

  #whileOpen<T>(use: (fd: number, now: FileStat) => T): T {
    const fd = this.#disk.open(this.path, 'read');
    try {
      return use(fd, statRegularFile(this.#disk, fd, this.path));
    } finally {
      this.#disk.close(fd);
    }
  }

  #changed(): StorageError {
    const message = `${this.path} was written to or replaced while it was read`;
    return new StorageError('ECHANGED', this.path, message);
  }
}

/** A fingerprint that detects modification or replacement, within timestamp resolution. */
function stampOfStat({ identity, size, mtimeNs }: FileStat): string {
  return `${identity} ${size} ${mtimeNs}`;
}

/** Maximum number of corrupt ranges listed per file. Further ranges are only counted. */
const MAX_CORRUPT_RANGES = 10_000;

/**
 * Scans a sealed file, computing its digest and collecting corrupt ranges in the same pass.
 * Periodically yields the file position.
 *
 * @throws StorageError if the file or a sidecar cannot be read.
 */
function* scanSealedFile(
  disk: Disk,
  source: ByteSource,
  kernel: FrameKernel,
  file: SealedFile,
  baseline: Baseline | null,
): Interruptible<Omit<SealedFacts, 'end' | 'loss'> & { readonly newerManifest: Problem | null }> {
  const { path, baseOffset, segment, fenced, indexed, sealed: marked, loss } = file;
  // The file is sealed even without a seal marker, but its manifest is then only a cache.
  const target = {
    path,
    baseOffset,
    segment,
    fenced,
    indexed,
    sealed: true,
    manifested: marked && file.manifested,
    ...(loss && { loss }),
  };
  const hash = new PrefixHash(baseline && baseline.validBytes);
  const damages: CorruptByteRange[] = [];
  let furtherDamages = 0;
  const { facts, problems } = yield* examineFile(disk, source, kernel, target, {
    rules: rulesOfCopy(disk, dirname(target.path)),
    checksOffsets: false,
    preallocates: false,
    listeners: { onValidBytes: (bytes) => hash.update(bytes) },
    maxUnreadable: MAX_CORRUPT_RANGES,
    searchAfterCorruption: (reading) =>
      findDamages(source, kernel, reading, (damage) => {
        if (damages.length < MAX_CORRUPT_RANGES) damages.push(damage);
        else furtherDamages++;
      }),
  });
  // A listed sidecar may have been deleted or replaced concurrently.
  const problem = problems.find((one) => one.code !== 'ENOENT' && !isNewerData(one));
  if (problem) throw new StorageError(problem.code, problem.path, problem.message);
  return {
    newerManifest: problems.find(isNewerData) ?? null,
    file: facts,
    marked,
    damages,
    furtherDamages,
    digest: hash.digest(),
    baseline,
    baselineDigest: hash.prefixDigest,
  };
}

/** Reports the corrupt byte ranges, one per record where record boundaries can be determined. */
function* findDamages(
  source: ByteSource,
  kernel: FrameKernel,
  { format, validBytes, state }: LogFileReading,
  onDamage: (damage: CorruptByteRange) => void,
): Interruptible<Beyond> {
  const records = new DamagedRecords(new BufferedSource(source));
  let position = validBytes;
  let offset = state.nextOffset;
  const reportUpTo = (stop: number): void => {
    while (position < stop) {
      const end = Math.min(records.endOf(position) ?? stop, stop);
      onDamage({ position, bytes: end - position, offset: offset++ });
      position = end;
    }
  };
  const frames = format.findAfterCorruption(source, validBytes, state.nextOffset, kernel);
  const beyond = yield* sumFrames(frames, state.nextOffset, (frame) => {
    reportUpTo(frame.position);
    position = frame.position + frame.bytes;
    offset = frame.offset + BigInt(frame.records ?? 1);
  });
  if (beyond.frames === 0 || !(yield* zerosReachEnd(source, kernel.window, position)))
    reportUpTo(source.size);
  return beyond;
}

/** Computes the SHA-256 of the entire input and of its first `prefixBytes` bytes in one pass. */
class PrefixHash {
  prefixDigest: Buffer | null;
  readonly #hash: Hash = createHash('sha256');
  readonly #prefixBytes: number | null;
  #length = 0;

  constructor(prefixBytes: number | null) {
    this.#prefixBytes = prefixBytes;
    this.prefixDigest = prefixBytes === 0 ? this.#hash.copy().digest() : null;
  }

  update(bytes: Uint8Array): void {
    const leftBytes = this.#prefixBytes === null ? Infinity : this.#prefixBytes - this.#length;
    this.#length += bytes.length;
    if (leftBytes > 0 && leftBytes <= bytes.length) {
      this.#hash.update(bytes.subarray(0, leftBytes));
      this.prefixDigest = this.#hash.copy().digest();
      this.#hash.update(bytes.subarray(leftBytes));
    } else {
      this.#hash.update(bytes);
    }
  }

  digest(): Buffer {
    return this.#hash.digest();
  }
}
