/*
 * The one decision on whether a segment's copies may be truncated or rewritten. A metadata file, a saved
 * batch and a plan only claim to know a segment's seal, so every route compares that claim with the
 * volumes here. The commit protocol accepts a settle or a repair only with the resulting `Permit`.
 * Records that a majority has beyond a sound seal have a further guard, in protected-overruns.ts.
 */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { SealContext } from '../../documents/overrun-plan-document.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { sealOf, type Seal } from '../../control-plane/seal.js';
import { isPurged, MetadataCheck } from './check-metadata.js';
import { checkSeal, mergeSealContexts, sealContextOf, checkFences } from './check-seal.js';
import { NO_FILES, type ClusterFiles } from './cluster-files.js';
import {
  batchDifference,
  contradiction,
  ownEntryOf,
  sealedElsewhere,
  type Claim,
} from './contradictions.js';
import { compareWithRaft, type NewerSource } from './compare-age.js';
import { adviceAbout, type MetadataSources, type RefusalAdvice } from './remedies.js';
import { refusalText } from './remedy-text.js';
import { isTrusted, type Doubt, type StalenessReason } from './staleness.js';
import type { ExceedingMajority } from './exceeded-seals.js';
import { ExpiryCheck, isDeletionSign } from './expiry.js';
import { omittedHolesText } from './lost-offsets.js';

/** Everything that is known about the volumes that are to change. */
export interface SealEvidence extends MetadataSources {
  readonly files: ClusterFiles;
  /** The segments of `--trust-metadata`. */
  readonly trusted: readonly string[];
  readonly expiry: ExpiryCheck;
}

export interface KnownState extends Pick<SealEvidence, 'snapshot' | 'own'> {
  /** Returns the hosts' copies of a segment that is not staged. Set only while a plan is being staged. */
  readonly unstagedCopiesOf?: ClusterFiles['copiesOf'];
}

export function evidenceOf(
  { snapshot, own, unstagedCopiesOf = NO_FILES.copiesOf }: KnownState,
  listed: ClusterFiles,
  trusted: readonly string[] = [],
): SealEvidence {
  // The staging area has only an empty directory for a copy that is not staged.
  const copiesOf = (segment: string) => {
    const unstaged = unstagedCopiesOf(segment);
    return unstaged.length > 0 ? unstaged : listed.copiesOf(segment);
  };
  const files = { ...listed, copiesOf };

  const check = snapshot && new MetadataCheck(snapshot, files);
  const expiry = new ExpiryCheck({ snapshot, own }, files, check);

  let newer: NewerSource | undefined;
  const newerSource = () => {
    if (!snapshot || own.kind !== 'majority') return null;
    newer ??= compareWithRaft(snapshot, own.snapshot);
    return newer;
  };

  return { snapshot, own, files, trusted, check, expiry, newerSource };
}

/** A change to the copies of one segment. Unless it is `saved`, it relies on the supplied metadata. */
export interface Change {
  readonly segment: string;
  /** The seal that a saved batch or a library call has for one copy. */
  readonly saved?: SavedSeal | undefined;
  /** The offset after the last record of the longest copy, if the copies were read. */
  readonly endOfCopies?: bigint | null;
  /** Set if the change copies records between replicas, and `endOfCopies` is not known. */
  readonly copiesRecords?: boolean;
  /** Set if the change would restore any missing records. A settle only truncates. */
  readonly isRepair?: boolean;
  /** The sizes of the copies, if a full read found no divergence. A match saves reading them again. */
  readonly agreeingSizes?: readonly number[];
  /** Doubts that do not concern this change. */
  readonly ignores?: readonly (StalenessReason | 'lost_offsets')[];
}

export interface SavedSeal {
  readonly replica: string;
  readonly seal: Seal;
  /** Set if the batch knows that the node is outside the replica set. */
  readonly isStray?: true;
  /** `null` if nothing more was saved. */
  readonly context: SealContext | null;
  /** The nodes of the batch that could supply a newer snapshot, best first. */
  readonly peers?: readonly string[];
  /** Set if the batch lists the segment in `exceeded_seals`. */
  readonly majority?: ExceedingMajority['evidence'] | undefined;
}

declare const authorized: unique symbol;

/** Proof that `authorize` has accepted a change to the segment. Plain data, so that a host can receive it. */
export interface Permit {
  readonly segment: string;
  /** The end of the seal that was checked; `null` if the change claimed no seal. */
  readonly endOffset: bigint | null;
  readonly [authorized]: true;
}

export type Verdict =
  | {
      readonly kind: 'authorized';
      readonly permit: Permit;
      /** The topic, if it is under legal hold. The operator must be warned. */
      readonly legalHold: string | null;
    }
  | Refusal;

export interface Refusal {
  readonly kind: 'refused';
  /** `outdated`: the supplied metadata differs from a saved batch. `lost_offsets`: it omits a declared hole. */
  readonly reason: StalenessReason | 'outdated' | 'lost_offsets';
  readonly message: string;
  /** The parts of `message`. Absent for those two reasons. */
  readonly advice?: RefusalAdvice;
}

