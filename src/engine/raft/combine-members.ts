/* Derives the cluster metadata from the members of each Raft group, wherever they were read. */
import { dirname } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { commitmentOf, compareLogs } from '../../control-plane/raft/commitment.js';
import {
  newerAt,
  type RaftFault,
  type RaftNode,
  isNewer,
} from '../../control-plane/raft/node-state.js';
import type { ReplayResult } from '../../control-plane/raft/replay.js';
import {
  describeTopic,
  isSameTopic,
  uncommittedSegments,
  type RaftTopic,
  type Uncertainty,
} from '../../control-plane/raft/topics.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { InvalidInputError } from '../../errors.js';
import { compareGroups } from '../../policy/nodes/start/raft-groups.js';
import { isIntact, type Member } from './member-directory.js';
import type { NodeReading } from './node-directory.js';
import { countSegments } from './replay-members.js';
import type { DeletedSegment } from '../../control-plane/listed-segment.js';
import { isMajority } from '../../basics/majority.js';
import { NEWEST_MACHINE_VERSION } from '../../control-plane/raft/command-shapes.js';

export interface RaftGroup {
  readonly name: string;
  /** The node whose log was replayed. */
  readonly replayed: string;
  readonly voters: readonly string[];
  /** The nodes whose members were given and are intact. */
  readonly intact: readonly string[];
  /** If `false`, the missing members may have newer committed entries. */
  readonly hasMajority: boolean;
  readonly machineVersion: number;
  readonly lastIndex: number;
  readonly committedIndex: number;
  /** The time of the last change to a topic, in epoch milliseconds; `null` if unknown. */
  readonly changedAt: bigint | null;
}

export interface RaftMetadata {
  readonly topics: readonly RaftTopic[];
  /** The groups that could be replayed. */
  readonly groups: readonly RaftGroup[];
  /** Everything that may differ after a restart. The affected segments are marked in `topics`. */
  readonly uncertainties: readonly RaftUncertainty[];
  readonly faults: readonly RaftFault[];
  /** Replaced members and unrelated logs, in any group. No node may start while there are any. */
  readonly conflicts: readonly RaftFault[];
}

export interface RaftState extends RaftMetadata {
  readonly nodes: readonly RaftNode[];
  readonly deleted: readonly DeletedSegment[];
  /** By group, the segments whose registration is not known to be committed. */
  readonly uncommitted: ReadonlyMap<string, readonly string[]>;
}

interface RaftUncertainty {
  readonly kind: Uncertainty;
  readonly group: string;
  readonly message: string;
}

/**
 * @param replay returns the replay of each group's first intact member. The members are ordered by
 *   the age of their logs, newest first.
 * @throws InvalidInputError if two members of a group belong to one node.
 */
export function combineMembers(
  readings: readonly NodeReading[],
  replay: (groups: readonly (readonly Member[])[]) => Iterable<readonly [Member, ReplayResult]>,
): RaftState {
  const members = readings.flatMap((reading) => reading.members);
  const nodes = readings.map(({ state }) => state);
  for (const [first, second] of Map.groupBy(
    members,
    ({ group, node }) => `${group} ${node}`,
  ).values()) {
    if (first && second)
      throw new InvalidInputError(
        `${dirname(second.directory)}: expected one Raft directory for ${first.node}, found another at ${dirname(first.directory)}`,
      );
  }
  const byGroup = Map.groupBy(members.sort(compareLogs), ({ group }) => group);
  const uncertainties: RaftUncertainty[] = [];
  const { conflicts } = compareGroups(nodes);
  const replays = [...replay([...byGroup.values()])];
  const results = replays.map(([member, result]) =>
    describeGroup(
      member,
      result,
      members.filter(({ group }) => group === member.group),
      conflicts.find(({ kind, group }) => kind === 'replaced' && group === member.group),
      uncertainties,
    ),
  );
  for (const [group, candidates] of byGroup) {
    const message = 'no member is intact, so the topics of this group are missing';
    const kind = candidates.some(hasNewerFile) ? 'unknown_rules' : 'outdated';
    if (!candidates.some(isIntact)) uncertainties.push({ kind, group, message });
  }
  const claims = Map.groupBy(
    results.flatMap(({ topics }) => topics),
    ({ name }) => name,
  );
  const topics = [...claims.values()].map((rivals) => resolveTopic(rivals, uncertainties));
  return {
    topics: topics.sort((a, b) => compareUtf8(a.name, b.name)),
    groups: results.map(({ group }) => group).sort((a, b) => compareUtf8(a.name, b.name)),
    uncertainties,
    // The members of a node share the faults of its WAL.
    faults: [
      ...Map.groupBy(
        [...readings, ...members].flatMap(({ faults }) => faults),
        ({ message }) => message,
      ).values(),
    ]
      .map((same) => itemAt(same, 0))
      .concat(replays.flatMap(([member, result]) => newerCommands(member, result))),
    conflicts: conflicts.map(({ path, message }) => ({ path, message })),
    nodes,
    deleted: results.flatMap(({ deleted }) => deleted),
    uncommitted: new Map(results.map(({ group, uncommitted }) => [group.name, uncommitted])),
  };
}

const hasNewerFile = ({ faults }: Member): boolean => faults.some(isNewer);

