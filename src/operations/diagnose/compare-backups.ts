/* Reads the backups of earlier recovery steps, and compares each with one replica of its segment. */
import { smaller } from '../../basics/bigints.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { isMissingLog } from '../../engine/copies/copy-files.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { sortBackupOffsets, type ComparedBackup } from '../../policy/assess/backup-offsets.js';
import {
  intersectRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../policy/common/offset-ranges.js';
import { segmentTargetOf } from '../../policy/model/assessment-request.js';
import { inSequenceRangesOf, readableRangesOf } from '../../policy/model/copy-holding.js';
import { DEFAULT_RANGE_RULE, ruleFor, type RangeRule } from '../../policy/model/digested-range.js';
import type { BackupRecords } from '../../policy/runbook/backups.js';
import type { BackupFinding } from '../../policy/runbook/earlier-backup.js';
import { compareJob } from '../compare/compare-job.js';
import type { CopyToCompare } from '../compare/copy-location.js';
import type { LocatedSegment } from './located-segment.js';
import type { RereadContext } from './reread.js';
import { survey } from './survey.js';

export interface BackupContext extends Pick<RereadContext, 'disk' | 'request' | 'runner'> {
  readonly snapshot: Snapshot | null;
  /** Receives the read errors. */
  readonly problems: Problem[];
}

/** Finds the records that exist only in a backup; `null` if there are none. The segment's replicas must agree. */
export async function recordsOnlyInBackup(
  context: BackupContext,
  { segment, copies, control, locations }: LocatedSegment,
  directory: string,
): Promise<BackupFinding | null> {
  const stored = mergeRanges([...copies.values()].flatMap(readableRangesOf));
  const backup = await compareBackup(context, { segment, directory }, locations, stored);
  if (!backup) return null;

  const isActive = control?.state === 'active';
  const { missing, reused, shared } = sortBackupOffsets(backup, stored, { isActive });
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
  const records = { segment, directory, offsets, isCut, followsEnd };
  return { records, sharesRecord: shared.length > 0 };
}

type Backup = Pick<BackupRecords, 'segment' | 'directory'>;

/** Returns `null` if the backup cannot be read. */
async function compareBackup(
  context: BackupContext,
  backup: Backup,
  locations: readonly CopyToCompare[],
  stored: readonly OffsetRange[],
): Promise<ComparedBackup | null> {
  const local = replicaIn(locations, 'directory');
  const compared = await compareWith(context, backup, local, null);
  if (local || !compared) return compared;

  const inBoth = stored.flatMap((range) => intersectRanges(compared.intactOffsets, range));
  return { ...compared, differingOffsets: await differOnHosts(context, backup, inBoth) };
}

/**
 * A digest covers thousands of records, and one digest for each record of a segment would be too much data. The
 * first comparison therefore only ends the digests where the backup's runs end, so that they are comparable. If any
 * differ, the second finds the exact record at which each difference begins.
 */
async function differOnHosts(
  context: BackupContext,
  backup: Backup,
  inBoth: readonly OffsetRange[],
): Promise<readonly OffsetRange[]> {
  const differWith = async (exact: readonly OffsetRange[]): Promise<OffsetRange[]> => {
    const differing = await compareByDigests(context, backup, exact);
    return mergeRanges(differing.flatMap((range) => intersectRanges(inBoth, range)));
  };
  if (inBoth.length === 0) return [];

  const edges = inBoth.flatMap(({ first, last }) => [
    { first, last: first },
    { first: last, last },
  ]);
  const roughly = await differWith(edges);
  if (roughly.length === 0) return [];

  const digestRecords = BigInt(DEFAULT_RANGE_RULE.rangeRecords);
  const beginnings = roughly.map(({ first, last }) => ({
    first,
    last: smaller(last, first + digestRecords - 1n),
  }));
  return differWith([...edges, ...beginnings]);
}

/**
 * Has the hosts digest the segment again. Finds no difference in stored inventories, which cannot be refined.
 *
 * @param exact the offsets that get one digest for each record.
 */
async function compareByDigests(
  context: BackupContext,
  backup: Backup,
  exact: readonly OffsetRange[],
): Promise<readonly OffsetRange[]> {
  const { disk, request, runner, snapshot } = context;
  const { segment } = backup;
  const segments = [segment];
  const scope = {
    segments,
    readsRaft: false,
    records: true,
    exact: mergeRanges(exact).map((range) => ({ segment, ...range })),
  };
  const compared = await request.resurvey?.(scope, async (source) => {
    const { nodes, inventories = [], metadata, ignoreFormat, without, hosts } = source;
    let replica: CopyToCompare | undefined;
    const { rule } = await survey(
      disk,
      {
        nodes,
        inventories,
        metadata,
        ignoreFormat,
        without,
        hosts,
        segments,
        onCompared: (examined) => {
          if (examined.segment.segment === segment)
            replica = replicaIn(examined.copies, 'inventory');
        },
      },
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
    const quiet = { runner, problems: [] };
    return replica && compareWith(quiet, backup, replica, ruleFor(rule, segment));
  });
  return compared?.differingOffsets ?? [];
}

function replicaIn(
  locations: readonly CopyToCompare[],
  kind: 'directory' | 'inventory',
): CopyToCompare | undefined {
  return locations.find(({ isStray, place }) => !isStray && place.kind === kind);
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
  const input = { segment, copies, target, live: true, rule, md5: false, listsIntactOffsets: true };

  for await (const outcome of runner.run(compareJob, [{ path: directory, bytes: 0, input }])) {
    if (!outcome.ok) {
      problems.push(outcome.problem);
      continue;
    }
    const { readings, differs } = outcome.value;
    problems.push(...readings.flatMap((one) => one.problems).filter((one) => !isMissingLog(one)));
    const [reading] = readings;
    if (!reading?.intactOffsets) continue;
    const { holding, intactOffsets } = reading;
    return { holding, intactOffsets, differingOffsets: differs };
  }
  return null;
}
