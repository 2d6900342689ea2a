import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError, isMissing, unlessMissing } from '../../errors.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { sidecarPath } from '../../format/layout/names.js';
import { mapPositions } from '../../format/scan/walk.js';
import { findingsInSealed } from '../../policy/findings/in-sealed-file.js';
import { unreadableAt } from '../../policy/findings/logs/unreadable.js';
import {
  instabilityOf,
  dependsOnlyOnFile,
  type SealedRead,
} from '../../policy/findings/logs/unstable.js';
import type { Baseline } from '../../policy/findings/sealed-facts.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { ReopeningSource, stampOfStat } from './reopening-source.js';
import type { Clock } from './clock.js';
import { scanSealedFile } from './scan-sealed-file.js';
import type { SealedFile, SealedFiles } from './sealed-files.js';
import { lastChange, waitForQuietPeriod } from './quiet-period.js';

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
  /** The error that stopped the read, if any. */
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
  { names }: SealedFiles,
  file: SealedFile,
  baseline: Baseline | null,
): Interruptible<Unchecked | CheckAttempt> {
  let position = 0;
  let stamp: string | null = null;
  try {
    stamp = stampOf(disk, file);
    const source = new ReopeningSource(disk, file.path);
    const scan = yield* mapPositions(
      scanSealedFile(disk, source, kernel, file, baseline),
      (at) => (position = at),
    );
    // The file can be replaced between any two system calls.
    if (stampOf(disk, file) !== stamp || !stamp.startsWith(source.stamp)) return GROWING;
    const facts = { end: file.end ?? names.endOf(file.segment), ...scan };
    return { kind: 'checked', findings: findingsInSealed(facts), facts, problem: null, stamp };
  } catch (error) {
    if (isMissing(error)) return GONE;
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
