/*
 * Reads the cluster metadata from the Raft directories of stopped nodes.
 *
 * The first pass verifies every member's log and keeps only its indexes and terms. The second pass
 * replays the most up-to-date intact member of each group. Both passes stream, so memory depends on
 * the number of segments and not on the length of the log. Files are only opened for reading.
 */
import { basename, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { groupBy, itemAt } from '../../basics/lists.js';
import { commitmentOf, compareLogs } from '../../control-plane/raft/commitment.js';
import { Replay } from '../../control-plane/raft/replay.js';
import {
  describeTopic,
  type RaftTopic,
  type Uncertainty,
} from '../../control-plane/raft/topics.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import {
  faultAt,
  orFault,
  readMembers,
  readRaftSnapshot,
  scanMembers,
  type Member,
  type RaftFault,
} from './node-directory.js';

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
}

export interface RaftUncertainty {
  readonly kind: Uncertainty;
  readonly group: string;
  readonly message: string;
}

/**
 * Lists the `ra/<node>` directories at a path: the path itself, those in a Raft directory, or those
 * on a volume.
 */
export function raftNodeDirectories(disk: Disk, path: string): string[] {
  const entries = unlessMissing(() => disk.readDirectory(path)) ?? [];
  const names = entries.map(({ name }) => name);
  if (names.some((name) => /\.(wal|dets)$/.test(name))) return [path];
  if (names.includes('ra') && basename(path) !== 'ra')
    return raftNodeDirectories(disk, join(path, 'ra'));
  return entries.flatMap(({ name, kind }) =>
    kind !== 'file' && name.includes('@') ? join(path, name) : [],
  );
}

/**
 * Corruption is part of the result: `groups` is empty if no member can be replayed.
 *
 * @throws InvalidInputError if a path does not exist, or two directories belong to one node.
 */
export function readRaft(disk: Disk, paths: readonly string[]): RaftMetadata {
  const faults: RaftFault[] = [];
  const directories = new Map<string, string>();
  for (const path of paths) {
    if (unlessMissing(() => disk.stat(path))?.kind !== 'directory')
      throw new InvalidInputError(
        `${path}: expected a Raft directory, found no directory`,
        'ENOENT',
      );
    orFault(path, faults, () => {
      for (const directory of raftNodeDirectories(disk, path))
        directories.set(disk.realPath(directory), directory);
    });
  }
  const members = [...directories.values()].flatMap(
    (directory) => orFault(directory, faults, () => readMembers(disk, directory, faults)) ?? [],
  );
  for (const [first, second] of groupBy(
    members,
    ({ group, node }) => `${group} ${node}`,
  ).values()) {
    if (first && second)
      throw new InvalidInputError(
        `${dirname(second.directory)}: expected one Raft directory for ${first.node}, found another at ${dirname(first.directory)}`,
      );
  }
  const byGroup = groupBy(members.sort(compareLogs), ({ group }) => group);
  const uncertainties: RaftUncertainty[] = [];
  const results = [...replayGroups(disk, [...byGroup.values()])].map(([member, replay]) =>
    describeGroup(
      member,
      replay,
      members.filter(({ group }) => group === member.group),
      uncertainties,
    ),
  );
  for (const [group, candidates] of byGroup) {
    const message = 'no member is intact, so the topics of this group are missing';
    if (!candidates.some(isIntact)) uncertainties.push({ kind: 'outdated', group, message });
  }
  const claims = groupBy(
    results.flatMap(({ topics }) => topics),
    ({ name }) => name,
  );
  const topics = [...claims.values()].map((rivals) => resolveTopic(rivals, uncertainties));
  return {
    topics: topics.sort((a, b) => compareUtf8(a.name, b.name)),
    groups: results.map(({ group }) => group).sort((a, b) => compareUtf8(a.name, b.name)),
    uncertainties,
    faults: [...new Set([...faults, ...members.flatMap((member) => member.faults)])],
  };
}

const isIntact = ({ faults }: Member): boolean => faults.length === 0;

