/* The fields of a diagnosis that programs get. JSON output and the library have the same ones. */
import { schemaOf } from '../../json/json-output.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import type { StartDecision } from '../../policy/nodes/start/decide-start.js';
import { stepDocument } from './step-document.js';

/** Whether each field is public. The public ones are in the order of the JSON output. */
const IS_PUBLIC = {
  nodes: true,
  running: true,
  assumedRunning: true,
  unobservedNodes: true,
  stoppedNodes: true,
  without: true,
  lagging: true,
  failingOver: true,
  newerThanMetadata: true,
  notKnown: true,
  activeWithoutFiles: true,
  tornTails: true,
  tornCopies: true,
  filled: true,
  kept: true,
  declaredLosses: true,
  excludedRecords: true,
  blockedSegments: true,
  leftovers: true,
  deletedTopics: true,
  presumedLeftovers: true,
  reusableLeftovers: true,
  unreadHolders: true,
  unlistedFolders: true,
  expiredSegments: true,
  possiblyExpired: true,
  hasOutdatedMetadata: true,
  uncertainSegments: true,
  uncheckedSegments: true,
  strayFiles: true,
  earlierBackups: true,
  rangeGaps: true,
  legalHolds: true,
  exceededSeals: true,
  undecidedSeals: true,
  wrongSealedSizes: true,
  withoutRaftState: true,
  interruptedPlan: true,

  directory: false,
  exportInputs: false,
  finalCheck: false,
  hasUnownedOffsets: false,
  hazards: false,
  inventoryRoots: false,
  operatorSteps: false,
  privileges: false,
  rejoin: false,
  situation: false,
  start: false,
  stepsWithPlan: false,
  sudoCheck: false,
  templates: false,
} as const satisfies Record<Exclude<keyof Diagnosis, OwnKey>, boolean>;

/** The public fields that have their own place or form in each output. */
type OwnKey = 'takenAt' | 'segments' | 'consumerGroups' | 'steps' | 'next' | 'summary' | 'errors';
type Key = keyof typeof IS_PUBLIC;
type PublicKey = { [K in Key]: (typeof IS_PUBLIC)[K] extends true ? K : never }[Key];

/** The findings about the cluster as a whole. */
export interface ClusterFields extends Pick<Diagnosis, PublicKey | 'consumerGroups'> {
  /** Whether and how the nodes may start. Absent if only some segments were selected. */
  readonly startOrder?: StartDecision['order']['kind'];
  /** The Raft state of each node. Present together with `startOrder`. */
  readonly raftNodes?: StartDecision['nodes'];
  /** The nodes that could not write to their volumes after a start. Absent if there are none. */
  readonly unwritableVolumes?: NonNullable<StartDecision['unwritable']>;
}

export function clusterFields(diagnosis: Diagnosis): ClusterFields {
  const { start, consumerGroups = [] } = diagnosis;
  const fields = (Object.keys(IS_PUBLIC) as Key[])
    .filter((key) => IS_PUBLIC[key] && diagnosis[key] !== undefined)
    .map((key) => [key, diagnosis[key]]);
  return {
    ...(Object.fromEntries(fields) as Pick<Diagnosis, PublicKey>),
    ...(start && { startOrder: start.order.kind, raftNodes: start.nodes }),
    consumerGroups,
    ...(start?.unwritable?.length && { unwritableVolumes: start.unwritable }),
  };
}

/** `explain SEGMENT` uses the same schema. */
export function diagnosisDocument(diagnosis: Diagnosis): object {
  const { takenAt, segments, summary, errors } = diagnosis;
  const schema = schemaOf('diagnose');
  return { schema, takenAt, segments, ...clusterDocument(diagnosis), summary, errors };
}

/** The cluster-wide JSON fields shared by `diagnose` and `report`. */
export function clusterDocument(diagnosis: Diagnosis): object {
  const { steps, next } = diagnosis;
  return { ...clusterFields(diagnosis), steps: steps.map(stepDocument), next };
}