/**
 * Decides whether the copies of a segment may change. Pure, but may ask `evidence.files` for facts
 * that take a read, so avoid calling it for healthy segments.
 *
 * The first case that applies decides, except that a doubt in `change.ignores` is skipped. The code and the tests use
 * the same labels. The claim is the segment's entry in the metadata or, without metadata, the seal of a saved batch.
 *
 * | Case             | Claim  | Condition                                          | Verdict                   |
 * | ---------------- | ------ | -------------------------------------------------- | ------------------------- |
 * | [outdated-batch] | any    | The metadata differs from the saved batch          | outdated                  |
 * | [omitted-holes]  | any    | A manifest declares holes that the claim omits     | lost_offsets              |
 * | [trusted]        | any    | `--trust-metadata` names it, and it is certain     | authorized                |
 * | [no-claim]       | none   |                                                    | authorized                |
 * | [uncertain]      | any    | A restart may record the entry differently         | uncertain                 |
 * | [contradicted]   | any    | The Raft state has other offsets, state or nodes   | contradicted              |
 * | [deleted]        | any    | A repair, and a Raft majority has deleted it       | expired                   |
 * | [oldest]         | any    | It is missing as if retention had deleted it       | expired                   |
 * | [wrong-seal]     | sealed | The files contradict the seal                      | unowned, exceeded, reused |
 * | [rolled]         | active | A newer segment is on disk                         | rolled                    |
 * | [fenced]         | active | The fences show a failover, and a copy is longer   | fenced                    |
 * | [sealed-since]   | active | The Raft state seals it, but not where it ends     | contradicted              |
 * | [no-doubt]       | any    | Otherwise                                          | authorized                |
 */
export function authorize(evidence: SealEvidence, change: Change): Verdict {
  const { snapshot, own, trusted } = evidence;
  const { segment, saved, ignores } = change;
  const entry = snapshot?.byName.get(segment);

  // [outdated-batch] Trust cannot override this case: it is trust in the metadata, which the batch contradicts.
  const difference = snapshot && saved && batchDifference(segment, saved, entry);
  if (difference) return { kind: 'refused', reason: 'outdated', message: difference };

  // [omitted-holes] Trust cannot override this case either, because the manifest is the better evidence.
  const claim = claimOf(entry, saved);
  if (claim && !ignores?.includes('lost_offsets') && omitsHoles(claim, evidence.files, segment))
    return { kind: 'refused', reason: 'lost_offsets', message: omittedHolesText(segment) };

  // [trusted] The operator has confirmed the entry, so no further check runs.
  const doubts = isTrusted(segment, trusted, snapshot) ? [] : doubtsAbout(evidence, change, entry);
  for (const doubt of doubts) {
    if (doubt && !ignores?.includes(doubt.reason)) return refusalFor(evidence, change, doubt);
  }

  // [no-doubt]
  const endOffset = claim?.seal?.endOffset ?? null;
  const isHeld = [entry, ownEntryOf(segment, own), saved?.context].some((one) => one?.legalHold);
  const legalHold = isHeld ? (parseSegmentName(segment)?.topic ?? null) : null;
  return { kind: 'authorized', permit: { segment, endOffset } as Permit, legalHold };
}

/**
 * One manifest speaks for every copy of the segment. Example: a handwritten snapshot omits `lost`. Only n1 has the
 * manifest, and the healed copies on n2 and n3 have gaps between their files. A repair would count missing records.
 */
function omitsHoles({ seal }: Claim, files: ClusterFiles, segment: string): boolean {
  // Asking every copy saves a round of requests to remote hosts.
  return files
    .copiesOf(segment)
    .map((copy) => copy.hasHoleOutside?.(seal?.lost ?? []))
    .includes(true);
}

export function refusalFor(
  evidence: SealEvidence,
  { segment, saved }: Pick<Change, 'segment' | 'saved'>,
  doubt: Doubt,
): Refusal {
  const advice = adviceAbout(segment, doubt, evidence, saved?.peers);
  const message = refusalText(advice, evidence.snapshot);
  return { kind: 'refused', reason: doubt.reason, message, advice };
}

/**
 * Yields the doubt of each case in the table of `authorize`, or `null` if a check finds nothing. The later cases
 * read files, and a generator runs them only if no earlier doubt has refused the change.
 */
