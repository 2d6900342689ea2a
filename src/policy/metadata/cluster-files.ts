/* The facts about the files on the volumes with which the metadata is compared. */

export const COPY_FACTS = [
  'baseOffset',
  // The offset after the last readable record.
  'endOffset',
  // The logical size of a copy that has a fence.
  'fencedBytes',
  'firstTimestamp',
  // The size that a node compares with the sealed size.
  'logicalBytes',
] as const;

export type CopyFact = (typeof COPY_FACTS)[number];

/** Facts about one copy, read on demand. `null` means unknown or not applicable. */
export interface CopyProbe extends Readonly<Record<CopyFact, () => bigint | null>> {
  readonly node: string;
}

export const UNKNOWN_FACTS = Object.fromEntries(
  COPY_FACTS.map((fact) => [fact, () => null]),
) as Record<CopyFact, () => null>;

/** The segment directories of the given nodes. */
export interface ClusterFiles {
  /** Includes every segment on disk that the metadata does not list. May contain duplicates. */
  readonly segments: readonly string[];
  readonly copiesOf: (segment: string) => readonly CopyProbe[];
  /** Nodes that have other segments but not this one. An empty volume is no sign of retention. */
  readonly missingOn: (segment: string) => readonly string[];
  /** Nodes that have no segment at all. */
  readonly emptyNodes: readonly string[];
}

export const NO_FILES: ClusterFiles = {
  segments: [],
  copiesOf: () => [],
  missingOn: () => [],
  emptyNodes: [],
};

export function sizesOf(copies: readonly CopyProbe[]): (bigint | null)[] {
  return copies.map((copy) => copy.logicalBytes());
}
