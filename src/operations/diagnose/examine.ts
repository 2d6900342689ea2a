import { join, relative } from 'node:path';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { raftMetadataOf, readMetadata } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { volumeFixes } from '../../engine/cluster/volumes.js';
import { outsideLogRoots } from '../../engine/copies/log-root.js';
import { faultProblems } from '../../engine/raft/raft-sources.js';
import type { RaftState } from '../../engine/raft/read-raft.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { InvalidInputError } from '../../errors.js';
import type { ComparedFacts } from '../../policy/assess/copy-state.js';
import { EMPTY_REPAIR_PREVIEW } from '../../policy/assess/repair-preview.js';
import type { SegmentNotKnown } from '../../policy/findings/segment-facts.js';
import { notKnownOf } from '../../policy/findings/segments/not-known.js';
import { withoutPurged } from '../../policy/metadata/purges.js';
import type { BackupRecords } from '../../policy/runbook/backups.js';
import type { VolumeFix } from '../../policy/runbook/volume-steps.js';
import type { StartDecision } from '../../policy/start/decide-start.js';
import { findBackups } from './find-backups.js';
import { MetadataReview, isEarlierBackup, type MetadataFindings } from './metadata-review.js';
import { examineStart } from './raft-findings.js';
import { checkReplicationLag, recordsOnlyInBackups } from './recheck.js';
import { survey, type DiagnoseRequest, type Survey } from './survey.js';

/** Everything that a diagnosis reads from the copies, the backups and the metadata. */
export interface Examination {
  /** The local log directories that exist. */
  readonly nodes: readonly NodeRoot[];
  readonly fixes: readonly VolumeFix[];
  readonly raft: RaftState | null;
  readonly snapshot: Snapshot | null;
  /** A working directory outside every log directory. */
  readonly outside: string;
  readonly problems: readonly Problem[];
  /** Backup directories by segment. */
  readonly backups: ReadonlyMap<string, readonly string[]>;
  readonly cluster: Survey;
  readonly review: MetadataFindings;
  /** `null` if only some segments were selected, which is not enough to allow a start. */
  readonly start: StartDecision | null;
  /** Unlike in `cluster`, includes stalled replicas and omits expired segments. */
  readonly unhealthy: readonly ComparedFacts[];
  readonly lagging: readonly string[];
  readonly notKnown: readonly SegmentNotKnown[];
  readonly backupRecords: readonly BackupRecords[];
  readonly earlierBackups: readonly string[];
}

/**
 * Compares the copies of every segment, checks whether the metadata is stale, and rereads lagging
 * replicas and backups.
 *
 * @throws InvalidInputError for invalid input.
 */
export async function examine(
  disk: Disk,
  request: DiagnoseRequest,
  runner: JobRunner,
  progress?: Progress,
): Promise<Examination> {
  const { metadata, without = [] } = request;
  const fixes = request.hosts?.volumeFixes ?? volumeFixes(disk, request.nodes);
  const nodes = request.nodes.filter(
    ({ node }) => !fixes.some((fix) => fix.node === node && !fix.exists),
  );
  const raft = raftMetadataOf(disk, metadata);
  const snapshot = metadata.length > 0 ? readMetadata(disk, metadata) : null;
  const outside = safeWorkingDirectory(disk, nodes);
  const problems: Problem[] = raft ? faultProblems(raft.faults) : [];
  // Steps that run on a node's own host store their backups next to its log directory.
  const places = new Set([
    outside,
    ...nodes.map(({ root }) => relative('.', join(root, '..')) || '.'),
  ]);
  const backups = findBackups(disk, [...places], problems);
  const review = new MetadataReview();
  const cluster = await survey(disk, review.observe({ ...request, nodes }), {
    snapshot,
    kept: backups,
    runner,
    progress,
  });
  const { repairPreviews } = cluster;
  const invalidNode = without.find(
    (node) => snapshot?.nodes.has(node) !== true || cluster.nodes.has(node),
  );
  if (invalidNode !== undefined) {
    throw new InvalidInputError(
      `--without ${invalidNode}: expected a node that is in the metadata and has no --node or --inventory`,
    );
  }

  const findings = review.findings(disk, snapshot, cluster);
  const unhealthy = cluster.unhealthy.filter(({ segment }) => !findings.leftovers.has(segment));
  const lagging: string[] = [];
  const notKnown: SegmentNotKnown[] = [];
  for (const facts of cluster.lagging) {
    const { segment } = facts;
    const lag = await checkReplicationLag(runner, facts);
    if (lag.kind !== 'stalled') {
      lagging.push(segment);
      notKnown.push(...notKnownOf(segment, repairPreviews.get(segment) ?? EMPTY_REPAIR_PREVIEW));
      if (lag.kind === 'unknown') notKnown.push(...lag.unverified);
    } else unhealthy.push(facts);
  }
  const backupRecords: BackupRecords[] = [];
  const earlierBackups: string[] = [];
  for (const facts of cluster.backedUp) {
    const openedAt = snapshot?.byName.get(facts.segment)?.openedAt ?? null;
    const directories = backups.get(facts.segment) ?? [];
    for (const backup of await recordsOnlyInBackups(runner, facts, directories, problems)) {
      const offsets = withoutPurged(backup.offsets, facts.segment, snapshot);
      if (isEarlierBackup(disk, backup, facts, openedAt)) earlierBackups.push(backup.directory);
      else if (offsets.length > 0) backupRecords.push({ ...backup, offsets });
    }
  }
  return {
    nodes,
    fixes,
    raft,
    snapshot,
    outside,
    problems,
    backups,
    cluster,
    review: findings,
    start: request.segments ? null : examineStart(disk, request, { nodes, raft, cluster }),
    unhealthy,
    lagging,
    notKnown,
    backupRecords,
    earlierBackups,
  };
}

/** The working directory, or its nearest ancestor that is outside every log directory. */
function safeWorkingDirectory(disk: Disk, nodes: readonly NodeRoot[]): string {
  const roots = nodes.flatMap(({ root }) => orProblem(root, [], () => disk.realPath(root)) ?? []);
  const start = disk.realPath('.');
  return relative(start, outsideLogRoots(disk, start, roots)) || '.';
}
