import { hostname } from 'node:os';
import type { InventoryHead } from '../../control-plane/inventory-head.js';
import type { Disk } from '../../disk/disk.js';
import { withNamedFile, metadataTakenAt } from '../../engine/cluster/metadata.js';
import { atRealRoot, type NodeRoot } from '../../engine/cluster/nodes.js';
import { judgeClusters } from '../../engine/cluster/one-cluster.js';

/** What a report rests on: who finds it in a ticket has not seen the command. */
export interface Origin {
  /** `null` if no log root tells its name. */
  readonly cluster: string | null;
  /** Where the report was made. */
  readonly host: string;
  readonly nodes: readonly NodeOrigin[];
  readonly metadata: readonly MetadataOrigin[];
}

export interface NodeOrigin {
  readonly node: string;
  /** Where its files were read, and their log root there; `null` where an inventory does not tell. */
  readonly host: string | null;
  readonly root: string | null;
  /** When its inventory was taken, in milliseconds since the Unix epoch; `null` for a log root that was read now. */
  readonly takenAt: bigint | null;
}

export interface MetadataOrigin {
  readonly path: string;
  /** When it was taken from a node, if it tells that, as those of `malachi metadata` do. */
  readonly takenAt: bigint | null;
  /** When the file was written, in milliseconds since the Unix epoch; `null` for what came through a pipe. */
  readonly writtenAt: bigint | null;
}

/** To be asked when the files are read: a service may put newer ones in their place while the copies are. */
export function metadataOrigins(disk: Disk, paths: readonly string[]): MetadataOrigin[] {
  return paths.map((path) => {
    const { mtimeNs, linkCount } = withNamedFile(path, () => disk.stat(path));
    // What comes through a pipe is kept in a file without a name.
    const writtenAt = linkCount === 0 ? null : mtimeNs / 1_000_000n;
    return { path, takenAt: metadataTakenAt(disk, path), writtenAt };
  });
}

export function originOf(
  disk: Disk,
  roots: readonly NodeRoot[],
  inventories: readonly InventoryHead[],
  metadata: readonly MetadataOrigin[],
): Origin {
  const here = hostname();
  const nodes = [
    ...roots.map((root) => ({ ...atRealRoot(disk, root), host: here, takenAt: null })),
    ...inventories.flatMap(({ nodes, host, takenAt }) =>
      nodes.map(({ node, root }) => ({ node, root, host, takenAt })),
    ),
  ];
  return { cluster: judgeClusters(disk, roots, inventories).cluster, host: here, nodes, metadata };
}
