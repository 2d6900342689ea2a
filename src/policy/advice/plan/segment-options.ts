/* The options of a plan that name a segment. */
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { segmentName } from '../../../format/layout/names.js';
import { intactOffsetsIn, type SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import type { GivenOption } from '../../commands/command-call.js';
import type { HistoryChoice, PlanChoices, SegmentOption } from './plan.js';

export function segmentOptions(choices: PlanChoices): SegmentOption[] {
  const naming = (flag: SegmentOption['flag'], segments: readonly string[] = []) =>
    [...new Set(segments)].map((segment) => ({ flag, segment }));
  return [
    ...choices.prefer.map((choice) => ({ flag: '--prefer' as const, ...choice })),
    ...naming('--discard-unproven', choices.discardUnproven),
    ...naming('--fill-lost', choices.fillLost),
    ...naming('--trust-metadata', choices.trustMetadata),
  ];
}

export function asGiven({
  flag,
  segment,
  node,
}: SegmentOption): Required<Pick<GivenOption, 'flag' | 'value'>> {
  return { flag, value: node === undefined ? segment : `${segment}=${node}` };
}

/** The options that a repair of the segment takes. `--trust-metadata` only allows that repair. */
export function repairOptions(choices: PlanChoices, segment: string): SegmentOption[] {
  return segmentOptions(choices).filter(
    (option) => option.segment === segment && option.flag !== '--trust-metadata',
  );
}

/** The choices that keep a node's records of a segment, instead of the choices made for it so far. */
export function preferring(
  choices: PlanChoices,
  { segment, node }: HistoryChoice,
  { needsPlaceholders }: { readonly needsPlaceholders: boolean },
): PlanChoices {
  const { prefer, fillLost, discardUnproven } = choices;
  return {
    ...choices,
    prefer: [...prefer.filter((one) => one.segment !== segment), { segment, node }],
    discardUnproven: discardUnproven?.filter((name) => name !== segment),
    fillLost: needsPlaceholders
      ? [...new Set([...fillLost, segment])]
      : fillLost.filter((name) => name !== segment),
  };
}

/**
 * Placeholders of a segment without any record take their format from its neighbours. Returns the nearest
 * segments of its range that may have records, which must be staged with it.
 */
export function formatNeighbours(
  segment: string,
  segments: readonly SegmentDiagnosis[],
  snapshot: Snapshot | null,
): string[] {
  const isEmpty = (name: string): boolean =>
    segments.some((one) => one.segment === name && intactOffsetsIn(one.copies).length === 0);
  const entry = snapshot?.byName.get(segment);
  if (!snapshot || !entry || entry.format || !isEmpty(segment)) return [];
  return [-1n, 1n].flatMap((step) => {
    for (let seq = entry.segment + step; seq >= 0n; seq += step) {
      const name = segmentName({ ...entry, segment: seq });
      if (!snapshot.byName.has(name)) break;
      if (!isEmpty(name)) return name;
    }
    return [];
  });
}
