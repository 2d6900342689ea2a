/* Reads what each of a group's unrelated histories lists, so that the operator can choose one. */
import type { Disk } from '../../disk/disk.js';
import { readPieces } from '../../engine/raft/read-pieces.js';
import { orNull } from '../../errors.js';
import { storesTopics } from '../../format/raft/groups.js';
import type { History } from '../../policy/rebuild/histories.js';
import type { HistoryContents } from '../../policy/rebuild/history-choices.js';
import { survivingPieces } from '../../policy/salvage/chain.js';
import { isRaftRefusal } from '../../policy/salvage/refusal.js';
import { Survivors } from '../../policy/salvage/survivors.js';
import { Traces, commandsOf } from '../../policy/salvage/traces.js';

/** Returns `null` for a group without topics, and if a snapshot or an unknown command hides some. */
export function readHistory(disk: Disk, history: History): HistoryContents | null {
  if (history.some(({ group, snapshot }) => snapshot !== null || !storesTopics(group))) return null;
  return orNull(() => {
    const survivors = new Survivors();
    readPieces(disk, survivingPieces(history), {
      add: (index, _, bytes) => survivors.add(index, bytes),
    });
    const traces = new Traces(survivors.commands, new Map());
    const segments = [...new Set(traces.segments.values())].filter(
      (segment) => commandsOf(segment, 'delete_segment').length === 0,
    );
    return { topics: [...traces.topics.keys()].sort(), segments: segments.map(({ name }) => name) };
  }, isRaftRefusal);
}
