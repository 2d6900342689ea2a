/* Finds the work that cannot be done while a node runs. */
import type { CopyDiagnosis, SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { deferredSegments } from './outdated-metadata.js';
import type { Need } from '../../segment/model/need.js';
import { isSealDoubted, unwritableNodes } from '../../nodes/rejoin/decide-rejoin.js';
import type { RunningFaults } from '../../nodes/rejoin/situation.js';
import type { SoleFault } from '../../nodes/rejoin/sole-fault.js';
import { nodesIn, strandedNodes, type StartDecision } from '../../nodes/start/decide-start.js';
import { foreignCopiesToMove } from './foreign-copy-steps.js';
import type { StepInputs } from './step-inputs.js';
import { copiesWhere, replicasOf } from './target-copies.js';

const CHANGES: ReadonlySet<Need> = new Set(['finish', 'keep', 'decide', 'repair', 'settle']);

/** @param soleFaults by segment. */
export function runningFaults(
  diagnoses: readonly SegmentDiagnosis[],
  soleFaults: ReadonlyMap<string, SoleFault>,
  inputs: StepInputs,
): Omit<RunningFaults, 'soleHolders' | 'hasStaleMetadata'> {
  const { running, misplaced, staleness, start } = inputs;
  const isRunning = ({ node }: { readonly node: string }): boolean => running.includes(node);
  const deferred = deferredSegments(diagnoses, inputs);
  const changes = diagnoses
    .filter((one) => !deferred.has(one))
    .map((one) => ({ one, copies: affectedCopies(one, inputs) }));
  const faulty = changes.flatMap(({ one, copies }) => (copies.some(isRunning) ? one : []));
  // Only a rebuild, for which every node is stopped, brings these nodes back.
  const stranded = strandedNodes(start);
  const nodesOf = (diagnosis: SegmentDiagnosis): string | string[] | null => {
    const { segment, control, copies, uncountedLoss, truncated } = diagnosis;
    const fault = soleFaults.get(segment);
    if (stranded.length > 0) return null;
    // A corrupt tail may have records that no peer has, and that only a plan can reconstruct.
    if (uncountedLoss || truncated) return null;
    if (!fault) return soleBadIndex(copies) ?? faultsBesideHungNode(diagnosis, inputs);
    return isSealDoubted(fault, control, staleness.get(segment)) ? null : fault.node;
  };
  // The peers of a sole fault can lag, which the needs do not show yet.
  const isOverrun = (one: SegmentDiagnosis): boolean =>
    soleFaults.get(one.segment)?.cause === 'overrun' || hasOnlyOverruns([one], start);
  return {
    segments: [...faulty.flatMap(nodesOf), ...misplaced.filter(isRunning).map(() => null)],
    // A node that could not start again must keep running.
    raft: stranded.length > 0 || start.order.kind === 'forbidden' ? [] : nodesIn(start, 'damaged'),
    unwritable: unwritableNodes(start, running),
    trimmers: faulty.every(isOverrun) ? replicasOf(faulty).map(({ copy }) => copy.node) : [],
    needsRepair: changes.some(({ copies }) => copies.length > 0),
  };
}

export function isFault({ need }: CopyDiagnosis): boolean {
  return need !== 'nothing' && need !== 'backfill';
}

/** Whether the server's own trimming would remove every fault. */
export function hasOnlyOverruns(
  segments: readonly SegmentDiagnosis[],
  start: StartDecision,
): boolean {
  // The server fails a copy whose overrun has rot, and skips one that is marked as settled.
  const isTrimmed = ({ need, status, keepsRot }: CopyDiagnosis): boolean =>
    need === 'settle' && status !== 'rot' && !keepsRot;
  return (
    nodesIn(start, 'damaged').length === 0 &&
    copiesWhere(segments, isFault).every(({ copy }) => isTrimmed(copy))
  );
}

/**
 * The nodes with faulty copies of a segment, if one of them is behind, and can return before the others stop.
 * Example: the hung n1 has an overrun, n2 has rot in the same segment, and n3 is intact.
 */
function faultsBesideHungNode(
  diagnosis: SegmentDiagnosis,
  { situation, staleness, snapshot }: StepInputs,
): string[] | null {
  const { segment, copies } = diagnosis;
  const entry = snapshot?.byName.get(segment);
  // A sealed copy with a blank tail or an overrun has every record too.
  const isSource = ({ node, need }: CopyDiagnosis): boolean =>
    entry?.state === 'sealed'
      ? (need === 'nothing' || need === 'settle') && !situation.behind.includes(node)
      : need === 'nothing' && node === entry?.primary;
  const faults = copies.filter(isFault);
  const canReturn =
    !staleness.has(segment) &&
    replicasOf([diagnosis]).some(({ copy }) => isSource(copy)) &&
    faults.every(({ need }) => need === 'settle' || need === 'repair') &&
    faults.some(({ node }) => situation.behind.includes(node));
  return canReturn && faults.length > 1 ? faults.map(({ node }) => node) : null;
}

/** An index is rebuilt from the copy's own records, so it needs no peer. */
function soleBadIndex(copies: SegmentDiagnosis['copies']): string | null {
  const [copy, ...others] = copies.filter(({ need }) => CHANGES.has(need));
  return copy?.state === 'bad_index' && copy.need === 'repair' && others.length === 0
    ? copy.node
    : null;
}

/** The copies to be changed. In an active segment, a change concerns every replica. */
function affectedCopies(diagnosis: SegmentDiagnosis, inputs: StepInputs) {
  const { control, copies } = diagnosis;
  const targets = copies.filter(({ need, swept }) => !swept && CHANGES.has(need));
  return [
    ...(control?.state === 'active' && targets.length > 0 ? copies : targets),
    ...foreignCopiesToMove([diagnosis], inputs).map(({ copy }) => copy),
  ];
}
