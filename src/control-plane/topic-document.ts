import type { ListedSegment } from './listed-segment.js';

/** The fields of a `/topic` response that `readSnapshot` needs, with camelCase keys. */
export interface TopicDocument {
  readonly name: string;
  /** Every node in the original metadata. The excerpt's replica sets may not mention them all. */
  readonly knownNodes: readonly string[];
  readonly legalHold?: true;
  readonly ranges: readonly { readonly seq: bigint; readonly segments: readonly object[] }[];
}

/**
 * Builds a self-contained metadata excerpt for the given segments.
 * @param nodes every node in the full snapshot.
 */
export function topicDocuments(
  entries: readonly ListedSegment[],
  nodes: Iterable<string>,
): TopicDocument[] {
  const knownNodes = [...nodes];
  return [...Map.groupBy(entries, ({ topic }) => topic)].map(([name, segments]) => ({
    name,
    knownNodes,
    ...(segments.some(({ legalHold }) => legalHold) && { legalHold: true }),
    ranges: [...Map.groupBy(segments, ({ range }) => range)].map(([seq, group]) => ({
      seq,
      segments: group.map(segmentDocument),
    })),
  }));
}

function segmentDocument(entry: ListedSegment): object {
  const {
    segment: seq,
    state,
    startOffset,
    openedAt = null,
    primary,
    replicaSet,
    uncertain,
  } = entry;
  const {
    length = null,
    byteSize = null,
    lost,
    sealedAt = null,
    sealedBefore,
    isTimeUnreadable,
  } = entry.state === 'sealed' ? entry : {};
  return {
    seq,
    state,
    startOffset,
    length,
    byteSize,
    ...(lost && { lost }),
    ...(openedAt !== null && { openedAt }),
    ...(sealedAt !== null && { sealedAt }),
    ...(sealedBefore !== undefined && { sealedBefore }),
    ...(isTimeUnreadable && { isTimeUnreadable }),
    primary,
    replicaSet,
    ...(uncertain && { uncertain }),
  };
}
