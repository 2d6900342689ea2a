import { nodeDisk } from '../../../src/disk/node-disk.js';
import { WriteSession, type LockedVolume } from '../../../src/engine/commit/write-session.js';
import type { Disk } from '../../../src/disk/disk.js';
import type { Manifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import { restoreEntry, type Restoration } from '../../../src/engine/quarantine/restore-entry.js';

/** Its locks leave no file, so that a simulated crash need not be followed by a new process. */
const unmarkedDisk: Disk = { ...nodeDisk, symbolicLink: () => undefined };

/** Opens a log directory for a test that calls a writer directly. */
export function lockedVolume({ logRoot }: { readonly logRoot: string }): LockedVolume {
  return new WriteSession(unmarkedDisk, { assumeUnused: false }).open({
    node: null,
    root: logRoot,
  });
}

export function restoreLocked(disk: Disk, entry: string, manifest: Manifest): Restoration {
  return restoreEntry(disk, lockedVolume(manifest), entry, manifest);
}
