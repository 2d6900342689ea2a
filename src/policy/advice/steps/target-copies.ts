/* Selects the copies that a step concerns. */
import type { CopyDiagnosis, SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import type { GivenOption } from '../../commands/command-call.js';
import type { Need } from '../../segment/model/need.js';

/** A copy targeted by a step. */
export interface TargetCopy {
  readonly segment: string;
  readonly copy: CopyDiagnosis;
}

/** Segments whose copies were all read. An unread copy may have records that the others lack. */
export function fullyKnown(segments: readonly SegmentDiagnosis[]): SegmentDiagnosis[] {
  return segments.filter(({ copies }) => copies.every(({ need }) => need !== 'look'));
}

/** The distinct errors that prevent reading or changing the copies. */
export function obstaclesTo(copies: readonly TargetCopy[]): string[] {
  const reasons = copies.flatMap(({ copy: { reason, swept } }) => (swept ? [] : (reason ?? [])));
  return [...new Set(reasons)];
}

export function copiesThatNeed(segments: readonly SegmentDiagnosis[], need: Need): TargetCopy[] {
  return copiesWhere(segments, (copy) => copy.need === need);
}

export function copiesWhere(
  segments: readonly SegmentDiagnosis[],
  predicate: (copy: CopyDiagnosis) => boolean,
): TargetCopy[] {
  return segments.flatMap(({ segment, copies }) =>
    copies.filter(predicate).map((copy) => ({ segment, copy })),
  );
}

/** Above this count, a command omits --segment and processes all segments. */
const NAMED_SEGMENTS = 20;

/** @param listAll ignore the limit, because the command must not touch other segments. */
export function namedSegments(copies: readonly TargetCopy[], listAll = false): GivenOption[] {
  const names = [...new Set(copies.map(({ segment }) => segment))];
  if (names.length > NAMED_SEGMENTS && !listAll) return [];
  return names.map((value) => ({ flag: '--segment', value }));
}

/** The copies on nodes in the replica set. */
export function replicasOf(segments: readonly SegmentDiagnosis[]): TargetCopy[] {
  return copiesWhere(segments, ({ swept }) => !swept);
}
