/* The result of `diagnose`. `output/diagnosis/diagnosis-document.ts` says which of its fields are public. */
import type { NextCommand } from '../../basics/next-command.js';
import type { SealFindings } from '../../control-plane/lost-safeguards.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import type { CommandCall, GivenOption } from '../../policy/commands/command-call.js';
import type { SegmentNotKnown } from '../../policy/segment/findings/segment-facts.js';
import type { RangeGap } from '../../policy/metadata/range-gaps.js';
import type { UnlistedFolder } from '../../policy/metadata/unlisted-folders.js';
import type { ConsumerGap } from '../../policy/segment/model/consumer-gap.js';
import type { LocatedStrayFile } from '../../policy/segment/model/stray-file.js';
import type { Templates } from '../../policy/advice/next/templates.js';
import type { BackupRecords } from '../../policy/advice/steps/backups.js';
import type { Step } from '../../policy/advice/steps/step.js';
import type { StartDecision } from '../../policy/nodes/start/decide-start.js';
import type { FilelessSegment } from './observations.js';
import type { Survey } from './survey.js';
import type { StartHazard } from '../../policy/nodes/start/start-hazards.js';
import type { ExpiryFindings } from '../../policy/metadata/expiry.js';
import type { SituationFindings } from './situation-findings.js';
import type { DeletedTopicFindings } from '../../policy/metadata/deleted-topics.js';
import type { LostOffsetFindings } from './lost-offset-findings.js';

export interface Diagnosis
  extends
    ClusterNotices,
    DeletedTopicFindings,
    ExpiryFindings,
    LostOffsetFindings,
    SealFindings,
    SituationFindings {
  /** The nodes whose copies were given. */
  readonly nodes: readonly string[];
  /** Working directory for the steps that do not name a host. */
  readonly directory: string;
  /** Time of the oldest inventory in epoch milliseconds; `null` without inventories. */
  readonly takenAt: bigint | null;
  /** Segments that need attention, most severe first. */
  readonly segments: readonly SegmentDiagnosis[];
  /** The nodes that are known or assumed to run. `without` lists the nodes excluded with `--without`. */
  readonly running: readonly string[];
  readonly without: readonly string[];
  /** With `next`, if `privileges` is `sudo`: the same diagnosis with that option. */
  readonly sudoCheck?: CommandCall;
  /** The nodes in `running` for which there is no evidence; absent if there are none. */
  readonly assumedRunning?: readonly string[];
  /** Segments that changed state after the metadata was read. They count as healthy. */
  readonly newerThanMetadata?: readonly string[];
  /** Active segments with normal replication lag between running nodes. They count as healthy. */
  readonly lagging: readonly string[];
  /** Active segments whose running followers are fenced. Absent if there are none. */
  readonly failingOver?: readonly string[];
  /** Checks on lagging segments that the inventories could not decide; absent if there are none. */
  readonly notKnown?: readonly SegmentNotKnown[];
  /** Active segments with no log file on any replica; absent if there are none. */
  readonly activeWithoutFiles?: readonly FilelessSegment[];
  /** Segments that count as healthy, but end in a torn write that the next start truncates; absent if there are none. */
  readonly tornTails?: readonly string[];
  /** With `tornTails`: the copies that end in those writes. */
  readonly tornCopies?: Survey['tornCopies'];
  /** Offsets whose lost records were replaced with empty placeholders. */
  readonly filled: Survey['filled'];
  readonly kept: readonly BackupRecords[];
  /** Expired or purged segments that are still on disk. They count as healthy, unless `segments` lists them too. */
  readonly leftovers?: readonly string[];
  /** The leftovers whose deletion the Raft state does not record. */
  readonly presumedLeftovers?: readonly string[];
  /** The leftovers whose names can be listed again, and that no step removes. */
  readonly reusableLeftovers?: readonly string[];
  /** Folders with segment names, which the nodes delete with their contents; absent if there are none. */
  readonly unlistedFolders?: readonly UnlistedFolder[];
  /** Why a node would lose data or fail on its volume, whatever its copies contain; absent if there is no reason. */
  readonly hazards?: readonly StartHazard[];
  /** The nodes that were not given, and may have such leftovers. */
  readonly unreadHolders?: readonly string[];
  /** The metadata must be corrected before any loss is decided. */
  readonly hasOutdatedMetadata?: true;
  /** Backup directories that probably belong to a deleted segment of the same name. */
  readonly earlierBackups?: readonly string[];
  /** Rotated files and the files of saved copies, which no node reads; absent if there are none. */
  readonly strayFiles?: readonly LocatedStrayFile[];
  /** Consumer positions from which a group would skip records; absent if there are none. */
  readonly consumerGroups?: readonly ConsumerGap[];
  /** If this is set, no copy was checked. `id` and `file` are `null` if the plan is unknown or was not found. */
  readonly interruptedPlan?: {
    readonly id: string | null;
    readonly file: string | null;
    /** The nodes whose volumes show the interruption. */
    readonly nodes: readonly string[];
  };
  /** The segments whose seal has the right length, but a wrong size; absent if there are none. */
  readonly wrongSealedSizes?: readonly string[];
  /** Recovery steps, in execution order. */
  readonly steps: readonly Step[];
  /** With `next`, if `steps` are the individual commands: the steps for an operator who uses a plan. */
  readonly stepsWithPlan?: readonly Step[];
  /** The commands that continue the recovery: alternatives, best first. Absent if only some segments were checked. */
  readonly next?: readonly NextCommand[];
  /** With `next`: the steps that no next command covers. */
  readonly operatorSteps?: readonly Step[];
  /** With `next`: the lossless alternatives that the operator has to complete. */
  readonly templates?: Templates;
  /** With `next` and `rejoin`: the diagnosis to run once the stopped nodes have caught up. */
  readonly finalCheck?: CommandCall;
  /** With `next` and `deletedTopics`: the options that locate the nodes for an export. Absent with inventory files. */
  readonly exportInputs?: readonly GivenOption[];
  /** The log directories that the inventory files describe. */
  readonly inventoryRoots?: readonly NodeRoot[];
  readonly summary: DiagnosisSummary;
  readonly errors: readonly Problem[];
}

export interface DiagnosisSummary {
  readonly segments: number;
  readonly healthy: number;
  /** Only for a quick diagnosis: the segments in `healthy` that were checked by size only. */
  readonly sizeOnly?: number;
  /** Records that are not intact on any replica. */
  readonly lostRecords: bigint;
  /** `lostRecords` is a lower bound, because a corrupt tail has an unknown number of records. */
  readonly uncountedLoss?: true;
  /** Whether nothing needs attention. False if no segment was checked or metadata is missing. */
  readonly isHealthy: boolean;
}

/** Findings about the cluster as a whole. Each list is absent if it is empty. */
export interface ClusterNotices {
  /** Segments without a verdict: none of their replicas was given, their names are unknown, or they have newer data. */
  readonly uncheckedSegments?: readonly string[];
  /** The metadata leaves offsets between two segments of a range unassigned. */
  readonly hasUnownedOffsets?: true;
  /** Only without metadata. */
  readonly rangeGaps?: readonly RangeGap[];
  /** Topics under legal hold that have a segment that needs attention. */
  readonly legalHolds?: readonly string[];
  /** Checked segments whose metadata the Raft state does not prove. They may be healthy. */
  readonly uncertainSegments?: readonly string[];
  /** Stopped nodes whose disks appear to have been replaced. */
  readonly withoutRaftState?: readonly string[];
  /** What the Raft state means for a start. Absent if only some segments were selected. */
  readonly start?: StartDecision;
}