/** Replays the first intact member of each group, and falls back to the next if that fails. */
function replayGroups(disk: Disk, groups: readonly (readonly Member[])[]): Map<Member, Replay> {
  const finished = new Map<Member, Replay>();
  for (;;) {
    const pending = groups
      .flatMap((members) => members.find(isIntact) ?? [])
      .filter((member) => !finished.has(member));
    if (pending.length === 0) return finished;
    for (const [directory, members] of groupBy(pending, (member) => dirname(member.directory))) {
      const replays = new Map(members.map((member) => [member, startReplay(disk, member)]));
      scanMembers(disk, directory, replays, false);
      for (const [member, replay] of replays) {
        if (replay.index !== member.log.lastIndex)
          member.faults.push(
            faultAt(member.directory, replay.fault ?? 'the log changed while it was being read'),
          );
        if (isIntact(member)) finished.set(member, replay);
      }
    }
  }
}

function startReplay(disk: Disk, { log, voters, snapshotPath, faults }: Member): Replay {
  const replay = new Replay(log, voters);
  if (snapshotPath !== null) {
    orFault(snapshotPath, faults, () => {
      const { header, state } = readRaftSnapshot(disk, snapshotPath);
      replay.loadSnapshot(header, state);
    });
  }
  return replay;
}

/** One group's version of a topic. */
interface TopicClaim {
  readonly name: string;
  readonly group: string;
  readonly isMigrating: boolean;
  describe(uncertainty?: Uncertainty): RaftTopic;
}

function describeGroup(
  { group, node, log }: Member,
  replay: Replay,
  members: readonly Member[],
  uncertainties: RaftUncertainty[],
): { group: RaftGroup; topics: TopicClaim[] } {
  const { state, voters, version, unknownRules, changedAt } = replay;
  const intact = members.filter(isIntact);
  const corrupt = members.filter((member) => !isIntact(member));
  const { committedIndex, isOutdated, hasMajority } = commitmentOf(log, intact, corrupt, voters);
  const report = (kind: Uncertainty, message: string): Uncertainty => {
    uncertainties.push({ kind, group, message });
    return kind;
  };
  const guess = intact.find(({ isGuess }) => isGuess);
  const unrelated = members.find((member) => member.log.isUnrelatedTo(log));
  const [groupWide = null] = [
    unknownRules !== null && report('unknown_rules', unknownRules),
    isOutdated &&
      report('outdated', `entries after ${log.lastIndex} were applied, but no intact log has them`),
    unrelated &&
      report(
        'ambiguous',
        `the logs of ${node} and ${unrelated.node} are from different clusters, or the group was recreated`,
      ),
    guess &&
      report(
        'ambiguous',
        `names.dets does not list ${guess.directory}, so using this member directory is a guess`,
      ),
  ].filter((kind) => typeof kind === 'string');
  if (replay.lastChange > committedIndex)
    report(
      'uncommitted',
      `the entries after ${committedIndex} on ${node} are not known to be committed`,
    );
  const topics = [...state.topics.values()].map((topic): TopicClaim => {
    const { name, isDisputed, usedEarlyRules } = topic;
    const uncertainty =
      isDisputed || (usedEarlyRules && version > 0)
        ? report(
            'unknown_rules',
            `the state of topic ${name} depends on rules that differ between releases`,
          )
        : groupWide;
    return {
      name,
      group,
      isMigrating: state.migrating.has(name),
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
  };
}

/** An interrupted migration leaves a topic in two groups. The source is frozen, so the target is newer. */
function resolveTopic(claims: readonly TopicClaim[], uncertainties: RaftUncertainty[]): RaftTopic {
  const claim = claims.find(({ isMigrating }) => !isMigrating) ?? itemAt(claims, 0);
  const topic = claim.describe();
  const rival = claims.find(
    (other) => other !== claim && !isDeepStrictEqual(other.describe(), topic),
  );
  if (!rival) return topic;
  const message = `group ${rival.group} has a different version of topic ${claim.name}`;
  uncertainties.push({ kind: 'ambiguous', group: claim.group, message });
  return claim.describe('ambiguous');
}

/**
 * Whether a segment that the metadata omits is known not to exist. A fault can hide an entire
 * group, and an uncertain deletion leaves no segment to mark.
 */
export function isComplete({ faults, uncertainties, groups }: RaftMetadata): boolean {
  return (
    faults.length + uncertainties.length === 0 && groups.every(({ hasMajority }) => hasMajority)
  );
}
