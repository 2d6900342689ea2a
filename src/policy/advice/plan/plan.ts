/*
 * A cluster plan lists the files of each affected copy before and after a repair, by digest. It
 * contains no records, and no command that is run. Files are divided into blocks, so that a host receives only
 * the blocks that its copy lacks, or refer to a byte range on another node.
 */
import type { Hole } from '../../../format/scan/tolerant-source.js';
import type { Remedy } from '../../commands/remedy.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import type { ConsumerGap } from '../../segment/model/consumer-gap.js';
import type { SegmentUnproven } from '../../segment/model/unproven.js';

export const PLAN_SCHEMA = 'malachi.plan/2';
/** The schemas of stored plans, which are read alike. */
export const PLAN_SCHEMAS = ['malachi.plan/1', PLAN_SCHEMA] as const;
export const BLOCK_BYTES = 256 * 1024;

export interface FileContents {
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The SHA-256 of each block. Only present for files that are transferred or replaced. */
  readonly blocks?: readonly string[] | undefined;
  /** Instead of `blocks`: the bytes from `position` on are those of the same file in another node's copy. */
  readonly source?: FileSource | undefined;
  /** Bad sectors, which the digests count as filler. Absent if there are none. */
  readonly holes?: readonly Hole[] | undefined;
}

interface FileSource {
  readonly node: string;
  readonly path: string;
  readonly position: number;
}

export const COPY_ACTIONS = ['none', 'repair', 'create', 'truncate', 'remove'] as const;

export interface CopyPlan {
  /** The segment directory, relative to the log directory. */
  readonly path: string;
  /** `none` for a copy that the plan only depends on. */
  readonly action: (typeof COPY_ACTIONS)[number];
  /** Records taken from other replicas or donors. */
  readonly copiedRecords: bigint;
  /** Records removed because they are beyond the sealed length. */
  readonly overrunRecords: bigint;
  /** Sorted by name; `null` if the directory does not exist. */
  readonly before: readonly FileContents[] | null;
  readonly after: readonly FileContents[] | null;
  /** Covers the inodes, sizes and times of `before`. While it matches, the files need not be read again. */
  readonly stamp?: string | undefined;
}

export interface RaftFile {
  /** Relative to the Raft directory. */
  readonly path: string;
  readonly bytes: number;
  readonly blocks: readonly string[];
  /** As in `FileContents`. */
  readonly holes?: readonly Hole[] | undefined;
}

/** The bad sectors of a file in a Raft directory. */
export interface UnreadableFile {
  readonly path: string;
  readonly holes: readonly Hole[];
}

/** A Raft directory, with parents before their children. */
export interface RaftTree {
  readonly directories: readonly string[];
  readonly files: readonly RaftFile[];
}

export interface RaftPlan {
  /** The digest of `ra/<node>`; `null` if it does not exist. */
  readonly before: string | null;
  /** The directory that replaces it; `null` if the plan only depends on it. */
  readonly after: RaftTree | null;
  /** `ra/` exists before the plan is applied. */
  readonly hasParent: boolean;
  /** For new files that replace no old ones. */
  readonly owner: { readonly ownerId: number; readonly groupId: number };
  /** `after` is installed under this name, and `ra/<node>` is moved aside. */
  readonly newName?: string | undefined;
  /** Moved aside too. Absent if there are none. */
  readonly leftovers?: readonly RaftLeftover[] | undefined;
  /** The bad sectors that `before` counts as filler. Absent if there are none. */
  readonly unreadable?: readonly UnreadableFile[] | undefined;
}

/** A directory in `ra/` from a failed start under another name. */
export interface RaftLeftover {
  readonly name: string;
  readonly digest: string;
}

export interface NodeRename {
  readonly from: string;
  readonly to: string;
}

export function newNameOf(renames: readonly NodeRename[], node: string): string {
  return renames.find(({ from }) => from === node)?.to ?? node;
}

