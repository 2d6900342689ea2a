import { parseSegmentName } from '../../format/layout/names.js';
import {
  runsOf,
  type StoredEntry,
  type StoredUndo,
} from '../../engine/quarantine/quarantine-history.js';
import type { StoredRun } from '../../engine/quarantine/run-record.js';

/** An entry must match every criterion that is set. */
export interface Selection {
  readonly olderThanSeconds: number | null;
  /** Run IDs. Empty selects all runs. */
  readonly runs: readonly string[];
  /** Empty selects all topics. */
  readonly topics: readonly string[];
}

export function selectEntries(
  entries: readonly StoredEntry[],
  selection: Selection,
): StoredEntry[] {
  return entries.filter((entry) =>
    matches(selection, runsOf(entry), [entry.segment], [entry.createdAt, ...entry.keptAt]),
  );
}

export function selectUndos(undos: readonly StoredUndo[], selection: Selection): StoredUndo[] {
  return undos.filter(({ run, segments }) => matches(selection, [run], segments, []));
}

/**
 * The host's clock or the controller's may have been slow, so the newest recorded time counts.
 *
 * @param writtenAt includes the times of an undo's pieces. If last year's repair was undone today, the
 *   entry may have the only copy of records that were live until today.
 */
function matches(
  { olderThanSeconds, runs: ids, topics }: Selection,
  runs: readonly StoredRun[],
  segments: readonly string[],
  writtenAt: readonly string[],
): boolean {
  const times = [...writtenAt, ...runs.map(({ startedAt }) => startedAt)];
  const isOld = (time: string): boolean =>
    olderThanSeconds === null || Date.now() - Date.parse(time) > olderThanSeconds * 1000;
  const hasTopic = (segment: string): boolean =>
    topics.some((name) => name === parseSegmentName(segment)?.topic);
  return (
    times.every(isOld) &&
    (ids.length === 0 || runs.some(({ id }) => ids.includes(id))) &&
    (topics.length === 0 || segments.some(hasTopic))
  );
}
