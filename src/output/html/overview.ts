/* Selects what the static part of the HTML report shows. */
import { MAPPED_COPIES, type Report } from '../../operations/report/report.js';
import { unrecoverableIn } from '../../policy/segment/assess/diagnose-segment.js';
import { countOffsets } from '../../basics/offset-ranges.js';
import type { Losses, Note } from '../../report-viewer/data/diagnosis-model.js';
import type { Overview } from '../../report-viewer/data/model.js';
import { headlineText } from '../diagnosis/headline.js';
import { omittedLosses } from '../diagnosis/losses.js';
import { note } from '../notes.js';
import { count, number } from '../words.js';
import { originFacts } from './origin-text.js';
import type { ReportView } from './report-view.js';

/** The parts of the overview that do not come from the diagnosis. */
export type OverviewFacts = Pick<
  Overview,
  | 'takenAt'
  | 'toolVersion'
  | 'withRecords'
  | 'nodes'
  | 'segmentStates'
  | 'copyStates'
  | 'counts'
  | 'words'
>;

/** Maximum number of segments in the static table. */
const SHOWN_FINDINGS = 200;
/** Maximum number of segments with details, and of losses. Bounds the file size when an entire node is lost. */
export const MAX_DETAILS = 5000;

export function overviewOf(report: Report, view: ReportView, facts: OverviewFacts): Overview {
  const { diagnosis, origin } = report;
  const affected = [...Map.groupBy(view.copies, ({ segment }) => segment).values()];
  const findings = affected
    .slice(0, SHOWN_FINDINGS)
    .flat()
    .map(({ segment, node, records, state, action }) => ({
      segment,
      node,
      records,
      state,
      action,
    }));
  return {
    ...facts,
    headline: headlineText(view.headline),
    tone: view.headline.tone,
    cluster: origin.cluster,
    origin: originFacts(origin, facts.takenAt),
    losses: boundedLosses(view.losses),
    lostRecords: diagnosis.segments
      .map((one) => ({ segment: one.segment, records: countOffsets(unrecoverableIn(one)) }))
      .filter(({ records }) => records > 0n)
      .slice(0, MAX_DETAILS),
    remarks: [...view.remarks, ...limitNotes(report)],
    advice: view.advice,
    alternative: view.alternative,
    findings,
    affectedCopies: view.copies.length,
  };
}

function boundedLosses({ first, more }: Losses): Losses {
  const rest = more.length - MAX_DETAILS;
  return { first, more: rest > 0 ? [...more.slice(0, MAX_DETAILS), omittedLosses(rest)] : more };
}

function limitNotes({ diagnosis, unmapped }: Report): Note[] {
  const undetailed = diagnosis.segments.length - MAX_DETAILS;
  const sentences: string[] = [];
  if (undetailed > 0)
    sentences.push(
      `Details are omitted for ${count(undetailed, 'segment')}. Only the most severe cases are included.`,
    );
  if (unmapped > 0)
    sentences.push(
      `No corruption map is included for ${count(unmapped, 'copy', 'copies')}. Only local copies have one, and at most ` +
        `${number(MAPPED_COPIES)} of them. Run malachi inspect --map on the host that stores the copy.`,
    );
  return sentences.map(note);
}
