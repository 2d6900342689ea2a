import type { Disk } from '../../disk/disk.js';
import type { FileTarget } from '../../engine/copies/file-targets.js';
import { findManifest } from '../../engine/reading/check-manifest.js';
import {
  findMissingRecords,
  sidecarsListMore,
  type FramesEnd,
} from '../../engine/reading/missing-records.js';
import { runCooperatively } from '../../engine/runtime/event-loop.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { isStorageError, orNull } from '../../errors.js';

/** Reports a sealed file without corruption that ends before the records which its sidecars list. @throws StorageError */
export async function findLostEnd(
  disk: Disk,
  file: FileTarget,
  end: FramesEnd,
): Promise<Problem[]> {
  const manifest = orNull(() => findManifest(disk, file), isStorageError);
  if (!sidecarsListMore(disk, file, manifest, end)) return [];

  // The code for Raft state is loaded only for a finding.
  const { VolumeLosses } = await import('../../engine/cluster/volume-losses.js');
  return runCooperatively(findMissingRecords(disk, file, new VolumeLosses(disk)));
}
