/*
 * Decides which nodes a salvaged cluster has. A rewritten log has no membership changes, so every node is an original
 * member of every group, and votes.
 */
import { FEATURE_VERSIONS } from '../../../control-plane/raft/command-shapes.js';
import { machineOf } from '../../../format/raft/groups.js';
import { usualVoters } from '../merge/configs.js';
import { hasCommands, type SurvivingMember } from '../merge/histories.js';
import type { ChosenGroup, MergeRequest } from '../merge/merge-cluster.js';
import { lastMembership, memberNodes } from '../merge/merge-group.js';
import { survivingPieces } from './chain.js';

/** The highest machine version of a surviving election; `null` if none survives. */
export function survivingVersion(members: readonly SurvivingMember[]): number | null {
  const versions = members.flatMap(({ log }) =>
    log.runs.flatMap((run) => (run.isElection ? run.version : [])),
  );
  return versions.length > 0 ? versions.reduce((a, b) => Math.max(a, b)) : null;
}

/** Whether the release admits new nodes, so that `initial_members` may lack some. A pinned version hides such a release. */
export function admitsNodes({ members, waiting = [] }: MergeRequest): boolean {
  return (
    waiting.length > 0 ||
    members.some(({ config, log }) => config?.isAdmitted || log.runs.some((run) => run.change)) ||
    Number(survivingVersion(members)) >= FEATURE_VERSIONS.retirement
  );
}

export interface ClusterMembers {
  /** Sorted. */
  readonly voters: readonly string[];
  /** Some node counts only because the operator has given it. */
  readonly isAssumed: boolean;
}

/**
 * Example: n1 ran alone, and then admitted n2 and n3. The `config` files of n1 and n2 list only n1, and that of n3 lists
 * n1 and n2. The entry of an admission can be lost, so every given volume counts too.
 */
export function clusterMembers(
  groups: readonly ChosenGroup[],
  request: MergeRequest,
): ClusterMembers {
  const { members, nodes, without } = request;
  const mayHaveGrown = admitsNodes(request);
  const stores = groups.filter(({ group }) => machineOf(group) !== undefined);
  const named = mayHaveGrown ? stores.flatMap(namedNodes) : usualVoters(members);
  if (named.length === 0) return { voters: [...nodes, ...without].sort(), isAssumed: true };

  const unnamed = mayHaveGrown ? nodes.filter((node) => !named.includes(node)) : [];
  return { voters: [...new Set([...named, ...unnamed])].sort(), isAssumed: unnamed.length > 0 };
}

/** A `config` has no checksum, so those of the original members must agree. Each admitted member has a list of its own. */
function namedNodes({ chosen, histories }: ChosenGroup): readonly string[] {
  const membership = lastMembership(survivingPieces(chosen));
  if (membership) return memberNodes(membership);

  // Members that have lost all their entries share no history.
  const members = [...chosen, ...histories.filter((history) => !hasCommands(history)).flat()];
  const originals = [...new Set(members)].filter(({ config }) => !config?.isAdmitted);
  const admitted = members.flatMap(({ node, config }) =>
    config?.isAdmitted ? [node, ...config.voters] : [],
  );
  return [...usualVoters(originals), ...admitted];
}
