/*
 * The one decision on a listed segment whose records are missing: are they lost, or have they expired?
 * Example: last week's snapshot lists s0, and retention has deleted it since. Calling s0 lost would keep a healthy
 * cluster stopped, a backup would bring expired records back, and placeholders would fill a deleted segment.
 */
import {
  endOffset,
  isDeletionCommitted,
  type DeletedSegment,
  type ListedSegment,
  type SealedSegment,
} from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { rangeKey, segmentName, successorOf } from '../../format/layout/names.js';
import { isPurged, MetadataCheck } from './check-metadata.js';
import type { ClusterFiles } from './cluster-files.js';
import { newerSource, type NewerSource } from './compare-age.js';
import { raftStanding, type OwnState } from './contradictions.js';
import { isMostlyMissing } from './unlisted.js';

/**
 * The evidence that a listed segment has expired, strongest first. Only the first is a proof.
 *
 * - `deleted`: a Raft majority has committed its deletion, or all of its records were purged
 * - `oldest`: most replicas lack it, and every segment that retention would delete before it
 * - `ttl`: most replicas lack it, and its range has lost a segment in its middle before
 * - `outdated`: no node has it, and the volumes are newer than the metadata
 * - `emptied`: no node has it, and a replica has no segment at all. A lost disk looks the same.
 */
export type Expiry = 'deleted' | 'oldest' | 'ttl' | 'outdated' | 'emptied';

/** Whether missing records are neither counted as lost nor replaced until the metadata is corrected. */
export function defersLoss(expiry: Expiry | null | undefined): boolean {
  return Boolean(expiry) && expiry !== 'emptied';
}

/** Whether the surviving copies look like those of nodes that have missed a deletion. */
export function isDeletionSign(expiry: Expiry | null): boolean {
  return expiry === 'oldest' || expiry === 'ttl';
}

/** The listed segments with missing records that an old snapshot explains. Each key is absent if it would be empty. */
export interface ExpiryFindings {
  /** The segments that were deleted on purpose. They are neither lost nor short. */
  readonly expiredSegments?: readonly string[];
  /** The segments whose expiry is not proven. They remain findings. */
  readonly possiblyExpired?: readonly string[];
}

export function expiryFindings(
  expiries: readonly (readonly [string, Expiry | null])[],
): ExpiryFindings {
  const expiredSegments: string[] = [];
  const possiblyExpired: string[] = [];
  for (const [segment, expiry] of expiries) {
    if (expiry === 'deleted') expiredSegments.push(segment);
    else if (defersLoss(expiry)) possiblyExpired.push(segment);
  }
  return {
    ...(expiredSegments.length > 0 && { expiredSegments }),
    ...(possiblyExpired.length > 0 && { possiblyExpired }),
  };
}

const NO_TIMES = { file: null, raft: null };

interface Sources {
  readonly snapshot: Snapshot | null;
  readonly own: OwnState;
}

/** Returns a test for the proof: whether the metadata lists a segment that has been deleted on purpose. */
export function provenExpiries({ snapshot, own }: Sources): (segment: string) => boolean {
  let newer: NewerSource | undefined;
  return (segment) => {
    const entry = snapshot?.byName.get(segment);
    if (!snapshot || !entry) return false;
    if (isPurged(entry)) return true;
    if (own.kind !== 'majority') return false;
    const current = own.snapshot.byName.get(segment);
    if (raftStanding(segment, entry, own) === 'same') return isPurged(current);
    if (entry.state === 'active' && current?.startOffset === entry.startOffset) return false;
    const matches = (own.snapshot.deleted?.get(segment) ?? [])
      .filter(isDeletionCommitted)
      .map((deletion) => matchOf(entry, timeOf(entry, snapshot), deletion));
    if (matches.includes('same')) return true;
    // Without times, the entry may be that of a later segment with equal sizes.
    if (!matches.includes('undated') || (current && hasSameSeal(entry, current))) return false;
    newer ??= newerSource(snapshot, own.snapshot, NO_TIMES);
    return newer === 'raft';
  };
}

