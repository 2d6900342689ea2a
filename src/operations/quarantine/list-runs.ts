import { itemAt, sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  readHistory,
  requireRuns,
  runsOf,
  type StoredUndo,
} from '../../engine/quarantine/quarantine-history.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Share } from '../../policy/undo/shared-backups.js';
import { selectEntries, selectUndos, type Selection } from './select-entries.js';
import type { StoredRun } from '../../engine/quarantine/run-record.js';

export interface ListedRun extends StoredRun {
  readonly operation: string;
  /** The ID of the plan that the run applied. */
  readonly plan: string | null;
  /** The IDs of the interrupted runs that this run resumed. */
  readonly resumed: readonly string[];
  /** Only for an undo: the IDs of the runs whose changes it reverted. */
  readonly undid?: readonly string[];
  /** The number of entries that the run created or reused. */
  readonly entries: number;
  readonly bytes: number;
  readonly segments: readonly string[];
}

export interface RunList {
  /** Oldest first. */
  readonly runs: readonly ListedRun[];
  /** Entries without a manifest. */
  readonly unfinished: readonly string[];
  /** Directories that an interrupted prune left behind. */
  readonly partlyPruned: readonly string[];
  readonly errors: readonly Problem[];
}

/** Groups the selected entries of a quarantine by run. */
export async function listRuns(
  disk: Disk,
  quarantine: string,
  selection: Selection,
  share?: Share,
): Promise<RunList> {
  const history = await readHistory(disk, [quarantine]);
  requireRuns(history, selection.runs);
  const assigned = share && new Set(share.assigned);
  const uses = selectEntries(history.entries, selection)
    .filter(({ entry }) => assigned?.has(entry) ?? true)
    .flatMap((entry) => runsOf(entry).map((run) => ({ run, entry })))
    .filter(({ run }) => selection.runs.length === 0 || selection.runs.includes(run.id));
  const runs = [...Map.groupBy(uses, ({ run }) => run.id).values()].map((group): ListedRun => {
    const { run, entry: first } = itemAt(group, 0);
    const entries = group.map(({ entry }) => entry);
    return {
      ...run,
      operation: first.operation,
      plan: first.plan,
      resumed: [...new Set(entries.map(({ creator }) => creator.id))].filter((id) => id !== run.id),
      entries: entries.length,
      bytes: sumOf(entries, ({ bytes }) => bytes),
      segments: [...new Set(entries.map(({ segment }) => segment))].sort(),
    };
  });
  runs.push(...listUndos(selectUndos(history.undos, selection)));
  runs.sort((a, b) => Date.parse(a.startedAt) - Date.parse(b.startedAt));
  const { unfinished, partlyPruned, errors } = history;
  return { runs, unfinished, partlyPruned, errors };
}

function listUndos(undos: readonly StoredUndo[]): ListedRun[] {
  return [...Map.groupBy(undos, ({ run }) => run.id).values()].map((group) => {
    const { run, plan } = itemAt(group, 0);
    const all = (key: 'undid' | 'segments'): string[] =>
      [...new Set(group.flatMap((undo) => undo[key]))].sort();
    return {
      ...run,
      operation: 'restore',
      plan,
      resumed: [],
      undid: all('undid'),
      entries: 0,
      bytes: 0,
      segments: all('segments'),
    };
  });
}
