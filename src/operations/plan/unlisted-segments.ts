/* The nodes would delete the segments that a salvage leaves unlisted, so its plan saves their records and removes them. */
import { outlastsPurge } from '../../policy/metadata/check-metadata.js';
import type { PlannedGroup } from '../../policy/advice/plan/plan.js';
import type { Examination } from '../diagnose/examine.js';

/**
 * Omits the segments whose deletion the new log records and the files confirm. Includes the purged segments
 * that have further records, because the nodes would delete those too.
 */
export function segmentsToRemove(
  groups: readonly PlannedGroup[],
  { review, snapshot }: Examination,
): Set<string> {
  const named = groups
    .flatMap(({ salvage }) => salvage?.findings ?? [])
    .flatMap(({ kind, subject }) =>
      (kind === 'unlisted' || kind === 'deleted_topic') && !snapshot?.byName.has(subject)
        ? subject
        : [],
    );
  const stored = named.filter((segment) => review.files.copiesOf(segment).length > 0);
  const purged = [...review.leftovers].filter((segment) =>
    outlastsPurge(snapshot?.byName.get(segment), review.files.copiesOf(segment)),
  );
  return new Set([...stored, ...purged, ...review.unlisted.keys()]);
}

/** The findings that remain once no unlisted segment does. */
export function afterRemoval(examination: Examination, removed: ReadonlySet<string>): Examination {
  if (removed.size === 0) return examination;
  const { review, unhealthy, dangerous, boot } = examination;
  const staleness = new Map([...review.staleness].filter(([, doubt]) => doubt !== 'rolled'));
  const leftovers = new Set([...review.leftovers].filter((name) => !removed.has(name)));
  return {
    ...examination,
    dangerous: new Map([...dangerous].filter(([name]) => !removed.has(name))),
    unhealthy: unhealthy.filter(({ segment }) => !removed.has(segment)),
    review: { ...review, staleness, leftovers, unlisted: new Map() },
    boot: { ...boot, unlisted: new Map() },
  };
}
