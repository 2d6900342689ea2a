import { InvalidInputError } from '../errors.js';
import { compareSegmentIds } from './copy-key.js';
import { refuseOverlaps, unownedOffsets } from './offset-ranges.js';
import type { ForeignSegment, ListedSegment } from './listed-segment.js';
import { readTopics, type PlacedSegment, type ReplicaSets } from './topic-answer.js';
import { topicsOf } from './topic-texts.js';

/** What the control plane says of its segments. */
export interface Snapshot {
  /** In the order of their ids. */
  readonly segments: readonly ListedSegment[];
  readonly byName: ReadonlyMap<string, ListedSegment>;
  readonly foreign: readonly ForeignSegment[];
  /** Every node that some replica set names, also of segments that were left out. */
  readonly nodes: ReadonlySet<string>;
  /** Offsets that lie between two segments of a range, by the one in front of them; absent if there are none. */
  readonly unowned?: ReturnType<typeof unownedOffsets>;
  /** Set for the output of `compare`, which lists only some segments of a topic. */
  readonly isExcerpt?: boolean;
}

export interface SourceText<Text = string> {
  /** The file's name, for messages. */
  readonly name: string;
  readonly text: Text;
}

/**
 * Reads a metadata snapshot from dashboard `/topic` answers. Each text is one answer, an array of them, or
 * `{"topics": […]}`. A segment that several answers list alike is there once. Unknown keys are ignored.
 * One text is held at a time, if they come one at a time; one in bytes is UTF-8.
 *
 * @throws {InvalidInputError} naming the JSON pointer, what was expected and what was found.
 */
export function readSnapshot(sources: Iterable<SourceText<string | Uint8Array>>): Snapshot {
  const replicaSets: ReplicaSets = new Map();
  const entries = new Map<string, PlacedSegment>();
  const foreign = new Map<string, ForeignSegment>();
  const nodes = new Set<string>();
  let isExcerpt = false;
  for (const { name, text } of sources) {
    const answers = readTopics(
      topicsOf(name, typeof text === 'string' ? Buffer.from(text) : text),
      replicaSets,
    );
    isExcerpt ||= answers.nodes.length > 0;
    for (const node of answers.nodes) nodes.add(node);
    for (const segment of answers.foreign) {
      foreign.set(segment.label, segment);
      for (const node of segment.replicaSet) nodes.add(node);
    }
    for (const segment of answers.segments) {
      merge(entries, segment);
      for (const node of segment.entry.replicaSet) nodes.add(node);
    }
  }
  const placedSegments = [...entries.values()];
  refuseOverlaps(placedSegments);
  const segments = placedSegments.map(({ entry }) => entry).sort(compareSegmentIds);
  const byName = new Map<string, ListedSegment>();
  for (const segment of segments) byName.set(segment.name, segment);
  const gaps = unownedOffsets(segments);
  return {
    segments,
    byName,
    foreign: [...foreign.values()],
    nodes,
    ...(isExcerpt && { isExcerpt }),
    ...(gaps.size > 0 && { unowned: gaps }),
  };
}

function merge(entries: Map<string, PlacedSegment>, segment: PlacedSegment): void {
  const { name } = segment.entry;
  const namesake = entries.get(name);
  if (!namesake) {
    entries.set(name, segment);
  } else if (!isSame(namesake.entry, segment.entry)) {
    throw new InvalidInputError(
      `${segment.place.toString()}: expected one answer for ${name}, found another than at ${namesake.place.toString()}`,
    );
  }
}

function isSame(a: ListedSegment, b: ListedSegment): boolean {
  if (a.startOffset !== b.startOffset || a.replicaSet.join('/') !== b.replicaSet.join('/')) {
    return false;
  }
  if (a.state === 'active' || b.state === 'active') return a.state === b.state;
  return a.length === b.length && a.byteSize === b.byteSize;
}
