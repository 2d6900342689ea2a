/* What a recovery step is. Each action has its own details, and the output layer turns them into text and JSON. */
import type { Command } from '../../commands/command-call.js';
import type { FileToCopy } from '../../segment/digests/export-commands.js';
import type { RefreshableReason } from '../../metadata/staleness.js';
import type { ConflictCause } from '../../segment/model/choice.js';
import type { ConsumerGap } from '../../segment/model/consumer-gap.js';
import type { StartLoss } from '../../nodes/start/start-losses.js';
import type { ManualCopySign } from '../../metadata/manual-copies.js';
import type { SwappedVolume } from './placement.js';

/** The actions of each kind of step. The kinds are in execution order, and each has an entry in `malachi explain`. */
export const ACTIONS_OF = {
  retake: ['refresh_metadata', 'omit_metadata'],
  metadata: ['fetch_metadata', 'replace_metadata', 'save_metadata'],
  stop: ['stop'],
  look: [
    'wait',
    'upgrade',
    'first_inventory',
    'add_nodes',
    'reach_hosts',
    'observe_nodes',
    'revive_nodes',
    'confirm_stopped',
    'fix_errors',
    'fix_markers',
    'remove_hazards',
    'review_unlisted',
    'review_stray_files',
    'use_stray_files',
    'rename_saved_copy',
    'move_copies',
    'grant_access',
    'keep_stopped',
  ],
  finish: ['resume', 'finish_plan', 'abandon_plan'],
  volume: [
    'check_mount',
    'check_swapped',
    'make_writable',
    'create_log_directory',
    'chown_log_directory',
    'chown_raft',
    'remove_stray_files',
    'restore_name',
    'move_raft_aside',
  ],
  rescue: ['export_backups', 'rewind_groups'],
  keep: ['back_up_copies', 'back_up_raft', 'move_strays'],
  salvage: ['export'],
  copy: ['copy'],
  unpack: ['unpack'],
  heal: ['heal'],
  repair: ['repair', 'reindex', 'move_foreign_copies', 'set_aside', 'apply_plan', 'plan_trust'],
  decide: ['decide', 'plan_prefer'],
  settle: ['settle'],
  fill: ['fill', 'plan_fill'],
  inventory: ['inventory'],
  diagnose: ['diagnose', 'create_plan'],
  start: ['start', 'rejoin'],
  seal: ['seal', 'await_seal'],
  check: ['check'],
} as const;

export type StepKind = keyof typeof ACTIONS_OF;
export type StepAction = (typeof ACTIONS_OF)[StepKind][number];

export const STEP_KINDS = Object.keys(ACTIONS_OF) as StepKind[];

export interface StepBase {
  /** From 1. */
  readonly number: number;
  readonly kind: StepKind;
  /** The node on whose host the commands run; `null` for the local host. */
  readonly host: string | null;
  /** Empty for a manual step. */
  readonly commands: readonly Command[];
  /** The step has a fetch command, but the screen shows it among the next commands. */
  readonly isFetchNext?: true;
  /** The step's unlisted directories are probably manual copies, and newer metadata cannot explain them. */
  readonly manualCopySign?: ManualCopySign;
  readonly choices?: readonly Choice[];
  readonly nodes: readonly string[];
  readonly segments: readonly string[];
  /** The numbers of the prerequisite steps. */
  readonly after: readonly number[];
}

interface MetadataRequest {
  /** The diagnosis has already used the Raft state. */
  readonly raftState?: 'used';
}

interface Refresh extends MetadataRequest {
  readonly cause?: 'outdated' | 'unowned' | 'not_known' | 'running';
  /** Why the metadata of these segments may be stale. */
  readonly doubt?: Exclude<RefreshableReason, 'contradicted'>;
  /** The Raft log cannot be replayed exactly, so more Raft directories cannot help. */
  readonly unknownRules?: true;
}

interface Inventory {
  /** The file to copy back to the local host after the commands finish. */
  readonly fetch: { readonly from: string; readonly to: string };
}

