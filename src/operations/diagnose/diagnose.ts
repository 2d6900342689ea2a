import { join, relative } from 'node:path';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { isThere } from '../../disk/durable.js';
import { RESTORING_MARKER, parseSegmentName } from '../../format/layout/names.js';
import type { GivenOption } from '../../policy/command-call.js';
import type { ComparedFacts, SegmentDiagnosis } from '../../policy/diagnosis/diagnose-segment.js';
import {
  compareGravity,
  diagnoseSegment,
  isHealthy,
} from '../../policy/diagnosis/diagnose-segment.js';
import type { BegunRestore } from '../../policy/diagnosis/finishing.js';
import { mendingApart } from '../../policy/diagnosis/mending-apart.js';
import { startOrderOf } from '../../policy/diagnosis/start-order.js';
import type { Step } from '../../policy/diagnosis/step.js';
import { planSteps } from '../../policy/diagnosis/steps.js';
import type { ApartSegment } from '../../policy/holdings/apart.js';
import { readRestoringNote } from '../changes/work-notes.js';
import type { ComparedSegment } from '../compare/compare.js';
import { compareStream } from '../compare/compare.js';
import type { ListOptions } from '../compare/compared-nodes.js';
import { outsideLogRoots } from '../copies/log-root.js';
import { readMetadata } from '../nodes/metadata.js';
import type { NodeRoot } from '../nodes/nodes.js';
import { stampOf } from '../quarantine/quarantine-name.js';
import type { JobRunner } from '../work/jobs.js';
import type { Problem } from '../work/problem.js';
import { toProblem } from '../work/problem.js';
import type { Progress } from '../work/progress.js';
import { readAnswer } from '../work/stream.js';
import { keptAlready } from './kept-already.js';
import { tryMending } from './try-mending.js';

export interface DiagnoseRequest extends Pick<ListOptions, 'onInventories'> {
  readonly nodes: readonly NodeRoot[];
  /** Paths of inventories of records, of nodes whose log roots are on other hosts. */
  readonly inventories?: readonly string[];
  /** Paths. */
  readonly metadata: readonly string[];
  readonly ignoreFormat: boolean;
  /** Names of the segments to diagnose; all if not given. */
  readonly segments?: readonly string[];
  /** How the commands of the steps name the nodes and the metadata; with `--node` and `--metadata` if not given. */
  readonly inputs?: readonly GivenOption[];
  /** Hears of each segment that was compared, in the order of their ids. */
  readonly onCompared?: (segment: ComparedSegment, healthy: boolean) => void;
}

export interface Diagnosis {
  /** The nodes whose copies were given. */
  readonly nodes: readonly string[];
  /** From where the steps' commands that name no host are to be run. */
  readonly directory: string;
  /** When the oldest inventory was taken, in milliseconds since the Unix epoch; `null` without one. */
  readonly takenAt: bigint | null;
  /** Those that something is to be done about, the worst first. */
  readonly segments: readonly SegmentDiagnosis[];
  /** What to do, in this order. */
  readonly steps: readonly Step[];
  readonly summary: DiagnosisSummary;
  readonly errors: readonly Problem[];
}

export interface DiagnosisSummary {
  readonly segments: number;
  readonly healthy: number;
  /** Records that are whole nowhere. */
  readonly lostRecords: bigint;
  /** Whether nothing needs attention. An empty check is not healthy, nor is one without metadata. */
  readonly isHealthy: boolean;
}

/**
 * Finds out what is wrong with the copies of a cluster, and what to do, in which order. Changes nothing.
 *
 * Compares the copies of every segment; of those that are not healthy, asks what repairing them would come to.
 *
 * @throws InvalidInputError for bad inputs.
 */
