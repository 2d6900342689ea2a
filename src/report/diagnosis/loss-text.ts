import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import type { SegmentDiagnosis } from '../../policy/diagnosis/diagnose-segment.js';
import { losesDamage, lacksPrimary } from '../../policy/diagnosis/diagnose-segment.js';
import type { NotKnown } from '../../policy/holdings/apart.js';
import type { Stretch } from '../../policy/holdings/stretches.js';
import { writtenTimes } from '../timestamp.js';
import { count, number, offsetsText, sentenceList } from '../words.js';

/** Of a list so many are shown to a person; a program gets all. */
const SHOWN_LOSSES = 3;

/** Which records cannot be had any more, and when they were written: a sentence each. */
export function lossSentences(segments: readonly SegmentDiagnosis[]): string[] {
  const losses = segments.flatMap((segment) => {
    const unknown = unknownCopies(segment);
    const head = unknown === null ? 'Lost of' : `In no copy ${unknown} of`;
    return segment.lost.map((one) => ({ what: `${head} ${segment.segment}`, ...one }));
  });
  const doubts = segments.flatMap(({ segment, unsure }) =>
    unsure.map((one) => ({ segment, ...one })),
  );
  const cuts = segments.flatMap(({ segment, copies }) =>
    copies
      .filter(losesDamage)
      .map(({ node, reason }) => `${segment} on ${node}: ${reason ?? 'damage would be cut off'}.`),
  );
  const risks = segments.filter(({ atRisk }) => atRisk.length > 0);
  const unowned = segments.filter((segment) => segment.unowned.length > 0);
  const shown = [
    ...risks.slice(0, SHOWN_LOSSES).map(riskSentence),
    ...unowned
      .slice(0, SHOWN_LOSSES)
      .map(
        (one) =>
          `In no segment of the metadata: ${stretchesText(one.unowned)}, behind the end of ${one.segment}.`,
      ),
    ...losses.slice(0, SHOWN_LOSSES).map((loss) => {
      const times = writtenTimes(loss);
      const written = times.length > 0 ? `, written ${sentenceList(times)}` : '';
      return `${loss.what}: ${offsetsText(loss)}${written}.`;
    }),
    ...doubts.slice(0, SHOWN_LOSSES).map((doubt) => doubtSentence(doubt.segment, doubt)),
    ...cuts.slice(0, SHOWN_LOSSES),
  ];
  const hidden =
    risks.length + unowned.length + losses.length + doubts.length + cuts.length - shown.length;
  return [
    ...shown,
    ...(hidden > 0 ? [`And ${number(hidden)} more: see --json.`] : []),
    ...notKnownSentences(segments),
  ];
}

function riskSentence(diagnosis: SegmentDiagnosis): string {
  const { segment, primary, atRisk } = diagnosis;
  return lacksPrimary(diagnosis)
    ? `DO NOT START ${primary} yet: it is the primary of ${segment} and has no copy. It would begin the segment anew, and readers would lose ${stretchesText(atRisk)}.`
    : `At risk until the copies are level: ${stretchesText(atRisk)} of ${segment}, which its primary, ${primary}, lacks.`;
}

const OPEN_QUESTIONS: Readonly<Record<NotKnown['what'], string>> = {
  same_records: 'agree in all records that they share',
  byte_size: 'have the recorded size up to the seal',
};

function notKnownSentences(segments: readonly SegmentDiagnosis[]): string[] {
  return Object.entries(OPEN_QUESTIONS).flatMap(([what, question]) => {
    const names = segments.flatMap(({ segment, notKnown }) =>
      notKnown.some((open) => open.what === what) ? segment : [],
    );
    const which =
      names.length > SHOWN_LOSSES ? count(names.length, 'segment') : sentenceList(names);
    return names.length > 0
      ? `Not known from inventories: whether the copies of ${which} ${question}.`
      : [];
  });
}

export function stretchesText(stretches: readonly Stretch[]): string {
  const more = stretches.length > SHOWN_LOSSES ? ['more'] : [];
  return sentenceList([...stretches.slice(0, SHOWN_LOSSES).map(offsetsText), ...more]);
}

/** How many records cannot be had, as far as the given copies tell; empty if there are none. */
export function lossCount({ segments, summary }: Pick<Diagnosis, 'segments' | 'summary'>): string {
  if (summary.lostRecords === 0n) return '';
  const [unknown] = segments.flatMap((one) => (one.lost.length > 0 && unknownCopies(one)) || []);
  const which = unknown === undefined ? '' : ` ${unknown}`;
  return `${count(summary.lostRecords, 'record is', 'records are')} whole in no copy${which}.`;
}

/** Which copies are known, if others may have what these lack. */
function unknownCopies({ control, copies }: SegmentDiagnosis): string | null {
  if (copies.some(({ status, need }) => need === 'look' && status !== null)) {
    return 'that could be read';
  }
  // Without metadata nobody knows who else has one.
  return control === null || copies.some(({ status }) => status === null) ? 'that was given' : null;
}

/** Of records that only stand where they may be part of another one's value. */
export function doubtSentence(segment: string, run: Stretch): string {
  return `Perhaps lost of ${segment}: ${offsetsText(run)}. The repair tells.`;
}
