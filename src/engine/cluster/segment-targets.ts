import { compareSegmentNames } from '../../control-plane/copy-key.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { InvalidInputError } from '../../errors.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { unknownNodeText } from '../../policy/seal/overrun-plan.js';

/**
 * The given nodes that no replica set has. Beside known ones such a node is one that left the replica sets, whose
 * copies are stray; or its name is a slip.
 *
 * @throws InvalidInputError if no replica set has any of them, so that nothing could be compared.
 */
export function unknownNodes(names: readonly string[], snapshot: Snapshot | null): string[] {
  if (!snapshot || snapshot.nodes.size === 0) return [];
  const strangers = names.filter((name) => !snapshot.nodes.has(name));
  const [first] = strangers;
  if (first !== undefined && strangers.length === names.length) {
    throw new InvalidInputError(unknownNodeText(snapshot, first));
  }
  return strangers;
}

/**
 * Refuses a node that no replica set has while the copies of one that some has are not given: most likely that one is
 * meant, and its copies would count as missing. Where all are given, the node has copies of other topics, or left the
 * replica sets.
 *
 * @throws InvalidInputError that also tells how to give the copies of a node that left the replica sets.
 */
export function refuseMisnamed(names: readonly string[], snapshot: Snapshot | null): void {
  if (!snapshot || [...snapshot.nodes].every((node) => names.includes(node))) return;
  const stranger = names.find((name) => !snapshot.nodes.has(name));
  if (stranger === undefined) return;
  throw new InvalidInputError(
    `${unknownNodeText(snapshot, stranger)}; if it left them, repair takes its log root as a --donor`,
  );
}

/** What is known of a node's copies, by the names of their segments. */
export interface Copies<T = unknown> {
  has(segment: string): boolean;
  get(segment: string): T | undefined;
}

/**
 * Every segment that a node or the metadata knows, in the order of their ids.
 *
 * @param names those of the nodes, in any order, and more than once where several nodes have them.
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

/** Whether the metadata is known not to list it: a foreign name may be one of the foreign ids. */
export function isUnlisted(name: string, snapshot: Snapshot | null): boolean {
  if (!snapshot || snapshot.byName.has(name)) return false;
  return parseSegmentName(name) !== null || snapshot.foreign.length === 0;
}
