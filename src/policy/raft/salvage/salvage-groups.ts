/* Decides which Raft groups a salvaged cluster has, and turns each group's survivors into a complete log. */
import { sentenceList } from '../../../basics/counting.js';
import { itemAt, sumOf } from '../../../basics/lists.js';
import { suggestedVersion } from '../../../control-plane/raft/command-shapes.js';
import { orNull } from '../../../errors.js';
import {
  DEFAULT_METADATA_GROUP,
  FIRST_GROUPS,
  LATER_GROUPS,
  RING_GROUP,
  areGroupsSharded,
  storesTopics,
  uidPrefix,
} from '../../../format/raft/groups.js';
import { commandEntry, electionEntry } from '../../../format/raft/new-files.js';
import type { GroupSalvage } from '../../advice/plan/plan.js';
import { agreedConfig, derivedConfig, type ConfigModel } from '../merge/configs.js';
import { hasCommands, historiesOf, nodesOf, type SurvivingMember } from '../merge/histories.js';
import {
  chooseHistories,
  hasKnownEnd,
  requireAllVolumes,
  withSummary,
  type ChosenGroup,
  type MergeRequest,
  type RebuiltGroup,
} from '../merge/merge-cluster.js';
import {
  changesIn,
  claimedIndex,
  deletesGroup,
  mergeGroup,
  type MergedGroup,
  type Piece,
} from '../merge/merge-group.js';
import { electionsIn, gapsIn, survivingPieces, versionSteps } from './chain.js';
import { clusterMembers, survivingVersion } from './members.js';
import { UNVERIFIABLE_REASON, isRaftRefusal, refuseSalvage } from './refusal.js';
import type { MetadataEdits } from './salvage-metadata.js';
import type { Losses } from './segments.js';
import { isSegmentCommand, type RaftCommand, type Survivors } from './survivors.js';
import { isMajority } from '../../../basics/majority.js';

export interface RaftSalvageRequest extends MergeRequest {
  /** The names in the nodes' `malachi.cluster`. */
  readonly markers: readonly string[];
  /** The value of `--raft-group`. */
  readonly groupName: string | null;
  readonly hasDataShards: boolean;
}

/** What remains of a group. */
export interface Remains extends ChosenGroup, Losses {
  /** `null` if the entries do not form a complete log. */
  readonly merged: MergedGroup | null;
  readonly pieces: readonly Piece[];
  readonly versions: MetadataEdits['versions'];
  /** The configuration for a rewritten log; `undefined` if none survives or can be derived. */
  readonly model: ConfigModel | undefined;
  /** The log merges, but some node of the cluster would not vote, as in a backup from before that node joined. */
  readonly lacksMembers: boolean;
  readonly isMinority: boolean;
  readonly report: Pick<GroupSalvage, 'gaps' | 'machineVersion' | 'assumed'>;
}

export interface ClusterRemains {
  readonly groups: readonly Remains[];
  /** Why no log of this cluster can be rewritten; `null` if they can. */
  readonly obstacle: Error | null;
}

/** @throws RefusedError `ERAFT` if the operator must choose a history or add a volume; InvalidInputError. */
export function remainsOf(original: RaftSalvageRequest): ClusterRemains {
  const names = metadataNames(original);
  const metadata = names[0] ?? DEFAULT_METADATA_GROUP;
  const request = { ...original, members: withMetadataMembers(original.members, metadata) };
  const surviving = chooseHistories(request);
  const { voters, isAssumed } = clusterMembers(surviving, request);
  const machineVersion = survivingVersion(request.members);
  const examine = (group: ChosenGroup): Remains => {
    const assumed = [
      ...(names.length === 0 && storesTopics(group.group) ? (['name'] as const) : []),
      ...(isAssumed ? (['members'] as const) : []),
    ];
    return examineGroup(group, voters, request.choices, { machineVersion, assumed });
  };
  const present = surviving.map(examine);
  const absent = absentGroups(present, metadata, request);
  const groups = [
    ...present,
    ...absent.map((group) => examine({ group, histories: [], chosen: [] })),
  ];
  requireAllVolumes(
    groups.map(({ merged }) => merged ?? { voters }),
    request,
  );
  return {
    groups: groups.sort((a, b) => (a.group < b.group ? -1 : 1)),
    obstacle: obstacleOf(surviving, names, voters, request),
  };
}

