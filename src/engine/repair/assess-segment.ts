/*
 * Connects the disk to the pure assessment in policy/. The copies and donors of a segment are read
 * into a catalogue of intact records, the catalogue is assessed, and each copy gets a repair plan.
 * Nothing here writes; rebuild/ carries out the plans.
 */
import { resolve } from 'node:path';
import type { CopyReason } from '../../policy/segment/assess/copy-reason.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { mapPositions } from '../../format/scan/walk.js';
import { assess, type Assessment } from '../../policy/segment/assess/assess.js';
import { logsContinuing, nestedLog } from '../../policy/nodes/start/moved-logs.js';
import { NO_MARKERS } from '../../policy/segment/model/assessment-request.js';
import { hasRecordsFrom, type Outline } from '../../policy/segment/model/outline.js';
import { byteEvidence } from '../../policy/segment/repair/byte-evidence.js';
import { planRepair, type CopyToRepair } from '../../policy/segment/repair/plan-repair.js';
import { findingsOf } from '../../policy/segment/repair/span-findings.js';
import type { Catalogue } from '../../policy/segment/frame-runs/catalogue.js';
import type { Version } from '../../policy/segment/frame-runs/span.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { supportsBatches } from '../copies/root-release.js';
import { checkStrayFiles, strayFileProblem, strayFileProblems } from '../copies/stray-files.js';
import { findNestedLogs } from '../copies/unread-logs.js';
import { OpenFiles } from '../reading/open-files.js';
import { readCopiesSteps, type CopiesRead, newerDataIn } from '../reading/read-copies.js';
import type { Problem } from '../runtime/problem.js';
import { gatherSourcesSteps, readablePaths } from './gather-sources.js';
import type { RepairTask } from './repair-task.js';
import { NOTHING_TO_REBUILD, type SegmentRebuild, type AssessedCopy } from './segment-rebuild.js';
import { searchSavedCopy } from '../copies/saved-copies.js';
import { intersectRanges, type OffsetRange } from '../../basics/offset-ranges.js';
import type { StrayFile } from '../../policy/segment/model/stray-file.js';

/**
 * Reads a segment's copies and donors and plans each copy's repair. Yields the total bytes read.
 */
export function* readAndAssessSteps(disk: Disk, task: RepairTask): Interruptible<SegmentRebuild> {
  if (task.copies.every(({ skipped }) => skipped !== null)) return NOTHING_TO_REBUILD;
  const segmentRead = yield* readCopiesSteps(disk, {
    paths: readablePaths(task),
    cachedListings: task.copies.map(({ cachedListing }) => cachedListing),
    seal: task.seal,
    endOffset: null,
    tolerant: true,
    hashing: null,
    live: task.runningNodes !== undefined,
  });
  // A repair decides from all replicas, so one newer copy leaves the whole segment undecided.
  const [newer] = segmentRead.copies.flatMap((copy) => newerDataIn(disk, copy));
  if (newer) throw new RefusedError(newer.code, newer.message);

  const files = new OpenFiles(disk);
  try {
    const failures = segmentRead.copies.flatMap((copy) => copy.failures);
    refuseChanged(failures);
    const { result, assessment } = yield* assessReadCopiesSteps(disk, task, segmentRead, files);
    refuseChanged(result.problems);
    if (task.seal && result.missing.length === 0 && !result.copies.some(isFilled)) return result;
    const paths = segmentRead.copies.flatMap(({ listing }) => listing?.strayPaths ?? []);
    const problems = strayFileProblems(checkStrayFiles(disk, paths));
    if (result.copies.some(isFilled) || assessment.copies.some(removesRecords)) {
      // A stray file may have those records.
      const [first] = [...problems, ...strayFileProblems(searchSavedCopies(disk, task, result))];
      if (first) throw new RefusedError(first.code, first.message);
    }
    const moved = task.seal ? [] : movedLogProblems(disk, task, segmentRead, result);
    return { ...result, problems: [...result.problems, ...problems, ...moved] };
  } finally {
    files.close();
  }
}

/** Finds the log files in subdirectories of the copies that continue a segment without a seal. */
function movedLogProblems(
  disk: Disk,
  { segment }: RepairTask,
  { copies }: CopiesRead,
  { startOffset, endOffset: nextOffset }: SegmentRebuild,
): Problem[] {
  const nested = copies.flatMap(({ listing }) =>
    listing?.hasFolders
      ? findNestedLogs(disk, listing.path).flatMap((file) => nestedLog('', listing.path, file))
      : [],
  );
  return logsContinuing({ segment, startOffset, nextOffset }, nested).map(strayFileProblem);
}

