import { groupBy } from '../basics/lists.js';
import type { ListedSegment } from './listed-segment.js';

/** A dashboard's `/topic` answer, as far as the toolkit reads it back; its keys in camel case. */
export interface TopicDocument {
  readonly name: string;
  /** Every node of the metadata that it was taken from: what is left of that may lack replica sets. */
  readonly knownNodes: readonly string[];
  readonly ranges: readonly { readonly seq: bigint; readonly segments: readonly object[] }[];
}

/**
 * What the control plane says of some segments, as a snapshot of its own.
 *
 * @param nodes those of all segments.
 */
export function topicDocuments(
  entries: readonly ListedSegment[],
  nodes: Iterable<string>,
): TopicDocument[] {
  const knownNodes = [...nodes];
  return [...groupBy(entries, ({ topic }) => topic)].map(([name, segments]) => ({
    name,
    knownNodes,
    ranges: [...groupBy(segments, ({ range }) => range)].map(([seq, group]) => ({
      seq,
      segments: group.map(segmentDocument),
    })),
  }));
}

function segmentDocument(entry: ListedSegment): object {
  const { segment: seq, state, startOffset, primary, replicaSet } = entry;
  const { length, byteSize } = entry.state === 'sealed' ? entry : { length: null, byteSize: null };
  return { seq, state, startOffset, length, byteSize, primary, replicaSet };
}
