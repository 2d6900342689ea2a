/* The log directories that a command allows on one host, and the nodes for which it gives them. */
import { dirname, resolve } from 'node:path';
import { containsPath } from '../../basics/paths.js';
import type { Disk } from '../../disk/disk.js';
import type { Candidate } from '../../policy/undo/backup-place.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { hasLogName } from '../copies/find-volumes.js';
import { withoutShard } from '../copies/log-root.js';
import { realPathOf } from '../raft/read-raft.js';

/** The volumes that a command names on one host. All paths are absolute. */
export interface GivenVolumes {
  /** Their log directories. If one is a link, its `ra/` can be beside either end. */
  readonly roots: readonly string[];
  /** The targets in which `roots` were found, links resolved. They also cover a log directory that now looks unused. */
  readonly targets: readonly string[];
}

/** Every log directory that a method takes or returns has its links resolved. */
export class GivenRoots {
  readonly #given: GivenVolumes | undefined;
  readonly #recordedPathsOnly: boolean;
  readonly #pathsByRoot: ReadonlyMap<string, readonly string[]>;
  readonly #nodes: readonly (NodeRoot & { readonly realRoot: string })[];

  /**
   * @param given `undefined` to allow every recorded path, and no other. `nodes` then only name the volumes there.
   * @param recordedPathsOnly allow only the recorded paths among `given`.
   */
  constructor(
    disk: Disk,
    nodes: readonly NodeRoot[],
    given: GivenVolumes | undefined,
    recordedPathsOnly = false,
  ) {
    this.#given = given;
    this.#recordedPathsOnly = recordedPathsOnly || given === undefined;
    this.#pathsByRoot = Map.groupBy(given?.roots ?? [], (root) => realLogRoot(disk, root));
    this.#nodes = nodes.map((node) => ({ ...node, realRoot: realLogRoot(disk, node.root) }));
  }

  allows(logRoot: string): boolean {
    if (!this.#given) return true;
    return (
      this.#pathsByRoot.has(withoutShard(logRoot)) ||
      this.#given.targets.some((target) => containsPath(target, logRoot))
    );
  }

  /** The log directories in which the volume of a backup may be. */
  candidatesFor(node: string | null, recordedRoot: string): string[] {
    if (this.#recordedPathsOnly) return this.allows(recordedRoot) ? [recordedRoot] : [];

    const ofNode = this.#nodesNamed(node).map(({ realRoot }) => realRoot);
    const roots = new Set([recordedRoot, ...ofNode, ...this.#pathsByRoot.keys()]);
    return [...roots].filter((root) => this.allows(root));
  }

  /** The `--node` that gives this log directory for a backup's node, as the operator typed it. */
  nodeAt(root: string, node: string | null): NodeRoot | undefined {
    return this.#nodesNamed(node).find(({ realRoot }) => realRoot === root);
  }

  givenFor(root: string, node: string | null): Candidate['givenFor'] {
    if (this.nodeAt(root, node)) return 'its_node';
    return this.#nodes.some(({ realRoot }) => realRoot === root) ? 'another_node' : 'no_node';
  }

  /** The paths under which a log directory was given. */
  pathsOf(root: string): readonly string[] | undefined {
    return this.#pathsByRoot.get(root);
  }

  /** The log directory of the given volume on which a path is stored. */
  rootBeside(path: string): string | undefined {
    const isOnVolume = (root: string): boolean =>
      hasLogName(root) && containsPath(dirname(root), path);
    return [...this.#pathsByRoot].find(([, paths]) => paths.some(isOnVolume))?.[0];
  }

  /** A backup of `recover` has no node, so it takes the command's only one. */
  #nodesNamed(name: string | null) {
    if (name !== null) return this.#nodes.filter(({ node }) => node === name);
    return this.#pathsByRoot.size === 1 && this.#nodes.length === 1 ? this.#nodes : [];
  }
}

/** A path that cannot be resolved is reported when it is used. */
function realLogRoot(disk: Disk, path: string): string {
  return withoutShard(resolve(realPathOf(disk, path)));
}
