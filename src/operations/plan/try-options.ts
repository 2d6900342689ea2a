/* Compares dry runs of `repair` on staged copies, to show what an option changes or would change. */
import { jsonLine } from '../../json/json-output.js';
import { itemAt } from '../../basics/lists.js';
import {
  intersectRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../basics/offset-ranges.js';
import type { KeepingChoice, NodeOffsets, SegmentOption } from '../../policy/advice/plan/plan.js';
import { preferring, repairOptions } from '../../policy/advice/plan/segment-options.js';
import type { RepairedSegment } from '../repair/repair-result.js';
import type { StagedDiagnosis } from './effects.js';
import { repairWith, runRepair, type StagedRun } from './staged-repair.js';

/** The staged copies must be as they are on the hosts. */
type DryRun = (options: readonly SegmentOption[]) => Promise<readonly RepairedSegment[]>;

function dryRunOf(run: StagedRun, first: StagedDiagnosis, segment: string): DryRun {
  return async (options) => {
    const call = repairWith(run, first, segment, options);
    return (await runRepair(run, call, { segments: [segment], apply: false })).segments;
  };
}

/** Equal for repairs that leave the same records, whichever replica supplies them. */
function outcomeOf(results: readonly RepairedSegment[]): string {
  return jsonLine(
    results.map(({ filled, copies }) => ({
      filled,
      copies: copies.map(({ outcome, records, bytes, taken }) => {
        return { outcome, records, bytes, taken: mergeRanges(taken.map(rangeOf)) };
      }),
    })),
  );
}

const rangeOf = ({ first, last }: OffsetRange): OffsetRange => ({ first, last });

/** The options that the repair of a segment depends on. Of two that do the same, the later one counts. */
export async function effectiveOptions(
  run: StagedRun,
  first: StagedDiagnosis,
  segment: string,
): Promise<SegmentOption[]> {
  const chosenOptions = repairOptions(run.choices, segment);
  if (chosenOptions.length === 0) return [];
  const dryRun = dryRunOf(run, first, segment);
  const outcome = outcomeOf(await dryRun(chosenOptions));
  let needed = chosenOptions;
  for (const option of chosenOptions) {
    const others = needed.filter((one) => one !== option);
    if (outcomeOf(await dryRun(others)) === outcome) needed = others;
  }
  return needed;
}

/**
 * Finds the `--prefer` choices that keep records which the plan drops. A frame that its own copy
 * disproves has none.
 */
export async function keepingChoices(
  run: StagedRun,
  first: StagedDiagnosis,
  segment: string,
  dropped: readonly NodeOffsets[],
): Promise<KeepingChoice[]> {
  const dryRun = dryRunOf(run, first, segment);
  const planned = outcomeOf(await dryRun(repairOptions(run.choices, segment)));
  const candidates: (KeepingChoice & { readonly outcome: string })[] = [];
  for (const { nodes, offsets: lost } of dropped) {
    const node = itemAt(nodes, 0);
    for (const needsPlaceholders of [false, true]) {
      const choices = preferring(run.choices, { segment, node }, { needsPlaceholders });
      const results = await dryRun(repairOptions(choices, segment));
      const [result] = results;
      if (!result || result.copies.some(({ outcome }) => UNREPAIRED.includes(outcome))) continue;
      const outcome = outcomeOf(results);
      const offsets = outcome === planned ? [] : keptOn(node, lost, result);
      if (offsets.length > 0)
        candidates.push({ segment, nodes, offsets, needsPlaceholders, outcome });
      break;
    }
  }
  return [...Map.groupBy(candidates, ({ outcome }) => outcome).values()].map((group) => ({
    segment,
    nodes: group.flatMap(({ nodes }) => nodes),
    offsets: mergeRanges(group.flatMap(({ offsets }) => offsets)),
    needsPlaceholders: itemAt(group, 0).needsPlaceholders,
  }));
}

const UNREPAIRED = ['incomplete', 'conflict', 'refused', 'failed', 'stale'];

/** The offsets at which a repair leaves the node's own records. */
function keptOn(
  node: string,
  offsets: readonly OffsetRange[],
  { startOffset, endOffset, copies, filled, unverified = [] }: RepairedSegment,
): OffsetRange[] {
  if (startOffset === null || endOffset === null) return [];
  const replaced = [
    ...copies.flatMap(({ replica, taken }) => (replica === node ? taken.map(rangeOf) : [])),
    ...unverified.filter((frames) => frames.in === node).map(rangeOf),
    ...filled,
  ];
  const within = intersectRanges(offsets, { first: startOffset, last: endOffset - 1n });
  return subtractRanges(within, mergeRanges(replaced));
}
