/* What `plan-overrun` and `settle` report besides the copies to settle. Both commands derive it here. */
import { exceptCopies } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../documents/inventory.js';
import type { SealFindings } from '../../control-plane/lost-safeguards.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Doubts } from '../overruns/batch-alarms.js';
import type { CopyName } from '../overruns/orphaned-fence.js';
import { isSavedDirectory, type SkippedCopy } from '../overruns/skipped-copies.js';
import type { SealEvidence } from './authorize.js';
import { blockingFollowers } from './blocking-followers.js';
import type { ExpiryFindings } from './expiry.js';
import { deletedTopicsAmong, type DeletedTopicFindings } from './deleted-topics.js';

/** Each key is absent if it would be empty or false. */
export interface BatchFindings extends DeletedTopicFindings, ExpiryFindings, SealFindings {
  /** The skipped segments that have expired or were deleted. */
  readonly leftovers?: readonly string[];
  /** The segments of `--segment` whose deletion a Raft majority has committed. */
  readonly skippedExpired?: readonly string[];
  /** The followers whose fences block writes to an active segment. */
  readonly fencedFollowers?: readonly CopyName[];
  /** Those fences were not compared with a Raft majority, so they may belong to a failover that has finished. */
  readonly fencesUnconfirmed?: true;
  /** The nodes of the metadata that were not given, or did not answer. */
  readonly missingNodes?: readonly string[];
  readonly metadataFromMinority?: true;
  /** The copies for which that minority may lack a seal. They can be overrun. */
  readonly unverifiedCopies?: readonly CopyName[];
  /** The copies that have records at the offsets of the next segment, but no seal in the metadata. */
  readonly hiddenOverruns?: readonly CopyName[];
}

export interface BatchFacts {
  /** Unlike `SealEvidence.snapshot`, it has only the segments that `--segment` selects. */
  readonly selectedMetadata: Snapshot;
  readonly supplied: readonly NodeCopies[];
  readonly skipped: readonly SkippedCopy[];
}

export function batchFindings(evidence: SealEvidence, facts: BatchFacts): BatchFindings {
  const { selectedMetadata, supplied } = facts;
  const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
  const hasRaftMajority = evidence.own.kind === 'majority';

  // A saved copy, such as `orders-r0-s0.bak`, is no segment of the cluster.
  const skipped = facts.skipped.filter((skip) => !isSavedDirectory(skip));

  // An unlisted segment is a leftover if it was deleted. Any other may be newer than the metadata.
  const unlisted = segmentsOf(skipped.filter(({ reason }) => reason === 'not_in_metadata'));
  const leftovers = unlisted.filter((segment) => evidence.check?.classify(segment) === 'leftover');

  const fencedFollowers = blockingFollowers(selectedMetadata, nodes, evidence.own);
  const fencesUnconfirmed = fencedFollowers.length > 0 && !hasRaftMajority;

  const missingNodes = [...selectedMetadata.nodes].filter((node) => !nodes.has(node));
  missingNodes.sort(compareUtf8);

  // A minority can lack the latest seals, unless a majority on the volumes has checked it. A failover can then
  // go unnoticed if a node was not read, or if a segment is neither listed nor known to be deleted.
  const metadataFromMinority = evidence.snapshot?.isFromMinority === true;
  const mayHideFailover = missingNodes.length > 0 || unlisted.length > leftovers.length;
  const mayLackSeals = metadataFromMinority && !hasRaftMajority && mayHideFailover;
  const unverifiedCopies = mayLackSeals ? copiesWithoutSeal(skipped, supplied, leftovers) : [];

  return {
    ...(leftovers.length > 0 && { leftovers }),
    ...deletedTopicsAmong(leftovers, evidence.snapshot),
    ...(fencedFollowers.length > 0 && { fencedFollowers }),
    ...(fencesUnconfirmed && { fencesUnconfirmed }),
    ...(missingNodes.length > 0 && { missingNodes }),
    ...(metadataFromMinority && { metadataFromMinority }),
    ...(unverifiedCopies.length > 0 && { unverifiedCopies }),
  };
}

/** The findings of a saved batch that still concern the given nodes. */
export function savedFindings(
  saved: Required<Pick<BatchFindings, 'fencedFollowers' | 'unverifiedCopies'>> &
    Pick<BatchFindings, 'hiddenOverruns'>,
  isGiven: (copy: CopyName) => boolean,
): BatchFindings {
  const unverifiedCopies = saved.unverifiedCopies.filter(isGiven);
  const fencedFollowers = saved.fencedFollowers.filter(isGiven);
  const hiddenOverruns = saved.hiddenOverruns?.filter(isGiven) ?? [];

  // The peers' fences are not checked again, and a batch lists unverified copies only if it came from a minority.
  return {
    ...(hiddenOverruns.length > 0 && { hiddenOverruns }),
    ...(fencedFollowers.length > 0 && { fencedFollowers, fencesUnconfirmed: true }),
    ...(unverifiedCopies.length > 0 && { metadataFromMinority: true, unverifiedCopies }),
  };
}

/** Removes the findings that the routine work of running nodes explains. */
export function withoutTransientFindings<T extends BatchFindings>(
  { possiblyExpired = [], fencedFollowers = [], fencesUnconfirmed, ...others }: T,
  transient: Doubts,
) {
  // A possible expiry is reported only to explain the missing copies of its segment, so it goes with them.
  const segments = new Set([...transient.unreached, ...segmentsOf(transient.unresolved)]);
  const expired = possiblyExpired.filter((segment) => !segments.has(segment));
  const fenced = exceptCopies(fencedFollowers, transient.fencedFollowers ?? []);

  return {
    ...others,
    ...(expired.length > 0 && { possiblyExpired: expired }),
    ...(fenced.length > 0 && { fencedFollowers: fenced }),
    ...(fenced.length > 0 && fencesUnconfirmed && { fencesUnconfirmed }),
  };
}

/** The segments on disk that look newer than the metadata. */
export function newerSegments({ files, check }: SealEvidence): string[] {
  return [...new Set(files.segments)].filter((segment) => check?.classify(segment) === 'newer');
}

/** The distinct segments, in order. */
export function segmentsOf(copies: readonly Pick<CopyName, 'segment'>[]): string[] {
  return [...new Set(copies.map(({ segment }) => segment))];
}

/** The skipped segments for which the metadata has no seal. */
export function unsealedSegments(skipped: readonly SkippedCopy[]): string[] {
  return segmentsOf(
    skipped.filter(({ reason }) => reason === 'active' || reason === 'not_in_metadata'),
  );
}

/**
 * A failed node's Raft state ends before its failover. Example: n1 dies with offsets 0 to 46, and n2 and n3
 * seal the segment at 44. The state of n1 still lists it as active, so it shows no overrun.
 */
function copiesWithoutSeal(
  skipped: readonly SkippedCopy[],
  supplied: readonly NodeCopies[],
  leftovers: readonly string[],
): CopyName[] {
  const deleted = new Set(leftovers);
  const found: CopyName[] = [];
  for (const segment of unsealedSegments(skipped)) {
    if (deleted.has(segment)) continue;

    for (const { node, copies } of supplied) {
      if (copies.has(segment)) found.push({ replica: node, segment });
    }
  }
  return found;
}
