/* Chooses the rules by which the examined segments are diagnosed: those for a stopped cluster, or for a serving one. */
import { NO_START } from '../../engine/copies/boot-markers.js';
import { INTERRUPTED_PLAN } from '../../engine/copies/plan-traces.js';
import {
  compareSeverity,
  diagnoseExpired,
  diagnoseSegment,
  type SegmentDiagnosis,
} from '../../policy/segment/assess/diagnose-segment.js';
import type { SegmentReading } from '../../policy/segment/assess/running-copies.js';
import { decideRejoin, type Rejoin } from '../../policy/nodes/rejoin/decide-rejoin.js';
import { NO_FINDINGS } from '../../policy/nodes/rejoin/judge-segment.js';
import { diagnoseLiveSegment } from '../../policy/nodes/rejoin/live-diagnosis.js';
import type { SoleFault } from '../../policy/nodes/rejoin/sole-fault.js';
import {
  hasOnlyWrongSize,
  judgedByLength,
  replicasWithOtherSize,
} from '../../policy/nodes/rejoin/wrong-size.js';
import { withBackfills } from '../../policy/advice/steps/backfills.js';
import type { StartHazard } from '../../policy/nodes/start/start-hazards.js';
import { strandedNodes } from '../../policy/nodes/start/decide-start.js';
import type { Examination } from './examine.js';
import { readingsOf } from './survey-updates.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import { hasLogFile } from '../../policy/segment/assess/copy-state.js';
import type { SwappedVolume } from '../../policy/advice/steps/placement.js';
import { hasLiveSegment } from '../../policy/advice/steps/outdated-metadata.js';
import { neededStrayFiles } from '../../policy/segment/model/stray-file.js';

export interface SegmentFindings {
  /** Most severe first. */
  readonly segments: readonly SegmentDiagnosis[];
  readonly leftovers: readonly string[];
  /** The leftovers whose names can be listed again, and that no step removes. */
  readonly reusableLeftovers: readonly string[];
  /** The segments whose replicas count as sound, although their size differs from the seal's. */
  readonly wrongSizes: readonly string[];
  /** `null` unless some nodes are stopped while their peers serve. */
  readonly rejoin: Rejoin | null;
}

export function segmentFindings(
  request: DiagnoseRequest,
  examination: Examination,
  hazards: readonly StartHazard[],
): SegmentFindings {
  const { cluster, unhealthy, catchingUp, soleFaults, review, snapshot } = examination;
  const rejoin = rejoinOf(examination, hazards);
  const { expired, reusable } = splitDangerous(examination);
  const readings = readingsOf({ ...cluster, unhealthy });
  const hasWrongSize = (reading: SegmentReading): boolean => {
    const { segment } = reading.facts;
    if (!snapshot) return false;
    const isServed = rejoin !== null || catchingUp.has(segment) || soleFaults.has(segment);
    return isServed
      ? replicasWithOtherSize(reading, snapshot).length > 0
      : hasOnlyWrongSize(reading, snapshot);
  };
  const wrongSizes = readings.filter(hasWrongSize).map(({ facts }) => facts.segment);

  if (rejoin) {
    const leftovers = new Set([...review.leftovers, ...rejoin.leftovers]);
    for (const { segment } of rejoin.segments) leftovers.delete(segment);
    return {
      segments: rejoin.segments.toSorted(compareSeverity),
      leftovers: [...leftovers],
      reusableLeftovers: reusable.filter((segment) => leftovers.has(segment)),
      wrongSizes,
      rejoin,
    };
  }

  const segments = readings.flatMap((reading) => {
    const { segment } = reading.facts;
    if (catchingUp.has(segment)) return diagnoseRunningSegment(reading, examination) ?? [];
    // An offline repair would wait for other metadata, and so hide the faulty copy.
    if (wrongSizes.includes(segment)) {
      return diagnoseRunningSegment(reading, examination, soleFaults.get(segment)) ?? [];
    }
    const diagnosis = diagnoseSegment(reading.facts, reading.preview);
    return request.backfill ? withBackfills(diagnosis) : diagnosis;
  });
  return {
    segments: [...segments, ...expired].sort(compareSeverity),
    leftovers: [...review.leftovers],
    reusableLeftovers: reusable,
    wrongSizes,
    rejoin,
  };
}