function metadataNames({ members, markers, groupName }: RaftSalvageRequest): string[] {
  const names = members.flatMap(({ group }) => group ?? []).filter(storesTopics);
  return [...new Set([...names.sort(), ...markers, ...(groupName === null ? [] : [groupName])])];
}

/**
 * If no file identifies a member of the metadata group, finds its members by their uids. The shards of a
 * cluster have such uids too, so the members must share one history.
 */
function withMetadataMembers(members: readonly SurvivingMember[], group: string) {
  const groups = members.flatMap((one) =>
    one.group === undefined ? [] : { group: one.group, hasCommands: hasCommands([one]) },
  );
  if (groups.some((one) => storesTopics(one.group)) || areGroupsSharded(groups)) return members;
  const matches = (one: SurvivingMember): boolean =>
    one.group === undefined && one.uid.startsWith(uidPrefix(group));
  const named = members.filter(matches).map((one) => ({ ...one, group, isRegistered: false }));
  if (historiesOf(named).filter(hasCommands).length !== 1) return members;
  return [...members.filter((one) => !matches(one)), ...named];
}

/**
 * Returns the missing groups that the plan must create empty.
 *
 * If every surviving group merges and the cluster can boot, the nodes create the missing groups themselves.
 * Otherwise the plan creates the groups for metadata, users, permissions and lockouts. It adds the ring, policy and
 * flag groups of later releases if `malachi.cluster` shows such a release, or if no group survives.
 */
function absentGroups(
  present: readonly Remains[],
  metadata: string,
  { markers }: RaftSalvageRequest,
): string[] {
  const names = present.map(({ group }) => group);
  const hasMetadata = names.some(storesTopics);
  const canBoot = hasMetadata && (markers.length === 0 || names.includes(RING_GROUP));
  if (canBoot && present.every(({ merged }) => merged)) return [];
  const usual = {
    ...FIRST_GROUPS,
    ...((markers.length > 0 || names.length === 0) && LATER_GROUPS),
  };
  return [...Object.keys(usual), ...(hasMetadata ? [] : [metadata])].filter(
    (name) => !names.includes(name),
  );
}

function obstacleOf(
  surviving: readonly ChosenGroup[],
  names: readonly string[],
  voters: readonly string[],
  { nodes, without, hasDataShards }: RaftSalvageRequest,
): Error | null {
  const groups = surviving.map(({ group, chosen }) => ({
    group,
    hasCommands: hasCommands(chosen),
  }));
  if (hasDataShards || areGroupsSharded(groups))
    return refuseSalvage(`the cluster is sharded, which is not supported ${UNVERIFIABLE_REASON}`);
  if (names.length > 1)
    return refuseSalvage(
      `the metadata group has several names: ${sentenceList(names)}`,
      'Check that the volumes, their malachi.cluster files and --raft-group belong to one cluster',
    );
  // A member with a name such as `n3` could never answer, so the cluster would stay at machine version 0.
  const unnamed = without.filter((node) => voters.includes(node) && !node.includes('@'));
  if (unnamed.length > 0)
    return refuseSalvage(
      `${sentenceList(unnamed)} cannot be the name of a member`,
      'Name each lost node as NAME@HOST with --without',
    );

  const strangers = nodes.filter((node) => !voters.includes(node) || !node.includes('@'));
  return strangers.length === 0
    ? null
    : refuseSalvage(
        `${sentenceList(strangers)} cannot be a member of a cluster of ${sentenceList(voters)}`,
        'Give exactly the volumes of the cluster, and name each as NAME@HOST with --node',
      );
}

