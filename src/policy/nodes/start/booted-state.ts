/*
 * Compares the segments on disk with the Raft state that the nodes would boot from. The orphan sweep
 * deletes every segment that this state does not list, whatever a metadata file says.
 */
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { UnlistedSegments, type Unlisted } from '../../metadata/unlisted.js';
import type { ClusterFiles } from '../../metadata/cluster-files.js';

export interface BootedState {
  readonly snapshot: Snapshot;
  /** By group, the segments whose registration is not known to be committed. */
  readonly uncommitted: ReadonlyMap<string, readonly string[]>;
}

export interface SegmentsOnDisk {
  /** The segments that the metadata of the diagnosis lists. */
  readonly listed: ReadonlySet<string>;
  readonly unlisted: ReadonlySet<string>;
}

export interface BootFindings {
  /** The segments on disk that the state does not list, except for leftovers. */
  readonly unlisted: ReadonlyMap<string, Unlisted>;
  /** The `unlisted` segments that are in the supplied metadata and cannot have expired. */
  readonly forgotten: readonly string[];
  /** Groups whose majority may not list a segment on disk. */
  readonly groupsBehind: readonly string[];
  /** A segment that the state omits is known not to exist. */
  readonly isComplete: boolean;
}

export const NO_BOOT_FINDINGS: BootFindings = {
  unlisted: new Map(),
  forgotten: [],
  groupsBehind: [],
  isComplete: false,
};

export function checkBootedState(
  { snapshot, uncommitted }: BootedState,
  onDisk: SegmentsOnDisk,
  files: ClusterFiles,
): BootFindings {
  const listing = new UnlistedSegments(snapshot, files);
  const unlisted = new Map<string, Unlisted>();
  for (const segment of [...onDisk.listed, ...onDisk.unlisted]) {
    const reason = listing.classify(segment);
    // A start loses nothing, whether it commits a pending deletion or undoes it.
    const isBeingDeleted = reason === 'older' && listing.fitsDeletion(segment);
    if (reason && reason !== 'leftover' && !isBeingDeleted) unlisted.set(segment, reason);
  }
  return {
    unlisted,
    forgotten: [...unlisted].flatMap(([segment, reason]) =>
      reason !== 'older' && onDisk.listed.has(segment) ? segment : [],
    ),
    // A node writes a segment only after its registration was committed. If no majority is known to
    // store that entry, some members have lost it, and a leader without it would omit the segment.
    groupsBehind: [...uncommitted].flatMap(([group, segments]) =>
      segments.some((one) => onDisk.listed.has(one) || onDisk.unlisted.has(one)) ? group : [],
    ),
    isComplete: snapshot.isCurrent !== false,
  };
}
