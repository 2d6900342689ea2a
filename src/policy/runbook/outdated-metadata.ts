/*
 * Old metadata lists segments that retention has deleted since. Example: last week's ra/ lists 27 segments
 * that no node has, and lacks 12 that every node has. A backup would bring the expired records back, and
 * placeholders would fill segments that no longer exist. So no loss is decided until the metadata is corrected.
 */
import type { Unlisted } from '../metadata/unlisted.js';
import type { StepInputs } from './step-inputs.js';
import type { SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { requiresNewerMetadata } from '../metadata/staleness.js';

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

/** The segments that wait for better metadata. All others can be repaired now. */
export function deferredSegments(
  diagnoses: readonly SegmentDiagnosis[],
  { unlisted, expiries, staleness }: StepInputs,
): Set<SegmentDiagnosis> {
  const hasNewer = diagnoses.some(({ segment }) => unlisted.get(segment) === 'newer');
  const isDeferred = ({ segment }: SegmentDiagnosis): boolean =>
    unlisted.get(segment) === 'newer' ||
    unlisted.get(segment) === 'topic' ||
    expiries.get(segment) === 'deleted' ||
    requiresNewerMetadata(staleness.get(segment), hasNewer);
  return new Set(diagnoses.filter(isDeferred));
}
