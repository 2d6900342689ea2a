import { provesRecords, type ConsumerPosition } from '../../../control-plane/consumer-positions.js';
import type { ListedSegment, DeletedSegment } from '../../../control-plane/listed-segment.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { sealOf, holesOf, type Seal } from '../../../control-plane/seal.js';
import type { Source, FileOutline } from './outline.js';
import type { ReconstructionOptions } from './reconstructed-record.js';
import type { UnprovenChoice } from './unproven.js';
import { rangeOfStretch } from '../../../control-plane/lost-offsets.js';
import { mergeRanges, type OffsetRange } from '../../../basics/offset-ranges.js';

/** The target state of a segment's copies. Without metadata, each copy keeps its own bounds. */
export interface SegmentTarget extends Pick<Snapshot, 'assuredRules'> {
  readonly seal: Seal | null;
  /** The start offset of an active segment, whose copies must be in sync; otherwise `null`. */
  readonly activeFrom: bigint | null;
  /** When the segment was opened, in epoch milliseconds. */
  readonly openedAt?: bigint | null;
  readonly primary?: string | null;
  /** The size of the replica set. Absent without metadata. */
  readonly replicas?: number;
  /** The deleted segments that had this name. Absent if the metadata does not record deletions. */
  readonly earlier?: readonly DeletedSegment[] | undefined;
  /** The consumer positions that an active segment must reach. */
  readonly positions?: readonly ConsumerPosition[];
  /** Replicas that were not supplied. */
  readonly absent: readonly string[];
  /** Replicas to proceed without if they are unavailable (`--without`). */
  readonly without: readonly string[];
}

/** @param nodes the supplied nodes. */
export function segmentTargetOf(
  entry: ListedSegment | null,
  nodes: readonly string[],
  without: readonly string[],
  snapshot: Snapshot | null = null,
): SegmentTarget {
  const positions = entry && snapshot?.positions?.get(entry.name)?.filter(provesRecords);
  const earlier = entry && (snapshot?.deleted?.get(entry.name) ?? (snapshot?.isCurrent && []));
  return {
    seal: entry?.state === 'sealed' ? sealOf(entry) : null,
    activeFrom: entry?.state === 'active' ? entry.startOffset : null,
    openedAt: entry?.openedAt ?? null,
    primary: entry && entry.primary,
    ...(entry && { replicas: entry.replicaSet.length }),
    ...(entry?.state === 'active' && positions && { positions }),
    ...(earlier && { earlier }),
    ...(snapshot?.assuredRules && { assuredRules: snapshot.assuredRules }),
    absent: entry ? entry.replicaSet.filter((node) => !nodes.includes(node)) : [],
    without,
  };
}

/**
 * The offsets that no copy needs to have. The seal decides. Without metadata, the manifest of any copy is the only
 * record of them.
 */
export function declaredHoles(
  { seal, activeFrom }: Pick<SegmentTarget, 'seal' | 'activeFrom'>,
  files: readonly Pick<FileOutline, 'holes'>[],
): OffsetRange[] {
  if (seal) return holesOf(seal);
  if (activeFrom !== null) return [];
  return mergeRanges(files.flatMap(({ holes = [] }) => holes.map(rangeOfStretch)));
}

/** Whether a consumer group has committed an offset beyond `end`. */
export function isCommittedBeyond({ positions = [] }: SegmentTarget, end: bigint | null): boolean {
  return positions.some(({ offset }) => end === null || offset > end);
}

export interface AssessmentRequest extends SegmentTarget {
  /** Supplied sources that could not be read. They may contain additional records. */
  readonly unread: readonly Source[];
  /** The replicas that are unavailable and listed in `without`. The assessment derives them. */
  readonly lost?: readonly string[];
  /** The source that wins conflicts; `null` for none. */
  readonly prefer: string | null;
  readonly reconstruction: ReconstructionOptions;
  /** `prefer` and placeholders also keep unproven records, unless this says to discard them. */
  readonly unproven?: UnprovenChoice | undefined;
}

/** The markers in a copy's directory. */
export interface CopyMarkers {
  /** The `SEALED` marker exists. */
  readonly fenced: boolean;
  /** The `SETTLED` marker exists. */
  readonly settled: boolean;
  /** The node settled the copy and trusts its marker, so any remaining overrun stays. */
  readonly settledByNode: boolean;
}

export const NO_MARKERS: CopyMarkers = { fenced: false, settled: false, settledByNode: false };

export interface CopyToAssess extends CopyMarkers {
  readonly exists: boolean;
  /** Index into `Outline.sources`; `null` if the copy is missing. */
  readonly source: number | null;
}

/** Why a copy is only used as a source; `null` if it is eligible for repair. */
export function whySkipped(isUnlisted: boolean, isStray: boolean): string | null {
  if (isUnlisted) return 'the metadata does not list the segment';
  return isStray ? 'the node is not in the replica set' : null;
}

export function sourceFor({
  node,
  skipped,
}: {
  readonly node: string;
  readonly skipped: string | null;
}): Source {
  return { name: node, role: skipped === null ? 'replica' : 'stray' };
}
