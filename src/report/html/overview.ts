import type { Overview } from '../../html-report/data/model.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import type { Origin } from '../../operations/report/origin.js';
import { MAPPED_COPIES } from '../../operations/report/report.js';
import { lossCount, lossSentences } from '../diagnosis/loss-text.js';
import { nodeRemarks, pastLossRemarks } from '../diagnosis/remarks.js';
import { ageSentence, shownStep, stepsTitle } from '../diagnosis/step-text.js';
import { count, number } from '../words.js';
import { originFacts } from './origin-text.js';
import { copyStates, needStates } from './states.js';

/** What the top of the page tells beside the diagnosis. */
export interface OverviewFacts extends Pick<
  Overview,
  'takenAt' | 'toolVersion' | 'withRecords' | 'nodes' | 'counts' | 'words' | 'findings'
> {
  /** Segments that need attention, and of which the page has no details. */
  readonly undetailed: number;
  /** Damaged copies of which it has no map. */
  readonly unmapped: number;
}

/** Of a list of messages so many are shown. */
const SHOWN_ERRORS = 10;
/** Segments whose rows tell how many records are lost, the worst first. */
const COUNTED_LOSSES = 5000;

export function overviewOf(
  diagnosis: Diagnosis,
  origin: Origin,
  { undetailed, unmapped, ...facts }: OverviewFacts,
): Overview {
  const { takenAt, steps, errors, segments } = diagnosis;
  const hidden = errors.length - SHOWN_ERRORS;
  return {
    ...facts,
    ...headOf(diagnosis),
    cluster: origin.cluster,
    origin: originFacts(origin, facts.takenAt),
    losses: [...lossSentences(segments), ...pastLossRemarks(diagnosis)],
    lostRecords: segments
      .flatMap(({ segment, lost }) => {
        const records = lost.reduce((sum, { first, last }) => sum + last - first + 1n, 0n);
        return records > 0n ? { segment, records } : [];
      })
      .slice(0, COUNTED_LOSSES),
    segmentStates: needStates,
    copyStates,
    stepsTitle: stepsTitle(steps),
    steps: steps.map((step) => {
      const { text, commands, choices, after } = shownStep(step);
      return { text, commands, choices, after };
    }),
    remarks: [
      ...(takenAt === null ? [] : [ageSentence(takenAt)]),
      ...nodeRemarks(diagnosis),
      ...placeSentences(diagnosis, origin),
      ...errors.slice(0, SHOWN_ERRORS).map(({ message }) => `Not read: ${message}`),
      ...(hidden > 0 ? [`Not read: ${number(hidden)} more.`] : []),
      ...(undetailed > 0
        ? [
            `Details are left out of ${count(undetailed, 'segment')}: this file has those of the worst.`,
          ]
        : []),
      ...(unmapped > 0 ? [unmappedSentence(unmapped)] : []),
    ],
  };
}

export function unmappedSentence(copies: number): string {
  return (
    `The damage of ${count(copies, 'copy', 'copies')} is not mapped: only the worst ${number(MAPPED_COPIES)} are, and ` +
    'none on another host. malachi inspect --map shows it there.'
  );
}

/** Where the steps' commands are to be run: in a ticket nobody can tell what their paths are relative to. */
export function placeSentences({ steps, directory }: Diagnosis, origin: Origin): string[] {
  const isHere = steps.some(({ host, commands }) => host === null && commands.length > 0);
  return isHere ? [`Commands without a host are to be run in ${directory} on ${origin.host}.`] : [];
}

/** The one sentence that everybody reads. */
export function headOf({ segments, summary }: Diagnosis): Pick<Overview, 'headline' | 'tone'> {
  const all = count(summary.segments, 'segment');
  if (summary.isHealthy) return { headline: `Healthy: ${all}, nothing to do`, tone: 'good' };
  if (segments.length > 0) {
    const tone = summary.lostRecords > 0n ? 'lost' : 'bad';
    const verb = segments.length === 1 ? 'needs' : 'need';
    const lost = lossCount({ segments, summary }).replace(/^(.*)\.$/, '. $1');
    return { headline: `${number(segments.length)} of ${all} ${verb} attention${lost}`, tone };
  }
  return { headline: `Nothing found wrong in ${all}, but not all was checked`, tone: 'unknown' };
}
