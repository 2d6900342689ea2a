import type { Report } from '../../operations/report/report.js';
import type { ReportedSegment } from '../../operations/report/reported-segment.js';
import { clusterDocument } from '../diagnosis/diagnosis-document.js';
import { JsonPage } from '../../basics/json-output.js';
import type { ReportFacts } from './report-file.js';

/** Yields the report as JSON, in chunks. */
export function* reportJson(
  { origin, diagnosis, segments, unmapped }: Report,
  facts: ReportFacts,
): Generator<string> {
  const page = new JsonPage<ReportedSegment, object>('report', { ...facts, origin }, 'segments');
  for (const segment of segments()) yield page.item(segment);
  const { summary, errors } = diagnosis;
  yield page.end({ ...clusterDocument(diagnosis), unmapped, summary, errors });
}
