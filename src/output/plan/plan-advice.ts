/* Shows the plans that would keep dropped records, and the options that had no effect. */
import { keepingReason } from '../../policy/advice/next/after-apply.js';
import type { ClusterPlan, SegmentOption } from '../../policy/advice/plan/plan.js';
import { asGiven } from '../../policy/advice/plan/segment-options.js';
import { renderNotes } from '../notes.js';
import { paragraphs } from '../prose.js';
import type { Style } from '../style.js';

/** Lists every alternative, because each is the only way to keep its records. */
export function renderAdvice(plan: ClusterPlan, style: Style): string {
  const { alternatives = [] } = plan;
  const others = alternatives.map((choice) => ({
    text: keepingReason(choice),
    commands: [choice.command],
  }));
  return renderNotes(others, style) + paragraphs(ineffectiveSentences(plan), style);
}

export function ineffectiveSentences(plan: ClusterPlan): string[] {
  return (plan.ineffectiveOptions ?? []).map((option) => ineffectiveText(option, plan));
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
