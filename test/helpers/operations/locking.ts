import { nodeDisk } from '../../../src/disk/node-disk.js';
import { WriteSession, type LockedVolume } from '../../../src/engine/commit/write-session.js';
import type { Disk } from '../../../src/disk/disk.js';
import type { Manifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import { restoreEntry, type Restoration } from '../../../src/engine/quarantine/restore-entry.js';
import { NO_STATE } from '../../../src/engine/cluster/cluster-state.js';
import type { Clearance } from '../../../src/engine/commit/change-copy.js';
import { authorize, evidenceOf, type Permit } from '../../../src/policy/metadata/authorize.js';
import { NO_FILES } from '../../../src/policy/metadata/cluster-files.js';
import type { Seal } from '../../../src/control-plane/seal.js';

/** Its locks leave no file, so that a simulated crash need not be followed by a new process. */
const unmarkedDisk: Disk = { ...nodeDisk, symbolicLink: () => undefined };

/** Opens a log directory for a test that calls a writer directly. */
export function lockedVolume({ logRoot }: { readonly logRoot: string }): LockedVolume {
  return new WriteSession(unmarkedDisk, { assumeStopped: false }).open({
    node: null,
    root: logRoot,
  });
}

/** The verdict for a copy about which nothing else is known. */
export function permitFor(segment: string, seal?: Seal): Permit {
  const saved = seal && { replica: 'malachi@n1', seal, context: null };
  const verdict = authorize(evidenceOf(NO_STATE, NO_FILES), { segment, saved });
  if (verdict.kind === 'refused') throw new Error(verdict.message);
  return verdict.permit;
}

export function clearanceOf(copy: {
  readonly logRoot: string;
  readonly segment: string;
  readonly seal?: Seal;
}): Clearance {
  return { volume: lockedVolume(copy), permit: permitFor(copy.segment, copy.seal) };
}

export function restoreLocked(disk: Disk, entry: string, manifest: Manifest): Restoration {
  return restoreEntry(disk, lockedVolume(manifest), entry, manifest);
}
