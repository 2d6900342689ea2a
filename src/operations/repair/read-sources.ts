import type { Disk } from '../../disk/disk.js';
import { RefusedError, StorageError } from '../../errors.js';
import { REPAIRING_MARKER } from '../../format/layout/names.js';
import type { Catalogue, CatalogueFile, Run, Source } from '../../policy/repair/catalogue.js';
import type { CopyMarkers } from '../../policy/repair/judge-copy.js';
import { NO_MARKERS } from '../../policy/repair/judge-copy.js';
import { listWithNotes } from '../copies/copy-directory.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { requireEnded } from '../copies/copy-targets.js';
import { readSettled } from '../copies/settled-marker.js';
import type { Problem } from '../work/problem.js';
import { orProblem, toProblem } from '../work/problem.js';
import type { FileToRead } from './read-log-file.js';
import { readLogFileSteps } from './read-log-file.js';
import type { RepairTask, TaskCopy } from './repair-task.js';

/** A copy as it was read. */
export interface ReadCopy {
  readonly copy: TaskCopy;
  /** Its number among the sources; `null` if there is nothing of it. */
  readonly source: number | null;
  readonly markers: CopyMarkers;
  /** Why it cannot be judged or changed. */
  readonly problem: Problem | null;
  /** It may have records that nobody knows of. */
  readonly isUnread: boolean;
}

export interface ReadSources {
  readonly catalogue: Catalogue;
  readonly copies: readonly ReadCopy[];
  /** Donors' files that could not be read, and places of any file that were read around. */
  readonly problems: readonly Problem[];
}

/**
 * Reads every file of the copies and donors of a segment once. Yields the bytes that were read so far.
 *
 * @throws RefusedError `ECHANGED` if one is written to meanwhile: without it, others could get what it disproves.
 */
export function* readSourcesSteps(disk: Disk, task: RepairTask): Generator<number, ReadSources> {
  const reading = new Reading(disk);
  const copies: ReadCopy[] = [];
  for (const copy of task.copies) copies.push(yield* readCopySteps(disk, reading, copy));
  for (const { name, files } of task.donors) {
    const source = reading.addSource(name, null);
    const { length: filesBefore } = reading.files;
    const { length: runsBefore } = reading.runs;
    for (const file of files) yield* reading.readSteps(file, source, reading.problems);
    const isRead = reading.files.length > filesBefore;
    if (isRead && reading.runs.length === runsBefore) reading.problems.push(withoutRecords(name));
  }
  return { catalogue: reading, copies, problems: reading.problems };
}

/** It may be a file of another kind, or damaged all over. */
function withoutRecords(donor: string): Problem {
  const message = `--donor ${donor}: expected records, found no whole one in it`;
  return { path: donor, code: 'ENORECORD', message, exitCode: 1 };
}

function* readCopySteps(disk: Disk, reading: Reading, copy: TaskCopy): Generator<number, ReadCopy> {
  const { node, directory, exists, obstacle } = copy;
  const nothing = { copy, source: null, markers: NO_MARKERS, isUnread: obstacle !== null };
  if (!exists || obstacle) return { ...nothing, problem: obstacle };
  const problems: Problem[] = [];
  const listing = orProblem(directory, problems, () => listCopyFiles(disk, directory));
  if (!listing) return { ...nothing, problem: problems[0] ?? null, isUnread: true };
  orProblem(directory, problems, () => {
    requireChangeable(disk, copy);
  });
  const claim = orProblem(directory, problems, () => readSettled(disk, listing));
  const source = reading.addSource(node, node);
  const unread: Problem[] = [];
  for (const file of listing.logFiles) yield* reading.readSteps(file, source, unread);
  const problem = problems[0] ?? unread[0] ?? null;
  const markers = {
    fenced: listing.fenced,
    settled: listing.settledMarker,
    settledByNode: claim?.settledByNode === true,
  };
  return { copy, source, markers, problem, isUnread: unread.length > 0 };
}

/** @throws RefusedError `ELINK`, `EBADNAME`, or `EUNFINISHED` where other work was cut short. */
function requireChangeable(disk: Disk, { logRoot, directory, skipped }: TaskCopy): void {
  if (skipped !== null) return;
  const { notes } = listWithNotes(disk, logRoot, directory);
  // What a repair has begun was looked at before.
  requireEnded(
    directory,
    notes.filter((name) => name !== REPAIRING_MARKER),
  );
}

function stillWritten({ code, message }: StorageError): RefusedError {
  return new RefusedError(code, message);
}

class Reading implements Catalogue {
  readonly sources: Source[] = [];
  readonly files: CatalogueFile[] = [];
  readonly runs: Run[] = [];
  readonly problems: Problem[] = [];
  readonly #disk: Disk;
  readonly #identities = new Set<string>();
  #bytes = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  addSource(name: string, node: string | null): number {
    return this.sources.push({ name, node }) - 1;
  }

  /** Reads a file; a donor's that was read already, by whatever name, counts once. */
  *readSteps(file: FileToRead, source: number, problems: Problem[]): Generator<number, void> {
    try {
      const isDonor = this.sources[source]?.node === null;
      const { identity } = this.#disk.stat(file.path);
      if (isDonor && this.#identities.has(identity)) return;
      this.#identities.add(identity);
      const steps = readLogFileSteps(this.#disk, file, this.files.length, source);
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) yield this.#bytes + step.value;
      const { file: read, runs, unread } = step.value;
      this.files.push(read);
      for (const run of runs) this.runs.push(run);
      this.#bytes += read.storedBytes;
      if (unread) this.problems.push(toProblem(file.path, unread));
    } catch (error) {
      if (error instanceof StorageError && error.code === 'ECHANGED') throw stillWritten(error);
      problems.push(toProblem(file.path, error));
    }
  }
}
