import { basename } from 'node:path';
import { larger } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { isNodeRunning } from '../../disk/in-use.js';
import type { SegmentNotKnown } from '../../policy/findings/segment-facts.js';
import type { ComparedFacts } from '../../policy/assess/copy-state.js';
import type { BackupRecords } from '../../policy/runbook/backups.js';
import {
  readableRangesOf,
  inSequenceRangesOf,
  type CopyHolding,
} from '../../policy/model/copy-holding.js';
import { mergeRanges, intersectRanges, subtractRanges } from '../../policy/common/offset-ranges.js';
import { segmentTargetOf } from '../../policy/model/assessment-request.js';
import type { CopiesCompared } from '../compare/compare-copies.js';
import { compareJob } from '../compare/compare-job.js';
import { directoriesOf, type CopyToCompare } from '../compare/copy-location.js';
import { isOrphanedSidecar } from '../../engine/copies/copy-files.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';

/** Number of records by which a healthy follower may trail the longest copy. */
const USUAL_LAG = 4096n;

/** Lists the nodes that have their Raft WAL or a file of their log directory open. */
export function runningNodes(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  return nodes
    .filter(({ root }) => orProblem(root, [], () => isNodeRunning(disk, root)))
    .map(({ node }) => node);
}

/** A compared segment with the locations of its copies, so that they can be reread. */
export interface LocatedSegment extends ComparedFacts {
  readonly locations: readonly CopyToCompare[];
}

type ReplicationLag =
  | { readonly kind: 'normal' }
  | { readonly kind: 'stalled' }
  | { readonly kind: 'unknown'; readonly unverified: readonly SegmentNotKnown[] };

/**
 * Checks whether the replicas on running nodes are keeping up. The copies were read in sequence,
 * so any of them can appear to lag; those copies are reread. The primary must by now have reached
 * the highest offset seen, and followers must be within `USUAL_LAG` of that offset. An inventory
 * cannot be reread, so its lag is `unknown`.
 */
export async function checkReplicationLag(
  runner: JobRunner,
  { segment, copies, primary, locations }: LocatedSegment,
): Promise<ReplicationLag> {
  const unverified: SegmentNotKnown[] = [];
  const end = [...copies.values()].flatMap(({ nextOffset }) => nextOffset ?? []).reduce(larger);
  for (const [node, copy] of copies) {
    const minOffset = node === primary ? end : end - USUAL_LAG;
    const reaches = ({ nextOffset }: CopyHolding): boolean =>
      nextOffset !== null && nextOffset >= minOffset;
    const [directory] = directoriesOf(locations.filter((one) => one.node === node));
    if (reaches(copy)) continue;
    if (directory === undefined) {
      if (copy.nextOffset === null) return { kind: 'stalled' };
      unverified.push({ segment, what: 'keeps_up', node, first: copy.nextOffset, last: end - 1n });
      continue;
    }
    const { readings } = await readAgain(runner, [directory], []);
    if (!readings.some(({ holding }) => reaches(holding))) return { kind: 'stalled' };
  }
  return unverified.length > 0 ? { kind: 'unknown', unverified } : { kind: 'normal' };
}

/** Finds the records that exist only in backups. The segment's replicas must agree. */
export async function recordsOnlyInBackups(
  runner: JobRunner,
  { segment, copies, control, locations }: LocatedSegment,
  backupDirectories: readonly string[],
  problems: Problem[],
): Promise<BackupRecords[]> {
  const samples = directoriesOf(locations.filter(({ isStray }) => !isStray)).slice(0, 1);
  const clusterOffsets = mergeRanges([...copies.values()].flatMap(readableRangesOf));
  const records: BackupRecords[] = [];
  for (const directory of backupDirectories) {
    const {
      readings: [reading],
      differs,
    } = await readAgain(runner, [directory, ...samples], problems);
    if (!reading) continue;
    const { holding } = reading;
    const intactOffsets = mergeRanges([
      ...inSequenceRangesOf(holding),
      ...(holding.behindDamage ?? []).filter(({ doubtful }) => !doubtful),
    ]);
    // Offsets before the start offset belong to another segment.
    const backupOffsets = control
      ? subtractRanges(intactOffsets, [{ first: 0n, last: control.startOffset - 1n }])
      : intactOffsets;
    const backupOnly = subtractRanges(backupOffsets, clusterOffsets);
    const offsets = mergeRanges([
      ...backupOnly,
      ...differs.flatMap((run) => intersectRanges(backupOffsets, run)),
    ]);
    const isCut = control?.state === 'active' && backupOnly.length > 0;
    const last = clusterOffsets.at(-1)?.last;
    const end = last === undefined ? control?.startOffset : last + 1n;
    const followsEnd =
      isCut &&
      end !== undefined &&
      offsets[0]?.first === end &&
      intersectRanges(inSequenceRangesOf(holding), { first: end, last: end }).length > 0;
    if (offsets.length > 0) records.push({ segment, directory, offsets, isCut, followsEnd });
  }
  return records;
}

async function readAgain(
  runner: JobRunner,
  directories: readonly string[],
  problems: Problem[],
): Promise<CopiesCompared> {
  const copies = directories.map((path): CopyToCompare => {
    return { node: path, root: null, place: { kind: 'directory', path }, isStray: false };
  });
  const input = {
    segment: basename(itemAt(directories, 0)),
    copies,
    aim: segmentTargetOf(null, [], []),
    live: true,
    rule: null,
    md5: false,
  };
  for await (const outcome of runner.run(compareJob, [
    { path: directories.join(', '), bytes: 0, input },
  ])) {
    problems.push(
      ...(outcome.ok
        ? outcome.value.readings.flatMap((reading) =>
            reading.problems.filter((one) => !isOrphanedSidecar(one)),
          )
        : [outcome.problem]),
    );
    if (outcome.ok) return outcome.value;
  }
  return { readings: [], differs: [] };
}
