/* Corrects a survey with what later readings of running nodes have shown. */
import { EMPTY_REPAIR_PREVIEW } from '../../policy/segment/assess/repair-preview.js';
import type { SegmentReading } from '../../policy/segment/assess/running-copies.js';
import { neededStrayFiles } from '../../policy/segment/model/stray-file.js';
import type { Survey } from './survey.js';

/** The unhealthy segments, or those of them that `names` has. */
export function readingsOf(
  {
    unhealthy,
    repairPreviews,
  }: Pick<Survey, 'repairPreviews'> & { readonly unhealthy: readonly SegmentReading['facts'][] },
  names?: ReadonlySet<string>,
): SegmentReading[] {
  return unhealthy
    .filter(({ segment }) => names?.has(segment) !== false)
    .map((facts) => ({
      facts,
      preview: repairPreviews.get(facts.segment) ?? EMPTY_REPAIR_PREVIEW,
    }));
}

export function withoutProblemsOf(survey: Survey, segments: readonly string[]): Survey {
  const { comparison, problems, problemsBySegment } = survey;
  const transient = new Set(segments.flatMap((name) => problemsBySegment.get(name) ?? []));
  return {
    ...survey,
    comparison: { ...comparison, errors: comparison.errors.filter((one) => !transient.has(one)) },
    problems: problems.filter((one) => !transient.has(one)),
  };
}

/** Drops the findings on some segments. */
export function withoutSegments(survey: Survey, segments: readonly string[]): Survey {
  const names = new Set(segments);
  const unhealthy = survey.unhealthy.filter(({ segment }) => !names.has(segment));
  return { ...withoutProblemsOf(survey, segments), unhealthy };
}

/** The saved copy of a segment outlives its replicas. If those expired during the scan, it is not needed. */
export function withExpiredStrayFiles(
  survey: Survey,
  hasExpired: (segment: string) => boolean,
): Survey {
  const { comparison } = survey;
  const expired = neededStrayFiles(comparison).filter(({ segment }) => hasExpired(segment));
  if (expired.length === 0) return survey;
  const strayFiles = (comparison.strayFiles ?? []).map((file) =>
    expired.includes(file) ? { ...file, mayHaveRecords: false } : file,
  );
  const errors = comparison.errors.filter(
    ({ path }) => !expired.some((file) => file.path === path),
  );
  return { ...survey, comparison: { ...comparison, strayFiles, errors } };
}

/** Replaces the findings on `names` with those of `later`. */
export function withLaterSurvey(
  earlier: Survey,
  later: Survey,
  names: ReadonlySet<string>,
): Survey {
  const { comparison, problems } = withoutProblemsOf(earlier, [...names]);
  const others = later.unhealthy.flatMap(({ segment }) => (names.has(segment) ? [] : segment));
  const added = withoutProblemsOf(later, others);
  const current = new Set(later.unhealthy.filter(({ segment }) => names.has(segment)));
  // A segment keeps its position.
  const bySegment = new Map(
    [...earlier.unhealthy, ...current].map((facts) => [facts.segment, facts]),
  );
  const merged = <T>(old: ReadonlyMap<string, T>, newer: ReadonlyMap<string, T>) =>
    new Map([
      ...[...old].filter(([segment]) => !names.has(segment)),
      ...[...newer].filter(([segment]) => names.has(segment)),
    ]);
  return {
    ...earlier,
    comparison: { ...comparison, errors: [...comparison.errors, ...added.comparison.errors] },
    problems: [...problems, ...added.problems],
    unhealthy: [...bySegment.values()].filter(
      (facts) => !names.has(facts.segment) || current.has(facts),
    ),
    repairPreviews: merged(earlier.repairPreviews, later.repairPreviews),
    problemsBySegment: merged(earlier.problemsBySegment, later.problemsBySegment),
  };
}
