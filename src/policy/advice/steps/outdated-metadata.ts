/*
 * Old metadata lists segments that retention has deleted since. Example: last week's ra/ lists 27 segments
 * that no node has, and lacks 12 that every node has. A backup would bring the expired records back, and
 * placeholders would fill segments that no longer exist. So no loss is decided until the metadata is corrected.
 */
import { MetadataCheck } from '../../metadata/check-metadata.js';
import { duplicatesListedSegment, type ManualCopySign } from '../../metadata/manual-copies.js';
import { UnlistedSegments, type Unlisted } from '../../metadata/unlisted.js';
import type { StepInputs } from './step-inputs.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { doubtsSeal, requiresNewerMetadata } from '../../metadata/staleness.js';

export function isMetadataOutdated({
  prefersOwnState,
  unlisted,
  expiries,
  boot,
  isPartial,
  plannedRaft,
}: Pick<
  StepInputs,
  'prefersOwnState' | 'unlisted' | 'expiries' | 'boot' | 'isPartial' | 'plannedRaft'
>): boolean {
  if ([...expiries.values()].includes('outdated')) return true;
  // A salvage is the correction, and a part of the segments cannot show the age of the metadata.
  if (plannedRaft === 'salvage' || isPartial) return false;
  return (
    prefersOwnState || [...unlisted.values()].includes('newer') || hasLiveSegment(boot.unlisted)
  );
}

/** Whether any of the segments that a Raft state omits cannot be explained by retention. */
export function hasLiveSegment(unlisted: ReadonlyMap<string, Unlisted>): boolean {
  return [...unlisted.values()].some((kind) => kind !== 'older');
}

/**
 * Whether a segment that the metadata omits may have been deleted on purpose. Only then may it be moved aside.
 *
 * Example: a snapshot ends with s3, and every replica has s4. Moving s4 would take its acknowledged records out of the
 * cluster, and a diagnosis with the same snapshot would then find nothing wrong. That snapshot can predate a topic too.
 * If only n1 was read and n2 is lost, the s4 of n1 may even be the last copy.
 */
export function mayShowDeletions({
  snapshot,
  files,
  usesRaftState,
  prefersOwnState,
  start,
}: Pick<StepInputs, 'snapshot' | 'files' | 'usesRaftState' | 'prefersOwnState'> & {
  readonly start: Pick<StepInputs['start'], 'offVolume'>;
}): boolean {
  if (!snapshot || snapshot.isExcerpt || prefersOwnState) return false;
  // Incomplete Raft state is no evidence, even after it was saved to a file. A file without topics cannot
  // record that it is incomplete.
  if (!(snapshot.isCurrent ?? snapshot.segments.length > 0)) return false;
  const check = new MetadataCheck(snapshot, files);
  // The state that the nodes boot from cannot be refreshed, and a sharded one cannot be salvaged either.
  // But a live s0 must not pass for the earlier one, which was indeed deleted on purpose.
  if (usesRaftState && !start.offVolume?.length) return !check.lacksReusedName();
  return !check.mayLackAcknowledgedSegment();
}

/** Whether the Raft state records a deletion that fits each of these segments, so that it may be current after all. */
export function allFitDeletions(
  segments: readonly string[],
  { snapshot, files }: Pick<StepInputs, 'snapshot' | 'files'>,
): boolean {
  if (!snapshot?.deleted || segments.length === 0) return false;
  const listing = new UnlistedSegments(snapshot, files);
  return segments.every((segment) => listing.fitsDeletion(segment));
}

/**
 * Why the unlisted segments look like directories that an operator has left; `null` if they do not, or if anything
 * suggests old metadata.
 *
 * Example: after `cp -a orders-r0-s0 old-orders-r0-s0`, the Raft state needs no salvage, so the move comes first. On a
 * single node or a majority, the files must match the original. If any other segment shows that the metadata is old, a
 * copy on one node may instead be the last that the sweep has left of a live segment.
 */
export function manualCopySignOf({
  snapshot,
  files,
  unlisted,
  boot,
  staleness,
  expiries,
}: Pick<
  StepInputs,
  'snapshot' | 'files' | 'unlisted' | 'boot' | 'staleness' | 'expiries'
>): ManualCopySign | null {
  const segments = [...unlisted, ...boot.unlisted].flatMap(([segment, kind]) =>
    kind === 'older' ? [] : segment,
  );
  const isDoubted =
    [...staleness.values()].some(doubtsSeal) || [...expiries.values()].includes('outdated');
  if (!snapshot || segments.length === 0 || isDoubted) return null;

  const listing = new UnlistedSegments(snapshot, files);
  const isDuplicate = (segment: string): boolean =>
    unlisted.get(segment) === 'topic' && duplicatesListedSegment(segment, snapshot, files);
  if (!segments.every((segment) => unlisted.has(segment))) return null;
  const mayBeLive = segments.filter((segment) => listing.mayBeLive(segment));
  if (mayBeLive.length === 0) return 'minority';
  return mayBeLive.every(isDuplicate) ? 'duplicate' : null;
}

/** The segments that wait for better metadata, or for a copy that could complete a majority. All others can be repaired now. */
export function deferredSegments(
  diagnoses: readonly SegmentDiagnosis[],
  { unlisted, expiries, staleness, awaitingReplicas }: StepInputs,
): Set<SegmentDiagnosis> {
  const hasNewer = diagnoses.some(({ segment }) => unlisted.get(segment) === 'newer');
  const isDeferred = ({ segment }: SegmentDiagnosis): boolean =>
    unlisted.get(segment) === 'newer' ||
    unlisted.get(segment) === 'topic' ||
    expiries.get(segment) === 'deleted' ||
    awaitingReplicas.has(segment) ||
    staleness.get(segment) === 'unreadable_majority' ||
    requiresNewerMetadata(staleness.get(segment), hasNewer);
  return new Set(diagnoses.filter(isDeferred));
}
