/* Reads what each of a group's unrelated histories lists, so that the operator can choose one. */
import type { Disk } from '../../disk/disk.js';
import { orNull } from '../../errors.js';
import { storesTopics } from '../../format/raft/groups.js';
import type { History } from '../../policy/raft/merge/histories.js';
import type { HistoryContents } from '../../policy/raft/merge/history-choices.js';
import { survivingPieces } from '../../policy/raft/salvage/chain.js';
import { isRaftRefusal } from '../../policy/raft/salvage/refusal.js';
import { isDeletion } from '../../policy/raft/salvage/survivors.js';
import { Traces } from '../../policy/raft/salvage/traces.js';
import { readCommands } from './salvage-raft.js';

/** Returns `null` for a group without topics, and if a snapshot or an unknown command hides some. */
export function readRaftHistory(disk: Disk, history: History): HistoryContents | null {
  if (history.some(({ group, snapshot }) => snapshot !== null || !storesTopics(group))) return null;
  return orNull(() => {
    const { commands } = readCommands(disk, survivingPieces(history));
    const traces = new Traces(commands, new Map());
    const segments = [...new Set(traces.segments.values())].filter(
      (segment) => !segment.commands.some(isDeletion),
    );
    const topics = [...traces.topics.values()].filter(
      ({ lifetime, createdAt }) => lifetime.floor === 0 || createdAt !== null,
    );
    return {
      topics: topics.map(({ name }) => name).sort(),
      segments: segments.map(({ name }) => name),
    };
  }, isRaftRefusal);
}
