import { number } from '../../basics/counting.js';
import { groupName } from '../../policy/findings/consumer-groups.js';
import {
  MAX_PADDING_RECORDS,
  isWithinPaddingLimit,
  type ConsumerGap,
} from '../../policy/model/consumer-gap.js';
import type { Step } from '../../policy/runbook/step.js';
import { firstOf, sentenceList } from '../words.js';

const SHOWN = 3;

function list(texts: readonly string[]): string {
  return sentenceList(firstOf([...new Set(texts)], SHOWN, (rest) => `${rest} more (see --json)`));
}

/** The text of the step for positions that placeholders cannot reach. */
export function rewindText({ consumerGroups: gaps = [] }: Step): string {
  const open = gaps.filter(({ rangeSealed }) => !rangeSealed);
  const sealed = gaps.filter(({ rangeSealed }) => rangeSealed);
  return [
    ...(open.length > 0 ? [openRangeText(open)] : []),
    ...(sealed.length > 0 ? [sealedRangeText(sealed)] : []),
    'The diagnosis lists a group until the metadata has its new position.',
  ].join(' ');
}

function openRangeText(gaps: readonly ConsumerGap[]): string {
  const commits = gaps.map(
    (gap) => `offset ${gap.end} for ${groupName(gap)} in range ${gap.range} of ${gap.topic}`,
  );
  const reasons = gaps.map((gap) =>
    isWithinPaddingLimit(gap)
      ? 'cannot extend a sealed segment'
      : `appends at most ${number(MAX_PADDING_RECORDS)} placeholders`,
  );
  return (
    `Stop the consumers of ${list(gaps.map(groupName))}. Once the nodes are running, use a client to commit ${list(commits)}, ` +
    `and only then restart the consumers. Placeholders cannot close this gap: --fill-lost ${list(reasons)}.`
  );
}

function sealedRangeText(gaps: readonly ConsumerGap[]): string {
  const segments = list(gaps.map(({ segment }) => segment));
  return `Notify the owners of ${list(gaps.map(groupName))} that their position is past the last record of ${segments}. The consumers can keep running.`;
}