function examineGroup(
  group: ChosenGroup,
  usual: readonly string[],
  choices: readonly string[],
  report: Omit<Remains['report'], 'gaps'>,
): Remains {
  const { chosen: members, histories } = group;
  const merged =
    members.length > 0 ? orNull(() => mergeGroup(members, histories, usual), isRaftRefusal) : null;
  const pieces = merged?.pieces ?? survivingPieces(members);
  const voters = merged?.voters ?? usual;
  const agreed = merged?.model ?? agreedConfig(members, true);
  const isUsual = agreed?.config.voters.toSorted().join() === usual.join();
  const [inner, last] = [gapsIn(pieces), pieces.at(-1)];
  const [end, claimed] = [last ? last.last + 1 : 1, claimedIndex(members, histories)];
  const holders = nodesOf(members.filter(({ log }) => log.runs.length > 0));
  const isMinority = !isMajority(holders.length, voters.length);
  const isEndKnown = hasKnownEnd({ members, voters }, choices) && (merged !== null || !isMinority);
  const tail =
    claimed >= end || !isEndKnown
      ? [{ first: end, last: last && claimed >= end ? claimed : null }]
      : [];
  return {
    ...group,
    merged,
    pieces,
    model: isUsual ? agreed : derivedConfig(group.group, usual),
    lacksMembers: usual.some((node) => !voters.includes(node)),
    versions: versionSteps(pieces, Number(report.machineVersion)),
    isMinority,
    gaps: [...inner.map(({ first }) => first), end],
    lastSure: isMinority ? Math.max(0, ...members.map(({ applied }) => applied)) : Infinity,
    isTailLost: isMinority || claimed >= end,
    report: { ...report, gaps: merged?.snapshot ? [] : [...inner, ...tail] },
  };
}

/** Why the group's log cannot be rewritten; `null` if it can. */
export function groupObstacle({ group, chosen, pieces, model }: Remains): Error | null {
  if (chosen.some(({ snapshot }) => snapshot))
    return refuseSalvage(`group ${group} has a snapshot`);
  if (deletesGroup(pieces)) return refuseSalvage(`group ${group} was deleted`);
  return model ? null : refuseSalvage(`group ${group} is unknown, and has no usable config file`);
}

/**
 * The machine versions of the salvaged metadata log. They never exceed the highest surviving election of any group,
 * because the log also has the commands that a pinned group refused, and a node whose pin is below its log never
 * becomes ready. Only if no election survives do the commands decide, so that holds and purges keep their effect.
 */
export function provenVersions(
  { pieces, report, versions }: Remains,
  commands: readonly RaftCommand[],
): Remains['versions'] {
  if (report.machineVersion !== null) return versions;
  const highest = commands.reduce((version, one) => Math.max(version, suggestedVersion(one)), 0);
  return versionSteps(pieces, highest);
}

/**
 * Drops the segment commands and the deletions of topics that the group refuses for its machine version. They are no evidence, and have no effect in
 * the new log. Example: a node of 0.30 that is pinned at version 13 logs each seal twice, and only the second counts.
 */
export function admittedCommands(
  commands: readonly RaftCommand[],
  versions: Remains['versions'],
): RaftCommand[] {
  const isAdmitted = ({ index, since }: RaftCommand): boolean =>
    since === 0 || versions.some((step) => step.index <= index && step.version >= since);
  const isEvidence = (command: RaftCommand): boolean =>
    isSegmentCommand(command) || command.kind === 'retire_topic';
  return commands.filter((command) => !isEvidence(command) || isAdmitted(command));
}

export const NO_EDITS = { inserted: [], omitted: [], omittedCommits: [] };

/** A group that keeps its merged log. */
export function keptGroup(
  remains: Remains,
  merged: MergedGroup,
  edits: Pick<MetadataEdits, 'findings'> | null = null,
): RebuiltGroup {
  const findings = edits?.findings ?? [];
  const group = withSummary(merged, remains);
  const salvage = { ...remains.report, ...NO_EDITS, ...(findings.length > 0 && { findings }) };
  const isSalvaged = salvage.gaps.length + findings.length > 0 || salvage.assumed.includes('name');
  return isSalvaged ? { ...group, summary: { ...group.summary, salvage } } : group;
}

