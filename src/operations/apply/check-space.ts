import { groupBy, itemAt, sumOf } from '../../basics/lists.js';
import { shortagesOf, type FileSystemSpace } from '../../engine/commit/space.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';

interface NodeSpace {
  readonly node: string;
  /** The command that reaches the node's machine; empty for this machine. */
  readonly via: readonly string[];
  readonly space: readonly FileSystemSpace[];
  readonly hasBegun: boolean;
}

/** Nodes are changed at the same time, so their needs on a shared file system add up. */
export function checkSpace(nodes: readonly NodeSpace[]): Problem[] {
  // A plan must be resumed with its first quarantine.
  const movable = nodes.some(({ hasBegun }) => hasBegun) ? 'neededBytes' : 'withoutBackups';
  const uses = nodes.flatMap(({ node, via, space }) => space.map((one) => ({ ...one, node, via })));
  const byFileSystem = groupBy(uses, ({ via, device }) => [device, ...via].join(' '));
  return [...byFileSystem.values()].flatMap((shared) => {
    const total = {
      ...itemAt(shared, 0),
      neededBytes: sumOf(shared, ({ neededBytes }) => neededBytes),
      withoutBackups: sumOf(shared, (use) => use[movable]),
    };
    return shortagesOf([total], 'for the plan').map((error) => ({
      ...toProblem(total.path, error),
      message: `${shared.map(({ node }) => node).join(', ')}: ${error.message}`,
    }));
  });
}
