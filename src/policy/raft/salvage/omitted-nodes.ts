/*
 * Without any config file, or after the loss of an admission, only the replica sets can show that the cluster is larger
 * than the given volumes. Example: the segments are assigned to n1, n2 and n3, and only n1 and n2 were given.
 * The new groups would never accept n3, and the records that only n3 has would be lost.
 */
import { sentenceList } from '../../../basics/counting.js';
import { DATA_LOSS } from '../../../basics/next-command.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import { nodeOf } from '../../../format/raft/term-access.js';
import { RebuildRefusal } from '../merge/histories.js';
import type { ByNode, SegmentDirectory } from './evidence.js';
import { refuseSalvage } from './refusal.js';
import type { RaftCommand } from './survivors.js';
import { deletionsOf } from './segment-trace.js';
import { Traces } from './traces.js';

type Assignment = Pick<ListedSegment, 'name' | 'replicaSet'>;

export interface NamedNodes {
  /** The surviving commands of the metadata group. */
  readonly commands: readonly RaftCommand[];
  readonly saved: readonly Assignment[];
  /** Has an entry for every node whose volume was read. */
  readonly listings: ByNode<SegmentDirectory>;
  readonly without: readonly string[];
}

/** @throws RefusedError `ERAFT` if a replica set names a node that was neither given nor declared lost. */
export function requireNamedNodes(facts: NamedNodes): void {
  // The nodes may have been renamed since the metadata was saved, so each source is judged by itself.
  const logged = assignmentsIn(facts.commands);
  const inLog = omittedNodes(logged, facts);
  const absent = [...new Set([...inLog, ...omittedNodes(facts.saved, facts)])].sort();
  if (absent.length === 0) return;
  const source = inLog.length > 0 ? 'the surviving Raft entries' : 'the saved metadata';
  const finding = `the replica sets in ${source} name ${sentenceList(absent)}, which the new cluster would omit`;

  // An empty volume has only a guessed name. Declaring its node lost would add that guess as a further member.
  const named = new Set([...logged, ...facts.saved].flatMap(({ replicaSet }) => replicaSet));
  const guessed = [...facts.listings].flatMap(([node, { length }]) =>
    length === 0 && !named.has(node) ? node : [],
  );
  if (guessed.length > 0) {
    throw refuseSalvage(
      `${finding}, and none names ${sentenceList(guessed)}`,
      `If that empty volume is the missing node's, name every node with --node NAME=LOG_DIR. Otherwise give the missing volume too. ${DATA_LOSS}only if it is another disk and permanently lost, add --without NODE`,
    );
  }

  const { message } = refuseSalvage(
    finding,
    `Give the volume of every node, even if it is empty. ${DATA_LOSS}only if a disk is permanently lost, add --without NODE`,
  );
  throw new RebuildRefusal(message, { absent });
}

/**
 * If a node that no replica set names has the segments of an absent one, the volumes were given under new names. Only
 * their number then shows an omission.
 */
function omittedNodes(
  assignments: readonly Assignment[],
  { listings, without }: NamedNodes,
): string[] {
  const given = [...listings.keys(), ...without];
  const named = new Set(assignments.flatMap(({ replicaSet }) => replicaSet));
  const absent = [...named].filter((node) => !given.includes(node));
  const unnamed = given.filter((node) => !named.has(node));
  const onAbsentNodes = new Set(
    assignments
      .filter(({ replicaSet }) => replicaSet.some((node) => absent.includes(node)))
      .map(({ name }) => name),
  );
  const isRenamed = unnamed.some((node) =>
    listings.get(node)?.some(({ segment }) => onAbsentNodes.has(segment)),
  );
  return isRenamed && unnamed.length >= absent.length ? [] : absent;
}

/** The last replica set of each segment that is not deleted. Earlier sets can have names that are no longer in use. */
function assignmentsIn(commands: readonly RaftCommand[]): Assignment[] {
  const segments = new Set(new Traces(commands, new Map()).segments.values());
  return [...segments]
    .filter((segment) => deletionsOf(segment).length === 0)
    .map(({ name, commands: own }) => ({
      name,
      replicaSet: own.map(replicaSetIn).findLast(({ length }) => length > 0) ?? [],
    }));
}

/** Empty for a command that assigns no replicas. */
function replicaSetIn(command: RaftCommand): string[] {
  const replicas = 'replicas' in command ? command.replicas : null;
  return Array.isArray(replicas) ? replicas.flatMap((replica) => nodeOf(replica) ?? []) : [];
}
