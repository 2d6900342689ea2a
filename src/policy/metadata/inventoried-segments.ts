/* An inventory shows which segments a node has, but few of the facts that the checks of the metadata ask for. */
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { NodeCopies } from '../../documents/inventory.js';
import { NO_FILES, UNKNOWN_FACTS, type ClusterFiles } from './cluster-files.js';
import { UnlistedSegments } from './unlisted.js';

/**
 * The unlisted segments in inventories that a write quorum may have, and that may therefore be newer than the metadata.
 * Example: the metadata lists s0 as active, and the inventories of n1 and n3 have s1. The segment s0 has been sealed.
 *
 * A segment on a minority is omitted, because only its records could tell it from a leftover.
 *
 * @param files of the nodes that are read directly. Their copies count towards the quorum.
 */
export function possiblyNewerSegments(
  snapshot: Snapshot,
  inventoried: readonly NodeCopies[],
  files: ClusterFiles,
): string[] {
  const names = inventoried.flatMap(({ copies }) =>
    [...copies.keys()].filter((name) => !snapshot.byName.has(name)),
  );
  if (names.length === 0) return [];

  const populated = inventoried.filter(({ complete, copies }) => complete && copies.size > 0);
  const unlisted = new UnlistedSegments(snapshot, {
    ...NO_FILES,
    copiesOf: (segment) => [
      ...files.copiesOf(segment),
      ...inventoried.flatMap(({ node, copies }) =>
        copies.has(segment) ? { node, ...UNKNOWN_FACTS } : [],
      ),
    ],
    missingOn: (segment) => [
      ...files.missingOn(segment),
      ...populated.flatMap(({ node, copies }) => (copies.has(segment) ? [] : node)),
    ],
  });
  return [...new Set(names)].filter((name) => !unlisted.isOnMinority(name));
}
