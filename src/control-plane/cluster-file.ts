import { isNodeName } from './copy-key.js';
import { isObject, parseJson, type JsonNode } from './json-node.js';
import { requireUniqueKeys } from './json-text.js';
import type { SourceText } from './snapshot.js';

export const CLUSTER_SCHEMA = 'malachi.cluster/1';

/** The contents of a cluster file. Paths are not resolved. */
export interface ClusterFile {
  /** Log directories by node name. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly inventories: readonly string[];
  readonly metadata: readonly string[];
  readonly raDirs: readonly string[];
  readonly quarantine: string | null;
  /** The Malachi release that the nodes run. */
  readonly release: string | null;
}

const KEYS = ['schema', 'nodes', 'inventories', 'metadata', 'ra_dirs', 'quarantine', 'release'];

/**
 * Parses a cluster file, which lists log directories, inventories, metadata and the quarantine.
 *
 * @throws {InvalidInputError} naming the JSON pointer, what was expected and what was found.
 */
export function readClusterFile({ name, text }: SourceText): ClusterFile {
  const root = parseJson(name, text).object('a cluster description object');
  requireUniqueKeys(name, text);
  for (const key of keysOf(root)) {
    if (!KEYS.includes(key)) {
      throw root.field(key).error(`one of the keys ${KEYS.join(', ')}`, 'an unknown key');
    }
  }
  const schema = root.field('schema');
  if (root.has('schema') && schema.value !== CLUSTER_SCHEMA) {
    throw schema.error(`"${CLUSTER_SCHEMA}"`);
  }
  const nodes = new Map<string, string>();
  const nodesField = root.field('nodes');
  if (root.has('nodes')) nodesField.object('an object mapping node names to log directories');
  for (const node of keysOf(nodesField)) {
    if (!isNodeName(node))
      throw nodesField
        .field(node)
        .error('the name of a node, without a slash', JSON.stringify(node));
    nodes.set(node, nodesField.field(node).text('the path of a log directory'));
  }
  return {
    nodes,
    inventories: pathsOf(root, 'inventories'),
    metadata: pathsOf(root, 'metadata'),
    raDirs: pathsOf(root, 'ra_dirs'),
    release: root.has('release') ? root.field('release').text('a release such as "0.28"') : null,
    quarantine: root.has('quarantine') ? root.field('quarantine').text('a path') : null,
  };
}

function keysOf({ value }: JsonNode): string[] {
  return isObject(value) ? Object.keys(value) : [];
}

function pathsOf(root: JsonNode, key: string): string[] {
  if (!root.has(key)) return [];
  return [...root.field(key).elements('an array of paths')].map((path) => path.text('a path'));
}