/**
 * Whether the segment of some name is gone from a Raft majority. Retention can delete it between a
 * diagnosis and the printed command. Returns `null` for a name that is in use, or has no recorded deletion.
 */
export function deletionOfNamed(segment: string, sources: Sources): 'committed' | 'pending' | null {
  const { snapshot, own } = sources;
  if (own.kind !== 'majority' || own.snapshot.byName.has(segment)) return null;
  if (snapshot?.byName.has(segment)) return provenExpiries(sources)(segment) ? 'committed' : null;
  const deletions = own.snapshot.deleted?.get(segment);
  if (!deletions) return null;
  return deletions.every(isDeletionCommitted) ? 'committed' : 'pending';
}

interface Finding {
  readonly segment: string;
}

/** Drops the findings about segments whose expiry is proven. */
export function withoutExpired<T extends Finding>(findings: readonly T[], sources: Sources): T[] {
  const hasExpired = provenExpiries(sources);
  return findings.filter(({ segment }) => !hasExpired(segment));
}

/** Lists the segments that `withoutExpired` drops. */
export function expiredAmong(findings: readonly Finding[], sources: Sources): ExpiryFindings {
  const expired = new Set(findings.map(({ segment }) => segment).filter(provenExpiries(sources)));
  return expired.size > 0 ? { expiredSegments: [...expired] } : {};
}

/**
 * Names are reused, so a deletion proves nothing by its name alone. Example: a restored ra/ ends with the deletion
 * of March's s0, and today's snapshot lists an s0 that was sealed in May. If no node has that s0, it is lost.
 * The times are the control plane's, not a producer's.
 */
function matchOf(
  entry: ListedSegment,
  time: bigint | null,
  deletion: DeletedSegment,
): 'same' | 'undated' | 'other' {
  if (entry.startOffset !== deletion.startOffset) return 'other';
  const isSealed = entry.state === 'sealed';
  if (isSealed && (endOffset(entry) !== deletion.endOffset || entry.byteSize !== deletion.byteSize))
    return 'other';
  if (time === null || deletion.sealedAt === undefined) return isSealed ? 'undated' : 'other';
  return time <= deletion.sealedAt ? 'same' : 'other';
}

/** When the segment was sealed. For an active one, when it was opened or its predecessor was sealed. */
function timeOf(entry: ListedSegment, { byName }: Snapshot): bigint | null {
  if (entry.state === 'sealed') return entry.sealedAt ?? null;
  const previous = byName.get(segmentName({ ...entry, segment: entry.segment - 1n }));
  return entry.openedAt ?? (previous?.state === 'sealed' ? previous.sealedAt : null) ?? null;
}

function hasSameSeal(a: ListedSegment, b: ListedSegment): boolean {
  if (a.state !== 'sealed' || b.state !== 'sealed') return false;
  return endOffset(a) === endOffset(b) && a.byteSize === b.byteSize;
}

/** Adds the signs on the volumes to `provenExpiries`. */
export class ExpiryCheck {
  readonly isProven: (segment: string) => boolean;
  readonly #sources: Sources;
  readonly #files: ClusterFiles;
  readonly #check: MetadataCheck | null;
  #newer: NewerSource | undefined;
  #ownCheck: MetadataCheck | undefined;
  /** By range, the sealed segments whose records are still on most replicas. */
  #stored: ReadonlyMap<string, readonly SealedSegment[]> | undefined;
  #rangesWithGaps: ReadonlySet<string> | undefined;

  /** @param check of the supplied metadata. */
  constructor(sources: Sources, files: ClusterFiles, check: MetadataCheck | null) {
    this.#sources = sources;
    this.#files = files;
    this.#check = check;
    this.isProven = provenExpiries(sources);
  }

