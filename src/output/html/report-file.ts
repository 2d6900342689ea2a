/*
 * Writes the self-contained HTML report. The overview and the most severe findings are rendered as
 * static HTML. The full segment list is embedded as compressed data blocks, which the bundled
 * viewer (src/report-viewer) displays when JavaScript is enabled.
 */
import { itemAt, addTo } from '../../basics/lists.js';
import type { ReportNode, SegmentRow } from '../../report-viewer/data/model.js';
import type { NodeOrigin, Origin } from '../../operations/report/origin.js';
import type { Step } from '../../policy/runbook/step.js';
import type { Report } from '../../operations/report/report.js';
import { DataBlocks } from './data-blocks.js';
import { overviewOf, type OverviewFacts } from './overview.js';
import { pageFile } from './page-file.js';
import { detailsOf, rowOf } from './page-rows.js';
import { copyStates, needStates } from './states.js';

/** Maximum number of segments listed in the static HTML. */
const SHOWN_FINDINGS = 200;
/** Maximum number of segments with details. Bounds the file size when an entire node is lost. */
const MAX_DETAILED_SEGMENTS = 5000;

export type ReportFacts = Pick<OverviewFacts, 'takenAt' | 'toolVersion' | 'withRecords'>;

/** Yields the HTML report in chunks. */
export function* reportFile(
  { origin, diagnosis, segments, unmapped }: Report,
  facts: ReportFacts,
): Generator<string> {
  const nodes = reportNodes(segments(), origin, diagnosis.nodes);
  const steps = stepsBySegment(diagnosis.steps);
  const names = nodes.map(({ name }) => name);
  const worst = diagnosis.segments.map(({ segment }) => segment);
  const worstRows = new Map<string, SegmentRow | null>(
    worst.slice(0, SHOWN_FINDINGS).map((name) => [name, null]),
  );
  const namesWithDetails = new Set(worst.slice(0, MAX_DETAILED_SEGMENTS));
  const uncertain = new Set(diagnosis.uncertainSegments);
  const suspects = new Map(
    diagnosis.steps.flatMap((step) =>
      step.suspects ? [[step.segments.join(), step.suspects]] : [],
    ),
  );
  const counts = needStates.map(() => 0);
  const usedStates = new Set<number>();
  const data = new DataBlocks();
  for (const segment of segments()) {
    const row = rowOf(segment, names, uncertain.has(segment.segment));
    counts[row.state] = itemAt(counts, row.state) + 1;
    for (const { state } of row.copies) usedStates.add(state);
    data.add(
      row,
      namesWithDetails.has(row.name)
        ? detailsOf(segment, steps.get(row.name) ?? [], suspects.get(row.name))
        : null,
    );
    if (worstRows.has(row.name)) worstRows.set(row.name, { ...row, details: null });
  }
  const findings = [...worstRows.values()].filter((row) => row !== null);
  const words = [
    ...needStates.filter((_, at) => itemAt(counts, at) > 0),
    ...copyStates.filter((_, at) => usedStates.has(at)),
  ];
  const segmentsWithoutDetails = Math.max(0, worst.length - MAX_DETAILED_SEGMENTS);
  const shownFacts = {
    ...facts,
    nodes,
    counts,
    words,
    findings,
    undetailed: segmentsWithoutDetails,
    unmapped,
  };
  yield* pageFile(overviewOf(diagnosis, origin, shownFacts), data.finish());
}

/** Maps each segment to the numbers of the steps that affect it. */
function stepsBySegment(steps: readonly Step[]): Map<string, number[]> {
  const numbers = new Map<string, number[]>();
  for (const { number, segments } of steps) {
    for (const name of segments) addTo(numbers, name, number);
  }
  return numbers;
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
    for (const { node, state } of copies) {
      const entry = nodes.get(node) ?? emptyNode(node);
      nodes.set(node, entry);
      entry.copies++;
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
