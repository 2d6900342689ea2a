/*
 * Builds the commands that return the records which an undo has removed and backed up. They name runs
 * instead of entries, so their length does not depend on the number of copies.
 */
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { requireWritable } from '../../engine/commit/writable.js';
import { directoriesIn } from '../../engine/copies/find-volumes.js';
import { hasKeptPieces } from '../../engine/quarantine/kept-pieces.js';
import { creatorOf, readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { quarantineOfEntry } from '../../engine/quarantine/quarantine-name.js';
import { isExpected, isStorageError, orNull } from '../../errors.js';
import { shardOf } from '../../format/layout/names.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import {
  optionsOf,
  withOptions,
  withoutOptions,
  isCall,
  type CommandCall,
  type GivenOption,
  type Command,
  type Pipeline,
} from '../../policy/commands/command-call.js';
import { runDonorName } from '../../policy/commands/run-donor.js';
import type { Host } from '../../remote/transport/host.js';

/** An entry in which an undo has backed up records. */
export interface KeptEntry {
  /** The path on its host. */
  readonly entry: string;
  /** The run that made the entry. The ID starts with its time. */
  readonly runId: string;
  /** The copy's directory on that host. */
  readonly directory: string;
  readonly segment: string;
  /** Absent for this host. */
  readonly host?: Host | undefined;
}

/** The options of a diagnosis that `repair` takes too. */
const REPAIR_INPUTS = ['--node', '--metadata', '--without', '--ignore-format'];
const PLAN_FILE = 'put-back.json';
const FETCHED_DIRECTORY = 'put-back.donors';

/** Words the commands of `putBackLocally` and `putBackWithPlan`. */
export function putBackOffer(commands: readonly Command[]): Candidate {
  const reason = commands.some((command) => isCall(command, 'apply'))
    ? 'To put the backed-up records back, apply a new plan before you start a stopped node. Review that plan first: it also includes any other repairs and truncations that the cluster needs:'
    : 'To put the backed-up records back, before you start a stopped node:';
  return offer(reason, ...commands);
}

/**
 * For a cluster on this host, `repair` reads the entries in place, and adds its own backups to their quarantine.
 *
 * @param diagnosis the command that diagnoses the cluster, which supplies the nodes and the metadata.
 * @param overrides those of the undo, which the repair needs too.
 */
export function putBackLocally(
  disk: Disk,
  kept: readonly KeptEntry[],
  diagnosis: CommandCall,
  overrides: readonly GivenOption[],
): CommandCall {
  const inputs = (diagnosis.options ?? []).filter(({ flag }) => REPAIR_INPUTS.includes(flag));
  const segments = new Set(kept.map(({ segment }) => segment));
  const options = [
    ...inputs,
    ...(segments.size === 1 ? entryOptions(kept) : [...runOptions(kept), ...narrowing(disk, kept)]),
    { flag: '--quarantine', value: quarantineOfEntry(itemAt(kept, 0).entry) },
    // The default limit takes many missing copies, or an empty log directory, for an unmounted volume.
    { flag: '--max-mend', value: `${segments.size}` },
    ...overrides,
    { flag: '--apply' },
  ];
  return { ...diagnosis, name: 'repair', options };
}

/** One segment is named exactly, because `restore ENTRY` undoes only a part of a run. */
function entryOptions(kept: readonly KeptEntry[]): GivenOption[] {
  const { segment, directory } = itemAt(kept, 0);
  const shard = shardOf(directory);
  return [
    { flag: '--segment', value: segment },
    ...optionsOf('--donor', new Set(kept.map(({ entry }) => entry))),
    ...optionsOf('--shard', shard === null ? [] : [`${shard}`]),
  ];
}

/**
 * Lists the segments only if an earlier undo has removed records of other segments of the same runs. The put-back
 * would otherwise change those too, and fail for their findings.
 */
