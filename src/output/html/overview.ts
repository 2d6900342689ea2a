import { diagnosedSealSentences } from '../../control-plane/lost-safeguards.js';
import type { Overview } from '../../report-viewer/data/model.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import type { Origin } from '../../operations/report/origin.js';
import { MAPPED_COPIES } from '../../operations/report/report.js';
import { unrecoverableIn } from '../../policy/assess/diagnose-segment.js';
import { countOffsets } from '../../policy/common/offset-ranges.js';
import { consumerSentences } from '../../policy/findings/consumer-groups.js';
import { uncheckedStateSentences } from '../diagnosis/start-text.js';
import { headlineOf, headlineText } from '../diagnosis/headline.js';
import {
  nodeRemarks,
  sweepWarnings,
  wrongSizeRemarks,
  readErrors,
  pastLossRemarks,
  ageSentence,
  lossSentences,
} from '../diagnosis/remarks.js';
import { nextTexts } from '../diagnosis/next-text.js';
import { shownStep, stepsTitle } from '../diagnosis/step-text.js';
import { count, number, firstOf } from '../words.js';
import { originFacts } from './origin-text.js';
import { copyStates, needStates } from './states.js';
import { expiredSentences } from '../expiry-text.js';

/** The parts of the overview that do not come from the diagnosis. */
export interface OverviewFacts extends Pick<
  Overview,
  'takenAt' | 'toolVersion' | 'withRecords' | 'nodes' | 'counts' | 'words' | 'findings'
> {
  /** Number of segments that need attention but whose details are omitted. */
  readonly undetailed: number;
  /** Number of corrupt copies without a corruption map. */
  readonly unmapped: number;
}

const SHOWN_ERRORS = 10;
/** Maximum number of segments that show a lost-record count, most severe first. */
const COUNTED_LOSSES = 5000;

export function overviewOf(
  diagnosis: Diagnosis,
  origin: Origin,
  { undetailed, unmapped, ...facts }: OverviewFacts,
): Overview {
  const { takenAt, steps, segments } = diagnosis;
  const headline = headlineOf(diagnosis);
  const problems = readErrors(diagnosis).map((message) => `Not read: ${message}`);
  return {
    ...facts,
    headline: headlineText(headline),
    tone: headline.tone,
    cluster: origin.cluster,
    origin: originFacts(origin, facts.takenAt),
    losses: [
      ...lossSentences(segments, diagnosis.steps),
      ...consumerSentences(diagnosis.consumerGroups),
      ...pastLossRemarks(diagnosis),
    ],
    lostRecords: segments
      .map((one) => ({ segment: one.segment, records: countOffsets(unrecoverableIn(one)) }))
      .filter(({ records }) => records > 0n)
      .slice(0, COUNTED_LOSSES),
    segmentStates: needStates,
    copyStates,
    next: nextTexts(diagnosis.next ?? []),
    stepsTitle: reportStepsTitle(diagnosis),
    steps: steps.map((step) => shownStep(step, steps)),
    remarks: [
      ...(takenAt === null ? [] : [ageSentence(takenAt)]),
      ...diagnosedSealSentences(diagnosis),
      ...wrongSizeRemarks(diagnosis),
      ...expiredSentences(diagnosis),
      ...sweepWarnings(diagnosis),
      ...nodeRemarks(diagnosis),
      ...uncheckedStateSentences(diagnosis),
      ...workingDirectoryNotes(diagnosis, origin),
      ...firstOf(problems, SHOWN_ERRORS, (rest) => `Not read: ${number(rest)} more.`),
      ...(undetailed > 0
        ? [
            `Details are omitted for ${count(undetailed, 'segment')}. Only the most severe cases are included.`,
          ]
        : []),
      ...(unmapped > 0 ? [unmappedSentence(unmapped)] : []),
    ],
  };
}

export function reportStepsTitle({ steps, next = [] }: Diagnosis): string {
  return stepsTitle(steps) + (next.length > 0 ? ', as an alternative to the next command' : '');
}

function unmappedSentence(copies: number): string {
  return (
    `No corruption map is included for ${count(copies, 'copy', 'copies')}. Maps cover only the ${number(MAPPED_COPIES)} most ` +
    'severely affected local copies. Run malachi inspect --map on the host that stores the copy.'
  );
}

/** States the working directory for the commands, since their paths may be relative. */
export function workingDirectoryNotes({ steps, directory }: Diagnosis, origin: Origin): string[] {
  const hasLocalCommands = steps.some(({ host, commands }) => host === null && commands.length > 0);
  return hasLocalCommands
    ? [`Unless a step specifies a host, run its commands in ${directory} on ${origin.host}.`]
    : [];
}
