import { isNodeName } from '../control-plane/copy-key.js';
import { parseJson, type JsonNode } from '../json/json-node.js';
import type { SourceText } from '../control-plane/snapshot.js';
import { InvalidInputError } from '../errors.js';
import { isForeignUrl } from '../basics/urls.js';

const CLUSTER_SCHEMA = 'malachi.cluster/1';

/** How to run `malachi` on a node's host: through ssh, or after a command prefix. */
export type HostAccess = ({ readonly ssh: string } | { readonly exec: readonly string[] }) & {
  /** The name or path of `malachi` on the host; `null` for the default. */
  readonly program: string | null;
  /** The node's Raft directory on the host; `null` to look beside the log directory. */
  readonly raDir: string | null;
};

/** The contents of a cluster file. Paths are not resolved. */
export interface ClusterFile {
  /** Log directories by node name. */
  readonly nodes: ReadonlyMap<string, string>;
  /** By node name. A node without an entry is local. */
  readonly hosts: ReadonlyMap<string, HostAccess>;
  readonly inventories: readonly string[];
  readonly metadata: readonly string[];
  readonly raDirs: readonly string[];
  readonly quarantine: string | null;
  /** The Malachi release that the nodes run. */
  readonly release: string | null;
}

const KEYS = [
  'schema',
  'nodes',
  'hosts',
  'inventories',
  'metadata',
  'ra_dirs',
  'quarantine',
  'release',
];
const HOST_KEYS = ['ssh', 'exec', 'program', 'ra_dir'];

/**
 * Parses a cluster file, which lists log directories, inventories, metadata and the quarantine.
 *
 * @throws {InvalidInputError} naming the JSON pointer, what was expected and what was found.
 */
export function readClusterFile({ name, text }: SourceText): ClusterFile {
  if (/^(---|[a-z_]+:)\s/m.test(text) && !text.includes('"nodes"'))
    throw new InvalidInputError(`${name}: expected JSON, found YAML, which is not supported`);
  const root = parseJson(name, text);
  root.onlyKeys(KEYS, 'a cluster description object');
  const schema = root.field('schema');
  if (root.has('schema') && schema.value !== CLUSTER_SCHEMA) {
    throw schema.error(`"${CLUSTER_SCHEMA}"`);
  }
  const nodes = new Map<string, string>();
  const nodesField = root.field('nodes');
  if (root.has('nodes')) nodesField.object('an object mapping node names to log directories');
  for (const node of nodesField.keys()) {
    if (!isNodeName(node))
      throw nodesField
        .field(node)
        .error('the name of a node, without a slash', JSON.stringify(node));
    nodes.set(node, pathOf(nodesField.field(node), 'the path of a log directory'));
  }
  return {
    nodes,
    hosts: root.has('hosts') ? readHosts(root.field('hosts'), [...nodes.keys()]) : new Map(),
    inventories: pathsOf(root, 'inventories'),
    metadata: pathsOf(root, 'metadata'),
    raDirs: pathsOf(root, 'ra_dirs'),
    release: root.has('release') ? root.field('release').text('a release such as "0.28"') : null,
    quarantine: root.has('quarantine') ? pathOf(root.field('quarantine')) : null,
  };
}

/** @throws InvalidInputError */
export function readHosts(hosts: JsonNode, nodes: readonly string[]): Map<string, HostAccess> {
  hosts.onlyKeys(nodes, 'an object mapping node names to hosts');
  return new Map(hosts.keys().map((node) => [node, readHost(hosts.field(node))]));
}

const USER_WITH_PASSWORD = /^[^/@]*:(?!\/\/).*@/s;

function readHost(host: JsonNode): HostAccess {
  const expectation = 'an object with either "ssh" or "exec"';
  host.onlyKeys(HOST_KEYS, expectation);
  if (host.has('ssh') === host.has('exec'))
    throw host.error(expectation, host.has('ssh') ? 'both' : 'neither');
  const program = host.has('program') ? wordOf(host.field('program'), 'a path') : null;
  if (program !== null && isForeignUrl(program))
    throw host.field('program').error('a path and no URL');
  const raDir = host.has('ra_dir') ? pathOf(host.field('ra_dir')) : null;
  if (host.has('ssh')) {
    const destination = 'a destination such as "root@n1"; use "exec" to pass options to ssh';
    const ssh = wordOf(host.field('ssh'), destination);
    if (USER_WITH_PASSWORD.test(ssh))
      throw host.field('ssh').error('a destination such as "root@n1"', 'one with a password');
    if (/^-|\s/.test(ssh) || isForeignUrl(ssh)) throw host.field('ssh').error(destination);
    if (/^[^:]+:\d+$/.test(ssh))
      throw host.field('ssh').error(`ssh://${ssh} for a destination with a port`);
    return { ssh, program, raDir };
  }
  const prefix = 'a command as an array of words, such as ["sudo", "-u", "malachi"]';
  const exec = [...host.field('exec').elements(prefix)].map((word) => wordOf(word, 'a word'));
  if (exec.length === 0) throw host.field('exec').error(prefix);
  return { exec, program, raDir };
}

function pathOf(node: JsonNode, expectation = 'a path'): string {
  const path = node.text(expectation);
  if (isForeignUrl(path)) throw node.error(`${expectation} and no URL`);
  if (/^~(\/|$)/.test(path)) throw node.error('a full path, because "~" is not expanded');
  return path;
}

function wordOf(word: JsonNode, expectation: string): string {
  const text = word.text(expectation);
  if (text.includes('\0')) throw word.error(expectation);
  return text;
}

/** One path needs no array. */
function pathsOf(root: JsonNode, key: string): string[] {
  if (!root.has(key)) return [];
  const field = root.field(key);
  const expectation = 'a path or an array of paths';
  if (!field.isArray()) return [pathOf(field, expectation)];
  return [...field.elements(expectation)].map((path) => pathOf(path));
}