function narrowing(disk: Disk, kept: readonly KeptEntry[]): GivenOption[] {
  const segments = new Set(kept.map(({ segment }) => segment));
  const runIds = new Set(kept.map(({ runId }) => runId));
  const own = new Set(kept.map(({ entry }) => resolve(entry)));

  const isOfOtherSegment = (entry: string): boolean => {
    if (own.has(entry) || !hasKeptPieces(disk, entry)) return false;
    const manifest = readManifest(disk, entry);
    return runIds.has(creatorOf(entry, manifest).id) && !segments.has(manifest.segment);
  };
  const directories = new Set([...own].map((entry) => dirname(entry)));
  const hasOthers = [...directories]
    .flatMap((directory) => orNull(() => directoriesIn(disk, directory), isExpected) ?? [])
    .some((entry) => orNull(() => isOfOtherSegment(entry), isExpected));
  return optionsOf('--segment', hasOthers ? segments : []);
}

/** @param fetched the local directory with the entries of other hosts. */
function runOptions(kept: readonly KeptEntry[], fetched = ''): GivenOption[] {
  const donors = kept.map(({ host, entry, runId }) =>
    runDonorName({ quarantine: host?.isRemote ? fetched : quarantineOfEntry(entry), id: runId }),
  );
  return optionsOf('--donor', new Set(donors));
}

/**
 * Only a plan reaches other hosts, and it reads its donors on this one. So their entries are first copied to one
 * local directory. The names are distinct, because they start with the node's.
 *
 * @param earlier the options of the undo and of its plan that the new plan needs too.
 */
export function putBackWithPlan(
  disk: Disk,
  kept: readonly KeptEntry[],
  diagnosis: CommandCall,
  earlier: Record<'planning' | 'applying', readonly GivenOption[]>,
): Command[] {
  const scratch = scratchDirectory(disk);
  const fetched = join(scratch ?? '.', FETCHED_DIRECTORY);
  const planFile = join(scratch ?? '.', PLAN_FILE);

  const remote = kept.filter(({ host }) => host?.isRemote);
  const byDirectory = Map.groupBy(remote, ({ host, entry }) => `${host?.name}:${dirname(entry)}`);
  const fetches = [...byDirectory.values()].map((group) => fetchCommand(itemAt(group, 0), fetched));

  const newDirectories = [...(scratch ? [scratch] : []), ...(remote.length > 0 ? [fetched] : [])];
  const mkdir = ['mkdir', '-p', '-m', '700', ...newDirectories];

  const planning = withOptions(diagnosis, [
    ...earlier.planning,
    ...runOptions(kept, fetched),
    { flag: '--plan-out', value: planFile },
  ]);
  // The plan records the other options.
  const nodes = withoutOptions(diagnosis, ['--without', '--backfill', '--ignore-format']);
  const applying = withOptions(
    { ...nodes, name: 'apply', operands: [planFile, ...(nodes.operands ?? [])] },
    [...earlier.applying, { flag: '--apply' }],
  );
  return [...(newDirectories.length > 0 ? [mkdir] : []), ...fetches, planning, applying];
}

/** A new path for the plan and its donors; `null` if the working directory is writable. */
function scratchDirectory(disk: Disk): string | null {
  if (orNull(() => requireWritable(disk, '.'), isStorageError) !== null) return null;
  return join(tmpdir(), `malachi-put-back-${randomBytes(6).toString('hex')}`);
}

/** Packs the manifests and the removed records below the directory `$0`. A quarantine can have much more. */
const PACK = 'cd "$0" && find . -name manifest.json -o -name "*.log.0[0-9]*" | tar -cf - -T -';

/** Copies from the directory that has the entry. With `-o`, the copies belong to the local user. */
function fetchCommand({ host, entry }: KeptEntry, destination: string): Pipeline {
  const pack = ['sh', '-c', PACK, dirname(entry)];
  const unpack = ['tar', '-xof', '-', '-C', destination];
  return { stages: [host?.programLine(pack) ?? pack, unpack] };
}
