/*
 * `--donor QUARANTINE:RUN` stands for every entry of that run in which an undo has backed up records.
 * A put-back therefore has one donor for each run, however many copies the run has changed.
 */
import { addTo } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';
import { shardOf } from '../../format/layout/names.js';
import { parseRunDonor } from '../../policy/common/run-donor.js';
import { hasKeptPieces } from '../quarantine/kept-pieces.js';
import { creatorOf, entriesIn, readManifest } from '../quarantine/quarantine-manifest.js';
import { yieldToEventLoop } from '../runtime/event-loop.js';
import { orProblem, type Problem } from '../runtime/problem.js';

/** An entry with removed records. */
export interface RunEntry {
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
  const problems: Problem[] = [];
  const quarantines = new Map<string, Map<string, RunEntry[]>>();

  for (const name of new Set(names)) {
    const run = parseRunDonor(name);
    if (run === null || pathExists(disk, name)) {
      paths.push(name);
      continue;
    }

    const byRun =
      quarantines.get(run.quarantine) ?? (await entriesByRun(disk, run.quarantine, problems));
    quarantines.set(run.quarantine, byRun);

    const ofRun = byRun.get(run.id);
    if (!ofRun) throw noRemovedRecords(name, problems);
    for (const entry of ofRun) entries.push(entry);
  }
  return { paths, entries, problems };
}

async function entriesByRun(
  disk: Disk,
  quarantine: string,
  problems: Problem[],
): Promise<Map<string, RunEntry[]>> {
  const byRun = new Map<string, RunEntry[]>();
  for (const entry of entriesIn(disk, quarantine)) {
    await yieldToEventLoop();
    orProblem(entry, problems, () => {
      if (!hasKeptPieces(disk, entry)) return;
      const manifest = readManifest(disk, entry);
      const { segment, directory } = manifest;
      addTo(byRun, creatorOf(entry, manifest).id, { entry, segment, shard: shardOf(directory) });
    });
  }
  return byRun;
}

function noRemovedRecords(name: string, [problem]: readonly Problem[]): InvalidInputError {
  const cause = problem
    ? `An entry is unreadable: ${problem.message}`
    : 'Check the path and the ID with malachi quarantine list';
  return new InvalidInputError(
    `--donor ${name}: expected a run whose undo has backed up records in this quarantine, found none. ${cause}`,
  );
}
