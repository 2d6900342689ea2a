/* What a node's copies prove about the metadata, for `--salvage-raft`. */
import { readClusterIdentity } from '../../engine/cluster/one-cluster.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { readCopyEvidence } from '../../engine/reading/copy-evidence.js';
import { runCooperatively } from '../../engine/runtime/event-loop.js';
import { StorageError } from '../../errors.js';
import { isShardName } from '../../format/layout/names.js';
import type { CopyEvidence } from '../../policy/raft/salvage/evidence.js';
import { rulesOfCopy } from '../../store/node-release.js';
import type { Requests, Responses } from '../messages.js';
import type { Agent } from './agent.js';
import { resolveRoot } from './root-state.js';

/** @throws StorageError if anything cannot be listed, because the salvaged metadata would then omit it. */
export async function listCopies(agent: Agent): Promise<Responses['copies']> {
  const { disk, target } = agent;
  const root = resolveRoot(agent);
  const listing = await RootListing.of(disk, root, target);
  const problem = listing.complete ? undefined : listing.problems.at(-1);
  if (problem) throw new StorageError(problem.code, problem.path, problem.message);
  const copies = [...listing.segments()].map((segment) => {
    const { logFiles, fenced } = listCopyFiles(disk, listing.directoryOf(segment));
    return { segment, start: logFiles[0]?.baseOffset ?? null, isFenced: fenced };
  });
  // The choice for one copy considers the whole log directory.
  const hasNewRelease = copies
    .slice(0, 1)
    .some(({ segment }) => rulesOfCopy(disk, listing.directoryOf(segment))().deletesTopics);
  const hasShards = disk.readDirectory(root).some(({ name }) => isShardName(name));
  return { clusterName: readClusterIdentity(disk, root), hasShards, hasNewRelease, copies };
}

/** Omits the segments that have no log file on this node. @throws StorageError if a read fails. */
export async function readEvidence(
  agent: Agent,
  { queries }: Requests['evidence'],
): Promise<Responses['evidence']> {
  const { disk } = agent;
  const listing = await RootListing.of(disk, resolveRoot(agent), agent.target);
  const copies: CopyEvidence[] = [];
  for (const query of queries) {
    if (!listing.has(query.segment)) continue;
    const { logFiles } = listCopyFiles(disk, listing.directoryOf(query.segment));
    let reportedBytes = 0;
    const copy = await runCooperatively(readCopyEvidence(disk, logFiles, query), (bytes) => {
      agent.advance(Math.max(0, bytes - reportedBytes));
      reportedBytes = Math.max(reportedBytes, bytes);
    });
    if (copy) copies.push(copy);
  }
  return copies;
}
