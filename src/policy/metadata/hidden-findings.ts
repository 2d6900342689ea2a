/* Selects what a command must also check against the nodes' Raft state, so that an old snapshot hides no finding. */
import { listOrCount } from '../../basics/counting.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import { isSameSegment, type Snapshot } from '../../control-plane/snapshot.js';
import type { KnownState } from './authorize.js';
import { UnlistedSegments } from './unlisted.js';
import type { NodeCopies } from '../../documents/inventory.js';
import { probeIntegrity } from '../overruns/integrity-probe.js';
import { findOrphanedFences } from '../overruns/orphaned-fence.js';
import { blockedByUncertainty } from '../overruns/skipped-copies.js';
import { blockingFollowers } from './blocking-followers.js';
import { provenExpiries } from './expiry.js';
import { isPurged } from './check-metadata.js';

/**
 * Returns the segments that the nodes' Raft state lists differently from the supplied metadata. A
 * minority may lag, so only its later seals and segments count.
 *
 * @param selected the segments of `--segment`, if any.
 */
export function differingSegments(
  { snapshot, own }: KnownState,
  selected: readonly string[] = [],
  topics: 'supplied' | 'all' = 'supplied',
): string[] {
  if (!snapshot || own.kind === 'absent' || own.snapshot === snapshot) return [];
  const unlisted = new UnlistedSegments(snapshot);
  const isMajority = own.kind === 'majority';
  const differs = (entry: ListedSegment): boolean => {
    const supplied = snapshot.byName.get(entry.name);
    if (supplied && isMajority) return !isSameSegment(supplied, entry);
    if (supplied) return supplied.state === 'active' && entry.state === 'sealed';
    const kind = unlisted.classify(entry.name);
    if (kind === 'topic' || snapshot.isExcerpt) return topics === 'all';
    return isMajority || kind === 'newer';
  };
  const selection = new Set(selected);
  return own.snapshot.segments
    .filter((entry) => (selection.size === 0 || selection.has(entry.name)) && differs(entry))
    .map(({ name }) => name);
}

/** The segments in which sizes and fences show a finding only by the nodes' Raft state. */
export function hiddenBySnapshot(
  state: KnownState,
  selected: readonly string[] | undefined,
  supplied: readonly NodeCopies[],
  failed: ReadonlySet<string>,
): string[] {
  const { snapshot, own } = state;
  if (!snapshot || own.kind === 'absent') return [];
  const names = differingSegments(state, selected);
  const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
  const hasExpired = provenExpiries(state);
  const findingsOf = (metadata: Snapshot, segment: string): string[] => {
    const entry = metadata.byName.get(segment);
    const part = { ...metadata, segments: entry ? [entry] : [] };
    const { unsettled, short } = probeIntegrity(part, nodes, {
      failed,
      replicationFactor: null,
      partial: true,
    });
    const fences = [...findOrphanedFences(part, nodes), ...blockingFollowers(part, nodes, own)];
    const isDeleted = metadata === snapshot ? hasExpired(segment) : isPurged(entry);
    return [
      ...[...unsettled, ...(isDeleted ? [] : short), ...fences].map(({ replica }) => replica),
      ...blockedByUncertainty(part, supplied, failed),
    ];
  };
  return names.filter((segment) => {
    const reported = findingsOf(snapshot, segment);
    return findingsOf(own.snapshot, segment).some((finding) => !reported.includes(finding));
  });
}

export function hiddenFindingsText(segments: readonly string[]): string {
  return `the nodes' Raft state shows a problem in ${listOrCount(segments, 'segment')} that the supplied metadata hides`;
}