export async function diagnose(
  disk: Disk,
  request: DiagnoseRequest,
  runner: JobRunner,
  progress?: Progress,
): Promise<Diagnosis> {
  const { nodes, inventories = [], metadata, ignoreFormat, segments: wanted } = request;
  const snapshot = metadata.length > 0 ? readMetadata(disk, metadata) : null;
  const apart = inventories.length > 0 ? new Map<string, ApartSegment>() : null;
  const given = new Set(nodes.map(({ node }) => node));
  /** Nodes with a copy, and those that lack one. */
  const holding = new Set<string>();
  const lacking = new Set<string>();
  const unhealthy: ComparedFacts[] = [];
  const strays = new Map<string, ComparedFacts['strays']>();
  const options = {
    ignoreFormat,
    inventories,
    refusesMisnamed: true,
    onInventories: request.onInventories,
    progress,
    ...(wanted && { segments: wanted }),
    onApart: (segment: string, found: ApartSegment) => apart?.set(segment, found),
    onStray: (segment: string, found: ComparedFacts['strays']) => {
      strays.set(segment, found);
      for (const node of found.keys()) given.add(node);
    },
  };
  const compared = await readAnswer(
    compareStream(disk, nodes, snapshot, options, runner),
    (segment) => {
      const facts = factsOf(segment, snapshot, strays.get(segment.segment));
      strays.delete(segment.segment);
      const healthy = isHealthy(facts);
      request.onCompared?.(segment, healthy);
      for (const [node, { status }] of segment.copies) {
        given.add(node);
        if (status === 'missing') lacking.add(node);
        else holding.add(node);
      }
      if (!healthy) unhealthy.push(facts);
      else apart?.delete(segment.segment);
    },
  );
  // Only where all bytes are here can be tried what their records come to.
  const outside = outsideOf(disk, nodes);
  const trying = { nodes, metadata, ignoreFormat, outside, segments: unhealthy };
  const mended =
    apart || unhealthy.length === 0 ? null : await tryMending(disk, trying, runner, progress);
  const segments = unhealthy
    .map((facts) => {
      const known = apart?.get(facts.segment);
      const tried = mended?.segments.get(facts.segment) ?? null;
      const mending = known ? mendingApart(facts, known) : tried;
      return diagnoseSegment(facts, mending);
    })
    .sort(compareGravity);
  const errors = [...compared.errors, ...(mended?.errors ?? [])];
  const steps = planSteps(segments, {
    inputs: request.inputs ?? inputsOf(request),
    metadata,
    startOrder: startOrderOf([...given], segments),
    overLimit: mended?.overLimit ?? [],
    emptyNodes: [...lacking].filter((node) => !holding.has(node)),
    restoring: apart ? new Map() : restoringIn(disk, segments),
    strangers: compared.unknownNodes,
    isPart: wanted !== undefined,
    ofOtherTopics: ofOtherTopics(segments, snapshot),
    outside,
    keptAlready: apart ? new Set() : keptAlready(disk, outside, segments, errors),
    run: stampOf(new Date()),
    mendingOptions: mended?.options ?? new Map(),
    apart,
  });
  const total = compared.summary.segments;
  const summary = {
    segments: total,
    healthy: total - segments.length,
    lostRecords: segments.reduce((sum, { lost }) => sum + recordsIn(lost), 0n),
    isHealthy:
      snapshot !== null &&
      total > 0 &&
      segments.length + compared.skipped.length + errors.length === 0,
  };
  return {
    nodes: [...given],
    directory: disk.realPath('.'),
    takenAt: compared.takenAt,
    segments,
    steps,
    summary,
    errors: unique(errors),
  };
}

function ofOtherTopics(
  segments: readonly SegmentDiagnosis[],
  snapshot: Snapshot | null,
): Set<string> {
  const names = segments.map(({ segment }) => segment);
  if (!snapshot) return new Set();
  const topics = new Set(snapshot.segments.map(({ topic }) => topic));
  return new Set(
    names.filter((name) => {
      const id = parseSegmentName(name);
      return id !== null && !topics.has(id.topic);
    }),
  );
}

/** By the copy's directory, what is known of the restores that were cut short. */
function restoringIn(disk: Disk, segments: readonly SegmentDiagnosis[]): Map<string, BegunRestore> {
  const copies = segments.flatMap((segment) => segment.copies);
  return new Map(
    copies.flatMap(({ unfinished, directory }) => {
      const restore =
        unfinished === 'restore' && directory !== null ? begunRestore(disk, directory) : null;
      return directory === null || restore === null ? [] : [[directory, restore]];
    }),
  );
}

function begunRestore(disk: Disk, directory: string): BegunRestore | null {
  const note = join(directory, RESTORING_MARKER);
  try {
    const entry = readRestoringNote(disk, directory);
    if (entry === null) return null;
    return isThere(disk, entry) ? { kind: 'there', entry } : { kind: 'gone', entry, note };
  } catch (error) {
    return { kind: 'unreadable', reason: toProblem(note, error).message };
  }
}

/** The working directory, or the nearest one above it that lies in no log root. */
function outsideOf(disk: Disk, nodes: readonly NodeRoot[]): string {
  const roots = nodes.flatMap(({ root }) => (isThere(disk, root) ? root : []));
  const start = disk.realPath('.');
  return relative(start, outsideLogRoots(disk, start, roots)) || '.';
}

function factsOf(
  segment: ComparedSegment,
  snapshot: Snapshot | null,
  strays: ComparedFacts['strays'] = new Map(),
): ComparedFacts {
  const record = snapshot?.byName.get(segment.segment);
  return { ...segment, strays, primary: record?.primary ?? null };
}

function inputsOf({
  nodes,
  inventories = [],
  metadata,
  ignoreFormat,
}: DiagnoseRequest): GivenOption[] {
  return [
    ...nodes.map(({ node, root }) => ({ flag: '--node', value: `${node}=${root}` })),
    ...inventories.map((value) => ({ flag: '--inventory', value })),
    ...metadata.map((value) => ({ flag: '--metadata', value })),
    ...(ignoreFormat ? [{ flag: '--ignore-format' }] : []),
  ];
}

function recordsIn(lost: SegmentDiagnosis['lost']): bigint {
  return lost.reduce((sum, { first, last }) => sum + last - first + 1n, 0n);
}

function unique(problems: readonly Problem[]): Problem[] {
  return [...new Map(problems.map((problem) => [problem.message, problem])).values()];
}
