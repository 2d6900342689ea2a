/*
 * An active segment that has lost its files looks unwritten, so its node would give their offsets to new records.
 * Example: t-r0-s1 starts at offset 20 and has no file, and fsck has left `lost+found/#1234/00000000000000000020.log`.
 * This finds the files that continue a range.
 */
import { basename, dirname, join } from 'node:path';
import { endOffset, type ListedSegment } from '../../../control-plane/listed-segment.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { LOWEST_OFFSET } from '../../../format/frame/frame.js';
import { parseSegmentName, rangeKey, successorOf } from '../../../format/layout/names.js';
import { baseOffsetNamedBy, segmentNamedBy } from '../../volumes/outside-files.js';
import type { UnreadLog } from './assess-volumes.js';

/** Where a range continues after a start. */
export interface RangeEnd {
  /** The active segment, or the one that the next write opens. */
  readonly segment: string;
  /** The offset that the next record gets. */
  readonly nextOffset: bigint;
  /** The segment is active, and no replica has a record of it. */
  readonly isEmpty: boolean;
  readonly replicaSet: readonly string[];
}

/** A listed segment that needs attention, so that a file without a name may be one of its own. */
interface DamagedSegment extends Pick<ListedSegment, 'startOffset' | 'replicaSet'> {
  /** The time of its first record on any replica; `null` if unknown. */
  readonly startTime: () => bigint | null;
}

export interface KnownSegments {
  readonly rangeEnds: readonly RangeEnd[];
  readonly damaged: readonly DamagedSegment[];
  /** The topics of the metadata. */
  readonly topics: ReadonlySet<string>;
}

export interface LocatedLog extends UnreadLog {
  readonly node: string;
  /** The directory that has, or would have, the segment's directory. */
  readonly parent: string;
}

export interface MovedLog extends LocatedLog {
  /** The segments that the file can continue. Not empty. */
  readonly continued: readonly string[];
}

/**
 * A range whose last segment is sealed continues too. Example: fsck has taken both the active s1 and the Raft state,
 * so a salvage lists only s0, and the next write would open s1 again.
 *
 * @param examined by active segment, the end of its records on the replicas; `null` if they have none. It lacks a
 *   segment whose files may be on a node that was not given.
 */
export function rangeEndsOf(
  { segments, retiredRanges, deleted }: Pick<Snapshot, 'segments' | 'retiredRanges' | 'deleted'>,
  examined: ReadonlyMap<string, bigint | null>,
): RangeEnd[] {
  const lastOfRange = new Map(segments.map((entry) => [rangeKey(entry), entry]));
  return [...lastOfRange].flatMap(([range, entry]): RangeEnd[] => {
    const { name, startOffset, replicaSet } = entry;
    if (entry.state === 'active') {
      if (!examined.has(name)) return [];
      const nextOffset = examined.get(name) ?? startOffset;
      return [{ segment: name, nextOffset, isEmpty: nextOffset === startOffset, replicaSet }];
    }

    const [segment, nextOffset] = [successorOf(name), endOffset(entry)];
    // A range that has expired and begun again can repeat both. A backup then has the deleted segment.
    const wasDeleted = deleted?.get(segment)?.some((one) => one.startOffset === nextOffset);
    if (retiredRanges?.has(range) || wasDeleted) return [];
    return [{ segment, nextOffset, isEmpty: false, replicaSet }];
  });
}

/** @param file a log file in a subdirectory of `copy`, relative to it. */
export function nestedLog(node: string, copy: string, file: string): LocatedLog[] {
  const baseOffset = baseOffsetNamedBy(basename(file));
  if (baseOffset === null) return [];

  const directories = [basename(copy), ...dirname(file).split('/')];
  const segment = directories.map(segmentNamedBy).findLast((name) => name !== null) ?? null;
  const path = join(copy, file);
  return [{ node, parent: dirname(copy), path, segment, baseOffset, firstTimestamp: null }];
}

/** A segment without a seal, as its copies show it. */
interface UnsealedSegment {
  readonly segment: string;
  /** `null` without metadata. */
  readonly startOffset: bigint | null;
  /** The offset after the last record of the longest copy; `null` if no copy has a record. */
  readonly nextOffset: bigint | null;
}

/**
 * Like `findMovedLogs`, for a command that examines one segment at a time. A file with earlier offsets is a backup.
 *
 * @param nested the log files in subdirectories of the segment's copies.
 */
export function logsContinuing(
  { segment, startOffset, nextOffset }: UnsealedSegment,
  nested: readonly LocatedLog[],
): MovedLog[] {
  const isEmpty = nextOffset === null || nextOffset === startOffset;

  // Without records and metadata, the segment can start anywhere.
  const offset = nextOffset ?? startOffset ?? LOWEST_OFFSET;
  const end = { segment, nextOffset: offset, isEmpty, replicaSet: [] };
  return findMovedLogs(nested, { rangeEnds: [end], damaged: [], topics: new Set() });
}

export function findMovedLogs(
  logs: readonly LocatedLog[],
  { rangeEnds, damaged, topics }: KnownSegments,
): MovedLog[] {
  const bySegment = Map.groupBy(rangeEnds, ({ segment }) => segment);
  const byOffset = Map.groupBy(rangeEnds, ({ nextOffset }) => nextOffset);
  const damagedByOffset = Map.groupBy(damaged, ({ startOffset }) => startOffset);

  // Offsets repeat across ranges. Example: fsck has taken n3's copy of the sealed orders-r0-s1, which starts at
  // offset 8, and pay-r0-s0 ends at 8. The peers' copies show whose records the file has.
  const startsAnother = ({ node, baseOffset, firstTimestamp }: LocatedLog): boolean =>
    firstTimestamp !== null &&
    (damagedByOffset.get(baseOffset) ?? []).some(
      ({ replicaSet, startTime }) => replicaSet.includes(node) && startTime() === firstTimestamp,
    );

  const continuedBy = (log: LocatedLog): RangeEnd[] => {
    const { node, segment, baseOffset } = log;
    const named = segment === null ? undefined : bySegment.get(segment);
    if (named) {
      return named.filter(
        ({ nextOffset, isEmpty }) =>
          baseOffset === nextOffset || (isEmpty && baseOffset > nextOffset),
      );
    }

    const ends = (byOffset.get(baseOffset) ?? []).filter((end) => end.replicaSet.includes(node));
    // `mv t-r0-s1 old-t-r0-s1` gives a valid segment name too, but of no known topic.
    if (segment !== null) {
      const id = parseSegmentName(segment);
      return id && !topics.has(id.topic) ? ends.filter((end) => segment.endsWith(end.segment)) : [];
    }
    return ends.length === 0 || startsAnother(log) ? [] : ends;
  };

  return logs
    .map((log) => ({ ...log, continued: continuedBy(log).map(({ segment }) => segment) }))
    .filter(({ continued }) => continued.length > 0);
}
