/* Points to a snapshot in the targets, if a command has no metadata. Its age is unknown, so only the operator may choose it. */
import { join } from 'node:path';
import { sentenceList } from '../basics/counting.js';
import { shellWord } from '../basics/safe-text.js';
import type { Disk } from '../disk/disk.js';
import { NoMetadataError, readMetadata } from '../engine/cluster/metadata.js';
import { InvalidInputError, isExpected, orNull } from '../errors.js';
import type { Cluster } from '../operations/cluster/cluster.js';

/** Each candidate is parsed, and a target can have any number of other JSON files. */
const MAX_CANDIDATES = 10;

/** Awaits `work`. If it fails for lack of metadata, adds the snapshots in the targets to the error. */
export async function suggestingSnapshot<T>(
  disk: Disk,
  cluster: Cluster,
  work: Promise<T>,
): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof NoMetadataError)) throw error;
    const snapshots = snapshotsIn(disk, cluster);
    if (snapshots.length === 0) throw error;
    throw new InvalidInputError(`${error.message}. ${suggestion(snapshots)}`);
  }
}

function snapshotsIn(disk: Disk, { targets, hosts }: Cluster): string[] {
  const localTargets = targets.filter(({ nodes }) => !nodes.some(({ node }) => hosts.has(node)));
  const candidates = localTargets.flatMap(({ text }) => jsonFilesIn(disk, text));

  const isSnapshot = (path: string) =>
    orNull(() => readMetadata(disk, [path]), isExpected) !== null;
  return candidates.slice(0, MAX_CANDIDATES).filter(isSnapshot);
}

function jsonFilesIn(disk: Disk, directory: string): string[] {
  const entries = orNull(() => disk.readDirectory(directory), isExpected) ?? [];
  return entries
    .filter(({ name, kind, utf8 }) => kind === 'file' && utf8 && name.endsWith('.json'))
    .map(({ name }) => join(directory, name))
    .sort();
}

function suggestion(snapshots: readonly string[]): string {
  const [first, second] = snapshots;
  if (first !== undefined && second === undefined)
    return `Found a snapshot in the target. If it is current, add --metadata ${shellWord(first)}`;
  return `Found the snapshots ${sentenceList(snapshots)}. Add --metadata only for those that are current`;
}