export interface PlannedGroup {
  readonly group: string;
  /** The index of the last entry. */
  readonly entries: number;
  /** The last entries, which were not known to be committed and become so. */
  readonly uncommitted: number;
  /** The nodes that supply the entries. */
  readonly sources: readonly string[];
  readonly voters: readonly string[];
  /** The voters whose logs survive to their end. */
  readonly survivors: readonly string[];
  /** Unrelated histories that the operator chose to discard. */
  readonly dropped: readonly { readonly nodes: readonly string[]; readonly commands: number }[];
  /** Only if entries are lost, or may be. */
  readonly salvage?: GroupSalvage | undefined;
}

/** What `--salvage-raft` did to a group. Indexes are those of the old log. */
export interface GroupSalvage {
  /** The lost entries. `last` is `null` if the log may have gone on. Nothing survives if one such gap starts at 1. */
  readonly gaps: readonly { readonly first: number; readonly last: number | null }[];
  /** The highest machine version of any group; `null` if no election survives. */
  readonly machineVersion: number | null;
  /** What no file confirms: the group's name, and the names of its members. */
  readonly assumed: readonly ('name' | 'members')[];
  /** `subject` is a topic, a range or a segment. A `delete_segment` is a presumed expiry. */
  readonly inserted: readonly {
    readonly command: string;
    readonly subject: string;
    readonly topic: string;
  }[];
  /** Survivors that contradict the log directories. */
  readonly omitted: readonly {
    readonly index: number;
    readonly command: string;
    readonly topic: string;
  }[];
  /** Commits whose meaning depends on a lost split or merge. These consumer groups read records again. */
  readonly omittedCommits: readonly {
    readonly group: string;
    readonly topic: string;
    readonly commits: number;
  }[];
  /** Absent if there are none, and in plans of earlier releases. */
  readonly findings?: readonly SalvageFinding[] | undefined;
  /** No group proves that `machineVersion` was the last one. Absent otherwise, and in plans of earlier releases. */
  readonly mayLackUpgrade?: true | undefined;
  /** The machine version at which the metadata group resumes. Absent if it has a snapshot, and in plans of earlier releases. */
  readonly metadataVersion?: number | undefined;
}

/**
 * - `reused`: the files contradict the commands of the range, or the deletion of the segment, so these are omitted
 * - `unlisted`: the segment seems to have expired, is a manual copy, or has no copy. The plan saves any records, and removes the copies
 * - `saved`, `donor`: the saved metadata or a donor's copy of the segment was not used
 * - `rewound`: the consumer group was moved back
 * - `hold`, `purge`, `binding`: such a surviving command of the topic is not in effect
 * - `early_purge`: a purge that follows a gap hides stored records of the segment
 * - `shortened_purge`: a purge now ends at the offset at which the range resumes
 * - `deleted_topic`: the segment belongs to a deleted topic. The plan saves its records, and removes the copies
 * - `joined_topic`: the range may be the first of a later topic of the same name. The lower ranges stay listed
 */
export const SALVAGE_FINDINGS = [
  'reused',
  'unlisted',
  'saved',
  'donor',
  'rewound',
  'hold',
  'purge',
  'binding',
  'early_purge',
  'shortened_purge',
  'deleted_topic',
  'joined_topic',
] as const;

export interface SalvageFinding {
  readonly kind: (typeof SALVAGE_FINDINGS)[number];
  readonly topic: string;
  readonly subject: string;
}

export const VOLUME_DOUBTS = ['empty', 'swapped'] as const;

export interface NodePlan {
  readonly node: string;
  /** The log directory on the node's host. */
  readonly root: string;
  /** The node is reached through the `hosts` of a cluster file. */
  readonly remote: boolean;
  /** Covers the root's markers, and the names, sizes and times of the files outside `copies`. */
  readonly fingerprint: string;
  /** The same without times. An undo checks this instead. Absent in plans of version 0.1.0. */
  readonly layout?: string | undefined;
  /** Why the wrong volume may be mounted. The operator must confirm the volume. */
  readonly volumeDoubt: (typeof VOLUME_DOUBTS)[number] | null;
  /** The bytes of `malachi.format`, as Latin-1; `null` if there is no such file. */
  readonly format: string | null;
  /** The plan writes batches, which the format marker does not allow yet. */
  readonly upgradesFormat: boolean;
  /** The shard directories that exist before the plan is applied. */
  readonly shards: readonly string[];
  readonly copies: readonly CopyPlan[];
  /** Only in a plan that rebuilds the Raft state. */
  readonly raft?: RaftPlan | undefined;
  /** By the host's clock, in nanoseconds: a copy that changed later must be read again after `apply`. */
  readonly changedAt?: bigint | undefined;
  /** In a quick plan: sealed copies that were last modified before this time were not read. */
  readonly quickCutoff?: bigint | undefined;
  /** The log directory does not exist yet. */
  readonly createsRoot?: true | undefined;
}

