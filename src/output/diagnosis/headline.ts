import type { Tone } from '../../report-viewer/data/model.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import { count, number } from '../../basics/counting.js';
import { scopeOfLoss } from '../../policy/findings/segments/lost.js';

/** What everybody reads of a diagnosis, on a terminal and in a report. Its sentences have no full stops. */
export interface Headline {
  readonly tone: Tone;
  readonly verdict: string;
  /** How many records cannot be had, as far as the given copies tell. */
  readonly loss?: string;
}

export function headlineOf(diagnosis: Diagnosis): Headline {
  const { summary, segments } = diagnosis;
  const total = count(summary.segments, 'segment');
  if (segments.length === 0) return withoutNeeds(diagnosis, total);
  const verdict = `${number(segments.length)} of ${total} ${segments.length === 1 ? 'needs' : 'need'} attention`;
  if (summary.lostRecords === 0n) return { tone: 'bad', verdict };
  const scope = segments
    .filter(({ lost }) => lost.length > 0)
    .map(scopeOfLoss)
    .find(Boolean);
  const loss = `${count(summary.lostRecords, 'record is', 'records are')} whole in no copy`;
  return { tone: 'lost', verdict, loss: scope ? `${loss} ${scope}` : loss };
}

export function headlineText({ verdict, loss }: Headline): string {
  return loss === undefined ? verdict : `${verdict}. ${loss}`;
}

/** That no copy needs anything does not make a cluster healthy. */
function withoutNeeds(
  { summary, steps, kept, errors, notKnown, activeWithoutFiles }: Diagnosis,
  total: string,
): Headline {
  const doubt = (verdict: string): Headline => ({ tone: 'unknown', verdict });
  if (kept.length > 0)
    return doubt(`The copies of ${total} agree, but kept ones have other records`);
  if (steps.some(({ layout }) => layout))
    return { tone: 'bad', verdict: `No damage in ${total}, but a log directory needs attention` };
  if (notKnown?.some(({ what }) => what !== 'keeps_up'))
    return doubt(`No damage in ${total}; whether all copies agree is not known`);
  if (summary.isHealthy && activeWithoutFiles)
    return doubt(
      `No damage in ${total}, but ${count(activeWithoutFiles.length, 'active segment has', 'active segments have')} no files`,
    );
  if (summary.isHealthy && notKnown)
    return doubt(`No damage in ${total}; the copies agree, but replication lag is not known`);
  if (summary.isHealthy) return { tone: 'good', verdict: `Healthy: ${total}, nothing to do` };
  if (summary.segments === 0)
    return { tone: 'bad', verdict: 'No copy was found, so nothing can be said' };
  if (steps.some(({ kind }) => kind === 'volume'))
    return { tone: 'bad', verdict: 'A log root is empty: whether it had records is not known' };
  if (errors.length === 0 && steps.length > 0)
    return doubt(`No damage in ${total}; whether all records are there is not known`);
  return doubt(`Nothing is wrong in ${total}${besides(errors)}`);
}

function besides(errors: Diagnosis['errors']): string {
  if (errors.some(({ exitCode }) => exitCode > 1)) return ', but not everything could be read';
  return errors.length > 0 ? ', but there is something beside them' : '';
}
