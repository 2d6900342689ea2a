/* What counts toward the exit code of `diagnose`, and of the commands whose result has a diagnosis. */
import { findingIf, ifAny, ifPresent, worstError, type Weights } from '../../basics/weights.js';
import type { Diagnosis } from './diagnosis.js';

export const DIAGNOSIS_WEIGHTS: Weights<Diagnosis> = {
  summary: ({ isHealthy }) => findingIf(!isHealthy),
  steps: ifAny,
  interruptedPlan: ifPresent,
  errors: worstError,

  // These findings count through `steps`, because whether one needs action depends on the state of the nodes.
  // Example: fenced followers need a repair in a stopped cluster, but a serving one finishes the failover itself.
  segments: 'informs',
  uncheckedSegments: 'informs',
  uncertainSegments: 'informs',
  hasUnownedOffsets: 'informs',
  rangeGaps: 'informs',
  hasOutdatedMetadata: 'informs',
  wrongSealedSizes: 'informs',
  exceededSeals: 'informs',
  undecidedSeals: 'informs',
  possiblyExpired: 'informs',
  blockedSegments: 'informs',
  failingOver: 'informs',
  notKnown: 'informs',
  activeWithoutFiles: 'informs',
  consumerGroups: 'informs',
  hazards: 'informs',
  unlistedFolders: 'informs',
  strayFiles: 'informs',
  reusableLeftovers: 'informs',
  unreadHolders: 'informs',
  start: 'informs',
  withoutRaftState: 'informs',
  stoppedNodes: 'informs',
  rejoin: 'informs',

  // Normal work of the server, or a loss that has been declared or accepted.
  lagging: 'informs',
  newerThanMetadata: 'informs',
  tornTails: 'informs',
  tornCopies: 'informs',
  leftovers: 'informs',
  presumedLeftovers: 'informs',
  expiredSegments: 'informs',
  deletedTopics: 'informs',
  declaredLosses: 'informs',
  excludedRecords: 'informs',
  filled: 'informs',

  // The advice, and the facts that it needs.
  next: 'informs',
  stepsWithPlan: 'informs',
  operatorSteps: 'informs',
  templates: 'informs',
  finalCheck: 'informs',
  sudoCheck: 'informs',
  exportInputs: 'informs',
  kept: 'informs',
  earlierBackups: 'informs',
  legalHolds: 'informs',

  // What was examined.
  nodes: 'informs',
  directory: 'informs',
  takenAt: 'informs',
  inventoryRoots: 'informs',
  running: 'informs',
  assumedRunning: 'informs',
  unobservedNodes: 'informs',
  privileges: 'informs',
  without: 'informs',
  situation: 'informs',
};
