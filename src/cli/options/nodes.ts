import { InvalidInputError } from '../../errors.js';
import { parseNodeRoot, type NodeRoot } from '../../engine/cluster/nodes.js';
import { flagOption, GROUPS, listOption, optionGroup, type ValuesOf } from './kinds.js';

export const NODES = listOption(
  '--node <name=root>',
  "a node's name and its volume or log directory",
  parseNodeRoot,
).helpGroup(GROUPS.input);

export const METADATA = listOption(
  '--metadata <file>',
  "a snapshot of the metadata: the output of malachi metadata, or saved responses of a node's /topic endpoint",
  String,
).helpGroup(GROUPS.input);

export const RA_DIRS = listOption(
  '--ra-dir <dir>',
  "read the metadata from a stopped node's Raft directory",
  String,
).helpGroup(GROUPS.input);

export const TRUST_METADATA = listOption(
  '--trust-metadata <segment>',
  'change this segment even if its metadata looks stale, or a majority may have records beyond its seal. This can remove acknowledged records',
  String,
).helpGroup(GROUPS.input);

/** Options that locate a cluster's copies and metadata. */
export const CLUSTER_OPTIONS = {
  nodes: NODES,
  inventories: listOption(
    '--inventory <file>',
    'output of malachi inventory from another host',
    String,
  ).helpGroup(GROUPS.input),
  metadata: METADATA,
  raDirs: RA_DIRS,
};
export type ClusterOptions = ValuesOf<typeof CLUSTER_OPTIONS>;

/** Operator input that cannot be derived from the files. */
export const DIAGNOSIS_OPTIONS = optionGroup(GROUPS.input, {
  running: flagOption(
    '--running',
    'assume that all nodes are running, but report one that is seen stopped beside a running peer',
  ),
  without: listOption(
    '--without <node>',
    "proceed without this node's replicas because its disk is permanently lost. Records beyond a seal are then removed even if they were acknowledged",
    String,
  ),
  wholeCopies: flagOption(
    '--whole-copies',
    'with inventories: transfer entire copies between hosts instead of only the missing records',
  ),
  backfill: flagOption(
    '--backfill',
    'let nodes fetch their missing sealed segments after they start',
  ),
});

/** @throws InvalidInputError if no node is given. */
export function requireNodes(nodes: readonly NodeRoot[]): void {
  if (nodes.length === 0) {
    throw new InvalidInputError('expected a --node NAME=LOG_DIR, found none');
  }
}

/** @throws InvalidInputError if there are no nodes and no inventories. */
export function requireCluster(command: string, { nodes, inventories }: ClusterOptions): void {
  if (nodes.length + inventories.length > 0) return;
  throw new InvalidInputError(
    `expected a log directory, found none. On a node's host, run malachi ${command} LOG_DIR, where LOG_DIR is the node's MALACHI_LOG_DATA_DIR`,
  );
}
