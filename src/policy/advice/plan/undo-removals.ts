/*
 * Decides which records the undo of a plan backs up before it removes them. The undo deletes the plan's
 * backups, so it keeps nothing that it has just read on another replica. Only the controller sees every host.
 */
import { itemAt, sumOf } from '../../../basics/lists.js';
import { KeepingBudget } from '../../undo/keeping-budget.js';
import { segmentOf } from './copy-files.js';
import type { ClusterPlan, SegmentOffsets } from './plan.js';

type Sources = Pick<ClusterPlan, 'nodes' | 'donated' | 'reconstructed'> & {
  readonly options: Pick<ClusterPlan['options'], 'donors'>;
};

/** The segments to which a plan added records, by the origin of those records. */
export interface RecordSources {
  /** Copied or reconstructed only from replicas. The hosts must read their copies of these segments. */
  readonly fromReplicas: string[];
  /** At least in part from a donor, which the undo does not read. */
  readonly fromDonors: string[];
}

export function recordSourcesOf({
  nodes,
  donated,
  reconstructed,
  options,
}: Sources): RecordSources {
  const segmentsOf = (list: readonly SegmentOffsets[]): string[] =>
    list.map(({ segment }) => segment);
  const filledCopies = nodes
    .flatMap(({ copies }) => copies)
    .filter(({ copiedRecords }) => copiedRecords > 0n);
  const filled = new Set([...filledCopies.map(segmentOf), ...segmentsOf(reconstructed)]);

  // A plan of version 0.1.0 does not list its donors' records, and no plan lists their share in a reconstruction.
  const mayBeDonated = donated ? segmentsOf([...donated, ...reconstructed]) : filled;
  const fromDonors = new Set(options.donors.length > 0 ? mayBeDonated : segmentsOf(donated ?? []));

  return {
    fromReplicas: [...filled].filter((segment) => !fromDonors.has(segment)),
    fromDonors: [...fromDonors],
  };
}

/** A copy that the undo deletes or takes records from, as its host has found it. */
export interface PendingRemoval {
  readonly segment: string;
  readonly records: number;
  readonly deleted: boolean;
  /** The space for a backup of the records. */
  readonly keptBytes: number;
  /** The size of the plan's own backup, which then stays too. */
  readonly backupBytes: number;
}

export interface HostRemovals {
  readonly node: string;
  readonly removals: readonly PendingRemoval[];
  /** The segments of `fromReplicas` whose copy on this host no longer has the contents that the plan read. */
  readonly changedSources: readonly string[];
  /** Identifies the file system of the host's quarantine, among those of all hosts. */
  readonly fileSystem: string;
  readonly freeBytes: number;
  /** What the undo itself needs on that file system, on all hosts together. */
  readonly reservedBytes: number;
}

/** A copy that the undo of a plan deletes, or takes records from. */
export interface PlanRemoval {
  readonly node: string;
  readonly segment: string;
  readonly records: number;
  /** The plan created the copy. */
  readonly deleted: boolean;
  /** The replicas that supplied the records were read, and are unchanged. */
  readonly hasSource: boolean;
  /** The quarantine has a backup of the records. A dry run predicts this. */
  readonly kept: boolean;
}

/** Whether these may be the last records of their kind, so that the undo must back them up. */
export function needsBackup({
  records,
  hasSource,
}: Pick<PlanRemoval, 'records' | 'hasSource'>): boolean {
  return records > 0 && !hasSource;
}

export interface UndoRemovals {
  /** The segments whose added records may exist nowhere else. */
  readonly withoutSource: string[];
  readonly removals: readonly PlanRemoval[];
}

export function segmentsWithoutSource(
  { fromDonors }: RecordSources,
  hosts: readonly Pick<HostRemovals, 'changedSources'>[],
): Set<string> {
  return new Set([...fromDonors, ...hosts.flatMap((host) => host.changedSources)]);
}

/** The space for a host's backups, in addition to what the undo itself needs on their file system. */
export function bytesToKeep(
  removals: readonly PendingRemoval[],
  withoutSource: ReadonlySet<string>,
): number {
  const kept = removals.filter(
    ({ segment, keptBytes }) => keptBytes > 0 && withoutSource.has(segment),
  );
  return sumOf(kept, ({ keptBytes, backupBytes }) => keptBytes + backupBytes);
}

export function decideRemovals(
  sources: RecordSources,
  hosts: readonly HostRemovals[],
): UndoRemovals {
  const withoutSource = segmentsWithoutSource(sources, hosts);

  const removals: PlanRemoval[] = [];
  for (const sharing of Map.groupBy(hosts, ({ fileSystem }) => fileSystem).values()) {
    const { freeBytes, reservedBytes } = itemAt(sharing, 0);
    const budget = new KeepingBudget(freeBytes, reservedBytes);
    const takeSpace = ({ keptBytes, backupBytes }: PendingRemoval): boolean => {
      if (keptBytes === 0) return true;
      // The undo has counted on the space of each backup that it deletes, and this one now stays.
      return budget.take(reservedBytes > 0 ? keptBytes + backupBytes : keptBytes) !== 'never';
    };

    for (const { node, removals: pending } of sharing) {
      for (const removal of pending) {
        const { segment, records, deleted } = removal;
        const hasSource = !withoutSource.has(segment);
        const kept = needsBackup({ records, hasSource }) && takeSpace(removal);
        removals.push({ node, segment, records, deleted, hasSource, kept });
      }
    }
  }
  return { withoutSource: [...withoutSource], removals };
}