export const LOSS_KINDS = ['placeholders', 'discarded', 'removed'] as const;

/**
 * Data that the plan gives up. The quarantine keeps the original files.
 *
 * - `placeholders`: unrecoverable records are replaced with empty records
 * - `discarded`: intact records are dropped because of the operator's choice
 * - `removed`: corrupt or foreign bytes that may have been records are dropped
 */
export interface PlannedLoss {
  readonly segment: string;
  readonly kind: (typeof LOSS_KINDS)[number];
  readonly nodes: readonly string[];
  /** Empty if the offsets are unknown. */
  readonly offsets: readonly OffsetRange[];
  readonly reason: string | null;
}

export interface SegmentOffsets {
  readonly segment: string;
  readonly offsets: readonly OffsetRange[];
}

export interface NodeOffsets extends SegmentOffsets {
  readonly nodes: readonly string[];
}

export const UNRESOLVED_REASONS = ['conflict', 'lost', 'metadata', 'other'] as const;

/** A segment that still needs attention after the plan is applied. */
export interface UnresolvedSegment {
  readonly segment: string;
  readonly reason: (typeof UNRESOLVED_REASONS)[number];
}

interface PlannedConsumerGap extends ConsumerGap {
  /** After the plan is applied, the range reaches the group's position. */
  readonly resolved: boolean;
}

export interface HistoryChoice {
  readonly segment: string;
  /** The node whose records are kept. */
  readonly node: string;
}

/** An option of `diagnose --plan-out` that names a segment. */
export interface SegmentOption {
  readonly flag: (typeof SEGMENT_FLAGS)[number];
  readonly segment: string;
  /** Only for `--prefer`. */
  readonly node?: string | undefined;
}

export const SEGMENT_FLAGS = [
  '--prefer',
  '--discard-unproven',
  '--fill-lost',
  '--trust-metadata',
] as const;

/** Decisions that only the operator can make. */
export interface PlanChoices {
  readonly prefer: readonly HistoryChoice[];
  /** Segments whose unrecoverable records are replaced with placeholders. */
  readonly fillLost: readonly string[];
  /** Segments to change even if their metadata looks stale. */
  readonly trustMetadata: readonly string[];
  /** Methods with which to reconstruct records that are corrupt on every replica. */
  readonly healBits?: boolean;
  readonly splice?: boolean;
  /** Segments whose unproven records are dropped. */
  readonly discardUnproven?: readonly string[] | undefined;
  readonly rebuildRaft?: boolean;
  /** Members, as `NODE` or `NODE/UID`, whose history is kept if a Raft group has several. */
  readonly raftHistory?: readonly string[];
  /** Keep what survives of each Raft group, and infer the missing metadata. Requires `rebuildRaft`. */
  readonly salvageRaft?: boolean;
  /** The name of the metadata group, if no file has it. */
  readonly raftGroup?: string | null;
  /** Write the Raft state for other node names. Requires `rebuildRaft`. */
  readonly renameNodes?: readonly NodeRename[];
}

export interface PlanOptions extends Omit<
  PlanChoices,
  | 'healBits'
  | 'splice'
  | 'rebuildRaft'
  | 'raftHistory'
  | 'salvageRaft'
  | 'raftGroup'
  | 'renameNodes'
> {
  /** Absolute paths of the backups that were read. Applying the plan does not need them. */
  readonly donors: readonly string[];
  readonly without: readonly string[];
  readonly backfill: boolean;
  readonly ignoreFormat: boolean;
  readonly quick?: true | undefined;
}

interface PlanMetadata {
  /** Metadata files or Raft directories on the controller. Empty if each host read its own. */
  readonly paths: readonly string[];
  /** The paths were not taken from a cluster file. */
  readonly explicit: boolean;
  /** A digest of the segment list; `null` without metadata. */
  readonly sha256: string | null;
}

