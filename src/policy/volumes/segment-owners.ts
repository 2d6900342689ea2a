/* Compares the segments on the volumes with the replica sets, to find volumes that are taken for each other's node. */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { ClaimedVolume, DisputedVolume } from './swapped-raft.js';

type Assignment = Pick<ListedSegment, 'name' | 'replicaSet'>;

export interface ListedVolume extends Pick<ClaimedVolume, 'node' | 'owner'> {
  /** The names of the copies in its log directory. */
  readonly segments: { has(name: string): boolean };
}

/** Whether any segment belongs on only some of these volumes. Otherwise their contents cannot tell them apart. */
export function canTellApart(
  volumes: readonly Pick<ClaimedVolume, 'node'>[],
  assignments: readonly Assignment[],
): boolean {
  return assignments.some(({ replicaSet }) => {
    const isReplica = ({ node }: Pick<ClaimedVolume, 'node'>) => replicaSet.includes(node);
    return volumes.some(isReplica) && !volumes.every(isReplica);
  });
}

/**
 * Finds volumes that fit the replica sets better if they exchange their nodes, in pairs or in a longer rotation.
 *
 * The exchange must explain a missing copy, and no segment may contradict it. A stray copy alone shows nothing: a node
 * keeps its copies after healing has replaced it in their replica sets.
 */
export function exchangedVolumes<Volume extends ListedVolume>(
  listed: readonly Volume[],
  assignments: readonly Assignment[],
): DisputedVolume<Volume>[] {
  // Any other directory belongs to no node. It may be a backup that has the missing copies.
  const volumes = listed.filter(
    ({ node, owner }) =>
      owner !== null || assignments.some(({ replicaSet }) => replicaSet.includes(node)),
  );
  const displaced = displacedSegments(volumes, assignments);
  if (displaced.length === 0) return [];

  const possible = volumes.flatMap((current) => replacementsOf(current, volumes, assignments));
  const complete = possible.filter(({ lackingCount }) => lackingCount === 0);

  // In a rotation, several exchanges can each explain some copies. One that explains them all comes first.
  const chosen: Replacement<Volume>[] = [];
  for (const replacements of [complete, possible]) {
    for (const assignment of displaced) {
      for (const volume of volumes.filter((one) => lacksCopy(one, assignment))) {
        const usable = replacements.filter(
          (one) =>
            !chosen.some(({ current }) => current === one.current) &&
            !lacksCopy({ ...one.volume, node: one.current.node }, assignment),
        );
        chosen.push(...shortestCycle(volume, usable));
      }
    }
  }
  return volumes.flatMap((volume) => {
    const replacement = chosen.find((one) => one.volume === volume);
    return replacement ? { ...volume, likelyNode: replacement.current.node } : [];
  });
}

/** A volume that an option, an inventory or its directory has named. */
export interface NamedVolume extends Pick<ListedVolume, 'node' | 'segments'> {
  /** Its Raft state or its running node shows whose volume it is. That outweighs the replica sets. */
  readonly isConfirmed: boolean;
}

/**
 * Finds the volumes whose names seem to be swapped. Example: n1 and n3 are the replicas of s1, but the volumes that are
 * given as n2 and n3 have it, and no segment is on n1 alone.
 */
export function swappedNames<Volume extends NamedVolume>(
  volumes: readonly Volume[],
  segments: readonly ListedSegment[],
): DisputedVolume<Volume>[] {
  const unconfirmed = volumes.flatMap((one) => (one.isConfirmed ? [] : { ...one, owner: null }));
  if (unconfirmed.length < 2) return [];

  // The replicas of an empty seal need no copy, whereas the failed primary keeps its overrun.
  const written = segments.filter((entry) => entry.state === 'active' || entry.length > 0n);
  return exchangedVolumes(unconfirmed, written);
}

/** The assumption that `volume` belongs to the node for which `current` was taken. */
interface Replacement<Volume> {
  readonly volume: Volume;
  readonly current: Volume;
  /** The segments of that node that `volume` lacks, although another volume has them. */
  readonly lackingCount: number;
}

function lacksCopy({ node, segments }: ListedVolume, { name, replicaSet }: Assignment): boolean {
  return replicaSet.includes(node) && !segments.has(name);
}

/** The segments that a replica lacks and another volume has, one for each distribution of replicas and copies. */
function displacedSegments(
  volumes: readonly ListedVolume[],
  assignments: readonly Assignment[],
): Assignment[] {
  const examples = new Map<string, Assignment>();
  for (const assignment of assignments) {
    const { name, replicaSet } = assignment;
    if (!volumes.some((volume) => lacksCopy(volume, assignment))) continue;

    const holders = volumes.filter(({ segments }) => segments.has(name)).map(({ node }) => node);
    if (holders.some((node) => !replicaSet.includes(node)))
      examples.set(JSON.stringify([replicaSet, holders]), assignment);
  }
  return [...examples.values()];
}

/**
 * Lists the other volumes that can belong to the node of `current`. A volume cannot if it lacks a segment that
 * `current` has. Segments of both nodes say nothing, because either volume may have lost one.
 */
function replacementsOf<Volume extends ListedVolume>(
  current: Volume,
  volumes: readonly Volume[],
  assignments: readonly Assignment[],
): Replacement<Volume>[] {
  const assigned = assignments.filter(({ replicaSet }) => replicaSet.includes(current.node));
  const isEmpty = !assignments.some(({ name }) => current.segments.has(name));

  return volumes.flatMap((volume) => {
    if (volume === current) return [];

    const lacking = assigned.filter(({ name }) => !volume.segments.has(name));
    // No segment can speak for an empty volume, so the other must fit completely. Without Raft state, it is a new disk.
    const isRuledOut = isEmpty
      ? current.owner === null || lacking.length > 0
      : lacking.some(
          ({ name, replicaSet }) => current.segments.has(name) && !replicaSet.includes(volume.node),
        );
    if (isRuledOut) return [];

    const elsewhere = lacking.filter(({ name }) => volumes.some((one) => one.segments.has(name)));
    return { volume, current, lackingCount: elsewhere.length };
  });
}

/** Returns the fewest replacements that lead from `start` back to it, or none. */
function shortestCycle<Volume>(
  start: Volume,
  replacements: readonly Replacement<Volume>[],
): Replacement<Volume>[] {
  // The iteration also visits the entries that it adds, which makes the search breadth-first.
  const paths = new Map<Volume, Replacement<Volume>[]>([[start, []]]);
  for (const [volume, path] of paths) {
    for (const next of replacements.filter((one) => one.volume === volume)) {
      if (next.current === start) return [...path, next];
      if (!paths.has(next.current)) paths.set(next.current, [...path, next]);
    }
  }
  return [];
}
