import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { REPAIRING_MARKER } from '../../format/layout/names.js';
import type { Source } from '../../policy/segment/model/outline.js';
import {
  sourceFor,
  NO_MARKERS,
  type AssessmentRequest,
  type CopyMarkers,
} from '../../policy/segment/model/assessment-request.js';
import type { Catalogue, CatalogueFile, Run } from '../../policy/segment/frame-runs/catalogue.js';
import type { CopyToRepair } from '../../policy/segment/repair/plan-repair.js';
import { requireChangeable } from '../copies/copy-directory.js';
import { isMissingLog, type CopyFiles } from '../copies/copy-files.js';
import { requireNotInterrupted } from '../copies/copy-targets.js';
import { readSettled } from '../copies/settled-marker.js';
import type { CopiesRead, ReadCopy } from '../reading/read-copies.js';
import {
  readInLockstep,
  type FileReadRequest,
  type ReadFile,
} from '../reading/read-in-lockstep.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import type { RepairTask, TaskCopy } from './repair-task.js';

interface SourceCopy extends CopyToRepair {
  /** Why the copy cannot be assessed or changed. */
  readonly problem: Problem | null;
}

export interface ReadSources extends Pick<AssessmentRequest, 'unread'> {
  readonly catalogue: Catalogue;
  /** The copies to repair. */
  readonly copies: readonly SourceCopy[];
  /** Unreadable donor files, and unreadable regions that were skipped in any file. */
  readonly problems: readonly Problem[];
}

/** The directories of the copies that can be read. */
export function readablePaths({ copies }: RepairTask): string[] {
  return copies.flatMap(({ directory, exists, readError }) =>
    exists && !readError ? directory : [],
  );
}

/**
 * Catalogues the records of a segment's copies, then reads and adds the donors. Yields the position
 * in the current donor file.
 */
export function* gatherSourcesSteps(
  disk: Disk,
  task: RepairTask,
  segmentRead: CopiesRead,
): Interruptible<ReadSources> {
  const builder = new CatalogueBuilder();
  const copies = task.copies.flatMap((copy) => {
    const { node, logRoot, directory, exists, skipped } = copy;
    const state = addCopy(
      disk,
      builder,
      copy,
      segmentRead.copies.find(({ path }) => path === directory),
    );
    return skipped === null
      ? { node, segment: task.segment, logRoot, directory, exists, ...state }
      : [];
  });
  const { problems, unread } = builder;
  for (const { name, files, mayBeEmpty } of task.donors) {
    const source = builder.addSource({ name, role: 'donor' });
    const { length: filesBefore } = builder.files;
    const { length: runsBefore } = builder.runs;
    const { length: problemsBefore } = problems;
    const onRead = (file: ReadFile): void => {
      // Count each file once, even if several paths lead to it.
      if (!builder.identities.has(file.file.identity))
        builder.add({ ...file, file: { ...file.file, diff: null } }, source);
    };
    for (const file of files) {
      const request: FileReadRequest = {
        ...file,
        number: 0,
        hashing: null,
        before: null,
        onFrames: null,
        onRead,
        onFailed: (problem) => problems.push(problem),
      };
      yield* readInLockstep(disk, [request], { endOffset: null, tolerant: true });
    }
    const hasReadError = problems.length > problemsBefore;
    if (!mayBeEmpty && builder.files.length > filesBefore && builder.runs.length === runsBefore)
      problems.push(emptyDonorProblem(name));
    // A log file without records was read. Any other such file may be an archive that has them.
    const isForeignFile =
      problems.length > problemsBefore && files.some(({ baseOffset }) => baseOffset === null);
    if (hasReadError || isForeignFile) unread.push({ name, role: 'donor' });
  }
  return { catalogue: builder, copies, unread, problems };
}

/** The donor is either not a log file or completely corrupt. */
function emptyDonorProblem(donor: string): Problem {
  const message = `--donor ${donor}: expected records, found no intact record`;
  return { path: donor, code: 'ENORECORD', message, exitCode: 1 };
}

function addCopy(
  disk: Disk,
  builder: CatalogueBuilder,
  copy: TaskCopy,
  reading: ReadCopy | undefined,
): CopyMarkers & Pick<SourceCopy, 'source' | 'problem'> {
  const { directory, readError } = copy;
  const owner = sourceFor(copy);
  // A log file with an invalid name is not read, so it could contain any record.
  const isListed = reading?.listing?.problems.every(isMissingLog) === true;
  if (reading ? reading.failures.length > 0 || !isListed : readError) builder.unread.push(owner);
  const nothing = { source: null, ...NO_MARKERS };
  if (!reading) return { ...nothing, problem: readError };
  const { listing, files, failures } = reading;
  const problems: Problem[] = [];
  orProblem(directory, problems, () => requireRepairable(disk, copy, listing));
  const claim = listing && orProblem(directory, problems, () => readSettled(disk, listing));
  const problem = problems[0] ?? failures[0] ?? null;
  if (!listing) return { ...nothing, problem };
  const source = builder.addSource(owner);
  for (const file of files) builder.add(file, source);
  return {
    source,
    problem,
    fenced: listing.fenced,
    settled: listing.settledMarker,
    settledByNode: claim?.settledByNode === true,
  };
}

/**
 * @throws RefusedError `ELINK`, `EBADNAME`, or `EUNFINISHED` if another command was interrupted.
 */
function requireRepairable(
  disk: Disk,
  { logRoot, directory, skipped }: TaskCopy,
  listing: CopyFiles | null,
): void {
  if (skipped !== null) return;
  const intentMarkers = requireChangeable(disk, logRoot, directory, listing);
  // An interrupted repair has already been handled.
  requireNotInterrupted(
    directory,
    intentMarkers.filter((name) => name !== REPAIRING_MARKER),
  );
}

class CatalogueBuilder implements Catalogue {
  readonly sources: Source[] = [];
  readonly files: CatalogueFile[] = [];
  readonly runs: Run[] = [];
  readonly problems: Problem[] = [];
  readonly unread: Source[] = [];
  readonly identities = new Set<string>();

  addSource(source: Source): number {
    return this.sources.push(source) - 1;
  }

  add({ file, runs, unread }: ReadFile, source: number): void {
    const number = this.files.push({ ...file, source }) - 1;
    for (const run of runs) this.runs.push({ ...run, file: number });
    this.identities.add(file.identity);
    if (unread) this.problems.push(unread);
  }
}
