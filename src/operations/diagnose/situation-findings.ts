/* Applies the decision of policy/nodes/rejoin/situation.ts to the findings of a diagnosis. */
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import {
  stoppedNodesOf,
  type Rejoin,
  type StoppedNode,
} from '../../policy/nodes/rejoin/decide-rejoin.js';
import { isSuperseded } from '../../policy/nodes/rejoin/metadata-changes.js';
import {
  hiddenByPrivileges,
  situationOf,
  type Situation,
} from '../../policy/nodes/rejoin/situation.js';
import { runningFaults } from '../../policy/advice/steps/running-faults.js';
import type { StepInputs } from '../../policy/advice/steps/step-inputs.js';
import type { Examination } from './examine.js';

export interface SituationFindings {
  /** Whether each stopped node can start. Present only while the other nodes are seen to serve. */
  readonly stoppedNodes?: readonly StoppedNode[];
  /** The findings behind `stoppedNodes`. */
  readonly rejoin?: Rejoin;
  /** Absent if no copy was checked, or another command holds a lock. */
  readonly situation?: Situation;
  /** The nodes whose open files are not visible, so that they may be running. Absent if there are none. */
  readonly unobservedNodes?: readonly string[];
  /** What would show whether those nodes run: `--sudo`, or running malachi as root in another way. */
  readonly privileges?: 'sudo' | 'root';
}

/** Completes the situation with the faults that the copies have shown. */
export function withFaults(
  inputs: StepInputs,
  segments: readonly SegmentDiagnosis[],
  examination: Examination,
): StepInputs {
  if (inputs.running.length === 0) return inputs;
  const situation = situationOf(examination.situationFacts, {
    ...runningFaults(segments, examination.soleFaults, inputs),
    soleHolders: examination.soleHolders,
    hasStaleMetadata: isSuperseded(examination),
  });
  const hasQuestion = segments.length + situation.stopped.length > 0;
  const unread = situation.kind === 'unread' && hasQuestion ? situation.nodes : [];
  return { ...inputs, situation, absent: [...new Set([...inputs.absent, ...unread])] };
}

export function situationFields(
  rejoin: Rejoin | null,
  { situation, needsSudo, isPartial }: StepInputs,
  { situationFacts }: Examination,
): SituationFindings {
  if (rejoin) return { situation, rejoin, stoppedNodes: stoppedNodesOf(rejoin) };
  if (isPartial) return { situation };
  const needsRoot = hiddenByPrivileges(situationFacts).length > 0;
  return {
    situation,
    ...(situation.unobserved.length > 0 && { unobservedNodes: situation.unobserved }),
    ...(needsRoot && { privileges: needsSudo ? 'sudo' : 'root' }),
  };
}
