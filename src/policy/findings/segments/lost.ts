import { rfc3339 } from '../../../basics/timestamp.js';
import { offsetsText, sentenceList } from '../../../basics/counting.js';
import type { LostRecords, SegmentFacts, SegmentFinding } from '../segment-facts.js';

export const lostRecords: SegmentFinding = {
  term: 'lost',
  aliases: ['unrecoverable', 'whole nowhere'],
  summary: 'records that are corrupt or missing on every replica',
  what: 'No checked copy has these records intact. They may survive on another node, in a backup or in a quarantine entry.',
  next: 'Back up every copy. Pass any other source to "malachi repair --donor" (see heal). If there is none, see fill.',
  describe: (segments) => segments.flatMap(lossesOf),
};

function lossesOf(facts: SegmentFacts): string[] {
  const scope = scopeOfLoss(facts);
  const where = scope === null ? 'any replica' : `any replica ${scope}`;
  return facts.lost.map((loss) => {
    const times = writtenTimes(loss);
    const period = times.length > 0 ? ` (written ${sentenceList(times)})` : '';
    return `${facts.segment}: ${offsetsText(loss)} ${loss.first === loss.last ? 'is' : 'are'} not intact on ${where}${period}.`;
  });
}

/** A qualifier for "replica" if unchecked replicas may have the records; otherwise `null`. */
export function scopeOfLoss({ control, copies }: SegmentFacts): string | null {
  if (copies.some(({ status, need }) => need === 'look' && status !== null)) {
    return 'that could be read';
  }
  // Without metadata, the replica set is unknown.
  return control === null || copies.some(({ status }) => status === null) ? 'checked' : null;
}

/** Describes when lost records were written, based on their neighbours' timestamps. */
export function writtenTimes({
  timestampBefore: before,
  timestampAfter: after,
}: Pick<LostRecords, 'timestampBefore' | 'timestampAfter'>): string[] {
  if (before !== null && before === after) return [`at ${timeText(before)}`];
  // Producers set the timestamps, so they can be out of order and give no bounds.
  if (before !== null && after !== null && after < before) return [];
  return [
    ...(before === null ? [] : [`after ${timeText(before)}`]),
    ...(after === null ? [] : [`before ${timeText(after)}`]),
  ];
}

function timeText(epochMs: bigint): string {
  return rfc3339(epochMs) ?? `${epochMs} ms since 1970`;
}
