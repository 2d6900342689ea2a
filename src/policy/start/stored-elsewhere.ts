export interface NodeDirectory {
  readonly node: string;
  readonly directory: string;
}

/**
 * Selects the supplied Raft directories that stand for nodes without one on their volumes. If one of
 * them duplicates a node's own directory, they are taken for a backup, from which no node boots.
 *
 * @param identify returns the same value for all paths of a directory.
 */
export function storedElsewhere<T extends NodeDirectory>(
  supplied: readonly T[],
  own: readonly NodeDirectory[],
  identify: (path: string) => string,
): T[] {
  const ownPaths = own.map(({ directory }) => identify(directory));
  const others = supplied.filter(({ directory }) => !ownPaths.includes(identify(directory)));
  return others.some((one) => own.some(({ node }) => node === one.node)) ? [] : others;
}