const isFilled = ({ assessment }: AssessedCopy): boolean => assessment?.outcome === 'filled';

/** A donor is often a copy of the stray file, which must not block the restore of its own records. */
function removesRecords({ reasonCode, isDonorLoss }: CopyReason): boolean {
  return reasonCode === 'data_loss' && !isDonorLoss;
}

/** Searches the saved copies for the offsets that no source of the repair has. Omits the donors. */
function searchSavedCopies(
  disk: Disk,
  { segment, seal, donors, savedCopies = [] }: RepairTask,
  { missing, filled, endOffset }: SegmentRebuild,
): StrayFile[] {
  const gaps = [...missing, ...filled];
  const isLacking = (offsets: OffsetRange): boolean =>
    (!seal && offsets.last >= (endOffset ?? offsets.first)) ||
    intersectRanges(gaps, offsets).length > 0;
  const used = new Set(donors.flatMap(({ files }) => files.map(({ path }) => resolve(path))));
  return savedCopies
    .flatMap((path) => searchSavedCopy(disk, path, segment, isLacking))
    .filter(({ path }) => !used.has(resolve(path)));
}

/** Aborts if a file changed during the read: ignoring the file could hide a conflict. */
function refuseChanged(problems: readonly Problem[]): void {
  const problem = problems.find(({ code }) => code === 'ECHANGED');
  if (problem) throw new RefusedError(problem.code, problem.message);
}

export interface AssessedFiles {
  readonly outline: Outline;
  readonly assessment: Assessment<Version, CopyToRepair>;
  readonly result: SegmentRebuild;
}

/** Assesses copies that have already been read, and plans their repair. */
export function* assessReadCopiesSteps(
  disk: Disk,
  task: RepairTask,
  segmentRead: CopiesRead,
  files: OpenFiles,
): Interruptible<AssessedFiles> {
  const bytesRead = sumOf(segmentRead.files.values(), ({ storedBytes }) => storedBytes);
  const { catalogue, copies, unread, problems } = yield* mapPositions(
    gatherSourcesSteps(disk, task, segmentRead),
    (position) => bytesRead + position,
  );
  const evidence = byteEvidence(catalogue, files.of(new Map(catalogue.files.entries())), task);
  const { segment, out, seal } = task;
  const targets = out
    ? [{ node: '', segment, ...out, ...NO_MARKERS, exists: false, source: null, problem: null }]
    : copies;
  const steps = assess(
    evidence,
    targets.filter(({ problem }) => !problem),
    { ...task, unread },
  );
  const assessment = yield* mapPositions(steps, () => bytesRead);
  const { bytesOf } = evidence;
  // The assessment only selects among the catalogue's runs, so they still have their positions.
  const defaultFormat = formatInManifests(catalogue) ?? task.defaultFormat;
  const outline = { ...(assessment.outline as Catalogue), defaultFormat };
  const { bounds, absent, endBeforeCommit } = assessment;
  const result = {
    startOffset: bounds && bounds.first,
    endOffset: bounds && bounds.end,
    endBeforeCommit,
    hasOverrun: seal !== null && hasRecordsFrom(catalogue, seal.endOffset),
    absent,
    ...findingsOf(outline, assessment, bytesOf),
    copies: targets.map((target) => {
      const { node, directory, problem } = target;
      const verdict = assessment.copies.find(({ copy }) => copy === target);
      const isRewritten = verdict?.outcome === 'mended' && target.source !== null;
      const root = {
        supportsBatches: isRewritten && supportsBatches(disk, logRootOfCopy(directory)),
      };
      return {
        replica: out ? null : node,
        directory,
        assessment: verdict ? planRepair({ ...outline, ...root }, verdict, seal, bytesOf) : null,
        problem,
      };
    }),
    problems,
  };
  return { outline, assessment, result };
}

/** A manifest still shows the format of a file that has no readable frame. */
function formatInManifests({ files }: Catalogue): RepairTask['defaultFormat'] {
  const manifest = files.find((file) => file.manifest)?.manifest;
  return manifest && (manifest.isBatch ? 'batch' : 'record');
}
