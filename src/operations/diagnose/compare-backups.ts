/* Reads the backups of earlier recovery steps, and compares each with one replica of its segment. */
import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { isMissingLog } from '../../engine/copies/copy-files.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { MultipleErrors } from '../../errors.js';
import {
  sortBackupOffsets,
  type ComparedBackup,
} from '../../policy/segment/assess/backup-offsets.js';
import {
  commonRanges,
  intersectRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../basics/offset-ranges.js';
import { segmentTargetOf } from '../../policy/segment/model/assessment-request.js';
import { inSequenceRangesOf, readableRangesOf } from '../../policy/segment/model/copy-holding.js';
import {
  DEFAULT_RANGE_RULE,
  ruleFor,
  type RangeRule,
} from '../../policy/segment/model/digested-range.js';
import type { BackupRecords } from '../../policy/advice/steps/backups.js';
import { compareJob } from '../compare/compare-job.js';
import type { CopyToCompare } from '../compare/copy-location.js';
import type { LocatedSegment } from './located-segment.js';
import { requestForSegments, type RereadContext } from './reread.js';
import { survey, type DiagnoseRequest } from './survey.js';

export interface BackupContext extends Pick<RereadContext, 'disk' | 'request' | 'runner'> {
  readonly snapshot: Snapshot | null;
  /** Receives the read errors. */
  readonly problems: Problem[];
}

/** Finds the records that exist only in a backup; `null` if there are none. The segment's replicas must agree. */
export async function recordsOnlyInBackup(
  context: BackupContext,
  facts: LocatedSegment,
  directory: string,
): Promise<BackupRecords | null> {
  const { segment, copies, control } = facts;
  const stored = mergeRanges([...copies.values()].flatMap(readableRangesOf));
  const backup = await compareWithReplica(context, { segment, directory }, chooseReplica(facts));
  if (!backup) return null;

  const isActive = control?.state === 'active';
  const { missing, reused } = sortBackupOffsets(backup, stored, { isActive });
  // Offsets before the start offset belong to another segment.
  const earlier = control ? [{ first: 0n, last: control.startOffset - 1n }] : [];
  const offsets = subtractRanges(mergeRanges([...missing, ...reused]), earlier);
  if (offsets.length === 0) return null;

  const isCut = isActive && subtractRanges(missing, earlier).length > 0;
  const lastStored = stored.at(-1)?.last;
  const end = lastStored === undefined ? control?.startOffset : lastStored + 1n;
  const followsEnd =
    isCut &&
    end !== undefined &&
    offsets[0]?.first === end &&
    intersectRanges(inSequenceRangesOf(backup.holding), { first: end, last: end }).length > 0;
  return { segment, directory, offsets, isCut, followsEnd };
}

type Backup = Pick<BackupRecords, 'segment' | 'directory'>;

interface Replica {
  readonly location: CopyToCompare;
  readonly offsets: readonly OffsetRange[];
}

/** A local replica comes first, because a stored inventory cannot be compared. On running nodes, a follower may lag. */
function chooseReplica({ copies, locations }: LocatedSegment): Replica | undefined {
  const replicas = locations.flatMap((location) => {
    const holding = copies.get(location.node);
    if (location.isStray || !holding || holding.nextOffset === null) return [];
    return { location, offsets: readableRangesOf(holding), endOffset: holding.nextOffset };
  });
  const local = replicas.filter(({ location }) => location.place.kind === 'directory');
  const candidates = local.length > 0 ? local : replicas;
  return candidates.toSorted((a, b) => compareBigints(b.endOffset, a.endOffset))[0];
}

/** Compares only the offsets that both have. Returns `null` if the backup cannot be read. */
async function compareWithReplica(
  context: BackupContext,
  backup: Backup,
  replica: Replica | undefined,
): Promise<ComparedBackup | null> {
  if (!replica) return compareWith(context, backup, undefined, null);
  const { location, offsets } = replica;

  if (location.place.kind === 'directory') {
    const compared = await compareWith(context, backup, location, null);
    return (
      compared && {
        ...compared,
        differingOffsets: commonRanges(compared.differingOffsets, offsets),
      }
    );
  }

  const alone = await compareWith(context, backup, undefined, null);
  if (!alone) return null;
  const inBoth = commonRanges(alone.intactOffsets, offsets);
  try {
    return {
      ...alone,
      differingOffsets: await differOnHost(context, backup, location.node, inBoth),
    };
  } catch (error) {
    // The host has failed since the scan. The rest of the diagnosis is still valid.
    if (!(error instanceof MultipleErrors)) throw error;
    context.problems.push(toProblem(backup.directory, error));
    return alone;
  }
}

/**
 * Finds the offsets at which a remote replica differs from the backup.
 *
 * One digest for each record of a segment would be too much data, so most digests cover thousands of records. The
 * host digests the first and the last record of each range separately, so that both sides have the same digest
 * boundaries. The request is repeated until both ends of each difference are exact. Equal records between those
 * ends can still count as different.
 */
async function differOnHost(
  context: BackupContext,
  backup: Backup,
  node: string,
  inBoth: readonly OffsetRange[],
): Promise<readonly OffsetRange[]> {
  if (inBoth.length === 0) return [];
  let exact = endsOf(inBoth, 1n);
  for (;;) {
    const found = await compareByDigests(context, backup, node, exact);
    const differing = mergeRanges(commonRanges(inBoth, found));
    const vague = differing.filter(
      (range) => subtractRanges(endsOf([range], 1n), exact).length > 0,
    );
    if (vague.length === 0) return differing;
    exact = mergeRanges([...exact, ...endsOf(vague, BigInt(DEFAULT_RANGE_RULE.rangeRecords))]);
  }
}

/** The first and the last `count` offsets of each range. */
function endsOf(ranges: readonly OffsetRange[], count: bigint): OffsetRange[] {
  return mergeRanges(
    ranges.flatMap(({ first, last }) => [
      { first, last: smaller(last, first + count - 1n) },
      { first: larger(first, last - count + 1n), last },
    ]),
  );
}

/**
 * Has a host digest the segment again. Finds no difference with stored inventories, which cannot be refined.
 *
 * @param exact the offsets that get one digest for each record.
 */
async function compareByDigests(
  { disk, request, runner, snapshot }: BackupContext,
  backup: Backup,
  node: string,
  exact: readonly OffsetRange[],
): Promise<readonly OffsetRange[]> {
  const { segment } = backup;
  const segments = [segment];
  const scope = {
    node,
    segments,
    readsRaft: false,
    records: true,
    exact: exact.map((range) => ({ segment, ...range })),
  };

  const compared = await request.resurvey?.(scope, async (source) => {
    let replica: CopyToCompare | undefined;
    const onCompared: DiagnoseRequest['onCompared'] = (examined) => {
      if (examined.segment.segment === segment)
        replica = examined.copies.find((copy) => copy.node === node);
    };
    const { rule } = await survey(
      disk,
      { ...requestForSegments(source, segments), onCompared },
      {
        activities: new Map(),
        returning: [],
        snapshot,
        kept: new Map(),
        runner,
        progress: undefined,
      },
    );
    // The first reading of the backup has already reported its errors.
    return compareWith({ runner, problems: [] }, backup, replica, ruleFor(rule, segment));
  });
  return compared?.differingOffsets ?? [];
}

/** @param rule how the replica's inventory was digested; `null` for a local replica. */
async function compareWith(
  { runner, problems }: { readonly runner: JobRunner; readonly problems: Problem[] },
  { segment, directory }: Backup,
  replica: CopyToCompare | undefined,
  rule: RangeRule | null,
): Promise<ComparedBackup | null> {
  const place = { kind: 'directory', path: directory } as const;
  const copies = [
    { node: directory, root: null, place, isStray: false },
    ...(replica ? [replica] : []),
  ];
  const target = segmentTargetOf(null, [], []);
  const input = { segment, copies, target, live: true, rule, md5: false, comparesBackup: true };

  for await (const outcome of runner.run(compareJob, [{ path: directory, bytes: 0, input }])) {
    if (!outcome.ok) {
      problems.push(outcome.problem);
      continue;
    }
    const { readings, differs, intactOffsets } = outcome.value;
    problems.push(...readings.flatMap((one) => one.problems).filter((one) => !isMissingLog(one)));
    if (intactOffsets)
      return { holding: itemAt(readings, 0).holding, intactOffsets, differingOffsets: differs };
  }
  return null;
}