export interface PlanContents {
  readonly metadata: PlanMetadata;
  readonly options: PlanOptions;
  readonly losses: readonly PlannedLoss[];
  /** Records that were corrupt on every replica, and were rebuilt to match their checksums. */
  readonly reconstructed: readonly SegmentOffsets[];
  readonly unresolved: readonly UnresolvedSegment[];
  /** Absent if there are none, so that plans of earlier releases keep their IDs. */
  readonly consumerGroups?: readonly PlannedConsumerGap[] | undefined;
  /** The following keys are absent in plans of version 0.1.0. */
  readonly unproven?: readonly SegmentUnproven[] | undefined;
  /** Records for which reconstruction was tried and failed. */
  readonly notReconstructed?: readonly SegmentOffsets[] | undefined;
  /** Records that are removed because they are beyond the sealed length. */
  readonly overruns?: readonly NodeOffsets[] | undefined;
  /** Records that are removed because the Raft log deletes their segment. Absent if there are none. */
  readonly expired?: readonly NodeOffsets[] | undefined;
  /** Records that are taken from a backup. `nodes` has the donors' paths. */
  readonly donated?: readonly NodeOffsets[] | undefined;
  /** The number of records in `<plan>.discarded`. */
  readonly discardedRecords?: bigint | undefined;
  /** The plan replaces or removes a manifest of version 3, and its release could read that version. */
  readonly readsManifestV3?: true | undefined;
  /** The topics under legal hold whose copies the plan changes. Absent if there are none. */
  readonly legalHolds?: readonly string[] | undefined;
  /** The segments with findings. The verification reads these, and any that have changed. */
  readonly recheck?: readonly string[] | undefined;
  /** Only in a plan that rebuilds the Raft state. */
  readonly raftGroups?: readonly PlannedGroup[] | undefined;
  /** Only in a plan that renames nodes. Every other key uses the old names. */
  readonly renamedNodes?: readonly NodeRename[] | undefined;
  readonly nodes: readonly NodePlan[];
}

/** Preferring any of `nodes` keeps the intact records at `offsets`, which the plan drops. */
export interface KeepingChoice extends NodeOffsets {
  /** The choice also needs `--fill-lost`. */
  readonly needsPlaceholders: boolean;
}

/** For the review only, and not part of the plan's ID. A key is absent if its list is empty. */
export interface PlanAdvice {
  /** `command` is the shell command that writes the other plan. It is printed, never run. */
  readonly alternatives?: readonly (KeepingChoice & { readonly command: string })[] | undefined;
  /** The options with which a new plan resolves `unresolved`. Each entry is one alternative. */
  readonly decisions?: readonly Remedy[] | undefined;
  /** The plan would be the same without these options. */
  readonly ineffectiveOptions?: readonly SegmentOption[] | undefined;
  /** The number of distinct records in `expired`. Absent in plans of 0.8.0, which saved them in `<plan>.discarded`. */
  readonly expiredRecords?: bigint | undefined;
  /** The segments in `overruns` in which a majority of the replicas has records beyond the seal. */
  readonly exceededSeals?: readonly string[] | undefined;
}

export interface ClusterPlan extends PlanContents, PlanAdvice {
  /** A hash of the contents. It names the plan's directory in each quarantine. */
  readonly id: string;
  /** UTC, as ISO 8601. */
  readonly createdAt: string;
  /** The build of `malachi` that wrote the plan. Absent in plans of version 0.1.0. */
  readonly writtenBy?: string;
}

/** One node's part in applying or undoing a plan. */
export interface NodeRun {
  readonly node: string;
  /** The copies and Raft directories that were not in the target state at the start; `null` if the check failed. */
  readonly pendingCopies: number | null;
  /** `null` if the host failed while it was changing copies. */
  readonly changedCopies: number | null;
  /** The plan's backup directory on the node's host; `null` if the check failed. */
  readonly quarantine: string | null;
}

export function discardedFileOf(planPath: string): string {
  return `${planPath}.discarded`;
}

/** Expired records are only in the quarantine, so a plan that removes no others needs no such file. */
export function hasDiscardedFile({ discardedRecords }: ClusterPlan): boolean {
  return Boolean(discardedRecords);
}
