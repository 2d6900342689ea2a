import { itemAt, sumOf } from '../../basics/lists.js';
import { isDamage } from '../../format/scan/tail.js';
import { isDoubtful } from '../holdings/doubtful.js';
import type { ChosenSpan } from '../judge/choice.js';
import { endOf } from '../judge/outline.js';
import type { Seal } from '../judge/seal-decision.js';
import type { Catalogue, Run } from './catalogue.js';
import { isFilledSpan } from './fill-lost.js';
import { RUNS_PASSED } from './lost-places.js';
import type { Version } from './span.js';

/**
 * A frame in the value of a lost record may carry the offset of a lost record, and then no whole one exposes it. The seal does:
 * where the records do not add up to it, those count as lost that stand only between damages, and out of their order.
 */
export function withoutImpostors(
  spans: readonly ChosenSpan<Version>[],
  { files, runs }: Catalogue,
  { byteSize }: Seal,
): readonly ChosenSpan<Version>[] {
  if (spans.some(isFilledSpan) || !spans.every((span) => span.kind === 'known')) return spans;
  if (sumOf(spans, ({ version }) => version.bytes) === Number(byteSize)) return spans;
  const suspects = new Set(
    runs.filter((run, at) => {
      const { baseOffset, sizeBytes, format, verdict } = itemAt(files, run.file);
      if (
        run.records > 1 ||
        format !== 'record' ||
        !isDamage(verdict) ||
        !isDoubtful(run, sizeBytes)
      )
        return false;
      // Other single frames nearby may stand in the same value.
      const surestOf = (neighbours: readonly Run[]): Run | undefined => {
        const ownRuns = neighbours.filter(({ file }) => file === run.file);
        return ownRuns.find(({ chain, records }) => chain || records > 1) ?? ownRuns[0];
      };
      const front = surestOf(runs.slice(Math.max(0, at - RUNS_PASSED), at).reverse());
      const next = surestOf(runs.slice(at + 1, at + 1 + RUNS_PASSED));
      // Each damage beside a record of the log took at least one other.
      const dueOffset = front ? endOf(front) : baseOffset;
      return (
        (dueOffset !== null && run.firstOffset <= dueOffset) ||
        (next ? next.firstOffset <= endOf(run) : false)
      );
    }),
  );
  return spans.map((span) => {
    const {
      first,
      end,
      version: { holders },
    } = span;
    return holders.length > 0 && holders.every(({ run }) => suspects.has(run))
      ? { kind: 'missing', first, end }
      : span;
  });
}
