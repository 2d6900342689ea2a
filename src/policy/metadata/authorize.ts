/*
 * The one decision on whether a segment's copies may be truncated or rewritten. A metadata file, a saved
 * batch and a plan only claim to know a segment's seal, so every route compares that claim with the
 * volumes here. The commit protocol accepts a settle or a repair only with the resulting `Permit`.
 * Records that a majority has beyond a sound seal have a further guard, in protected-overruns.ts.
 */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { SealContext } from '../../control-plane/overrun-plan-document.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { sealOf, type Seal } from '../seal/seal-decision.js';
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
import { ExpiryCheck } from './expiry.js';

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
  const newerSource = () =>
    snapshot && own.kind === 'majority'
      ? (newer ??= compareWithRaft(snapshot, own.snapshot))
      : null;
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
  readonly ignores?: readonly StalenessReason[];
}

export interface SavedSeal {
  readonly replica: string;
  readonly seal: Seal;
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
  /** `outdated`: the supplied metadata differs from a saved batch. */
  readonly reason: StalenessReason | 'outdated';
  readonly message: string;
  /** The parts of `message`. Absent for an outdated batch. */
  readonly advice?: RefusalAdvice;
}

/** Pure, but may ask `evidence.files` for facts that take a read, so avoid calling it for healthy segments. */
export function authorize(evidence: SealEvidence, change: Change): Verdict {
  const { snapshot, own, trusted } = evidence;
  const { segment, saved, ignores } = change;
  const entry = snapshot?.byName.get(segment);
  const difference = snapshot && saved && batchDifference(segment, saved, entry);
  if (difference) return { kind: 'refused', reason: 'outdated', message: difference };
  const doubts = isTrusted(segment, trusted, snapshot) ? [] : doubtsAbout(evidence, change, entry);
  for (const doubt of doubts)
    if (doubt && !ignores?.includes(doubt.reason)) return refusalFor(evidence, change, doubt);
  const isHeld = [entry, ownEntryOf(segment, own), saved?.context].some((one) => one?.legalHold);
  const legalHold = isHeld ? (parseSegmentName(segment)?.topic ?? null) : null;
  const endOffset = claimOf(entry, saved)?.seal?.endOffset ?? null;
  return { kind: 'authorized', permit: { segment, endOffset } as Permit, legalHold };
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

/** Yields the result of each check, most decisive first. Later checks may read files. */
function* doubtsAbout(
  { snapshot, own, files, check, expiry }: SealEvidence,
  change: Change,
  entry: ListedSegment | undefined,
): Generator<Doubt | null, void> {
  const { segment, saved, endOfCopies = null, agreeingSizes = [] } = change;
  const claim = claimOf(entry, saved);
  // Without a claim, a repair only restores records within the extent of each copy.
  // If no metadata was given at all, `repair` exits 1 for copies of different lengths.
  if (!claim) return;
  if (entry?.uncertain) yield { reason: 'uncertain' };
  yield contradiction(segment, claim, own);
  // No newer metadata is needed for a purged segment: `classify` calls it a leftover.
  const isDeleted = expiry.isProven(segment) && !isPurged(entry);
  if ((isDeleted && change.isRepair) || expiry.signOf(segment) === 'oldest')
    yield { reason: 'expired', isProven: isDeleted };
  if (!claim.seal) {
    if (entry && check?.hasRolled(entry)) yield { reason: 'rolled' };
    // A Raft majority knows whether a failover's seal was committed, so it needs no guess from the fences.
    if (entry && own.kind !== 'majority') yield checkFences(entry, files.copiesOf);
    const sizes = () => files.copiesOf(segment).flatMap((copy) => copy.logicalBytes() ?? []);
    yield sealedElsewhere(segment, own, endOfCopies, change.copiesRecords ? sizes : () => []);
    return;
  }
  const sealed = entry?.state === 'sealed' ? entry : null;
  const listed = snapshot && sealed && sealContextOf(sealed, snapshot, files.copiesOf);
  const context = listed ? mergeSealContexts(saved?.context ?? null, listed) : saved?.context;
  const facts = {
    segment,
    source: claim.source,
    own,
    endOfCopies,
    agreeingSizes,
    replicas: sealed && sealed.replicaSet.length,
    isTimeInexact: sealed?.sealedBefore !== undefined,
    isLeftover: (name: string) => check?.classify(name) === 'leftover',
  };
  yield checkSeal(claim.seal, context ?? null, facts, files.copiesOf);
}

function claimOf(entry: ListedSegment | undefined, saved: SavedSeal | undefined): Claim | null {
  if (entry) {
    const { startOffset, replicaSet } = entry;
    const seal = entry.state === 'sealed' ? sealOf(entry) : null;
    return { source: 'the metadata', startOffset, seal, replicaSet };
  }
  if (!saved) return null;
  const { seal, replica } = saved;
  return { source: 'the batch', startOffset: seal.startOffset, seal, replicaSet: [replica] };
}
