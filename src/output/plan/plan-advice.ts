/* Shows the plans that would keep dropped records, and the options that had no effect. */
import { count, offsetRangesText, sentenceList } from '../../basics/counting.js';
import { safeText } from '../../basics/safe-text.js';
import { countOffsets } from '../../policy/common/offset-ranges.js';
import type { ClusterPlan, SegmentOption } from '../../policy/plan/plan.js';
import { asGiven } from '../../policy/plan/segment-options.js';
import { indented, paragraphs } from '../prose.js';
import type { Style } from '../style.js';

/** Lists every alternative, because each is the only way to keep its records. */
export function renderAdvice(plan: ClusterPlan, style: Style): string {
  const { alternatives = [], ineffectiveOptions = [] } = plan;
  const others = alternatives.map(({ segment, nodes, offsets, needsPlaceholders, command }) => {
    const records = `${count(countOffsets(offsets), 'record')} of ${segment} on ${sentenceList(nodes)} (${offsetRangesText(offsets)})`;
    const cost = needsPlaceholders ? ', with placeholders for the missing records' : '';
    const text = `To keep ${records}${cost}, write this plan instead:`;
    return paragraphs([text], style) + indented([safeText(command)]);
  });
  const unused = ineffectiveOptions.map((option) => ineffectiveText(option, plan));
  return others.join('') + paragraphs(unused, style);
}

const NOT_NEEDED: Readonly<Record<SegmentOption['flag'], string>> = {
  '--prefer': 'the same records are kept without it',
  '--fill-lost': 'no record needs a placeholder',
  '--discard-unproven': 'the same records are kept without it',
  '--trust-metadata': 'the metadata of the segment does not look stale',
};

function ineffectiveText(option: SegmentOption, { unresolved }: ClusterPlan): string {
  const { flag, value } = asGiven(option);
  const isOpen = unresolved.some(({ segment }) => segment === option.segment);
  return `${flag} ${value} has no effect: ${isOpen ? 'it does not resolve the segment' : NOT_NEEDED[option.flag]}.`;
}
