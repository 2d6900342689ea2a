import { itemAt, sumOf } from '../../basics/lists.js';
import { shortagesOf, type FileSystemSpace } from '../../engine/commit/space.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';

interface NodeSpace {
  readonly node: string;
  /** The command that reaches the node's machine; empty for this machine. */
  readonly via: readonly string[];
  readonly space: readonly FileSystemSpace[];
  readonly hasBegun: boolean;
  /** The backups that an undo makes of the records that it removes. */
  readonly keeps?: { readonly device: string; readonly bytes: number } | undefined;
}

/** Identifies a file system among those of all machines. */
export function fileSystemOf({
  device,
  via,
}: {
  readonly device: string;
  readonly via: readonly string[];
}): string {
  return [device, ...via].join(' ');
}

/** Nodes are changed at the same time, so their needs on a shared file system add up. */
export function checkSpace(nodes: readonly NodeSpace[]): Problem[] {
  // A plan must be resumed with its first quarantine.
  const movable = nodes.some(({ hasBegun }) => hasBegun) ? 'neededBytes' : 'withoutBackups';
  const uses = nodes.flatMap(({ node, via, space }) => space.map((one) => ({ ...one, node, via })));
  const kept = nodes.flatMap(({ via, keeps }) => (keeps ? { ...keeps, via } : []));
  const keptByFileSystem = Map.groupBy(kept, fileSystemOf);

  return [...Map.groupBy(uses, fileSystemOf)].flatMap(([fileSystem, shared]) => {
    const first = itemAt(shared, 0);
    const changeBytes = sumOf(shared, ({ neededBytes }) => neededBytes);
    // If only the backups of an undo may not fit, their write decides.
    if (changeBytes <= first.freeBytes) return [];

    const total = {
      ...first,
      neededBytes:
        changeBytes + sumOf(keptByFileSystem.get(fileSystem) ?? [], ({ bytes }) => bytes),
      withoutBackups: sumOf(shared, (use) => use[movable]),
    };
    return shortagesOf([total], 'for the plan').map((error) => ({
      ...toProblem(total.path, error),
      message: `${shared.map(({ node }) => node).join(', ')}: ${error.message}`,
    }));
  });
}
