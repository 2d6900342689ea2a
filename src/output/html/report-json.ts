import type { Report } from '../../operations/report/report.js';
import type { ReportedSegment } from '../../operations/report/reported-segment.js';
import { clusterDocument } from '../diagnosis/diagnosis-document.js';
import { JsonPage } from '../../json/json-output.js';
import type { ReportFacts } from './report-file.js';

/** Yields the report as JSON, in chunks. */
export function* reportJson(
  { origin, diagnosis, segments, unmapped }: Report,
  facts: ReportFacts,
): Generator<string> {
  const page = new JsonPage<object, object>('report', { ...facts, origin }, 'segments');
  for (const segment of segments()) yield page.item(segmentDocument(segment));
  const { summary, errors } = diagnosis;
  yield page.end({ ...clusterDocument(diagnosis), unmapped, summary, errors });
}

/** In JSON, `details` means that the segment needs attention, so a healthy segment uses another key. */
function segmentDocument(segment: ReportedSegment): object {
  if (segment.lost !== undefined || !segment.copies.some(({ details }) => details)) return segment;
  const copies = segment.copies.map(({ details, ...copy }) => ({
    ...copy,
    ...(details && { tailDetails: details }),
  }));
  return { ...segment, copies };
}
