import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError } from '../../errors.js';
import { parseNodeRoot, type NodeRoot } from '../../engine/cluster/nodes.js';
import { flagOption, listOption, type ValuesOf } from './kinds.js';

export const NODES = listOption(
  '--node <name=root>',
  "a node's name and its log root",
  parseNodeRoot,
);

export const METADATA = listOption(
  '--metadata <file>',
  'what malachi metadata took from a running node, or answers of /topic',
  String,
);

export const TRUST_METADATA = listOption(
  '--trust-metadata <segment>',
  'change this segment even if its metadata looks stale',
  String,
);

/** Where the copies of a cluster are, and what they should hold. */
export const CLUSTER_OPTIONS = {
  nodes: NODES,
  inventories: listOption(
    '--inventory <file>',
    'what malachi inventory wrote on another host',
    String,
  ),
  metadata: METADATA,
};
export type ClusterOptions = ValuesOf<typeof CLUSTER_OPTIONS>;

/** What an operator knows of a cluster and its files do not tell. */
export const DIAGNOSIS_OPTIONS = {
  running: flagOption(
    '--running',
    'all nodes run, also if that is not seen from here: copies of active segments may lag',
  ),
  without: listOption(
    '--without <node>',
    'its disk is lost for good: do without its copies',
    String,
  ),
  wholeCopies: flagOption(
    '--whole-copies',
    "with inventories: hosts get each other's whole copies, not only the records that they lack",
  ),
  backfill: flagOption(
    '--backfill',
    'leave missing copies of sealed segments to their nodes, which fetch them once they run',
  ),
};

/** @throws InvalidInputError if no node is given. */
export function requireNodes(nodes: readonly NodeRoot[]): void {
  if (nodes.length === 0) {
    throw new InvalidInputError('expected a --node NAME=LOG_ROOT, found none');
  }
}

/** What the files of `--metadata` say; `null` if there is none. */
export async function snapshotOf(
  disk: Disk,
  metadata: readonly string[],
): Promise<Snapshot | null> {
  if (metadata.length === 0) return null;
  const { readMetadata } = await import('../../engine/cluster/metadata.js');
  return readMetadata(disk, metadata);
}
