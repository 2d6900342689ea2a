/* `--salvage-raft`: gathers the surviving commands and the evidence of the segments for `policy/salvage`. */
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import type { Piece } from '../../policy/raft-merge/merge-group.js';
import { readPieces } from '../../engine/raft/read-pieces.js';
import { isRaftRefusal } from '../../policy/salvage/refusal.js';
import { storesTopics } from '../../format/raft/groups.js';
import type { MergeRequest, RebuiltGroup } from '../../policy/raft-merge/merge-cluster.js';
import {
  groupObstacle,
  hasEdits,
  keptGroup,
  provenVersions,
  remainsOf,
  rewrittenGroup,
  type InferredMetadata,
  type Remains,
} from '../../policy/salvage/salvage-groups.js';
import { salvageMetadata } from '../../policy/salvage/salvage-metadata.js';
import { Survivors } from '../../policy/salvage/survivors.js';
import { Traces, copyQueries } from '../../policy/salvage/traces.js';
import { copiesProcedure, evidenceProcedure } from '../../remote/agent/handlers.js';
import type { Responses } from '../../remote/messages.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost, openHosts } from '../../remote/transport/hosts.js';
import type { FetchedRaft } from './fetch-raft.js';
import type { PlanInvocation } from './plan-commands.js';

type ListedHost = Responses['copies'] & { readonly host: Host };

/**
 * Builds the log of each Raft group. A log is rewritten only if it has gaps or contradicts the segments on disk.
 *
 * @returns the groups, and `ifUnlisted`. If the metadata log is complete but cannot be rewritten, `ifUnlisted`
 *   returns the refusal to throw when that log does not list every segment.
 * @throws RefusedError `ERAFT`; MultipleErrors if hosts fail.
 */
export async function salvageRaft(
  controller: Controller,
  request: PlanInvocation,
  merging: MergeRequest,
  fetched: readonly FetchedRaft[],
): Promise<{ readonly groups: RebuiltGroup[]; readonly ifUnlisted: () => Error | null }> {
  const hosts = await listCopies(controller, request, fetched);
  const now = BigInt(Date.now());
  const cluster = remainsOf({
    ...merging,
    markers: hosts.flatMap(({ clusterName }) => clusterName ?? []),
    groupName: request.choices.raftGroup ?? null,
    hasDataShards: hosts.some(({ hasShards }) => hasShards),
  });
  const groups: RebuiltGroup[] = [];
  let deferred: Error | null = null;
  for (const remains of cluster.groups) {
    const { group, merged } = remains;
    const obstacle = cluster.obstacle ?? groupObstacle(remains);
    const outcome =
      obstacle ?? (storesTopics(group) ? await infer(controller, remains, hosts, now) : null);
    if (outcome instanceof Error) {
      // Without its own log to fall back on, or with a doubtful one, the group cannot be written.
      if (!merged || (!obstacle && remains.isMinority)) throw outcome;
      if (storesTopics(group)) deferred = outcome;
      groups.push(keptGroup(remains, merged));
    } else if (merged && !(outcome && hasEdits(outcome))) groups.push(keptGroup(remains, merged));
    else groups.push(rewrittenGroup(remains, outcome, now));
  }
  return { groups, ifUnlisted: () => deferred };
}

export function listCopies(
  controller: Controller,
  request: PlanInvocation,
  fetched: readonly FetchedRaft[],
): Promise<ListedHost[]> {
  const nodes = request.nodes.filter(({ node }) => fetched.some((one) => one.node === node));
  const newRoots = new Map(
    fetched.flatMap(({ node, hasRoot, owner }) => (hasRoot ? [] : [[node, owner]])),
  );
  const items = openHosts(controller, { ...request, nodes, newRoots }).map((host) => ({ host }));
  return onEveryHost(controller, { label: 'Listing' }, items, async ({ host }) => ({
    host,
    ...(await host.call(copiesProcedure, {})),
  }));
}

/** @throws RefusedError `ERAFT` for a command whose effect is not known. */
export function readCommands(disk: Disk, pieces: readonly Piece[]): Survivors {
  const survivors = new Survivors();
  readPieces(disk, pieces, { add: (index, _, bytes) => survivors.add(index, bytes) });
  return survivors;
}

/** Returns `null` if the log needs no inference, and a refusal as a value. */
async function infer(
  controller: Controller,
  remains: Remains,
  hosts: readonly ListedHost[],
  now: bigint,
): Promise<InferredMetadata | Error | null> {
  try {
    const { commands, commits } = readCommands(controller.disk, remains.pieces);
    const traces = new Traces(
      commands,
      new Map(hosts.map(({ host, copies }) => [host.target.node, copies])),
    );
    if (remains.merged && !remains.isMinority && traces.coversDisks()) return null;
    const queries = copyQueries(traces, itemAt(remains.gaps, 0));
    const answers = await onEveryHost(
      controller,
      { label: 'Reading the segments of' },
      hosts,
      async ({ host, copies }) => {
        const own = copies.flatMap(({ segment }) => queries.get(segment) ?? []);
        return [host.target.node, await host.call(evidenceProcedure, { queries: own })] as const;
      },
    );
    const versions = provenVersions(remains, commands);
    return {
      ...salvageMetadata({
        ...remains,
        versions,
        commands,
        traces,
        evidence: new Map(answers),
        now,
      }),
      commits,
      versions,
    };
  } catch (error) {
    if (isRaftRefusal(error)) return error;
    throw error;
  }
}
