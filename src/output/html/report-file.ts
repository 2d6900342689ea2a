/*
 * Writes the self-contained HTML report. The overview and the most severe findings are rendered as
 * static HTML. The full segment list is embedded as compressed data blocks, which the bundled
 * viewer (src/report-viewer) displays when JavaScript is enabled.
 */
import { itemAt } from '../../basics/lists.js';
import { parseSegmentName } from '../../format/layout/names.js';
import type { NodeOrigin, Origin } from '../../operations/report/origin.js';
import type { Report } from '../../operations/report/report.js';
import type { ReportedSegment } from '../../operations/report/reported-segment.js';
import type { State } from '../../report-viewer/data/diagnosis-model.js';
import type { CopyCell, ReportNode, SegmentRow } from '../../report-viewer/data/model.js';
import { ACTIONS } from '../diagnosis/actions.js';
import type { SegmentCopy } from '../diagnosis/copy-rows.js';
import { GOOD, SHOWN_COPY_STATES } from '../diagnosis/copy-states.js';
import { DataBlocks } from './data-blocks.js';
import { overviewOf, type OverviewFacts } from './overview.js';
import { pageFile } from './page-file.js';
import { PanelDetails } from './panel-details.js';
import { reportViewOf } from './report-view.js';
import { sealIn } from '../../policy/segment/model/compare-verdict.js';
import { holesOf, recordCount } from '../../control-plane/seal.js';

const SEGMENT_STATES: readonly State[] = Object.values(ACTIONS);

export type ReportFacts = Pick<OverviewFacts, 'takenAt' | 'toolVersion' | 'withRecords'>;

/** Yields the HTML report in chunks. */
export function* reportFile(report: Report, facts: ReportFacts): Generator<string> {
  const { origin, diagnosis, segments } = report;
  const view = reportViewOf(report);
  const nodes = reportNodes(segments(), origin, diagnosis.nodes);
  const names = nodes.map(({ name }) => name);
  const ranks = new Map(diagnosis.segments.map(({ segment }, rank) => [segment, rank]));
  const panels = new PanelDetails(diagnosis, view.steps);

  const counts = SEGMENT_STATES.map(() => 0);
  const usedStates = new Set<State>();
  const data = new DataBlocks();
  for (const segment of segments()) {
    const copies = view.rows.ofReported(segment);
    const row = { ...rowOf(segment, copies, names), rank: ranks.get(segment.segment) ?? null };
    data.add(row, panels.of(segment, copies));

    counts[row.state] = itemAt(counts, row.state) + 1;
    for (const { state, action } of copies) usedStates.add(state).add(action);
  }

  const overview = overviewOf(report, view, {
    ...facts,
    nodes,
    segmentStates: SEGMENT_STATES,
    copyStates: SHOWN_COPY_STATES,
    counts,
    words: [...SHOWN_COPY_STATES, ...SEGMENT_STATES].filter((state) => usedStates.has(state)),
  });
  yield* pageFile(overview, data.finish());
}

/** Lists the supplied nodes in order, followed by replica nodes that were not supplied. */
function reportNodes(
  segments: ReturnType<Report['segments']>,
  origin: Origin,
  givenNodes: readonly string[],
): ReportNode[] {
  const origins = new Map(origin.nodes.map((one) => [one.node, one]));
  const nodes = new Map(givenNodes.map((node) => [node, emptyNode(node, origins.get(node))]));
  for (const { copies } of segments) {
    for (const { node, state, bytes } of copies) {
      const entry = nodes.get(node) ?? emptyNode(node);
      nodes.set(node, entry);
      const isUnreadable = state === 'unknown' && givenNodes.includes(node);
      if (bytes !== null || isUnreadable) entry.copies++;
      if (state !== 'good') entry.unsound++;
    }
  }
  return [...nodes.values()];
}

function emptyNode(
  name: string,
  origin?: NodeOrigin,
): { -readonly [K in keyof ReportNode]: ReportNode[K] } {
  const source = origin ? { host: origin.host, root: origin.root, takenAt: origin.takenAt } : null;
  return { name, source, copies: 0, unsound: 0 };
}

/** @param nodes node names in column order. */
function rowOf(
  { segment, control, copies }: ReportedSegment,
  shown: readonly SegmentCopy[],
  nodes: readonly string[],
): Omit<SegmentRow, 'details' | 'rank'> {
  const cells: CopyCell[] = [];
  for (const { node, state, readable } of shown) {
    const bytes = copies.find((copy) => copy.node === node)?.bytes ?? null;
    // An absent copy is `good` if no node needs it, as for an expired segment. Its cell stays empty.
    if (bytes === null && state === GOOD) continue;

    cells.push({
      node: nodes.indexOf(node),
      state: SHOWN_COPY_STATES.indexOf(state),
      records: readable,
      bytes,
    });
  }

  const seal = sealIn(control);
  const holes = seal ? holesOf(seal).filter(({ first }) => first < seal.endOffset) : [];
  return {
    name: segment,
    topic: parseSegmentName(segment)?.topic ?? segment,
    state: Math.min(
      SEGMENT_STATES.indexOf(ACTIONS.nothing),
      ...shown.map(({ action }) => SEGMENT_STATES.indexOf(action)),
    ),
    control: control?.state ?? null,
    start: control?.startOffset ?? null,
    ...(holes.length > 0 && { holes }),
    length: seal && recordCount(seal),
    bytes: control?.byteSize ?? null,
    copies: cells,
  };
}
