import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import type { SegmentDiagnosis } from '../../policy/diagnosis/diagnose-segment.js';
import { SHOWN_LOSSES } from '../../policy/findings/counting.js';
import { SEGMENT_FINDINGS } from '../../policy/findings/kinds.js';
import { scopeOfLoss } from '../../policy/findings/segments/lost.js';
import { count, number } from '../words.js';

/** Which records cannot be had any more, and when they were written: a sentence each. */
export function lossSentences(segments: readonly SegmentDiagnosis[]): string[] {
  // The step that decides a conflict tells of it.
  const { conflict, notKnown } = SEGMENT_FINDINGS;
  const byKind = Object.values(SEGMENT_FINDINGS)
    .filter((kind) => kind !== conflict && kind !== notKnown)
    .map((kind) => kind.tell(segments));
  const sentences = byKind.flatMap((ofKind) => ofKind.slice(0, SHOWN_LOSSES));
  const rest = byKind.flat().length - sentences.length;
  if (rest > 0) sentences.push(`And ${number(rest)} more: see --json.`);
  return [...sentences, ...notKnown.tell(segments)];
}

/** How many records cannot be had, as far as the given copies tell; empty if there are none. */
export function lossCount({ segments, summary }: Pick<Diagnosis, 'segments' | 'summary'>): string {
  if (summary.lostRecords === 0n) return '';
  const [unknown] = segments.flatMap((one) => (one.lost.length > 0 && scopeOfLoss(one)) || []);
  const which = unknown === undefined ? '' : ` ${unknown}`;
  return `${count(summary.lostRecords, 'record is', 'records are')} whole in no copy${which}.`;
}
