/*
 * `malachi recover` performs the server's startup recovery offline. Jobs classify the tail of each
 * copy's last file; the calling thread applies the changes and quarantines discarded bytes.
 */
import { dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { walPathsAt, type NodeRoot } from '../../engine/cluster/nodes.js';
import {
  forecastObstacles,
  forecastRefusal,
  type Prediction,
} from '../../engine/commit/forecast.js';
import type { Previewed } from '../../engine/commit/preview.js';
import { spaceForChange, writeOf, type SpaceNeed } from '../../engine/commit/space.js';
import { clearTemporaryFiles } from '../../engine/commit/temporary-files.js';
import { WriteSession, type LockedVolume } from '../../engine/commit/write-session.js';
import { placeOf, volumeOfTarget, type CopyPlace } from '../../engine/copies/copy-targets.js';
import {
  fileJob,
  resolveTargets,
  type FileTarget,
  type TargetOptions,
} from '../../engine/copies/file-targets.js';
import { withoutInterruptionsOf } from '../../engine/copies/interrupted-copy.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { inProcessRunner, runEach, type JobRunner } from '../../engine/runtime/jobs.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import type { AnswerStream } from '../../engine/runtime/stream.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import {
  planRecoverySteps,
  recoverAsPlanned,
  type PendingRecovery,
  type RecoveryRuleOptions,
  type RecoveredFileReport,
  type RecoverOptions,
} from './recover-file.js';
import { recoverJob } from './recover-job.js';
import { VolumeLosses } from '../../engine/cluster/volume-losses.js';
import { runToEnd } from '../../format/scan/walk.js';

/** Results that are available after every file has been processed. */
export interface RecoveryEnd extends Prediction {
  /** Offset discontinuities between files. Not checked for files passed individually. */
  readonly gaps: readonly SegmentGap[];
  /** The saved copies and backups that were skipped. Absent if there are none. */
  readonly ignoredFiles?: readonly string[];
  /** Paths that could not be read or changed. */
  readonly errors: readonly Problem[];
  /** Absent if no backup was made or reused. */
  readonly run?: UndoableRun;
  readonly summary: Readonly<Record<RecoveredFileReport['outcome'], number>> & {
    readonly files: number;
    /** Number of files that need a change or the removal of an obsolete intent marker. */
    readonly due: number;
    /** Number of intact records in the discarded tails. */
    readonly discardedRecords: number;
    readonly gaps: number;
  };
}

export interface RecoverRequest extends RecoverOptions, TargetOptions, Previewed {
  readonly onInterrupt: OnInterrupt;
  /** Nodes whose Raft directories are known, for finding a running node. */
  readonly knownNodes?: readonly NodeRoot[];
}

/**
 * Recovers the last file of each copy as a node restart would, or previews the recovery. Yields
 * files in path order. A failure is reported in `errors` and does not stop the run.
 *
 * @throws RefusedError if the quarantine is inside a log directory.
 */
export async function* recoverStream(
  disk: Disk,
  paths: readonly string[],
  request: RecoverRequest,
  runner: JobRunner = inProcessRunner(disk),
): AnswerStream<RecoveredFileReport, RecoveryEnd> {
  const { apply, preallocBytes, discardRecoverable, rules } = request;
  const targets = resolveTargets(disk, paths, { ...request, skipsSavedCopies: true });
  const gaps: SegmentGap[] = [];
  const errors: Problem[] = [];
  const summary = emptySummary();
  const forecast: SpaceNeed[] = [];
  const dueCopies: string[] = [];
  const roots = new Set<string>();
  const plannedCopies = new Set<string>();
  const losses = new VolumeLosses(disk, rules);
  const session = new WriteSession(disk, request, request);
  try {
    const last = lastOfEach(targets.files, paths);
    // Resolve and lock every log directory before making any change.
    const prepared = apply ? prepare(disk, last, request, session, errors) : null;
    const files = prepared?.volumes.keys() ?? last;
    const options = { quarantine: (prepared ?? request).quarantine, run: request.run };
    const jobOf = (target: FileTarget) =>
      fileJob(disk, target, { preallocBytes, discardRecoverable, rules });
    for await (const [target, outcome] of runEach(runner, recoverJob, files, jobOf)) {
      plannedCopies.add(dirname(target.path));
      if (!outcome.ok) {
        errors.push(outcome.problem);
        continue;
      }
      const value = withDeclaredLoss(disk, target, outcome.value, losses, request);
      gaps.push(...losses.explainGaps(value.gaps).gaps);
      roots.add(value.change.logRoot);
      const volume = prepared?.volumes.get(target) ?? null;
      const result = orProblem(target.path, errors, () => {
        const { changes, presentFiles } = value.change;
        const sizes = presentFiles.map(({ sizeBytes }) => sizeBytes);
        if (changes.length > 0) request.preview?.require(apply, target.path, { changes, sizes });
        if (volume) return recoverAsPlanned(disk, volume, value, options);
        forecast.push(...spaceForChange(disk, value.change, changes.map(writeOf), options));
        return value.report;
      });
      const report = result ?? (errors.at(-1)?.exitCode === 4 ? refusedReport(value.report) : null);
      if (result) clearTemporaryFiles(disk, volume, value.change, errors);
      if (!report) continue;
      addToSummary(summary, report);
      if (isDue(report)) dueCopies.push(value.change.directory);
      yield report;
    }
  } finally {
    session.close();
  }
  if (!apply) errors.push(...forecastObstacles(disk, roots, forecast));
  return {
    gaps,
    ...(targets.ignored.size > 0 && { ignoredFiles: [...targets.ignored] }),
    ...forecastRefusal(disk, dueCopies, request),
    errors: [...withoutInterruptionsOf(plannedCopies, targets.problems), ...errors],
    summary: { ...summary, gaps: gaps.length },
    ...request.run?.result(),
  };
}