export interface InferredMetadata extends MetadataEdits {
  readonly commits: Survivors['commits'];
}

/** Whether a log that merges must be rewritten all the same. */
export function hasEdits({ insertions, omitted, ambiguousCommits }: MetadataEdits): boolean {
  return insertions.length + omitted.length + ambiguousCommits.size > 0;
}

/**
 * A group with a new log, in terms above all old ones. Only the elections that raise the machine version remain, and no
 * membership change.
 *
 * @param edits `null` for a group without topics, which just keeps its survivors.
 * @throws RefusedError `ERAFT`
 */
export function rewrittenGroup(
  remains: Remains,
  edits: InferredMetadata | null,
  now: bigint,
): RebuiltGroup {
  const { group, chosen: members, histories, pieces, model } = remains;
  const { versions } = edits ?? remains;
  const obstacle = groupObstacle(remains);
  if (obstacle || !model) throw obstacle ?? new RangeError(`${group} has no configuration`);
  const elections = [{ index: 0, version: 0 }, ...versions].map(({ index, version }) => ({
    index,
    bytes: electionEntry(version, now),
    isElection: true,
  }));
  const commands = (edits?.insertions ?? []).map(({ index, time, name, args }) => ({
    index,
    bytes: commandEntry([name, ...args.map((arg) => arg ?? null)], time),
    isElection: false,
  }));
  const omitted = new Set([
    ...[
      ...electionsIn(pieces),
      ...changesIn(pieces),
      ...(edits?.omitted ?? []),
      ...(edits?.refused ?? []),
    ].map(({ index }) => index),
    ...[...(edits?.ambiguousCommits ?? [])].flatMap((shape) => edits?.commits.get(shape) ?? []),
  ]);
  const insertions = [...elections, ...commands].sort((a, b) => a.index - b.index);
  const oldTerms = histories
    .flat()
    .flatMap(({ term, log }) => [term, ...log.runs.slice(-1).map((run) => run.term)]);
  const firstTerm = 1 + Math.max(0, ...oldTerms);
  const lastIndex =
    sumOf(pieces, ({ first, last }) => last - first + 1) - omitted.size + insertions.length;
  const rebuilt = withSummary(
    {
      group,
      members,
      pieces,
      model,
      snapshot: null,
      lastIndex,
      applied: lastIndex,
      committed: lastIndex,
      term: firstTerm + elections.length,
      voters: model.config.voters.toSorted(),
      admitted: new Map(),
      survivors: nodesOf(pieces.map(({ member }) => member)),
      rewrite: { firstTerm, insertions, omitted },
    },
    remains,
  );
  const { gaps: ends, report } = remains;
  const end = itemAt(ends, ends.length - 1);
  // An insertion at the end shows that the log went on.
  const wentOn = commands.at(-1)?.index === end && report.gaps.at(-1)?.first !== end;
  const gaps = wentOn ? [...report.gaps, { first: end, last: null }] : report.gaps;
  const salvage = { ...report, gaps, ...(edits ? describeEdits(edits) : NO_EDITS) };
  return { ...rebuilt, summary: { ...rebuilt.summary, salvage } };
}

function describeEdits({
  insertions,
  omitted,
  ambiguousCommits,
  commits,
  findings,
}: InferredMetadata) {
  const consumers = Map.groupBy(
    [...ambiguousCommits],
    ({ group, topic }) => `${topic}/${group}`,
  ).values();
  return {
    inserted: insertions.map(({ name, subject, topic }) => ({ command: name, subject, topic })),
    omitted: omitted.map(({ index, name, topic }) => ({
      index,
      command: name,
      topic: String(topic),
    })),
    omittedCommits: [...consumers].map((shapes) => {
      const { group, topic } = itemAt(shapes, 0);
      return { group, topic, commits: shapes.flatMap((shape) => commits.get(shape) ?? []).length };
    }),
    ...(findings.length > 0 && { findings }),
  };
}
