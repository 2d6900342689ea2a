/* Turns a topic's traces into the facts from which its history of splits and merges is chosen. */
import { topicOfRange } from '../../../control-plane/raft/command-shapes.js';
import type { Copies } from './copies.js';
import {
  findRangeHistory,
  type RangeChange,
  type RangeHistory,
  type TopicFacts,
} from './range-history.js';
import { seqOf, type RaftCommand } from './survivors.js';
import {
  commandsOf,
  firstUseOf,
  hasGapBetween,
  hasSealBefore,
  keyBitsOf,
  mayHaveUnprovenHead,
  rangeTraceOf,
  type SegmentTrace,
  type TopicTrace,
} from './segment-trace.js';

export interface Sources {
  readonly copies: Copies;
  readonly gaps: readonly number[];
  /** From each index on, the group has at least this machine version. Ascending. */
  readonly versions: readonly { readonly index: number; readonly version: number }[];
}

/**
 * Returns `null` if no fitting history was found.
 *
 * @param root the number of the topic's first range. The search numbers the ranges from 0.
 */
export function historyOf(topic: TopicTrace, sources: Sources, root = 0): RangeHistory | null {
  const used = [...topic.ranges.values()].filter(({ proven }) => proven.length > 0);
  if (used.some(({ seq }) => seq < root)) return null;

  const ranges = used.map((range) => {
    const writes = range.proven.flatMap((one) => commandsOf(one, 'register_segment').slice(0, 1));
    const lastWrite = writes.reduce((last, { index }) => Math.max(last, index), range.restartedAt);
    return [
      range.seq - root,
      { firstUse: firstUseOf(range), lastWrite, keys: sources.copies.keysOf(range) },
    ] as const;
  });
  const changes = changesOf(topic, sources)
    .filter(({ parents }) => parents.every((seq) => seq >= root))
    .map((change) => renumbered(change, -root));
  // No change of this topic is lost before its predecessor was deleted.
  const gaps = sources.gaps.filter((gap) => gap >= topic.lifetime.deletedAt || root === 0);

  const facts = { keyBits: keyBitsOf(topic), gaps, ranges: new Map(ranges), changes };
  const history = findRangeHistory(facts);
  return (
    history && {
      changes: history.changes.map((change) => renumbered(change, root)),
      isUnambiguous: (range, source) => history.isUnambiguous(range - root, source),
    }
  );
}

function renumbered<T extends Pick<RangeChange, 'parents'>>(change: T, shift: number): T {
  return { ...change, parents: change.parents.map((seq) => seq + shift) };
}

/** The surviving splits and merges that the server may have accepted. */
function changesOf(topic: TopicTrace, sources: Sources): TopicFacts['changes'] {
  return topic.changes.flatMap((command) => {
    const { index, parents: ids } = command;
    const parents = ids.flatMap((id) => (topicOfRange(id) === topic.name ? (seqOf(id) ?? []) : []));
    const unsealed = parents
      .flatMap((seq) => topic.ranges.get(seq)?.proven.at(-1) ?? [])
      .filter((last) => !hasSealBefore(last, index))
      // A segment that only the files have brought back casts no doubt on a surviving command.
      .filter(({ range, commands }) => range.restartedAt === 0 || commands.length > 0);
    const isRefused =
      parents.length < ids.length || unsealed.some((last) => prevents(last, command, sources));
    const isDoubtful =
      unsealed.length > 0 ||
      parents.some((seq) => mayHaveUnprovenHead(rangeTraceOf(topic, seq), index));
    return isRefused ? [] : { index, parents, isDoubtful };
  });
}

/** Whether a range's last segment, for which no earlier seal survives, made the server refuse to retire the range. */
function prevents(
  last: SegmentTrace,
  { index }: RaftCommand,
  { gaps, versions, copies }: Sources,
): boolean {
  // Release 0.7.8 retires a range that has an active segment. After a gap, only the files can rule that out.
  if (versions.length === 0) return false;
  const [registration] = commandsOf(last, 'register_segment');
  // The records may date from a lost registration, which the surviving one only repeats.
  const mayRepeat = copies.hasRecords(last);
  const since = registration && !mayRepeat ? registration.index : 0;
  return !hasGapBetween(gaps, since, index);
}
