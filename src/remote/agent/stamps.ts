import { join } from 'node:path';
import { smaller } from '../../basics/bigints.js';
import type { Disk } from '../../disk/disk.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { measureCopy } from '../../engine/inventory/take-inventory.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { isExpected, orNull } from '../../errors.js';
import { isShardName, shardOf } from '../../format/layout/names.js';
import type { CopyStamp } from '../../policy/advice/plan/unread-segments.js';
import type { Agent } from './agent.js';
import { latestChange, resolveRoot } from './root-state.js';

const UNKNOWN: CopyStamp = { bytes: null, createdAt: null, modifiedAt: 0n, changedAt: null };

/** Measures every copy without reading its records. */
export async function measureCopies(agent: Agent): Promise<[string, CopyStamp][]> {
  const { disk, target } = agent;
  const root = resolveRoot(agent);
  const listing = await RootListing.of(disk, root, target);
  const isSharded = disk.readDirectory(root).some(({ name }) => isShardName(name));
  const copies: [string, CopyStamp][] = [];
  for (const segment of listing.segments()) {
    const directory = listing.directoryOf(segment);
    const isUsable =
      listing.complete &&
      !listing.obstacleOf(segment) &&
      !(isSharded && shardOf(directory) === null);
    const stamp = isUsable
      ? orNull(() => stampOf(disk, directory, listing.mayHoldBatches), isExpected)
      : null;
    copies.push([segment, stamp ?? UNKNOWN]);
    await yieldToEventLoop();
  }
  return copies;
}

function stampOf(disk: Disk, directory: string, hasBatches: boolean): CopyStamp {
  const files = listCopyFiles(disk, directory);
  const stats = files.entries.map(({ name }) => disk.stat(join(directory, name)));
  const own = disk.stat(directory);
  // A volume that was copied has new directories, but may have kept the times of its files.
  const times = [own.birthNs, ...stats.map(({ mtimeNs }) => mtimeNs)].filter((time) => time > 0n);
  const isPlain =
    files.unfinished === null && files.problems.length + files.strayPaths.length === 0;
  return {
    bytes: isPlain ? measureCopy(disk, files, hasBatches).storedBytes : null,
    createdAt: times.length > 0 ? times.reduce(smaller) : null,
    modifiedAt: stats.reduce((latest, { mtimeNs }) => (mtimeNs > latest ? mtimeNs : latest), 0n),
    changedAt: latestChange([own, ...stats]),
  };
}
