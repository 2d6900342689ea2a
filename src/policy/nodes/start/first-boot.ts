/*
 * Recognizes a cluster that failed its first boot. Its metadata group never elected a leader, so a rebuild would merge
 * empty logs, and the start would stay forbidden. Without its Raft state, such a cluster boots as a new one.
 *
 * That discards the users, so anything that could hide data rules it out. Example: n1 and n2 have empty members and
 * no segments, and n3 was not read. n1 and n2 may have been reinstalled, and n3 may have the only records.
 */
import type { MemberState, RaftNode } from '../../../control-plane/raft/node-state.js';
import { storesTopics } from '../../../format/raft/groups.js';
import type { NodeVolume } from './assess-volumes.js';
import { nodesIn, type StartDecision } from './decide-start.js';

export interface FirstBootFacts {
  readonly start: StartDecision;
  readonly directories: readonly RaftNode[];
  readonly volumes: readonly Pick<NodeVolume, 'node' | 'log' | 'hasSegments' | 'otherLog'>[];
  /** Every node was given and is stopped. */
  readonly canPlan: boolean;
}

/** Whether the volume of every member was read, and none has a segment or has ever stored a metadata entry. */
export function hasNothingToRebuild({
  directories,
  volumes,
}: Pick<FirstBootFacts, 'directories' | 'volumes'>): boolean {
  const isEmpty = ({ log, applied, readUntil }: MemberState): boolean =>
    log.lastIndex === 0 && applied === 0 && readUntil === 'end';
  const members = directories.flatMap((one) => one.members);
  const metadata = members.filter(({ group }) => storesTopics(group));
  const given = volumes.map(({ node }) => node);
  return (
    metadata.length > 0 &&
    metadata.every(isEmpty) &&
    directories.every(({ isReadable, faults }) => isReadable && faults.length === 0) &&
    members.every(({ voters }) => voters.every((node) => given.includes(node))) &&
    volumes.every(({ hasSegments }) => !hasSegments)
  );
}

export function hasFailedFirstBoot(facts: FirstBootFacts): boolean {
  const { start, directories, volumes } = facts;
  return (
    facts.canPlan &&
    start.order.kind === 'forbidden' &&
    hasNothingToRebuild(facts) &&
    nodesIn(start, 'unchecked').length === 0 &&
    start.omittedGroups.length === 0 &&
    !start.offVolume?.length &&
    directories.every(({ otherNames }) => otherNames.length === 0) &&
    volumes.every(({ log, otherLog }) => log !== 'absent' && otherLog === undefined)
  );
}

export interface NewClusterFacts {
  readonly volumes: readonly Pick<
    NodeVolume,
    'log' | 'hasSegments' | 'otherLog' | 'unreadLogs' | 'hasFirstBootBackup'
  >[];
  readonly directories: readonly RaftNode[];
  /** The metadata lists a topic, or a node was not read, is running or is declared lost. */
  readonly mayHaveDataElsewhere: boolean;
}

/**
 * Whether the operator has moved the Raft state of a failed first boot aside on every volume. The nodes then form a new
 * cluster. The moved directories stay after a successful boot, so they prove nothing beside any trace of data.
 */
export function awaitsFirstBoot(facts: NewClusterFacts): boolean {
  const { volumes, directories, mayHaveDataElsewhere } = facts;
  return (
    !mayHaveDataElsewhere &&
    directories.length === 0 &&
    volumes.length > 0 &&
    volumes.every(({ hasFirstBootBackup }) => hasFirstBootBackup) &&
    volumes.every(({ hasSegments, unreadLogs }) => !hasSegments && unreadLogs === undefined) &&
    volumes.every(({ log, otherLog }) => log !== 'absent' && otherLog === undefined)
  );
}