interface Obstacles {
  /** Messages for the errors or findings that the step is about. */
  readonly obstacles: readonly string[];
}

interface StartBan extends Obstacles {
  readonly cause?: 'running';
  readonly withoutRaftState?: readonly string[];
  /** Groups in which no majority of the members has intact Raft state. */
  readonly withoutRaftMajority?: readonly string[];
  /** The nodes that would fail their own boot checks. */
  readonly failsBoot?: readonly string[];
  /** Segments that are in the supplied metadata, but not in the nodes' Raft state. */
  readonly notInRaftState?: readonly string[];
  /** No node has a segment or a metadata entry. The choices move the Raft state aside, and a start follows them. */
  readonly failedFirstBoot?: true;
}

/** The step depends on the result of an earlier one. */
interface Tentative {
  readonly cause?: 'not_known';
}

interface Conflict extends Tentative {
  /** If no records differ: the sources that may hold an earlier segment of this name. */
  readonly suspects?: readonly string[];
  /** If no records differ: why the only version needs a decision. */
  readonly conflictCause?: ConflictCause;
}

interface Placeholders extends Tentative {
  readonly lostRecords: bigint;
  /** Placeholders that replace purged records. They are not in `lostRecords`. */
  readonly purgedRecords?: bigint;
  /** Placeholders at offsets that never had a record. They are not in `lostRecords` either. */
  readonly unwrittenOffsets?: bigint;
  /** The later records that become readable, and the unproven ones among them. */
  readonly keptRecords: bigint;
  readonly unprovenRecords?: bigint;
}

/** What applies to the first nodes that start. */
export interface StartConditions {
  /** The nodes that must not start yet. */
  readonly keepStopped?: readonly string[];
  /** The nodes that keep serving meanwhile. */
  readonly keepRunning?: readonly string[];
  /** The nodes that only a rebuild can bring back. They are in `keepStopped`. */
  readonly needsRebuild?: readonly string[];
  /** The nodes whose Raft state was not checked. */
  readonly assumesRaftState?: readonly string[];
  /** The nodes that may be running, because their open files are not visible. */
  readonly assumesStopped?: readonly string[];
  /** The orphan sweep should only report. */
  readonly reportOnlySweep?: true;
}

export interface StartRisks extends Tentative {
  /** The intact records that the nodes will discard. */
  readonly loses?: readonly StartLoss[];
  /** Excluded nodes, whose losses cannot be predicted. */
  readonly unseen?: readonly string[];
}

/** How nodes without usable Raft state start. */
export interface Admission {
  readonly withoutRaftState: readonly string[];
  /** Those of them that have segments, and so refuse to boot without a setting. */
  readonly adopting?: readonly string[];
}

