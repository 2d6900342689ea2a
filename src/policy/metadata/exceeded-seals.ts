/*
 * The one rule for whether a majority of a segment's replicas exceeds its seal. Such records may have been
 * acknowledged, because a write succeeds once a majority has it. One replica is its own majority.
 *
 * Example: the primary n1 loses its unflushed records and is sealed at offset 12, but n2 and n3 have 16 records.
 * Settling both would remove 4 acknowledged records from the cluster. An old snapshot can have the same effect.
 *
 * A replica whose records are unknown counts as if it exceeded the seal, once another is seen to exceed it. Example:
 * n2 has 16 records, and the volume of n3 is not mounted. If this run truncated n2, the next run would take the
 * records on n3 for an ordinary overrun, and remove their last copy.
 *
 * A late catch-up also spreads an overrun, and leaves the same files. The rule therefore never questions the seal
 * itself: `protected-overruns.ts` only requires the operator to confirm it.
 */
import { isMajority } from '../../basics/majority.js';
import { isSealedAroundRot, overrunOffset, type Seal } from '../../control-plane/seal.js';
import type { CopyProbe, SealSample } from './cluster-files.js';

/**
 * Why the records of a replica are unknown, in the order in which a refusal names the causes.
 *
 * - `unreadable`: a read error
 * - `unmounted`: its log directory has neither a copy nor a format marker, like an empty mount point
 * - `unread`: its node was not given, and no saved batch has ruled it out
 */
const UNKNOWN_CAUSES = ['unreadable', 'unmounted', 'unread'] as const;

type UnknownCause = (typeof UNKNOWN_CAUSES)[number];

/** What is known about one node's copy. */
export interface ReplicaCopy {
  readonly node: string;
  /** The logical size; `null` if it could not be measured. Absent if the records are already known. */
  readonly bytes?: bigint | null;
  /** Absent if an inventory has only the size, or if the node's copies could not be listed. */
  readonly records?: Pick<CopyProbe, 'sampleSeal' | 'endOffset' | 'framesEndOffset'> | undefined;
  /** A file of batches fails verification, and so adds nothing to `bytes`. */
  readonly hasFileFault?: boolean;
  /** Set instead of the other facts if the command cannot look at this copy. */
  readonly unknown?: Exclude<UnknownCause, 'unreadable'>;
}

/**
 * What a copy has beyond a seal. Blank space, a torn write and garbage were never records, so they do not count.
 *
 * - `intact`: a record, even if it follows corruption
 * - `corrupt`: a complete frame that fails verification
 * - an `UnknownCause`: possibly records
 * - `size_only`: possibly records, because an inventory has only the size, and that is too large
 * - `lagging`: an inventory has only the size, and that is too small. Only the loss of a file could hide records
 */
export type Excess = 'intact' | 'corrupt' | UnknownCause | 'size_only' | 'lagging';

export interface ExceedingMajority {
  /**
   * - `records`: a majority exceeds the seal, and at least one of its records is intact
   * - an `UnknownCause`: a copy exceeds the seal, and the replicas with unknown records would complete a majority
   * - `sizes_only`: the copies of which only the size is known would complete a majority
   */
  readonly evidence: 'records' | UnknownCause | 'sizes_only';
  /** By node. Omits the copies that end at the seal or before it. */
  readonly excesses: ReadonlyMap<string, Excess>;
  /** See `protectsRecords`. */
  readonly isProtected: boolean;
}

/**
 * Selects when to read a copy in full although its sample shows a blank tail. Lost pages at the seal look like a blank
 * tail, but records can follow them.
 *
 * - `verified`: always, for a command that would remove those records
 * - `beside_overrun`: only if another copy exceeds the seal, for a command that leaves rot in place. That is rare:
 *   a roll leaves blank tails but no overrun, and a failover leaves an overrun but trims the followers
 */
export type BlankSpace = 'verified' | 'beside_overrun';

/**
 * Returns `null` if too few replicas exceed the seal.
 *
 * A stray counts like a replica, because healing may have replaced the nodes that stored the records. Example: n2 and
 * n5 acknowledge 5 records and fail. An operator seals at the end of n1, and healing makes the replicas n1, n3 and n4.
 *
 * @param copies a replica that is omitted counts as if it ended at the seal.
 */
export function exceedingMajority(
  seal: Seal,
  replicaSet: readonly string[],
  copies: readonly ReplicaCopy[],
  blankSpace: BlankSpace = 'verified',
): ExceedingMajority | null {
  const holders = copies.filter(
    (copy) =>
      replicaSet.includes(copy.node) ||
      copy.records !== undefined ||
      copy.unknown !== undefined ||
      isLarger(copy, seal),
  );
  const excesses = findExcesses(seal, holders, replicaSet.length, blankSpace);
  if (!excesses) return null;

  const kinds = [...excesses.values()];
  const evidence = majorityEvidence(kinds, replicaSet.length);
  return evidence && { evidence, excesses, isProtected: protectsRecords(kinds, replicaSet.length) };
}

/**
 * Decides whether the records beyond a seal must stay: one was seen, and a majority has or may have it.
 *
 * Sizes alone protect nothing, because followers keep their preallocated space. A lagging copy does not count, because
 * a failed primary beside a slow follower is an ordinary outage.
 *
 * @param excesses one for each copy that is not known to end at the seal or before it.
 * @param replicas the size of the replica set.
 */
