import type { Report } from '../../operations/report/report.js';
import type { ReportedSegment } from '../../operations/report/reported-segment.js';
import { clusterDocument } from '../diagnosis/diagnosis-page.js';
import { JsonPage } from '../json.js';
import type { ReportFacts } from './report-file.js';

/** The report's data as JSON, in pieces. */
export function* reportJson(
  { origin, diagnosis, segments, unmapped }: Report,
  facts: ReportFacts,
): Generator<string> {
  const page = new JsonPage<ReportedSegment, object>('report', { ...facts, origin }, 'segments');
  for (const segment of segments()) yield page.item(segment);
  const { summary, errors } = diagnosis;
  yield page.end({ ...clusterDocument(diagnosis), unmapped, summary, errors });
}
