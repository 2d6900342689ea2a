/* Compares what a file, a batch or a plan claims about a segment with better sources. */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import { isSameLoss } from '../../control-plane/lost-offsets.js';
import { isSameSegment, type Snapshot } from '../../control-plane/snapshot.js';
import { isSealedAroundRot, sealOf, type Seal } from '../../control-plane/seal.js';
import type { Doubt, RaftStanding } from './staleness.js';

/** The Raft state on the given volumes. A minority may lag. */
export type OwnState =
  | { readonly kind: 'absent' }
  | { readonly kind: 'majority' | 'minority'; readonly snapshot: Snapshot };

export interface Claim {
  /** Who makes the claim, for messages. */
  readonly source: string;
  readonly startOffset: bigint;
  /** `null` for an active segment. */
  readonly seal: Seal | null;
  /** A batch knows only the replica that it changes, unless that copy is a stray. */
  readonly replicaSet: readonly string[];
  /** A time at which the seal was in force, if the next segment starts where it ends. */
  readonly followedAt?: bigint | null;
}

const OWN = "the nodes' Raft state";

/** Whether the metadata is the nodes' own Raft state, and not a file or a copy of that state. */
export function isOwnMetadata({ snapshot, own }: { snapshot: Snapshot | null; own: OwnState }) {
  return own.kind !== 'absent' && own.snapshot === snapshot;
}

export function ownEntryOf(segment: string, own: OwnState): ListedSegment | undefined {
  return own.kind === 'absent' ? undefined : own.snapshot.byName.get(segment);
}

/** @param entry `undefined` for a saved batch, which `contradiction` has compared. */
export function raftStanding(
  segment: string,
  entry: ListedSegment | undefined,
  own: OwnState,
): RaftStanding {
  if (own.kind !== 'majority') return 'unknown';
  const current = ownEntryOf(segment, own);
  if (current) return isSameSegment(entry ?? current, current) ? 'same' : 'superseded';
  return entry && own.snapshot.deleted?.has(segment) ? 'superseded' : 'unknown';
}

/**
 * A majority decides. A minority may have missed a seal or a move, so only its offsets count. An entry
 * that may not be committed counts only if it protects more records.
 *
 * Example: a batch seals s0 at offset 5, but the Raft state on n1 and n2 seals it at 8. The nodes would
 * serve offsets 5 to 7, so truncating to the batch's seal would remove three acknowledged records.
 */
export function contradiction(segment: string, claim: Claim, own: OwnState): Doubt | null {
  const entry = ownEntryOf(segment, own);
  if (!entry || (own.kind === 'minority' && isSuperseded(entry, claim))) return null;

  const detail = differenceFrom(entry, claim, own.kind === 'majority');
  return detail ? { reason: 'contradicted', detail } : null;
}

/**
 * Whether the cluster has gone on from another seal than the one that a minority has logged but not seen committed.
 * Example: the primary n2 is cut off, fills s3 and proposes a seal at offset 185, which reaches no peer. The peers seal
 * s3 at 160, and open s4 there. A mistyped seal has no such successor, and that of an earlier s3 precedes the opening.
 */
function isSuperseded(
  { uncertain, openedAt = null }: ListedSegment,
  { followedAt = null }: Claim,
): boolean {
  if (uncertain !== 'uncommitted' || openedAt === null || followedAt === null) return false;
  return followedAt >= openedAt;
}

function differenceFrom(entry: ListedSegment, claim: Claim, isMajority: boolean): string | null {
  const { source, startOffset, seal, replicaSet } = claim;
  const ownSeal = entry.state === 'sealed' ? sealOf(entry) : null;
  if (seal && ownSeal && ownSeal.endOffset !== seal.endOffset) {
    if (!entry.uncertain || ownSeal.endOffset > seal.endOffset)
      return `${source} seals it at offset ${seal.endOffset}, but ${OWN} at ${ownSeal.endOffset}`;
  }
  if (entry.uncertain) return null;
  if (seal && ownSeal && differInRot(seal, ownSeal))
    return `${source} and ${OWN} declare different lost offsets`;
  if (entry.startOffset !== startOffset)
    return `${source} starts it at offset ${startOffset}, but ${OWN} at ${entry.startOffset}`;
  if (!isMajority) return null;
  if (seal && entry.state === 'active')
    return `${source} seals it at offset ${seal.endOffset}, but ${OWN} lists it as active`;
  return entry.replicaSet.some((node) => replicaSet.includes(node))
    ? null
    : `${source} has it on ${replicaSet.join(', ')}, but ${OWN} on ${entry.replicaSet.join(', ')}`;
}

/** An operator's stretch starts at the end of the seal, so a claim that omits it still describes the same records. */
function differInRot(a: Seal, b: Seal): boolean {
  return (isSealedAroundRot(a) || isSealedAroundRot(b)) && !isSameLoss(a.lost, b.lost);
}

/**
 * A segment that is claimed to be active may be sealed by now. That is harmless only if its records end at the seal.
 * If the Raft state seals it at offset 15 and n1 ends at 17, a resync would copy that overrun to n2 and n3.
 *
 * @param sizes of the copies. They stand in for an unknown `endOfCopies`.
 */
export function sealedElsewhere(
  segment: string,
  own: OwnState,
  endOfCopies: bigint | null,
  sizes: () => readonly bigint[],
): Doubt | null {
  const entry = ownEntryOf(segment, own);
  if (entry?.state !== 'sealed' || entry.uncertain) return null;
  const seal = sealOf(entry);

  // A resync would take the lost offsets for missing records.
  if (isSealedAroundRot(seal)) {
    const detail = `the metadata lists it as active, but ${OWN} seals it with lost offsets`;
    return { reason: 'contradicted', detail };
  }

  const doubt = (extent: string, limit: string): Doubt => ({
    reason: 'contradicted',
    detail: `the metadata lists it as active and a copy ${extent}, but ${OWN} seals it at ${limit}`,
  });
  if (endOfCopies !== null)
    return endOfCopies === seal.endOffset
      ? null
      : doubt(`ends at offset ${endOfCopies}`, `${seal.endOffset}`);
  const size = sizes().find((bytes) => bytes > entry.byteSize);
  return size === undefined ? null : doubt(`has ${size} bytes`, `${entry.byteSize} bytes`);
}

/** Returns an error message if the supplied metadata differs from an action of a saved batch. */
export function batchDifference(
  segment: string,
  {
    replica,
    seal,
    isStray,
  }: { readonly replica: string; readonly seal: Seal; readonly isStray?: true },
  entry: ListedSegment | undefined,
): string | null {
  const planned = `planned as sealed from ${seal.startOffset} to ${seal.endOffset} with ${seal.byteSize} bytes`;
  const differs = (difference: string): string =>
    `${segment}: refused, ${planned}, but the metadata ${difference}: plan again`;
  if (!entry) return differs('does not list the segment');
  if (entry.state === 'active') return differs('lists it as active');
  const listed = sealOf(entry);
  if (listed.startOffset !== seal.startOffset || listed.endOffset !== seal.endOffset)
    return differs(`has it sealed from ${listed.startOffset} to ${listed.endOffset}`);
  if (differInRot(seal, listed)) return differs('declares other lost offsets');
  if (entry.byteSize !== seal.byteSize) return differs(`records ${entry.byteSize} bytes`);
  return isStray || entry.replicaSet.includes(replica)
    ? null
    : differs(`does not list ${replica} in its replica set`);
}