/** The finding about the commands that the server may have applied, but that the replay could not. */
function newerCommands(
  { directory }: Member,
  { unknownRules, version, topics }: ReplayResult,
): RaftFault[] {
  const hasUnknownArgument =
    version > NEWEST_MACHINE_VERSION && topics.some(({ isDisputed }) => isDisputed);
  const finding = unknownRules ?? (hasUnknownArgument ? 'a command has an unknown argument' : null);
  return finding === null
    ? []
    : [newerAt(directory, `at machine version ${version}, ${finding}`, 'command')];
}

/** One group's version of a topic. */
interface TopicClaim {
  readonly name: string;
  readonly group: string;
  readonly isMigrating: boolean;
  describe(uncertainty?: Uncertainty): RaftTopic;
}

function describeGroup(
  source: Member,
  replay: ReplayResult,
  members: readonly Member[],
  replaced: RaftFault | undefined,
  uncertainties: RaftUncertainty[],
): { group: RaftGroup; topics: TopicClaim[]; uncommitted: string[]; deleted: DeletedSegment[] } {
  const { group, node, log } = source;
  const { voters, version, changedAt } = replay;
  const intact = members.filter(isIntact);
  const corrupt = members.filter((member) => !isIntact(member));
  const { committedIndex, isOutdated, hasMajority } = commitmentOf(log, intact, corrupt, voters);
  const report = (kind: Uncertainty, message: string): Uncertainty => {
    uncertainties.push({ kind, group, message });
    return kind;
  };
  const [groupWide = null] = groupDoubts(source, replay, members, {
    replaced,
    isOutdated,
    hasMajority,
  }).map(([kind, message]) => report(kind, message));
  if (replay.lastChange > committedIndex)
    report(
      'uncommitted',
      `the entries after ${committedIndex} on ${node} are not known to be committed`,
    );
  const topics = replay.topics.map((topic): TopicClaim => {
    const { name, isDisputed, isMigrating } = topic;
    const uncertainty = isDisputed
      ? report(
          'unknown_rules',
          `the state of topic ${name} depends on rules that differ between releases`,
        )
      : groupWide;
    return {
      name,
      group,
      isMigrating,
      describe: (override) => describeTopic(topic, committedIndex, override ?? uncertainty),
    };
  });
  return {
    group: {
      name: group,
      replayed: node,
      voters,
      intact: intact.map((member) => member.node).sort(),
      hasMajority,
      machineVersion: version,
      lastIndex: log.lastIndex,
      committedIndex,
      changedAt,
    },
    topics,
    deleted: replay.deleted.map((entry) =>
      entry.index > committedIndex ? { ...entry, isUncommitted: true } : entry,
    ),
    uncommitted: replay.topics.flatMap((topic) => uncommittedSegments(topic, committedIndex)),
  };
}

/** The doubts that affect every topic of a group, most fundamental first. */
function groupDoubts(
  { node, log }: Member,
  replay: ReplayResult,
  members: readonly Member[],
  {
    replaced,
    isOutdated,
    hasMajority,
  }: { replaced: RaftFault | undefined; isOutdated: boolean; hasMajority: boolean },
): (readonly [Uncertainty, string])[] {
  const { voters, unknownRules } = replay;
  const intact = members.filter(isIntact);
  const doubt = (kind: Uncertainty, message: string) => [kind, message] as const;
  const confirmed = intact.filter((member) => !member.isGuess && voters.includes(member.node));
  const guess =
    !isMajority(confirmed.length, voters.length) && intact.find(({ isGuess }) => isGuess);
  const unrelated = members.find((member) => member.log.isUnrelatedTo(log));
  return [
    unknownRules !== null && doubt('unknown_rules', unknownRules),
    // Those files can have any command, including one that changes a committed seal.
    !hasMajority &&
      members.some(hasNewerFile) &&
      doubt(
        'unknown_rules',
        'without the members that have newer files, the others are no majority',
      ),
    isOutdated &&
      doubt('outdated', `entries after ${log.lastIndex} were applied, but no intact log has them`),
    unrelated &&
      doubt(
        'ambiguous',
        `the logs of ${node} and ${unrelated.node} are from different clusters, or the group was recreated`,
      ),
    // The copies on disk may belong to earlier segments with the same names.
    replaced &&
      countSegments(replay) > 0 &&
      doubt('ambiguous', `the segments on disk may belong to the replaced member ${replaced.path}`),
    guess &&
      doubt(
        'ambiguous',
        `names.dets does not list ${guess.directory}, so using this member directory is a guess`,
      ),
  ].filter((one) => typeof one === 'object');
}

/** An interrupted migration leaves a topic in two groups. The source is frozen, so the target is newer. */
function resolveTopic(claims: readonly TopicClaim[], uncertainties: RaftUncertainty[]): RaftTopic {
  const claim = claims.find(({ isMigrating }) => !isMigrating) ?? itemAt(claims, 0);
  const topic = claim.describe();
  const rival = claims.find((other) => other !== claim && !isSameTopic(other.describe(), topic));
  if (!rival) return topic;
  const message = `group ${rival.group} has a different version of topic ${claim.name}`;
  uncertainties.push({ kind: 'ambiguous', group: claim.group, message });
  return claim.describe('ambiguous');
}
