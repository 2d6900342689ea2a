import { count, number } from '../../../basics/counting.js';
import type { ConsumerGap } from '../model/consumer-gap.js';
import { provesRecords } from '../../../control-plane/consumer-positions.js';

const SHOWN = 10;

export function groupName({ group }: Pick<ConsumerGap, 'group'>): string {
  return `group ${JSON.stringify(group)}`;
}

function oldPositionSentence(gap: ConsumerGap): string {
  const { topic, range, committed, inherited } = gap;
  const origin = inherited ? 'in a deleted topic of the same name' : 'before its records expired';
  return (
    `Range ${range} of ${topic} reuses its offsets${inherited ? '' : ' after a restart'}. ` +
    `Consumer ${groupName(gap)} committed offset ${committed} ${origin}, and would skip up to ${count(committed, 'new record')}. ` +
    'Rewind the group to the start of the range.'
  );
}

/** @param resolved a plan extends the segment to the group's position. */
function gapSentence(gap: ConsumerGap & { readonly resolved?: boolean }): string {
  if (!provesRecords(gap)) return oldPositionSentence(gap);
  const { segment, committed, end, rangeSealed, resolved } = gap;
  const effect = resolved
    ? 'The plan extends the segment, so the group skips no new records.'
    : rangeSealed
      ? 'The range is sealed, so the group skips no new records.'
      : `The group would skip the next ${count(committed - end, 'new record')}.`;
  return `Consumer ${groupName(gap)} has committed offset ${committed}, but the next offset of ${segment} is ${end}. ${effect}`;
}

/** Describes the groups that would skip records. */
export function consumerSentences(
  gaps: readonly (ConsumerGap & { readonly resolved?: boolean })[] = [],
): string[] {
  const rest = gaps.length - SHOWN;
  return [
    ...gaps.slice(0, SHOWN).map(gapSentence),
    ...(rest > 0 ? [`And ${number(rest)} more affected consumer positions: see --json.`] : []),
  ];
}
