/*
 * A node deletes a leftover about 10 minutes after it starts, but only if the name is still unlisted then.
 * Example: a range has expired completely, and n3, which was down, still has its s0. The first write after
 * the start lists s0 again. n3 stores none of the new records, and a failover prefers its longer, expired copy.
 */
import type { KnownState } from './authorize.js';
import type { ClusterFiles } from './cluster-files.js';
import { futureNames } from './future-names.js';
import { UnlistedSegments } from './unlisted.js';
import type { Snapshot } from '../../control-plane/snapshot.js';

/**
 * - `expired`: a Raft majority has committed the deletion that the copies fit, so they can be removed
 * - `presumed`: they may be newer than the metadata, so they are never moved
 */
export type LeftoverProof = 'expired' | 'presumed';

/** Selects the leftovers whose names a later write or roll can list again. */
export function dangerousLeftovers(
  leftovers: readonly string[],
  { snapshot, own }: KnownState,
  files: ClusterFiles,
): Map<string, LeftoverProof> {
  const isConfirmed = own.kind === 'majority';
  const metadata = isConfirmed ? own.snapshot : snapshot;
  if (!metadata || leftovers.length === 0) return new Map();
  const unlisted = new UnlistedSegments(metadata, files);
  const hasExpired = (segment: string): boolean =>
    isConfirmed && unlisted.classify(segment) === 'leftover';
  return new Map(
    leftovers
      .filter(futureNames(metadata))
      .map((segment) => [segment, hasExpired(segment) ? 'expired' : 'presumed']),
  );
}

/** The former replicas of deleted segments whose names are listed, or can be listed again. */
export function possibleHolders(snapshot: Snapshot | null): string[] {
  if (!snapshot?.deleted) return [];
  const isFuture = futureNames(snapshot);
  const nodes = [...snapshot.deleted]
    .filter(([name]) => snapshot.byName.has(name) || isFuture(name))
    .flatMap(([, deletions]) => deletions.flatMap(({ replicaSet }) => replicaSet));
  return [...snapshot.nodes].filter((node) => nodes.includes(node));
}
