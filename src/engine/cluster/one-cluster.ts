import { dirname, join } from 'node:path';
import { documentText } from '../../json/document-text.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { MalachiError, RefusedError } from '../../errors.js';
import { CLUSTER_MARKER } from '../../format/layout/names.js';

const MARKER_LIMIT_BYTES = 65536;
const KEY = 'cluster=';

/** An input and the name of its cluster (`null` if unknown). */
export interface ClusterInput {
  readonly name: string;
  readonly cluster: string | null;
}

/**
 * Refuses inputs from different clusters, where equal segment names refer to different records.
 *
 * @param others inventories and donors.
 * @returns the cluster name; `null` if unknown.
 * @throws RefusedError `ECLUSTER`
 */
export function requireOneCluster(
  disk: Disk,
  roots: readonly { readonly root: string }[],
  others: readonly ClusterInput[] = [],
): string | null {
  const { cluster, apart } = compareClusters(disk, roots, others);
  if (apart !== null) throw new RefusedError('ECLUSTER', apart);
  return cluster;
}

/** Like `requireOneCluster`, but returns a mismatch as a message, for read-only commands. */
export function compareClusters(
  disk: Disk,
  roots: readonly { readonly root: string }[],
  others: readonly ClusterInput[] = [],
): { readonly cluster: string | null; readonly apart: string | null } {
  const ofRoots = roots.map(({ root }) => ({
    name: root,
    cluster: readClusterIdentity(disk, root),
  }));
  const identified = [...ofRoots, ...others].filter(({ cluster }) => cluster !== null);
  const [first] = identified;
  const other = identified.find(({ cluster }) => cluster !== first?.cluster);
  if (!first || !other) return { cluster: first?.cluster ?? null, apart: null };
  const mismatch =
    `${other.name}: expected the cluster ${JSON.stringify(first.cluster)}, as in ${first.name}, ` +
    `found ${JSON.stringify(other.cluster)}`;
  return { cluster: null, apart: mismatch };
}

/** Finds the cluster of a path from the nearest cluster marker at or above it. */
export function clusterInputAt(disk: Disk, path: string): ClusterInput {
  try {
    for (let at = disk.realPath(path); ; at = dirname(at)) {
      const cluster = readClusterIdentity(disk, at);
      if (cluster !== null || at === dirname(at)) return { name: path, cluster };
    }
  } catch (error) {
    return unknown(path, error);
  }
}

/** The name in a log directory's cluster marker; `null` if it is absent or unreadable. */
export function readClusterIdentity(disk: Disk, root: string): string | null {
  try {
    const path = join(root, CLUSTER_MARKER);
    const text = documentText(path, readSmallFile(disk, path, MARKER_LIMIT_BYTES));
    return /^\s*cluster\s*=\s*(\S.*?)\s*$/m.exec(text)?.[1] ?? nameAfterCorruptKey(text);
  } catch (error) {
    return unknown(root, error).cluster;
  }
}

/** `bluster=other` still names its cluster. Otherwise one flipped bit would admit a foreign volume. */
function nameAfterCorruptKey(text: string): string | null {
  const corrupt = Array.from(KEY).filter((character, at) => text[at] !== character);
  return (corrupt.length === 1 && text.slice(KEY.length).trim()) || null;
}

/** An unreadable marker means an unknown cluster. Read errors are reported by later checks. */
function unknown(name: string, error: unknown): ClusterInput {
  if (error instanceof MalachiError) return { name, cluster: null };
  throw error;
}
