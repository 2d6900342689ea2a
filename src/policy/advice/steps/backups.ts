import { join } from 'node:path';
import type { Command, CommandCall } from '../../commands/command-call.js';
import { truncatesCorruption } from '../../segment/findings/segments.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { hasLogFile } from '../../segment/assess/copy-state.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import type { StartLoss } from '../../nodes/start/start-losses.js';
import type { TargetCopy } from './target-copies.js';

/** Backups go in `malachi-kept/RUN/NODE/SEGMENT`, where RUN identifies the diagnosis. */
export const BACKUP_DIRECTORY = 'malachi-kept';
/** Copies that must not return go one level below the backups, which a diagnosis would offer to restore. */
export const SET_ASIDE = 'set-aside';

/**
 * Selects the copies to back up: those with unrecoverable or conflicting records, and those that
 * would lose records when the nodes start.
 */
export function copiesToBackUp(
  segments: readonly SegmentDiagnosis[],
  losses: readonly StartLoss[],
  convergingSegments: ReadonlySet<SegmentDiagnosis>,
): TargetCopy[] {
  const losers = new Set(losses.map(({ segment, node }) => `${segment} ${node}`));
  return segments.flatMap((diagnosis) => {
    const { segment, control, copies, notKnown } = diagnosis;
    // Active copies that could not be compared may have diverged.
    const isOpen =
      convergingSegments.has(diagnosis) ||
      (control?.state === 'active' && notKnown.length > 0) ||
      copies.some(({ need, swept }) => need === 'decide' || (need === 'keep' && !swept));
    return copies
      .filter((copy) => hasLogFile(copy) && copy.status !== 'unreadable')
      .filter(
        (copy) =>
          isOpen ||
          copy.need === 'keep' ||
          truncatesCorruption(copy) ||
          losers.has(`${segment} ${copy.node}`),
      )
      .map((copy) => ({ segment, copy }));
  });
}

/** Records in a backup that are missing or different in the cluster. */
export interface BackupRecords {
  readonly segment: string;
  /** The backup's directory. */
  readonly directory: string;
  readonly offsets: readonly OffsetRange[];
  /** The segment is active and was truncated before some of these records. */
  readonly isCut: boolean;
  /** The records directly follow the segment's current end, so repair can append them. */
  readonly followsEnd: boolean;
}

/** Builds a `salvage` command spanning `offsets`. It prints NDJSON. */
export function exportRecordsCommand(
  directory: string,
  offsets: readonly OffsetRange[],
): CommandCall {
  const options = [
    ...offsets.slice(0, 1).map(({ first }) => ({ flag: '--from-offset', value: `${first}` })),
    ...offsets.slice(-1).map(({ last }) => ({ flag: '--to-offset', value: `${last}` })),
    { flag: '--format', value: 'ndjson' },
    { flag: '--out', value: '-' },
  ];
  return { name: 'salvage', operands: [directory], options };
}

export interface BackupLocation {
  /** A directory outside every log directory, where a backup could be taken for a segment. */
  readonly outside: string;
  /** Unique to this diagnosis, so that earlier backups are never overwritten. */
  readonly run: string;
}

export function backupDirectoryOf(node: string, { outside, run }: BackupLocation): string {
  return join(outside, BACKUP_DIRECTORY, run, node);
}

/** -L copies the targets of symlinks. -n protects the backup if the command is rerun later. */
const COPY_COMMAND = ['cp', '-a', '-L', '-n'];

type CopyToSave = Pick<TargetCopy['copy'], 'node' | 'directory'> &
  Partial<Pick<TargetCopy['copy'], 'status'>>;

/** Builds the commands that copy or move copies to a backup. */
export function copyAsideCommands(
  targets: readonly { readonly copy: CopyToSave }[],
  location: BackupLocation,
  method: 'copy' | 'move' = 'copy',
): Command[] {
  const places = targets.flatMap(({ copy: { node, directory, status } }) =>
    directory === null ? [] : { node, directory, isEmpty: status === 'empty' },
  );
  if (places.length === 0) return [];
  const byNode = Map.groupBy(places, ({ node }) => node);
  const placeOf = (node: string): string => backupDirectoryOf(node, location);
  return [
    ['mkdir', '-p', ...[...byNode.keys()].map(placeOf)],
    ...[...byNode].map(([node, copies]) => {
      const sources = copies.map(({ directory }) => directory);
      const destination = `${placeOf(node)}/`;
      return method === 'move'
        ? {
            sources,
            destination,
            ...(copies.some(({ isEmpty }) => isEmpty) && { isReplaceable: true }),
          }
        : [...COPY_COMMAND, ...sources, destination];
    }),
  ];
}
