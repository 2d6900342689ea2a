/* Checks the volumes that only their Raft directories identify against the replica sets. */
import type { Snapshot } from '../../control-plane/snapshot.js';
import { canTellApart, exchangedVolumes } from '../../policy/volumes/segment-owners.js';
import { refuseSwappedRaft, type ClaimedVolume } from '../../policy/volumes/swapped-raft.js';

/** A node and the names of its copies; `null` if its volume cannot be listed completely. */
export type CopyNames = readonly [node: string, names: readonly string[] | null];

/** Reads the volumes, on this host or others. */
export interface VolumeProbe {
  list(): Promise<readonly CopyNames[]>;
  isRunning(volume: ClaimedVolume): boolean;
}

/**
 * Lists the volumes only if their nodes have different segments.
 *
 * @throws InvalidInputError if the Raft directories of stopped nodes seem to be swapped.
 */
export async function requireMatchingSegments(
  volumes: readonly ClaimedVolume[],
  snapshot: Snapshot | null,
  probe: VolumeProbe,
): Promise<void> {
  if (volumes.length < 2 || !snapshot || !canTellApart(volumes, snapshot.segments)) return;

  const listings = new Map(await probe.list());
  const listed = volumes.flatMap((volume) => {
    const names = listings.get(volume.node);
    return names ? { ...volume, segments: new Set(names) } : [];
  });
  const exchanged = exchangedVolumes(listed, snapshot.segments);

  // A running node shows which volume it uses, and may still be fetching a copy.
  if (exchanged.length > 0 && !exchanged.some((volume) => probe.isRunning(volume)))
    throw refuseSwappedRaft(exchanged, 'segments');
}
