import { rfc3339 } from '../../../basics/timestamp.js';
import { offsetsText, sentenceList } from '../../../basics/counting.js';
import type { LostRecords, SegmentFacts, SegmentFinding } from '../segment-facts.js';

export const lostRecords: SegmentFinding = {
  term: 'lost',
  summary: 'offsets whose records are whole in no copy',
  what: 'They are damaged or missing in every copy that was read. One that was not given, a backup or a quarantine entry may have them.',
  next: 'Keep every copy. Give what you find to "malachi repair --donor": see heal. If nothing is found, see fill.',
  tell: (segments) => segments.flatMap(lossesOf),
};

function lossesOf(facts: SegmentFacts): string[] {
  const scope = scopeOfLoss(facts);
  const head = scope === null ? 'Lost of' : `In no copy ${scope} of`;
  return facts.lost.map((loss) => {
    const times = writtenTimes(loss);
    const period = times.length > 0 ? `, written ${sentenceList(times)}` : '';
    return `${head} ${facts.segment}: ${offsetsText(loss)}${period}.`;
  });
}

/** Which copies are known, if others may have what these lack. */
export function scopeOfLoss({ control, copies }: SegmentFacts): string | null {
  if (copies.some(({ status, need }) => need === 'look' && status !== null)) {
    return 'that could be read';
  }
  // Without metadata nobody knows who else has one.
  return control === null || copies.some(({ status }) => status === null) ? 'that was given' : null;
}

/** Between which times records were written that are lost, as far as that is known. */
export function writtenTimes({
  timestampBefore: before,
  timestampAfter: after,
}: Pick<LostRecords, 'timestampBefore' | 'timestampAfter'>): string[] {
  // Producers set the times: those that run backwards tell nothing.
  if (before !== null && after !== null && after < before) return [];
  return [
    ...(before === null ? [] : [`after ${timeText(before)}`]),
    ...(after === null ? [] : [`before ${timeText(after)}`]),
  ];
}

function timeText(epochMs: bigint): string {
  return rfc3339(epochMs) ?? `${epochMs} ms since 1970`;
}
