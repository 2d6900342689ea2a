export interface NodeDirectory {
  readonly node: string;
  readonly directory: string;
}

/**
 * Returns the supplied Raft directories that nodes are assumed to boot from, because their volumes have none.
 * Returns none if a supplied directory duplicates one on a volume: the set is then treated as a backup.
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