/** Describes the segments as they will be once the faulty node is stopped. The lag of its peers needs no repair. */
export function withSoleFaults(
  segments: readonly SegmentDiagnosis[],
  node: string,
  examination: Examination,
): SegmentDiagnosis[] {
  const { cluster, soleFaults } = examination;
  const readings = new Map(readingsOf(cluster).map((one) => [one.facts.segment, one]));
  return segments.map((diagnosis) => {
    const reading = readings.get(diagnosis.segment);
    const fault = soleFaults.get(diagnosis.segment);
    if (!reading || fault?.node !== node) return diagnosis;
    return diagnoseRunningSegment(reading, examination, fault) ?? diagnosis;
  });
}

/** For a segment whose nodes all run, and that has at most one faulty copy. */
function diagnoseRunningSegment(
  asRead: SegmentReading,
  { cluster, snapshot }: Examination,
  fault?: SoleFault,
): SegmentDiagnosis | null {
  const reading = snapshot ? judgedByLength(asRead, snapshot) : asRead;
  const { segment } = reading.facts;
  if (!fault) return diagnoseLiveSegment(reading, NO_FINDINGS, cluster.running);

  const judgement = { ...NO_FINDINGS, obstacles: [{ ...fault, segment }] };
  return diagnoseLiveSegment(reading, judgement, [fault.node]);
}

/** Divides the dangerous leftovers into those to remove, and those that only get a warning. */
function splitDangerous({ cluster, dangerous, boot }: Examination) {
  const expired: SegmentDiagnosis[] = [];
  const reusable: string[] = [];
  // A Raft state that lacks other segments may also lack a new one of this name.
  const isCurrent = !hasLiveSegment(boot.unlisted);
  const unhealthy = cluster.unhealthy.filter(({ segment }) => dangerous.has(segment));
  for (const { facts, preview } of readingsOf({ ...cluster, unhealthy })) {
    // A fence without records would still refuse the writes to a new segment.
    const holders = [...facts.copies, ...facts.strays]
      .filter(([, copy]) => hasLogFile(copy) || copy.fenced)
      .map(([node]) => node);
    const isProven = isCurrent && dangerous.get(facts.segment) === 'expired';
    const removable = holders.filter((node) => isProven && !cluster.running.includes(node));
    if (removable.length > 0) expired.push(diagnoseExpired(facts, preview, removable));
    if (removable.length < holders.length) reusable.push(facts.segment);
  }
  return { expired, reusable };
}

export function swappedVolumesIn({ cluster, volumes }: Examination): SwappedVolume[] {
  const withState = volumes.filter(({ raft }) => raft === 'present').map(({ node }) => node);
  return cluster.placement.volumes.swapped([...withState, ...cluster.running]);
}

function rejoinOf(examination: Examination, hazards: readonly StartHazard[]): Rejoin | null {
  const { live, start, cluster, review, fixes } = examination;
  if (!live || !start || start.order.kind === 'forbidden') return null;
  const swapped = swappedVolumesIn(examination);
  const misplaced = cluster.placement.shards.misplaced();
  const isStopped = ({ node }: { readonly node: string }): boolean => live.stopped.includes(node);
  const volumeFaults = [
    ...[...fixes, ...hazards, ...swapped, ...misplaced].filter(isStopped),
    ...badMarkersIn(cluster),
    ...cluster.comparison.skipped,
  ];
  return decideRejoin({
    ...live,
    ...review,
    readings: readingsOf(cluster),
    hasVolumeFault: volumeFaults.length > 0,
    strayFiles: neededStrayFiles(cluster.comparison),
    stranded: strandedNodes(start),
    unwritable: start.unwritable ?? [],
  });
}

/** A message for each marker file that prevents a node from starting. */
export function badMarkersIn({ comparison }: Survey): string[] {
  return comparison.errors.flatMap(({ code, message }) =>
    code === NO_START || code === INTERRUPTED_PLAN ? message : [],
  );
}
