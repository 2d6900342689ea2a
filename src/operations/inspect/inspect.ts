/*
 * `malachi inspect` scans each log file in a job, classifies its tail and checks that the offsets
 * of adjacent files are contiguous.
 */
import { dirname } from 'node:path';
import { countsOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  fileJob,
  resolveTargets,
  type FileTarget,
  type TargetOptions,
} from '../../engine/copies/file-targets.js';
import type { FileReport, InspectFileOptions } from '../../engine/reading/inspect-file.js';
import { inProcessRunner, runEach, type JobRunner } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { collectStream, type AnswerStream } from '../../engine/runtime/stream.js';
import { isDamage, type TailClass } from '../../format/scan/tail.js';
import {
  FILE_FINDINGS,
  FILE_FINDING_KEYS,
  type FileFindingKey,
} from '../../policy/segment/findings/kinds.js';
import { namedRules } from '../../format/server-rules.js';
import { extentOf, GapFinder, unreadExtent } from '../../policy/segment/findings/logs.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import { inspectJob } from './inspect-job.js';
import { TopicTotals, type TopicTotal } from './topic-totals.js';
import type { SkippedFolder } from '../../engine/copies/scan-coverage.js';
import type { DeclaredLoss } from '../../policy/segment/findings/declared-loss.js';
import { SealCheck } from './seal-check.js';

export interface InspectSummary extends Record<TailClass | FileFindingKey, number> {
  readonly files: number;
  readonly records: number;
  readonly fileBytes: number;
  readonly validBytes: number;
  /** Number of offset discontinuities between a segment's files. */
  readonly gaps: number;
}

/** Results that are available after every file has been inspected. */
export interface InspectionEnd {
  /** Offset discontinuities between files. Not checked for files passed individually. */
  readonly gaps: readonly SegmentGap[];
  /** The gaps between files that a seal declares lost. They are no findings. Absent if there are none. */
  readonly declaredGaps?: readonly DeclaredLoss[] | undefined;
  /** Paths that could not be inspected. */
  readonly errors: readonly Problem[];
  /** Stray files without other records, and saved copies that were not read; absent if there are none. */
  readonly ignoredFiles?: readonly string[] | undefined;
  /** Each of these folders is at or below a path in `errors`. Absent if there are none. */
  readonly unreadFolders?: readonly SkippedFolder[] | undefined;
  /** Folders that are too large to search for log files completely. Each is in `errors` too. Absent if there are none. */
  readonly unsearchedDirectories?: readonly string[] | undefined;
  /** Present only with `byTopic`. */
  readonly topics?: readonly TopicTotal[];
  readonly summary: InspectSummary;
}

export interface Inspection extends InspectionEnd {
  /** Sorted by path. */
  readonly files: readonly FileReport[];
}

/** `preallocBytes` defaults to 0, meaning a node without preallocation. */
export type InspectOptions = Partial<InspectFileOptions> &
  TargetOptions & {
    /** Also total the records and bytes of each topic. */
    readonly byTopic?: boolean;
  };

/**
 * Inspects log files as a node's recovery would. Each path can be a file, a segment directory or a
 * log directory. Read-only. A failure is reported in `errors` and does not stop the run.
 */
export async function inspect(
  disk: Disk,
  paths: readonly string[],
  options: InspectOptions = {},
  runner: JobRunner = inProcessRunner(disk),
): Promise<Inspection> {
  const [files, end] = await collectStream(inspectStream(disk, paths, options, runner));
  return { files, ...end };
}

/** Streaming form of `inspect`: yields files in path order, then returns the totals. */
export async function* inspectStream(
  disk: Disk,
  paths: readonly string[],
  options: InspectOptions = {},
  runner: JobRunner = inProcessRunner(disk),
): AnswerStream<FileReport, InspectionEnd> {
  const { preallocBytes = 0, map = false, hex = false, rules } = options;
  // Reject an unknown release now. Otherwise only a damaged file would show the mistake.
  if (rules !== undefined) namedRules(rules);
  const targets = resolveTargets(disk, paths, options);
  const fileOptions = { preallocBytes, map, hex, rules };
  const jobOf = (target: FileTarget) => fileJob(disk, target, fileOptions);
  const seals = new SealCheck(disk, fileOptions);
  const foundGaps: SegmentGap[] = [];
  const findGaps = gapsOfDirectories((gap) => foundGaps.push(gap));
  const errors: Problem[] = [];
  const ignored = new Set<string>();
  const topics = options.byTopic === true ? new TopicTotals() : null;
  const summary = emptySummary();
  for await (const [target, scanned] of runEach(runner, inspectJob, targets.files, jobOf)) {
    const isPreserved = scanned.ok && scanned.value.report.action === 'preserve';
    const outcome = isPreserved ? await seals.explainDamage(target, scanned.value) : scanned;
    findGaps(target, outcome.ok ? outcome.value.report : null);
    for (const path of target.ignoredFiles ?? []) ignored.add(path);
    if (!outcome.ok) {
      errors.push(outcome.problem);
      continue;
    }
    const { report, problems } = outcome.value;
    errors.push(...problems);
    topics?.add(report);
    summary.files++;
    summary.records += report.records;
    summary.fileBytes += report.fileBytes;
    summary.validBytes += report.validBytes;
    if (!isDamage(report.classification)) summary[report.classification]++;
    for (const key of FILE_FINDING_KEYS) if (FILE_FINDINGS[key].holds(report)) summary[key]++;
    yield report;
  }
  const { unreadFolders, unsearched } = targets;
  for (const path of targets.ignored) ignored.add(path);
  const { gaps, declared } = await seals.explainGaps(foundGaps);
  return {
    gaps,
    ...(declared.length > 0 && { declaredGaps: declared }),
    errors: [...targets.problems, ...errors],
    ...(unreadFolders.length > 0 && { unreadFolders }),
    ...(unsearched.length > 0 && { unsearchedDirectories: unsearched }),
    ...(ignored.size > 0 && { ignoredFiles: [...ignored] }),
    ...(topics && { topics: topics.sorted() }),
    summary: { ...summary, gaps: gaps.length },
  };
}

export function emptySummary(): Record<keyof InspectSummary, number> {
  const totals = { files: 0, records: 0, fileBytes: 0, validBytes: 0 };
  return { ...totals, clean: 0, blank: 0, ...countsOf(FILE_FINDING_KEYS), gaps: 0 };
}

/** Returns a gap detector. Files must arrive grouped by directory and in offset order. */
function gapsOfDirectories(
  onGap: (gap: SegmentGap) => void,
): (target: FileTarget, report: FileReport | null) => void {
  let directory = '';
  let finder = new GapFinder('');
  return (target, report) => {
    if (target.alone === true) return;
    if (dirname(target.path) !== directory) {
      directory = dirname(target.path);
      finder = new GapFinder(target.segment);
    }
    const gap = finder.next(report ? extentOf(report) : unreadExtent(target));
    if (gap) onGap(gap);
  };
}
