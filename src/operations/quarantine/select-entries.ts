import { parseSegmentName } from '../../format/layout/names.js';
import { runsOf, type StoredEntry } from '../../engine/quarantine/quarantine-history.js';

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
  { olderThanSeconds, runs, topics }: Selection,
): StoredEntry[] {
  const now = Date.now();
  return entries.filter((entry) => {
    const topic = parseSegmentName(entry.segment)?.topic;
    return (
      (olderThanSeconds === null || now - Date.parse(entry.createdAt) > olderThanSeconds * 1000) &&
      (runs.length === 0 || runsOf(entry).some(({ id }) => runs.includes(id))) &&
      (topics.length === 0 || topics.some((name) => name === topic))
    );
  });
}
