/* Decides from a plan what its Raft salvage can lose, and what the cluster refuses afterwards. */
import { FEATURE_VERSIONS } from '../../../control-plane/raft/command-shapes.js';
import { POLICIES_GROUP, storesTopics } from '../../../format/raft/groups.js';
import { lacksMajority } from './copy-files.js';
import type { GroupSalvage, PlanContents, PlannedGroup } from './plan.js';

export type Salvaged = PlannedGroup & GroupSalvage;
export type RaftPart = Partial<Pick<PlanContents, 'raftGroups' | 'unresolved'>> & {
  readonly options?: Pick<PlanContents['options'], 'without'>;
};

const FEATURES = ['bindings', 'consumerGroups', 'purges', 'holds'] as const;
export type Feature = (typeof FEATURES)[number];

/** Plans of earlier releases do not record the lost end of a group that only a minority has kept. */
export function salvagedGroups({ raftGroups = [] }: RaftPart): Salvaged[] {
  const model = raftGroups.find(({ salvage }) => salvage)?.salvage;
  if (!model) return [];

  return raftGroups.flatMap((group) => {
    if (group.salvage) return { ...group, ...group.salvage };
    const gaps = [{ first: group.entries + 1, last: null }];
    const edits = { inserted: [], omitted: [], omittedCommits: [] };
    return lacksMajority(group) ? { ...group, ...model, ...edits, gaps } : [];
  });
}

export function survivesNowhere({ raftGroups = [] }: RaftPart): boolean {
  return raftGroups.every(({ sources }) => sources.length === 0);
}

/** The first entry of a log is an election, so its loss changes nothing. */
export function hasLostCommands({ gaps }: Salvaged): boolean {
  return gaps.some(({ last }) => last !== 1);
}

export function lostGroup(groups: readonly Salvaged[], name: string): Salvaged | undefined {
  return groups.find((one) => one.group === name && hasLostCommands(one));
}

/** The highest machine version that the cluster may have reached. */
function possibleVersion({ machineVersion, mayLackUpgrade }: GroupSalvage): number {
  return mayLackUpgrade || machineVersion === null ? Infinity : machineVersion;
}

/** Whether the lost entries of the metadata can include commands of this feature. */
export function mayLose(
  groups: readonly Salvaged[],
  feature: keyof typeof FEATURE_VERSIONS,
): boolean {
  return groups.some(
    (one) =>
      storesTopics(one.group) &&
      hasLostCommands(one) &&
      possibleVersion(one) >= FEATURE_VERSIONS[feature],
  );
}

/** Whether the lost entries of the users can include API tokens, or their revocations. */
export function mayLoseTokens(users: Salvaged): boolean {
  return possibleVersion(users) >= FEATURE_VERSIONS.apiTokens;
}

export interface StalledVersion {
  /** The members that the plan excludes. */
  readonly absent: readonly string[];
  readonly version: number;
  readonly refused: readonly Feature[];
}

/**
 * A group raises its machine version only once every member has answered. Without one member, the metadata group
 * therefore stays at the version of its new log. Example: if no metadata entry survives, that is version 0, even if the
 * other groups are at 11.
 *
 * @returns `null` unless the cluster then refuses a feature that its release may have.
 */
export function stalledVersion(plan: RaftPart): StalledVersion | null {
  const { raftGroups = [], options } = plan;
  const metadata = raftGroups.find(({ group }) => storesTopics(group));
  const report = raftGroups.find(({ salvage }) => salvage)?.salvage;
  if (!metadata || !report) return null;

  // Plans of earlier releases do not record the version.
  const version = report.metadataVersion ?? (metadata.sources.length === 0 ? 0 : null);
  if (version === null) return null;

  // A release with a group for policies is above version 0, so such a cluster was already waiting for a member.
  const wasStalled =
    report.machineVersion === 0 && raftGroups.some(({ group }) => group === POLICIES_GROUP);
  const release = wasStalled ? Infinity : possibleVersion(report);
  const refused = FEATURES.filter(
    (one) => version < FEATURE_VERSIONS[one] && FEATURE_VERSIONS[one] <= release,
  );
  const absent = metadata.voters.filter((node) => options?.without.includes(node));

  return absent.length > 0 && refused.length > 0 ? { absent, version, refused } : null;
}

/** Unsetting the limits is not enough, because a topic's policy expires segments without them. */
export function pausesExpiry(groups: readonly Salvaged[]): boolean {
  return mayLose(groups, 'bindings') || lostGroup(groups, POLICIES_GROUP) !== undefined;
}

/** The settings that keep the nodes from deleting a segment until a salvaged cluster is verified. Empty for any other plan. */
export function startSettings(plan: RaftPart): string[] {
  const groups = salvagedGroups(plan);
  if (groups.length === 0) return [];
  const expiry = pausesExpiry(groups) ? ['MALACHI_RETENTION_INTERVAL_MS=2000000000'] : [];
  return ['MALACHI_RETENTION_ORPHAN_SWEEP=report', ...expiry];
}
