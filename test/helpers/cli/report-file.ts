import { gunzipSync } from 'node:zlib';
import type { ColumnBlock, Group } from '../../../src/report-viewer/data/columns.js';
import type {
  Overview,
  SegmentDetails,
  SegmentRow,
} from '../../../src/report-viewer/data/model.js';
import { readColumns } from '../../../src/report-viewer/data/read-columns.js';

export interface ReadReport {
  readonly overview: Overview;
  readonly rows: readonly SegmentRow[];
  readonly details: readonly SegmentDetails[];
  /** The HTML followed by its decompressed data blocks. */
  readonly text: string;
}

/** Decodes the data embedded in an HTML report, as the viewer does. */
export function readReport(html: string): ReadReport {
  const blocks = [...html.matchAll(/id="data-([a-z]+)(?:-\d+)?">([^<]*)</g)].map((match) => {
    const [, kind = '', base64 = ''] = match;
    return { kind, text: gunzipSync(Buffer.from(base64, 'base64')).toString() };
  });
  const of = (wanted: string): unknown[] =>
    blocks.filter(({ kind }) => kind === wanted).map(({ text }) => JSON.parse(text) as unknown);
  const groups: Group[] = [];
  const rows = (of('rows') as ColumnBlock[]).flatMap((block) => {
    groups.push(...block.groups);
    return readColumns(block, groups);
  });
  return {
    overview: of('overview')[0] as Overview,
    rows,
    details: (of('details') as SegmentDetails[][]).flat(),
    text: [html, ...blocks.map(({ text }) => text)].join('\n'),
  };
}
