import { compareSegmentNames } from '../../control-plane/copy-key.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { InvalidInputError } from '../../errors.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { misnamedNodeText, misnamedNode } from '../../policy/overruns/overrun-plan.js';

/**
 * Returns the nodes that are in no replica set. Each is a former replica or a mistyped name.
 *
 * @throws InvalidInputError if all nodes are unknown, since nothing could be compared.
 */
export function unknownNodes(names: readonly string[], snapshot: Snapshot | null): string[] {
  if (!snapshot || snapshot.nodes.size === 0) return [];
  const unknownNames = names.filter((name) => !snapshot.nodes.has(name));
  const [first] = unknownNames;
  if (first !== undefined && unknownNames.length === names.length) {
    throw new InvalidInputError(misnamedNodeText(snapshot, first));
  }
  return unknownNames;
}

/** @throws InvalidInputError for a name that would make a listed node's copies look missing. */
export function refuseMisnamed(names: readonly string[], snapshot: Snapshot | null): void {
  const unknownName = snapshot && misnamedNode(snapshot, names);
  if (!unknownName) return;
  throw new InvalidInputError(
    `${misnamedNodeText(snapshot, unknownName)}. If the node is a former replica, pass its log directory to repair with --donor`,
  );
}

/** A node's copies, by segment name. */
export interface Copies<T = unknown> {
  has(segment: string): boolean;
  get(segment: string): T | undefined;
}

/**
 * Yields every segment found on a node or in the metadata, ordered by ID.
 *
 * @param names the segments on the nodes, in any order and possibly repeated.
 */
export function* segmentNames(
  names: Iterable<string>,
  snapshot: Snapshot | null,
): Generator<string, void> {
  const unlistedNames = new Set<string>();
  for (const name of names) if (snapshot?.byName.has(name) !== true) unlistedNames.add(name);
  const others = [...unlistedNames]
    .map((name) => ({ name, id: parseSegmentName(name) }))
    .sort(compareSegmentNames);
  let next = 0;
  for (const entry of snapshot?.segments ?? []) {
    for (let other = others[next]; other; other = others[++next]) {
      if (compareSegmentNames(other, { name: entry.name, id: entry }) > 0) break;
      yield other.name;
    }
    yield entry.name;
  }
  for (const { name } of others.slice(next)) yield name;
}

/**
 * Whether a segment is definitely absent from the metadata. A non-standard directory name could
 * match any non-standard ID in `snapshot.foreign`.
 */
export function isUnlisted(name: string, snapshot: Snapshot | null): boolean {
  if (!snapshot || snapshot.byName.has(name)) return false;
  return parseSegmentName(name) !== null || snapshot.foreign.length === 0;
}
