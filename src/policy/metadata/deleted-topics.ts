/*
 * Recognizes the directories of a deleted topic. The server removes none of them until its orphan sweep, not even
 * the active segment. It never reuses their range numbers, so no size, offset or timestamp can make them live.
 *
 * Example: "orders" had ranges 0 to 2, and was deleted and created again. The new topic starts at range 3, and every
 * replica still has orders-r0-s0. Taking that for a live segment would forbid the start, and lead to a salvage.
 */
import { larger } from '../../basics/bigints.js';
import { addTo } from '../../basics/lists.js';
import { isDeletionCommitted } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName } from '../../format/layout/names.js';

export interface DeletedTopic {
  readonly topic: string;
  /** Its segments that are still on disk. */
  readonly segments: readonly string[];
  /** The metadata lists a newer topic of the same name. */
  readonly isRecreated: boolean;
}

export interface DeletedTopicFindings {
  /** Absent if there are none. They need no action. */
  readonly deletedTopics?: readonly DeletedTopic[];
}

/** Returns a test for whether an unlisted segment certainly belongs to a deleted topic. */
export function deletedTopicTest(snapshot: Snapshot): (segment: string) => boolean {
  let floors: ReadonlyMap<string, bigint> | undefined;
  return (segment) => {
    const id = snapshot.byName.has(segment) ? null : parseSegmentName(segment);
    if (!id) return false;
    floors ??= rangeFloors(snapshot);
    const floor = floors.get(id.topic);
    return floor !== undefined && id.range < floor;
  };
}

/** By topic name, the number below which every range has been deleted. */
function rangeFloors({ firstRanges, isCurrent, deleted }: Snapshot): Map<string, bigint> {
  // In incomplete Raft state, an election could still undo the deletion and the new topic.
  const floors = new Map(isCurrent === false ? [] : firstRanges);
  for (const [name, deletions] of deleted ?? []) {
    const isRetired = deletions.some((one) => one.isRetired && isDeletionCommitted(one));
    const id = isRetired ? parseSegmentName(name) : null;
    if (!id) continue;
    const floor = id.range + 1n;
    floors.set(id.topic, larger(floors.get(id.topic) ?? floor, floor));
  }
  return floors;
}

/** Selects the segments of deleted topics, and groups them by topic. */
export function deletedTopicsAmong(
  segments: readonly string[],
  snapshot: Snapshot | null,
): DeletedTopicFindings {
  if (!snapshot) return {};
  const byTopic = new Map<string, string[]>();
  for (const segment of segments.filter(deletedTopicTest(snapshot))) {
    const id = parseSegmentName(segment);
    if (id) addTo(byTopic, id.topic, segment);
  }
  if (byTopic.size === 0) return {};

  const ranges = [...snapshot.segments, ...(snapshot.emptyRanges ?? [])];
  const listed = new Set(ranges.map(({ topic }) => topic));
  const deletedTopics = [...byTopic].map(([topic, names]) => ({
    topic,
    segments: names,
    isRecreated: listed.has(topic),
  }));
  return { deletedTopics };
}

export function segmentsOfDeletedTopics({ deletedTopics = [] }: DeletedTopicFindings): Set<string> {
  return new Set(deletedTopics.flatMap(({ segments }) => segments));
}
