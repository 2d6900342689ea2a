import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { newerSource, type NewerSource } from '../../policy/metadata/compare-age.js';
import { metadataTakenAt } from '../cluster/metadata.js';

/** Determines whether the metadata that was read from `files`, or a Raft state, is newer. */
export function compareWithRaft(
  disk: Disk,
  files: readonly string[],
  supplied: Snapshot,
  raft: Snapshot,
): NewerSource {
  return newerSource(supplied, raft, {
    file: metadataTakenAt(disk, String(files[0])),
    raft: raft.changedAt ?? null,
  });
}
