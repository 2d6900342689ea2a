/* Reads the metadata of a scrub, and finds out how new it is. */
import type { Disk } from '../../disk/disk.js';
import { readClusterState, type StateSources } from '../../engine/cluster/cluster-state.js';
import { isRaftDirectory, newerMetadataProblems } from '../../engine/raft/raft-sources.js';
import { lastRaftChangeOf } from '../../engine/raft/read-raft.js';
import { isStorageError, orNull } from '../../errors.js';
import type { ScrubRequest } from './scrub.js';

type ScrubMetadata = Pick<ScrubRequest, 'snapshot' | 'metadataMs' | 'metadataProblems'>;

/**
 * Reads `--metadata`, which can also be a Raft directory.
 *
 * @throws InvalidInputError if the metadata is invalid.
 */
export function readScrubMetadata(disk: Disk, { metadata, replays }: StateSources): ScrubMetadata {
  if (metadata.length === 0) return { snapshot: null };

  // The times are taken first, so that a refresh during the read cannot make the old content look new.
  const fileTimes = metadata
    .filter((path) => !isRaftDirectory(disk, path))
    .map((path) => orNull(() => disk.stat(path).mtimeNs / 1_000_000n, isStorageError));
  const { snapshot, raft } = readClusterState(disk, { metadata, replays }, []);

  // Any source can be the one that lists a segment, so the oldest counts. `taken_at` survives a copy of the file.
  const times = [
    ...fileTimes,
    ...(snapshot?.takenAt === undefined ? [] : [snapshot.takenAt]),
    ...(raft ? [lastRaftChangeOf(raft)] : []),
  ];
  // A minority may be cut off or stopped, so a new snapshot of its state can still list an expired segment.
  const isAgeUnknown = times.includes(null) || snapshot?.isFromMinority === true;
  return {
    snapshot,
    metadataMs: isAgeUnknown ? null : Math.min(...times.map(Number)),
    metadataProblems: newerMetadataProblems(raft),
  };
}
