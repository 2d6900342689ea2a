import { hostname } from 'node:os';
import type { InventoryHead } from '../../documents/inventory-head.js';
import type { Disk } from '../../disk/disk.js';
import { withNamedFile, readMetadata } from '../../engine/cluster/metadata.js';
import { atRealRoot, type NodeRoot } from '../../engine/cluster/nodes.js';
import { compareClusters } from '../../engine/cluster/one-cluster.js';
import { isRaftDirectory } from '../../engine/raft/raft-sources.js';
import type { DiagnoseRequest } from '../diagnose/survey.js';

/** The report's inputs, for readers who did not see the command line. */
export interface Origin {
  /** `null` if no log directory records a cluster name. */
  readonly cluster: string | null;
  /** The host that generated the report. */
  readonly host: string;
  readonly nodes: readonly NodeOrigin[];
  readonly metadata: readonly MetadataOrigin[];
}

export interface NodeOrigin {
  readonly node: string;
  /** The node's host and log directory; `null` if the inventory does not record them. */
  readonly host: string | null;
  readonly root: string | null;
  /** Time of the inventory in epoch milliseconds; `null` if the node was read directly. */
  readonly takenAt: bigint | null;
}

export interface MetadataOrigin {
  readonly path: string;
  /** Fetch time, if the file records it. Files written by `malachi metadata` do. */
  readonly takenAt: bigint | null;
  /** Modification time in epoch milliseconds; `null` for piped input and Raft directories. */
  readonly writtenAt: bigint | null;
  /** The path is a Raft directory that its host read for this report. Its modification time does not date its state. */
  readonly readByAgent?: true;
}

/** Call this when the metadata is loaded: a service may replace the files during the scan. */
export function metadataOrigins(
  disk: Disk,
  { metadata, hosts }: DiagnoseRequest,
): MetadataOrigin[] {
  const onHosts = [...(hosts?.raftNodes.values() ?? [])].map(({ directory }) => directory);
  return metadata.map((path) => {
    if (onHosts.includes(path) || isRaftDirectory(disk, path))
      return { path, takenAt: null, writtenAt: null, readByAgent: true };
    const { mtimeNs, linkCount } = withNamedFile(path, () => disk.stat(path));
    // Piped input is spooled to an unlinked file.
    const writtenAt = linkCount === 0 ? null : mtimeNs / 1_000_000n;
    return { path, takenAt: readMetadata(disk, [path]).takenAt ?? null, writtenAt };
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
  return {
    cluster: compareClusters(disk, roots, inventories).cluster,
    host: here,
    nodes,
    metadata,
  };
}
