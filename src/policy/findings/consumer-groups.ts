import { count, number } from '../../basics/counting.js';
import type { ConsumerGap } from '../model/consumer-gap.js';

const SHOWN = 10;

export function groupName({ group }: Pick<ConsumerGap, 'group'>): string {
  return `group ${JSON.stringify(group)}`;
}

/** @param resolved a plan extends the segment to the group's position. */
function gapSentence(gap: ConsumerGap & { readonly resolved?: boolean }): string {
  const { segment, committed, end, inherited, rangeSealed, resolved } = gap;
  const origin = inherited ? ' in a deleted topic of the same name' : '';
  const effect = resolved
    ? 'The plan extends the segment, so the group skips no new records.'
    : rangeSealed
      ? 'The range is sealed, so the group skips no new records.'
      : `The group would skip the next ${count(committed - end, 'new record')}.`;
  return `Consumer ${groupName(gap)} has committed offset ${committed}${origin}, but the next offset of ${segment} is ${end}. ${effect}`;
}

/** Describes the groups whose positions are beyond the end of their range. */
export function consumerSentences(
  gaps: readonly (ConsumerGap & { readonly resolved?: boolean })[] = [],
): string[] {
  const rest = gaps.length - SHOWN;
  return [
    ...gaps.slice(0, SHOWN).map(gapSentence),
    ...(rest > 0 ? [`And ${number(rest)} more affected consumer positions: see --json.`] : []),
  ];
}