function* doubtsAbout(
  evidence: SealEvidence,
  change: Change,
  entry: ListedSegment | undefined,
): Generator<Doubt | null, void> {
  const { own, expiry } = evidence;
  const { segment, saved, isRepair } = change;

  // [no-claim] Without a claim, a repair only restores records within the extent of each copy.
  // If no metadata was given at all, `repair` exits 1 for copies of different lengths.
  const claim = claimOf(entry, saved);
  if (!claim) return;

  // [uncertain] The entry may not survive a restart. Example: only n1 has logged a seal at offset 30. If n2 and
  // n3 elect a leader, that seal is discarded, and a later one can include offsets 30 to 32.
  if (entry?.uncertain) yield { reason: 'uncertain' };

  // [contradicted] The nodes follow their own Raft state, and not the claim. Example: a batch seals s0 at
  // offset 5, and the Raft state at 8. Settling would remove three acknowledged records.
  yield contradiction(segment, { ...claim, followedAt: followedAt(evidence, change, entry) }, own);

  // A purged segment has expired too, but needs no newer metadata: `classify` calls it a leftover.
  const isDeleted = expiry.isProven(segment) && !isPurged(entry);
  if (isDeleted && isRepair) {
    // [deleted] A repair would bring back records that were deleted on purpose. A settle only truncates, so it may
    // proceed. Example: last week's snapshot lists s0, the nodes have since deleted it, and a backup still has it.
    yield { reason: 'expired', isProven: true };
  } else if (isDeletionSign(expiry.signOf(segment))) {
    // [oldest] Retention deletes the oldest segments first, or any by a TTL, so the metadata is probably old. Example:
    // only n3, which was down, still has s0. A repair would copy its expired records back to n1 and n2.
    yield { reason: 'expired', isProven: isDeleted };
  }

  if (claim.seal) yield doubtAboutSeal(evidence, change, entry, claim.seal, claim.source);
  else if (entry) yield* doubtsAboutActive(evidence, change, entry);
}

/** See `Claim.followedAt`. */
function followedAt(
  { snapshot }: SealEvidence,
  { saved }: Change,
  entry: ListedSegment | undefined,
): bigint | null {
  const isListed = snapshot !== null && entry?.state === 'sealed';
  const context = isListed ? sealContextOf(entry, snapshot, NO_FILES.copiesOf) : saved?.context;
  return context?.successorFollows ? (context.currentAt ?? context.sealedAt) : null;
}

/**
 * [wrong-seal] Records after a seal may be removed only because the next segment has their offsets. Example: a
 * mistyped snapshot seals s0 at offset 25, and s1 starts at 30. Settling would lose offsets 25 to 29.
 * `checkSeal` has the three rules, each with its example.
 */
function doubtAboutSeal(
  { snapshot, own, files, check }: SealEvidence,
  { segment, saved, endOfCopies = null, agreeingSizes = [] }: Change,
  entry: ListedSegment | undefined,
  seal: Seal,
  source: string,
): Doubt | null {
  const sealed = entry?.state === 'sealed' ? entry : null;

  // A batch and the metadata can each know something about the seal that the other lacks.
  let context = saved?.context ?? null;
  if (snapshot && sealed) {
    context = mergeSealContexts(context, sealContextOf(sealed, snapshot, files.copiesOf));
  }

  const facts = {
    segment,
    source,
    own,
    endOfCopies,
    agreeingSizes,
    replicas: sealed ? sealed.replicaSet.length : null,
    isTimeInexact: sealed?.sealedBefore !== undefined,
    isLeftover: (name: string) => check?.classify(name) === 'leftover',
  };
  return checkSeal(seal, context, facts, files.copiesOf);
}

/**
 * Looks for a seal that is newer than the metadata. A resync of an active segment extends each copy to the longest
 * one. If the segment is in fact sealed, the resync spreads an overrun, whose offsets belong to the next segment.
 */
function* doubtsAboutActive(
  { own, files, check }: SealEvidence,
  { segment, endOfCopies = null, copiesRecords }: Change,
  entry: ListedSegment,
): Generator<Doubt | null, void> {
  // [rolled] A range has one active segment. Example: n1 has s1 up to offset 17, and an unlisted s2 starts at 15.
  if (check?.hasRolled(entry)) yield { reason: 'rolled' };

  // [fenced] A failover fences the replicas before it seals. Example: n2 and n3 are fenced at offset 15, and n1
  // ends at 17. A Raft majority knows whether that seal was committed, so it needs no guess from the fences.
  if (own.kind !== 'majority') yield checkFences(entry, files.copiesOf);

  // [sealed-since] A seal that the metadata lacks is harmless only if the records end there. Example: the Raft
  // state seals the segment at offset 15, and n1 ends at 17. Sizes stand in for an unknown end.
  const sizesToSpread = (): bigint[] => {
    if (!copiesRecords) return [];
    const sizes = files.copiesOf(segment).map((copy) => copy.logicalBytes());
    return sizes.filter((size) => size !== null);
  };
  yield sealedElsewhere(segment, own, endOfCopies, sizesToSpread);
}

function claimOf(entry: ListedSegment | undefined, saved: SavedSeal | undefined): Claim | null {
  if (entry) {
    const { startOffset, replicaSet } = entry;
    const seal = entry.state === 'sealed' ? sealOf(entry) : null;
    return { source: 'the metadata', startOffset, seal, replicaSet };
  }

  if (!saved) return null;
  const { seal, replica, isStray, context } = saved;
  const replicaSet = (isStray && context?.replicaSet) || [replica];
  return { source: 'the batch', startOffset: seal.startOffset, seal, replicaSet };
}
