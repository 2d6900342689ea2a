/*
 * Writes the self-contained HTML report. The overview and the most severe findings are rendered as
 * static HTML. The full segment list is embedded as compressed data blocks, which the bundled
 * viewer (src/report-viewer) displays when JavaScript is enabled.
 */
import { itemAt, addTo } from '../../basics/lists.js';
import type {
  ReportNode,
  SegmentRow,
  CopyDetails,
  SegmentDetails,
} from '../../report-viewer/data/model.js';
import type { NodeOrigin, Origin } from '../../operations/report/origin.js';
import { does, type Step } from '../../policy/runbook/step.js';
import type { Report } from '../../operations/report/report.js';
import { DataBlocks } from './data-blocks.js';
import { fileDetails } from './file-details.js';
import { overviewOf, type OverviewFacts } from './overview.js';
import { pageFile } from './page-file.js';
import { copyStates, needStates, copyStateIndex } from './states.js';
import { parseSegmentName } from '../../format/layout/names.js';
import type { ReportedCopy, ReportedSegment } from '../../operations/report/reported-segment.js';
import { NEEDS } from '../../policy/model/need.js';
import {
  describeConflict,
  writtenTimes,
  suspectSentence,
  possibleLossSentence,
} from '../../policy/findings/segments.js';
import { readableRangesOf } from '../../policy/model/copy-holding.js';
import { copyNeedText } from '../diagnosis/needs.js';
import { count, sentenceList } from '../words.js';
import { shownState } from '../../policy/assess/copy-state.js';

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
  const ranks = new Map(worst.map((name, rank) => [name, rank]));
  const worstRows = new Map<string, SegmentRow | null>(
    worst.slice(0, SHOWN_FINDINGS).map((name) => [name, null]),
  );
  const namesWithDetails = new Set(worst.slice(0, MAX_DETAILED_SEGMENTS));
  const uncertain = new Set(diagnosis.uncertainSegments);
  const suspects = new Map(
    diagnosis.steps
      .filter(does('decide', 'plan_prefer'))
      .flatMap((step) => (step.suspects ? [[step.segments.join(), step.suspects]] : [])),
  );
  const counts = needStates.map(() => 0);
  const usedStates = new Set<number>();
  const data = new DataBlocks();
  for (const segment of segments()) {
    const rank = ranks.get(segment.segment) ?? null;
    const row = { ...rowOf(segment, names, uncertain.has(segment.segment)), rank };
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

/** An absent copy is `good` if no node needs it, as for an expired segment. Its cell stays empty. */
function isShown({ state, bytes }: ReportedCopy): boolean {
  return bytes !== null || state !== 'good';
}

/** @param nodes node names in column order. */
function rowOf(
  { segment, control, need, copies }: ReportedSegment,
  nodes: readonly string[],
  isUncertain: boolean,
): Omit<SegmentRow, 'details' | 'rank'> {
  return {
    name: segment,
    topic: parseSegmentName(segment)?.topic ?? segment,
    state: NEEDS.indexOf(need),
    control: control?.state ?? null,
    start: control?.startOffset ?? null,
    length: control?.length ?? null,
    bytes: control?.byteSize ?? null,
    copies: copies.filter(isShown).map((copy) => {
      const { node, records, bytes } = copy;
      return {
        node: nodes.indexOf(node),
        state: copyStateIndex(shownState(copy), isUncertain || !control),
        records,
        bytes,
      };
    }),
  };
}

/**
 * Builds the contents of a segment's details panel. Returns `null` for a healthy segment.
 *
 * @param steps numbers of the recovery steps that affect the segment.
 * @param suspects the sources of the conflicting records, if each record has only one version.
 */
function detailsOf(
  { segment, copies, lost, unsure = [], conflictRecords = 0n, differs = [] }: ReportedSegment,
  steps: readonly number[],
  suspects?: readonly string[],
): SegmentDetails | null {
  if (lost === undefined) return null;
  const sentences = unsure.map((run) => possibleLossSentence(segment, run));
  if (suspects) sentences.push(suspectSentence(count(conflictRecords, 'record'), suspects));
  else sentences.push(...describeConflict(conflictRecords));
  return {
    name: segment,
    sentences,
    steps,
    differs,
    lost: lost.map((run) => {
      const times = writtenTimes(run);
      return {
        first: run.first,
        last: run.last,
        written: times.length > 0 ? sentenceList(times) : null,
      };
    }),
    copies: copies.flatMap((copy) => copyDetails(copy)),
  };
}

function copyDetails({ node, details, toRemove }: ReportedCopy): CopyDetails[] {
  if (!details) return [];
  const { need, from, directory, fenced, behindDamage, digest } = details;
  return [
    {
      node,
      path: directory,
      fenced,
      readable: readableRangesOf(details),
      behindDamage,
      need: copyNeedText({ need, toRemove }).advice(from),
      digest,
      files: fileDetails(details),
    },
  ];
}