/** Plans again for a corrupt file whose seal has lost offsets that no manifest declares yet. */
function withDeclaredLoss(
  disk: Disk,
  target: FileTarget,
  planned: PendingRecovery,
  losses: VolumeLosses,
  options: RecoveryRuleOptions,
): PendingRecovery {
  const { outcome, holes } = planned.report;
  const loss = outcome === 'preserved' && !holes ? losses.ofFile(target) : 'none';
  if (typeof loss === 'string') return planned;

  // If the file cannot be read again, the first plan stands. It changes nothing.
  const replan = () => runToEnd(planRecoverySteps(disk, { ...target, loss }, options));
  return orProblem(target.path, [], replan) ?? planned;
}

type FileCounts = Record<Exclude<keyof RecoveryEnd['summary'], 'gaps'>, number>;

function emptySummary(): FileCounts {
  const totals = { files: 0, due: 0, discardedRecords: 0 };
  return { ...totals, none: 0, discarded: 0, extended: 0, preserved: 0, refused: 0 };
}

function addToSummary(summary: FileCounts, report: RecoveredFileReport): void {
  const { outcome, beyond } = report;
  summary.files++;
  summary[outcome]++;
  if (outcome === 'discarded' && beyond) summary.discardedRecords += beyond.newFrames;
  if (isDue(report)) summary.due++;
}

/** Whether the file needs a change, or the removal of an obsolete intent marker. */
function isDue({ outcome, begun }: RecoveredFileReport): boolean {
  return outcome === 'discarded' || outcome === 'extended' || begun !== null;
}

/** Marks a planned recovery as refused. The reason is reported in `errors`. */
function refusedReport(report: RecoveredFileReport): RecoveredFileReport {
  const { fileBytes } = report;
  return { ...report, outcome: 'refused', afterBytes: fileBytes, reason: null };
}

/**
 * Yields the last file of each copy and any file passed explicitly. The input must be grouped by
 * copy and in offset order.
 */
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

/** Resolves the quarantine and locks the log directories. Omits files whose lock failed. */
function prepare(
  disk: Disk,
  files: Iterable<FileTarget>,
  { quarantine, knownNodes = [] }: RecoverRequest,
  session: WriteSession,
  errors: Problem[],
): { readonly volumes: Map<FileTarget, LockedVolume>; readonly quarantine: string | null } {
  const places = new Map<FileTarget, CopyPlace>();
  for (const target of files)
    orProblem(target.path, errors, () => places.set(target, placeOf(disk, target)));
  const logRoots = [...new Set([...places.values()].map(({ logRoot }) => logRoot))];
  const resolved = quarantine === null ? null : resolveNewQuarantine(disk, quarantine, logRoots);
  const volumes = new Map<FileTarget, LockedVolume>();
  for (const [target, place] of places)
    orProblem(target.path, errors, () =>
      volumes.set(target, session.open(volumeOfTarget(place, target))),
    );
  for (const volume of new Set(volumes.values()))
    volume.watch(walPathsAt(disk, volume.root, knownNodes));
  return { volumes, quarantine: resolved };
}
