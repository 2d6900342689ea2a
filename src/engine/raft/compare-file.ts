import { larger } from '../../basics/bigints.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { newerSource, type NewerSource } from '../../policy/metadata/compare-age.js';
import { metadataTakenAt, readMetadata } from '../cluster/metadata.js';
import type { RaftMetadata } from './read-raft.js';

/** Determines whether metadata files or a Raft state are newer. `snapshot` describes `raft`. */
export function compareWithRaft(
  disk: Disk,
  files: readonly string[],
  raft: RaftMetadata,
  snapshot: Snapshot,
): NewerSource {
  const changes = raft.groups.flatMap(({ changedAt }) => changedAt ?? []);
  return newerSource(readMetadata(disk, files), snapshot, {
    file: metadataTakenAt(disk, String(files[0])),
    raft: changes.length > 0 ? changes.reduce(larger) : null,
  });
}
