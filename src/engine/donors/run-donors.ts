/*
 * `--donor QUARANTINE:RUN` stands for every entry of that run in which an undo has backed up records.
 * A put-back therefore has one donor for each run, however many copies the run has changed.
 */
import { basename, dirname } from 'node:path';
import { addTo, itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';
import { QUARANTINE_ENTRY_SUFFIX, shardOf } from '../../format/layout/names.js';
import { parseRunDonor } from '../../policy/commands/run-donor.js';
import { directoriesIn } from '../copies/find-volumes.js';
import { hasKeptPieces } from '../quarantine/kept-pieces.js';
import { creatorOf, readManifest } from '../quarantine/quarantine-manifest.js';
import { isEntryName, isPlanDirectory } from '../quarantine/quarantine-name.js';
import { yieldToEventLoop } from '../runtime/event-loop.js';
import { orProblem, type Problem } from '../runtime/problem.js';

/** An entry with removed records. */
interface RunEntry {
  readonly entry: string;
  readonly segment: string;
  /** The data shard of the entry's copy. */
  readonly shard: bigint | null;
}

export interface SplitDonors {
  /** The donors that are paths, as the user typed them. */
  readonly paths: readonly string[];
  /** The entries of the other donors. */
  readonly entries: readonly RunEntry[];
  /** Unreadable entries, which may belong to one of the runs. */
  readonly problems: readonly Problem[];
}

/**
 * Finds the entries of the donors that name a run. Reads each quarantine once.
 *
 * @throws InvalidInputError if a run has no removed records.
 */
export async function splitDonors(disk: Disk, names: readonly string[]): Promise<SplitDonors> {
  const paths: string[] = [];
  const entries: RunEntry[] = [];
  const problems = new Set<Problem>();
  const quarantines = new Map<string, RemovedRecords>();

  for (const name of new Set(names)) {
    const run = parseRunDonor(name);
    if (run === null || pathExists(disk, name)) {
      paths.push(name);
      continue;
    }

    const found =
      quarantines.get(run.quarantine) ?? (await findRemovedRecords(disk, run.quarantine));
    quarantines.set(run.quarantine, found);

    const ofRun = found.byRun.get(run.id);
    if (!ofRun) throw noRemovedRecords(name, found.problems);
    for (const entry of ofRun) entries.push(entry);
    for (const problem of found.problems) {
      if (mayBeOfRun(problem.path, run.id, itemAt(ofRun, 0))) problems.add(problem);
    }
  }
  return { paths, entries, problems: [...problems] };
}

/** The entries of a quarantine in which an undo has backed up records. */
interface RemovedRecords {
  readonly byRun: Map<string, RunEntry[]>;
  /** Each has the path of an unreadable entry, or of a plan's directory. */
  readonly problems: Problem[];
}

async function findRemovedRecords(disk: Disk, quarantine: string): Promise<RemovedRecords> {
  const found: RemovedRecords = { byRun: new Map(), problems: [] };
  const read = <T>(path: string, work: () => T): T | null => {
    const problems: Problem[] = [];
    const result = orProblem(path, problems, work);
    found.problems.push(...problems.map((problem) => ({ ...problem, path })));
    return result;
  };

  const children = read(quarantine, () => directoriesIn(disk, quarantine)) ?? [];
  const paths = children.flatMap((path) =>
    isPlanDirectory(basename(path)) ? (read(path, () => directoriesIn(disk, path)) ?? []) : path,
  );

  for (const entry of paths.filter((path) => isEntryName(basename(path)))) {
    await yieldToEventLoop();
    const manifest = read(entry, () => hasKeptPieces(disk, entry) && readManifest(disk, entry));
    if (!manifest) continue;

    const { segment, directory } = manifest;
    addTo(found.byRun, creatorOf(entry, manifest).id, {
      entry,
      segment,
      shard: shardOf(directory),
    });
  }
  return found;
}

/** A run makes all its entries in one directory, after its start. So an older entry of another user is no error. */
function mayBeOfRun(path: string, id: string, known: RunEntry): boolean {
  const name = basename(path);
  const time = QUARANTINE_ENTRY_SUFFIX.exec(name)?.[0].split('.')[2];
  const start = id.slice(0, id.lastIndexOf('-')).replace('-', 'T');
  return dirname(path) === dirname(known.entry) && time !== undefined && time >= start;
}

function noRemovedRecords(name: string, [problem]: readonly Problem[]): InvalidInputError {
  const cause = problem
    ? problem.message
    : 'Check the path and the ID with malachi quarantine list';
  return new InvalidInputError(
    `--donor ${name}: expected a run whose undo has backed up records in this quarantine, found none. ${cause}`,
  );
}