export function protectsRecords(excesses: readonly Excess[], replicas: number): boolean {
  const counted = excesses.filter((excess) => excess !== 'lagging');
  const isSeen = counted.includes('intact') || counted.includes('corrupt');
  const mayBeIntact = counted.some((excess) => excess !== 'corrupt');
  return isSeen && mayBeIntact && isMajority(counted.length, replicas);
}

/** Names the strongest evidence for a majority, which selects the advice. Returns `null` if there is none. */
function majorityEvidence(
  excesses: readonly Excess[],
  replicas: number,
): ExceedingMajority['evidence'] | null {
  const countOf = (kind: Excess) => excesses.filter((one) => one === kind).length;
  const seen = countOf('intact') + countOf('corrupt');
  if (countOf('intact') > 0 && isMajority(seen, replicas)) return 'records';

  let possible = seen;
  for (const cause of UNKNOWN_CAUSES) {
    possible += countOf(cause);
    if (seen > 0 && countOf(cause) > 0 && isMajority(possible, replicas)) return cause;
  }

  return countOf('size_only') + countOf('lagging') > 0 ? 'sizes_only' : null;
}

/**
 * Examines the copies with the cheapest means first: their sizes, then a sample, and then a full read. Returns `null`
 * as soon as too few are left for a majority.
 */
function findExcesses(
  seal: Seal,
  copies: readonly ReplicaCopy[],
  replicas: number,
  blankSpace: BlankSpace,
): Map<string, Excess> | null {
  // A smaller copy can exceed the seal too: it may have lost a file, and a corrupt file of batches has the size 0.
  const candidates = copies.filter(({ bytes }) => bytes !== seal.byteSize);
  const excesses = new Map<string, Excess>();
  let remaining = candidates.length;
  const record = (node: string, excess: Excess | null): void => {
    if (excess) excesses.set(node, excess);
    else remaining--;
  };

  const undecided: ReplicaCopy[] = [];
  const lookBlank: ReplicaCopy[] = [];
  for (const copy of candidates) {
    if (!isMajority(remaining, replicas)) return null;

    const excess = sampledExcess(copy, seal);
    if (excess === 'undecided') undecided.push(copy);
    else if (!excess && isLarger(copy, seal)) lookBlank.push(copy);
    else record(copy.node, excess);
  }
  for (const copy of undecided) {
    if (!isMajority(remaining, replicas)) return null;
    record(copy.node, excessOf(copy, seal));
  }

  // An unread peer is no sign of an overrun: a host would otherwise read every blank tail of its batch twice.
  const hasSign = excesses.values().some((excess) => excess !== 'unread');
  if (!hasSign && blankSpace === 'beside_overrun') return null;
  for (const copy of lookBlank) {
    if (!isMajority(remaining, replicas)) return null;

    // Garbage or a bad sector somewhere in preallocated space is no sign of a record.
    record(copy.node, excessOf(copy, seal) === 'intact' ? 'intact' : null);
  }
  return isMajority(remaining, replicas) ? excesses : null;
}

export function isLarger({ bytes }: ReplicaCopy, { byteSize }: Seal): boolean {
  return typeof bytes === 'bigint' && bytes > byteSize;
}

/** Returns what the sample shows beyond the seal, or `undecided` if only `excessOf` can tell. */
export function sampledExcess(copy: ReplicaCopy, seal: Seal): Excess | 'undecided' | null {
  const { bytes, records, unknown, hasFileFault } = copy;
  if (unknown) return unknown;
  if (!records && bytes === null) return 'unreadable';
  if (!records) return isLarger(copy, seal) || hasFileFault ? 'size_only' : 'lagging';

  // Around rot, the sealed size is no position in a file.
  if (!records.sampleSeal || isSealedAroundRot(seal)) return 'undecided';

  // The sample is `null` until the copy's host has responded, and the check is then repeated.
  const sample = records.sampleSeal(seal);
  if (sample === 'exceeds') return 'intact';
  return sample === 'undecided' ? sample : null;
}

/** Reads the copy in full. Returns `null` if it has nothing beyond the seal that counts. */
export function excessOf({ bytes, records }: ReplicaCopy, seal: Seal): Excess | null {
  // Asking for both facts at once saves a remote host a second read.
  const endOffset = records?.endOffset() ?? null;
  const framesEndOffset = records?.framesEndOffset() ?? null;

  // A copy without a log file has no end either.
  if (endOffset === null) return bytes === 0n ? null : 'unreadable';
  if (endOffset > overrunOffset(seal)) return 'intact';
  if (framesEndOffset === null) return 'unreadable';
  return framesEndOffset > overrunOffset(seal) ? 'corrupt' : null;
}

/**
 * The counterpart of a sample for a copy in an inventory. Example: a follower that lags has a bad sector at byte 4,096
 * and only blank space after it, so it cannot exceed a seal at byte 13,790.
 *
 * @param writtenBytes from `writtenBytesOf`.
 */
export function sampleByWrittenBytes(writtenBytes: bigint | null): (seal: Seal) => SealSample {
  return ({ byteSize }) =>
    writtenBytes !== null && writtenBytes <= byteSize ? 'ends' : 'undecided';
}