/** The actions that need more than `StepBase`. */
interface Details {
  readonly refresh_metadata: Refresh;
  readonly omit_metadata: MetadataRequest & {
    /** The cluster file that names the metadata. No option overrides that. */
    readonly clusterFile?: string;
  };
  readonly fetch_metadata: MetadataRequest & {
    /** The cluster is sharded, and a vnode group without any member would also explain the finding. */
    readonly mayLackVnode?: true;
  };
  readonly first_inventory: Inventory;
  readonly inventory: Inventory;
  /** The obstacles say why no smaller step is enough. */
  readonly stop: Partial<Obstacles> & Pick<StartConditions, 'keepRunning'>;
  readonly wait: Obstacles;
  readonly upgrade: Obstacles;
  readonly fix_errors: Obstacles;
  readonly fix_markers: Obstacles;
  readonly remove_hazards: Obstacles;
  readonly rename_saved_copy: { readonly savedCopy: string };
  readonly use_stray_files: {
    /** Each donor on the step's host, and the path on the local host at which a plan reads it. */
    readonly donors: readonly Inventory['fetch'][];
  };
  readonly keep_stopped: StartBan;
  readonly resume: Partial<Obstacles>;
  readonly check_swapped: { readonly swapped: readonly SwappedVolume[] };
  readonly rewind_groups: { readonly consumerGroups: readonly ConsumerGap[] };
  readonly copy: { readonly files: readonly FileToCopy[] };
  readonly repair: {
    /** It removes corrupt or misplaced data, as the `reason` of a copy describes. */
    readonly removesData?: true;
    /** The records that it truncates in corrupt batches. */
    readonly lostRecords?: bigint;
  };
  /** The details are set unless the Raft state shows that the copies had expired. */
  readonly move_foreign_copies: { readonly removesData?: true; readonly lostRecords?: bigint };
  readonly set_aside: Details['move_foreign_copies'];
  readonly plan_trust: {
    /** Nothing contradicts the seals, but a majority exceeds them. */
    readonly needsConfirmation?: true;
  };
  readonly decide: Conflict;
  readonly plan_prefer: Conflict;
  readonly settle: { readonly cause?: 'unowned' };
  readonly fill: Placeholders;
  readonly plan_fill: Placeholders;
  readonly diagnose: StartConditions;
  readonly create_plan: StartConditions;
  readonly check: StartConditions;
  readonly start: StartConditions & StartRisks & Partial<Admission>;
  readonly rejoin: StartRisks &
    Admission &
    Pick<StartConditions, 'keepRunning' | 'reportOnlySweep'> & {
      /** The nodes that must be ready first. */
      readonly waitFor: readonly string[];
    };
}

type Action<A extends StepAction> = A extends keyof Details
  ? { readonly action: A } & Details[A]
  : { readonly action: A };

export type Step<A extends StepAction = StepAction> = StepBase & Action<A>;

/** A step that a `StepList` has yet to number. */
export type Draft<A extends StepAction = StepAction> = Partial<StepBase> & Action<A>;

/** Returns a predicate that selects the steps with one of `actions`. */
export function does<A extends StepAction>(...actions: readonly A[]) {
  return (step: Step): step is Step & Step<A> => actions.some((action) => action === step.action);
}

/** The steps about damaged or missing Raft state. */
export const concernsRaft = does(
  'grant_access',
  'back_up_raft',
  'remove_stray_files',
  'restore_name',
  'move_raft_aside',
  'keep_stopped',
);

/** The steps that correct the location or the owner of a node's files. */
export const correctsLayout = does(
  'rename_saved_copy',
  'move_copies',
  'create_log_directory',
  'chown_log_directory',
  'chown_raft',
);

/** The steps of the manual transfer route, which fetch an inventory from a host. */
export const takesInventory = does('first_inventory', 'inventory');

/** Commands that require an operator's decision and must never run automatically. */
export interface Choice extends Pick<StepBase, 'host' | 'commands'> {
  /** The condition shown to the operator, as a sentence without a period. */
  readonly when: string;
  /** `certain`: the commands discard data. `possible`: they do unless the condition holds. */
  readonly loss?: 'certain' | 'possible';
  /** The choice resolves a conflict. If it spans hosts, it has one entry per host, and they share this value. */
  readonly history?: KeptRecords;
  /** The commands move unlisted directories that are probably manual copies. The choice precedes any offer of a salvage. */
  readonly manualCopySign?: ManualCopySign;
  /** The commands move copies that fit a recorded deletion. The choice is the alternative to a salvage. */
  readonly trustsDeletion?: true;
  /** The commands plan a rebuild of the Raft state, which replaces all steps. */
  readonly rebuildsRaft?: true;
  /** With `rebuildsRaft`: why the steps are not the way on. The text shows it in their place. */
  readonly finding?: string;
}

export const movesManualCopy = ({ manualCopySign }: Choice): boolean =>
  manualCopySign !== undefined;

/** The records that a choice keeps. */
export interface KeptRecords {
  /** The node to prefer; `null` to discard the unproven records. */
  readonly node: string | null;
  /** The nodes that give the same result. */
  readonly nodes: readonly string[];
  readonly needsPlaceholders: boolean;
  /** What the choice keeps and discards, as a clause in the imperative. */
  readonly effect: string;
}
