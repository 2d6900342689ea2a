import { dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import type { SegmentGap } from '../../policy/model/copy-holding.js';
import { clearLeftOvers } from '../../engine/commit/left-overs.js';
import { WritableRoots } from '../../engine/commit/writable-roots.js';
import { placeOf } from '../../engine/copies/copy-targets.js';
import {
  fileJob,
  resolveTargets,
  type FileTarget,
  type TargetOptions,
} from '../../engine/copies/file-targets.js';
import { resolveQuarantine } from '../../engine/quarantine/quarantine-place.js';
import { inProcessRunner, runEach, type JobRunner } from '../../engine/runtime/jobs.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import type { AnswerStream } from '../../engine/runtime/stream.js';
import { recoverAsPlanned, type RecoveredFileReport, type RecoverOptions } from './recover-file.js';
import { recoverJob } from './recover-job.js';

/** What is known once every file was looked at. */
export interface RecoveryEnd {
  /** Where the files of a copy do not follow each other; none is looked for beside a file named alone. */
  readonly gaps: readonly SegmentGap[];
  /** What could not be answered, or not be done. */
  readonly errors: readonly Problem[];
  readonly summary: Readonly<Record<RecoveredFileReport['outcome'], number>> & {
    readonly files: number;
    /** Files that are, or would be, changed, or whose copy is, or would be, rid of a note of work that cannot be finished. */
    readonly due: number;
    /** Whole records that go, or would go, with the tails that are discarded. */
    readonly discardedRecords: number;
    readonly gaps: number;
  };
}

export interface RecoverRequest extends RecoverOptions, TargetOptions {
  /** Hears how to give the locks back, should the process have to end. */
  readonly onLock: (release: () => void) => void;
}

/**
 * Does to the last file of each copy what a node's restart does, or tells what that is. The files come in the order of
 * their paths. What cannot be done is among the errors and stops nothing else.
 *
 * @throws RefusedError if the quarantine lies in a log root.
 */
export async function* recoverStream(
  disk: Disk,
  paths: readonly string[],
  request: RecoverRequest,
  runner: JobRunner = inProcessRunner(disk),
): AnswerStream<RecoveredFileReport, RecoveryEnd> {
  const { apply, preallocBytes, discardRecoverable, rules } = request;
  const targets = resolveTargets(disk, paths, request);
  const gaps: SegmentGap[] = [];
  const errors: Problem[] = [];
  const summary = {
    files: 0,
    due: 0,
    discardedRecords: 0,
    none: 0,
    discarded: 0,
    extended: 0,
    preserved: 0,
    refused: 0,
  };
  const roots = new WritableRoots(disk);
  request.onLock(() => roots.release());
  try {
    const last = lastOfEach(targets.files, paths);
    // Before anything is changed, each log root is known, and locked.
    const { files, quarantine } = apply
      ? prepare(disk, last, request.quarantine, roots, errors)
      : { files: last, quarantine: null };
    const jobOf = (target: FileTarget) =>
      fileJob(disk, target, { preallocBytes, discardRecoverable, rules });
    for await (const [target, outcome] of runEach(runner, recoverJob, files, jobOf)) {
      if (!outcome.ok) {
        errors.push(outcome.problem);
        continue;
      }
      const { value } = outcome;
      gaps.push(...value.gaps);
      const result = apply
        ? orProblem(target.path, errors, () =>
            recoverAsPlanned(disk, value, { ...request, quarantine }),
          )
        : value.report;
      const report = result ?? (errors.at(-1)?.exitCode === 4 ? refusedReport(value.report) : null);
      if (result) clearLeftOvers(disk, value.change, request, errors);
      if (!report) continue;
      const { outcome: became, beyond, begun } = report;
      summary.files++;
      summary[became]++;
      if (became === 'discarded' && beyond) summary.discardedRecords += beyond.newFrames;
      if (became === 'discarded' || became === 'extended' || begun) summary.due++;
      yield report;
    }
  } finally {
    roots.release();
  }
  const problems = [...targets.problems, ...errors];
  return { gaps, errors: problems, summary: { ...summary, gaps: gaps.length } };
}

/** A file that was looked at, and then not to be touched; the error says why. */
function refusedReport(report: RecoveredFileReport): RecoveredFileReport {
  const { fileBytes } = report;
  return { ...report, outcome: 'refused', afterBytes: fileBytes, reason: null };
}

/** A file that was named itself is looked at whatever else its copy holds. Files of one copy come in a row, in order. */
function* lastOfEach(
  files: Iterable<FileTarget>,
  paths: readonly string[],
): Generator<FileTarget, void> {
  const operands = new Set(paths.map((path) => resolve(path)));
  let previousFile: FileTarget | null = null;
  for (const file of files) {
    const isLast = previousFile && dirname(previousFile.path) !== dirname(file.path);
    if (previousFile && (isLast || operands.has(resolve(previousFile.path)))) yield previousFile;
    previousFile = file;
  }
  if (previousFile) yield previousFile;
}

/** Finds out where the quarantine is, and locks the log roots. @returns the files that can be worked on. */
function prepare(
  disk: Disk,
  files: Iterable<FileTarget>,
  quarantine: string | null,
  roots: WritableRoots,
  errors: Problem[],
): { readonly files: readonly FileTarget[]; readonly quarantine: string | null } {
  const rootOf = new Map<FileTarget, string>();
  for (const target of files)
    orProblem(target.path, errors, () => rootOf.set(target, placeOf(disk, target).logRoot));
  const logRoots = [...new Set(rootOf.values())];
  const place = quarantine === null ? null : resolveQuarantine(disk, quarantine, logRoots);
  const lockedFiles = [...rootOf]
    .filter(([{ path }, logRoot]) => orProblem(path, errors, () => roots.lock(logRoot)) !== null)
    .map(([target]) => target);
  return { files: lockedFiles, quarantine: place };
}
