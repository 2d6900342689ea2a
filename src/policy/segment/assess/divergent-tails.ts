/*
 * Keeps the corrupt tails of other histories out of a reconstruction. uncovered-tails.ts has the overview.
 * Example: offsets 7 and 8 are corrupt on n3, and its peers have since stored another record at offset 7. Appending
 * n3's offset 8 to the peers' records would create a sequence that no node ever served.
 */
import { sourcesOf } from '../proof/histories.js';
import { reachOf } from '../proof/reach.js';
import type { ChosenSpan, VersionOutline } from '../model/choice.js';
import type { Evidence, TailComparison } from '../model/evidence.js';
import { endOf, sourceOf, type Outline, type Source } from '../model/outline.js';

/**
 * Returns all sources. If a source's tail belongs to another history, sets its `rejectedFrom` so that the source
 * supplies no record after the chosen ones.
 *
 * @param ifUnknown what to do with a tail that is too corrupt to compare.
 */
export function withoutDivergentTails<V extends VersionOutline>(
  evidence: Evidence<V>,
  spans: readonly ChosenSpan<V>[],
  { ifUnknown }: { readonly ifUnknown: 'use' | 'reject' },
): readonly Source[] {
  const { outline } = evidence;
  const [firstSpan, lastSpan] = [spans[0], spans.at(-1)];
  if (!firstSpan || !lastSpan) return outline.sources;
  const [startOffset, endOffset] = [firstSpan.first, lastSpan.end];

  const compareHistory = (source: number, { role }: Source): TailComparison => {
    const tailOffset = reachOf(outline, source, startOffset);

    // A replica's record can be chosen over a donor's without a conflict. The donor's tail then follows another record.
    const followsOtherRecord =
      role === 'donor' &&
      tailOffset > startOffset &&
      tailOffset <= endOffset &&
      hasIntactRecordBefore(tailOffset, source, outline) &&
      !hasChosenRecordBefore(tailOffset, source, outline, spans);
    if (followsOtherRecord) return 'differs';

    // The tail begins after the chosen records, so it cannot contradict them.
    if (tailOffset >= endOffset) return 'agrees';
    return evidence.compareTail?.(source, spans) ?? 'unknown';
  };

  return outline.sources.map((source, at) => {
    const comparison = compareHistory(at, source);
    if (comparison === 'agrees') return source;
    if (comparison === 'unknown' && ifUnknown === 'use') return source;
    return { ...source, rejectedFrom: source.rejectedFrom ?? endOffset };
  });
}

/** Whether a run of the source ends at `offset`. A tail can also begin at the base offset of a file, after a corrupt one. */
function hasIntactRecordBefore(offset: bigint, source: number, outline: Outline): boolean {
  return outline.runs.some((run) => sourceOf(outline, run) === source && endOf(run) === offset);
}

/** Whether the source has the chosen version of the record directly before `offset`. */
export function hasChosenRecordBefore(
  offset: bigint,
  source: number,
  outline: Outline,
  spans: readonly ChosenSpan<VersionOutline>[],
): boolean {
  const span = spans.find(({ first, end }) => first < offset && offset <= end);
  return span?.kind === 'known' && sourcesOf(outline, span.version).includes(source);
}
