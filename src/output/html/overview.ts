import type { Overview } from '../../report-viewer/data/model.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import type { Origin } from '../../operations/report/origin.js';
import { MAPPED_COPIES } from '../../operations/report/report.js';
import { countOffsets } from '../../policy/common/offset-ranges.js';
import { headlineOf, headlineText } from '../diagnosis/headline.js';
import { nodeRemarks, pastLossRemarks, ageSentence, lossSentences } from '../diagnosis/remarks.js';
import { shownStep, stepsTitle } from '../diagnosis/step-text.js';
import { count, number, firstOf } from '../words.js';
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
  const headline = headlineOf(diagnosis);
  const problems = errors.map(({ message }) => `Not read: ${message}`);
  return {
    ...facts,
    headline: headlineText(headline),
    tone: headline.tone,
    cluster: origin.cluster,
    origin: originFacts(origin, facts.takenAt),
    losses: [...lossSentences(segments), ...pastLossRemarks(diagnosis)],
    lostRecords: segments
      .filter(({ lost }) => lost.length > 0)
      .slice(0, COUNTED_LOSSES)
      .map(({ segment, lost }) => ({ segment, records: countOffsets(lost) })),
    segmentStates: needStates,
    copyStates,
    stepsTitle: stepsTitle(steps),
    steps: steps.map(shownStep),
    remarks: [
      ...(takenAt === null ? [] : [ageSentence(takenAt)]),
      ...nodeRemarks(diagnosis),
      ...placeSentences(diagnosis, origin),
      ...firstOf(problems, SHOWN_ERRORS, (rest) => `Not read: ${number(rest)} more.`),
      ...(undetailed > 0
        ? [
            `Details are left out of ${count(undetailed, 'segment')}: this file has those of the worst.`,
          ]
        : []),
      ...(unmapped > 0 ? [unmappedSentence(unmapped)] : []),
    ],
  };
}

function unmappedSentence(copies: number): string {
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