  /** Returns `null` if nothing suggests an expiry. Any missing records are then lost. */
  of(segment: string): Expiry | null {
    return this.isProven(segment) ? 'deleted' : this.signOf(segment);
  }

  /** What the missing copies suggest, whether or not there is a proof. */
  signOf(segment: string): Exclude<Expiry, 'deleted'> | null {
    const { snapshot } = this.#sources;
    const entry = snapshot?.byName.get(segment);
    if (!snapshot || !entry) return null;
    const sign = this.#howDeleted(entry, snapshot) ?? this.#whyGone(entry, snapshot);
    return sign && !this.#isRetained(entry) ? sign : null;
  }

  /**
   * Example: an old snapshot lists s0 with offsets 0 to 99, and only n3, which was down, still has it. A
   * repair would copy 100 expired records back to n1 and n2.
   */
  #howDeleted(entry: ListedSegment, snapshot: Snapshot): 'oldest' | 'ttl' | null {
    const { isCurrent, isExcerpt } = snapshot;
    if (isCurrent || isExcerpt || !hasSealedRecords(entry) || !isMostlyMissing(entry, this.#files))
      return null;
    if (this.#isOldest(entry, snapshot)) return 'oldest';

    // A snapshot does not show which segments have a TTL. Without an earlier gap, a missing one therefore counts as lost.
    this.#rangesWithGaps ??= rangesWithTtlGaps(snapshot);
    return this.#rangesWithGaps.has(rangeKey(entry)) ? 'ttl' : null;
  }

  #isOldest(entry: SealedSegment, { segments }: Snapshot): boolean {
    this.#stored ??= Map.groupBy(
      segments.filter(hasSealedRecords).filter((other) => !isMostlyMissing(other, this.#files)),
      rangeKey,
    );
    // Retention goes by the clocks of the sealing nodes, which can disagree.
    const isSealedLater = ({ sealedAt }: SealedSegment): boolean =>
      !!sealedAt && !!entry.sealedAt && sealedAt > entry.sealedAt;
    const stored = this.#stored.get(rangeKey(entry)) ?? [];
    return stored.every((other) => other.segment > entry.segment || isSealedLater(other));
  }

  #whyGone({ name, replicaSet }: ListedSegment, snapshot: Snapshot): 'outdated' | 'emptied' | null {
    const { own } = this.#sources;
    const { copiesOf, emptyNodes } = this.#files;
    if (copiesOf(name).length > 0) return null;
    if (this.#check?.isOutdated()) return 'outdated';
    // A Raft snapshot replaces the log, and with it the record of the deletion.
    if (own.kind === 'majority' && !own.snapshot.byName.has(name)) {
      this.#newer ??= newerSource(snapshot, own.snapshot, NO_TIMES);
      return this.#newer === 'file' ? null : 'outdated';
    }
    const hasEmptyReplica = replicaSet.some((node) => emptyNodes.includes(node));
    return own.kind === 'absent' && hasEmptyReplica ? 'emptied' : null;
  }

  /** A Raft majority that still lists the segment overrules every sign, unless it is older than the files too. */
  #isRetained(entry: ListedSegment): boolean {
    const { own } = this.#sources;
    if (own.kind !== 'majority' || !own.snapshot.isCurrent) return false;
    if (raftStanding(entry.name, entry, own) !== 'same') return false;
    this.#ownCheck ??= new MetadataCheck(own.snapshot, this.#files);
    return !this.#ownCheck.isOutdated();
  }
}

/** The keys of the ranges that skip both offsets and segment numbers. */
function rangesWithTtlGaps({ segments, byName, unowned }: Snapshot): Set<string> {
  const precedesGap = (entry: ListedSegment): boolean =>
    unowned?.has(entry.name) === true && !byName.has(successorOf(entry.name));
  return new Set(segments.filter(precedesGap).map(rangeKey));
}

function hasSealedRecords(entry: ListedSegment): entry is SealedSegment {
  return entry.state === 'sealed' && entry.length > 0n;
}
