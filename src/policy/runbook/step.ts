import type { Command, GivenOption } from '../common/command-call.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../assess/diagnose-segment.js';
import type { ConsumerGap } from '../model/consumer-gap.js';
import type { Need } from '../model/need.js';
import type { StalenessReason } from '../metadata/staleness.js';
import type { StartLoss } from '../start/start-losses.js';
import type { SwappedVolume } from './placement.js';
import type { ConflictCause } from '../model/choice.js';

/** Starts the text of a step or choice that discards records. */
export const DATA_LOSS = 'DATA LOSS: ';

/** The kinds of step, in execution order. Each has an entry in `malachi explain`. */
export const STEP_KINDS = [
  'retake',
  'metadata',
  'stop',
  'look',
  'finish',
  'volume',
  'rescue',
  'keep',
  'salvage',
  'copy',
  'unpack',
  'heal',
  'repair',
  'decide',
  'settle',
  'fill',
  'inventory',
  'diagnose',
  'start',
  'seal',
  'check',
] as const;

export type StepKind = (typeof STEP_KINDS)[number];

const BEFORE_CHANGE: readonly StepKind[] = ['retake', 'volume', 'keep', 'copy', 'unpack'];

/**
 * The prerequisites of each kind. An unlisted kind depends on all earlier steps, except the same
 * step on other hosts.
 */
const PREREQUISITES: Readonly<Partial<Record<StepKind, readonly StepKind[]>>> = {
  retake: [],
  metadata: [],
  look: ['stop'],
  finish: ['retake', 'copy'],
  volume: [],
  rescue: [],
  keep: [],
  salvage: [],
  copy: ['retake', 'salvage'],
  unpack: ['copy'],
  heal: BEFORE_CHANGE,
  repair: [...BEFORE_CHANGE, 'heal'],
  decide: [...BEFORE_CHANGE, 'repair'],
  settle: ['retake', 'copy', 'repair'],
  seal: ['start'],
};

const RAFT_PREREQUISITES: Readonly<Record<RaftAction, readonly StepKind[]>> = {
  grant_access: [],
  backup: [],
  remove_stray_files: ['keep'],
  restore_name: ['keep'],
  move_aside: ['keep'],
  keep_stopped: [],
};

/** Commands that require an operator's decision and must never run automatically. */
export interface Choice extends Pick<Step, 'host' | 'commands'> {
  /** The condition shown to the operator. A choice spanning hosts has one entry per host. */
  readonly when: string;
  /** For `decide`: the nodes whose records this choice keeps. Preferring any of them has the same result. */
  readonly nodes?: readonly string[];
  /** The commands plan a rebuild of the Raft state, which replaces all steps. */
  readonly rebuildsRaft?: true;
  /** With `rebuildsRaft`: why the steps are not the way on. The text shows it in their place. */
  readonly finding?: string;
}

export function isLossy({ when }: Pick<Choice, 'when'>): boolean {
  return when.startsWith(DATA_LOSS);
}

/** The condition of a choice as a sentence, without the label for data loss. */
export function sentenceOf({ when }: Pick<Choice, 'when'>): string {
  const text = when.replace(DATA_LOSS, '');
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

/** The reason for a step, for kinds that have several. */
export type StepCause = 'outdated' | 'unowned' | 'not_known' | 'running';

export type RaftAction =
  'grant_access' | 'backup' | 'remove_stray_files' | 'restore_name' | 'move_aside' | 'keep_stopped';

export interface Step {
  /** From 1. */
  readonly number: number;
  readonly kind: StepKind;
  /** The node on whose host the commands run; `null` for the local host. */
  readonly host: string | null;
  /** Empty for a manual step. */
  readonly commands: readonly Command[];
  /** Files to copy to the host: local paths, or `NODE:PATH` for remote files. */
  readonly files?: readonly string[];
  /** A file to copy back to the local host after the commands finish. */
  readonly fetch?: { readonly from: string; readonly to: string };
  readonly choices?: readonly Choice[];
  readonly cause?: StepCause;
  /**
   * The step's role in the workflow with a plan: it will `create` or `apply` the plan, or the
   * operator must make a choice (`prefer`, `fill`, `trust`) or `add_nodes` to the cluster file.
   */
  readonly viaPlan?: 'create' | 'apply' | 'prefer' | 'fill' | 'trust' | 'add_nodes';
  /** For `add_nodes`: the nodes were given, but their hosts did not answer. */
  readonly unreachable?: true;
  /** What is wrong with a log or Raft directory, for a step that corrects it. */
  readonly layout?: 'misplaced' | 'markers' | 'no_log_directory' | 'wrong_owner';
  /** For `wrong_owner`: the step concerns the Raft directory instead of the log directory. */
  readonly unwritableRaft?: true;
  /** What a step does about damaged or missing Raft state. */
  readonly raftAction?: RaftAction;
  /** For steps that start nodes: the nodes that must not start yet. */
  readonly keepStopped?: readonly string[];
  /** For steps that start nodes: the nodes that only a rebuild can bring back. They are in `keepStopped`. */
  readonly needsRebuild?: readonly string[];
  /** For a step that forbids a start: the nodes that would fail their own boot checks. */
  readonly failsBoot?: readonly string[];
  /** For a step that forbids a start: segments that are in the supplied metadata, but not in the nodes' Raft state. */
  readonly notInRaftState?: readonly string[];
  /** For `start`: the nodes that must be ready first. */
  readonly waitFor?: readonly string[];
  /** For steps that start nodes: the nodes whose Raft state was not checked. */
  readonly assumesRaftState?: readonly string[];
  /** For steps that start nodes: the orphan sweep should only report. */
  readonly reportOnlySweep?: true;
  /** The nodes that have no usable Raft state. */
  readonly withoutRaftState?: readonly string[];
  /** For a step that forbids a start: groups in which no majority of the members has intact Raft state. */
  readonly withoutRaftMajority?: readonly string[];
  /**
   * For `retake` and `metadata`: the Raft state is already `used`, is `newer` than the supplied
   * file, or must be `saved` as a file for use with inventories.
   */
  readonly raftState?: 'used' | 'newer' | 'saved';
  /** For `retake`: the next diagnosis omits the supplied metadata, and uses the nodes' own Raft state. */
  readonly omitMetadata?: true;
  /** For `omitMetadata`: the cluster file that names the metadata. No option overrides that. */
  readonly clusterFile?: string;
  /** For `fill`: placeholders that replace purged records. They are not in `lostRecords`. */
  readonly purgedRecords?: bigint;
  /** For a `volume` step: the log directories that appear to belong to other nodes. */
  readonly swapped?: readonly SwappedVolume[];
  /** For `retake`: why the metadata of these segments may be stale. */
  readonly doubt?: Exclude<StalenessReason, 'contradicted'>;
  /** For `retake`: the Raft log cannot be replayed exactly, so more Raft directories cannot help. */
  readonly unknownRules?: true;
  /** `metadata`: the cluster is sharded, and a vnode group without any member would also explain the finding. */
  readonly mayLackVnode?: true;
  /** For `rescue`: the step rewinds these consumer groups instead of exporting records. */
  readonly consumerGroups?: readonly ConsumerGap[];
  /** For `decide`, if no records differ: the sources that may hold an earlier segment of this name. */
  readonly suspects?: readonly string[];
  /** For `decide`, if no records differ: why the only version needs a decision. */
  readonly conflictCause?: ConflictCause;
  /** For `fill`: the unproven records among those that become readable. */
  readonly unprovenRecords?: bigint;
  /** For `repair`: it removes corrupt or misplaced data, as the `reason` of a copy describes. */
  readonly removesData?: true;
  /** The records that `fill` replaces, or that `repair` truncates in corrupt batches. */
  readonly lostRecords?: bigint;
  /** For `fill`: the later records that become readable. */
  readonly keptRecords?: bigint;
  readonly nodes: readonly string[];
  readonly segments: readonly string[];
  /** Messages for the errors that prevent reading or changing the copies. */
  readonly obstacles?: readonly string[];
  /** For `start`: the intact records that the nodes will discard. */
  readonly loses?: readonly StartLoss[];
  /** For `start`: excluded nodes, whose losses cannot be predicted. */
  readonly unseen?: readonly string[];
  /** The numbers of the prerequisite steps. */
  readonly after: readonly number[];
}

/** A copy targeted by a step. */
export interface TargetCopy {
  readonly segment: string;
  readonly copy: CopyDiagnosis;
}

/** Numbers steps and computes their prerequisites as they are added. */
export class StepList {
  readonly all: Step[] = [];

  add(kind: StepKind, step: Partial<Step>): void {
    // Consecutive steps of one kind can run in parallel, except `start` steps, which are ordered.
    const lastOther = this.all.findLastIndex(
      (earlier) => earlier.kind !== kind || kind === 'start',
    );
    const prerequisites = step.raftAction
      ? RAFT_PREREQUISITES[step.raftAction]
      : PREREQUISITES[kind];
    const after = this.all
      .filter((earlier, at) => prerequisites?.includes(earlier.kind) ?? at <= lastOther)
      // These requests concern only segments that the remaining steps leave unchanged.
      .filter(
        ({ cause, doubt }) =>
          kind === 'diagnose' || (cause !== 'outdated' && doubt !== 'uncertain'),
      )
      .map(({ number }) => number);
    this.all.push({
      host: null,
      commands: [],
      nodes: [],
      segments: [],
      after,
      ...step,
      kind,
      number: this.all.length + 1,
    });
  }

  has(...kinds: readonly StepKind[]): boolean {
    return this.all.some(({ kind }) => kinds.includes(kind));
  }

  /** Adds a step for some copies, if there are any. */
  addFor(kind: StepKind, copies: readonly TargetCopy[], step: Partial<Step> = {}): void {
    if (copies.length === 0) return;
    const nodes = [...new Set(copies.map(({ copy }) => copy.node))];
    const segments = [...new Set(copies.map(({ segment }) => segment))];
    this.add(kind, { nodes, segments, ...step });
  }
}

/** Segments whose copies were all read. An unread copy may have records that the others lack. */
export function fullyKnown(segments: readonly SegmentDiagnosis[]): SegmentDiagnosis[] {
  return segments.filter(({ copies }) => copies.every(({ need }) => need !== 'look'));
}

/** The distinct errors that prevent reading or changing the copies. */
export function obstaclesTo(copies: readonly TargetCopy[]): string[] {
  const reasons = copies.flatMap(({ copy: { directory, reason, swept } }) => {
    if (reason === null || swept) return [];
    // Strip the copy's path so that an unreadable log directory is reported only once.
    const prefix = `${directory}: `;
    return reason.startsWith(`${prefix}/`) ? reason.slice(prefix.length) : reason;
  });
  return [...new Set(reasons)];
}

export function copiesThatNeed(segments: readonly SegmentDiagnosis[], need: Need): TargetCopy[] {
  return copiesWhere(segments, (copy) => copy.need === need);
}

export function copiesWhere(
  segments: readonly SegmentDiagnosis[],
  predicate: (copy: CopyDiagnosis) => boolean,
): TargetCopy[] {
  return segments.flatMap(({ segment, copies }) =>
    copies.filter(predicate).map((copy) => ({ segment, copy })),
  );
}

/** Above this count, a command omits --segment and processes all segments. */
const NAMED_SEGMENTS = 20;

/** @param listAll ignore the limit, because the command must not touch other segments. */
export function namedSegments(copies: readonly TargetCopy[], listAll = false): GivenOption[] {
  const names = [...new Set(copies.map(({ segment }) => segment))];
  if (names.length > NAMED_SEGMENTS && !listAll) return [];
  return names.map((value) => ({ flag: '--segment', value }));
}

/** The copies on nodes in the replica set. */
export function replicasOf(segments: readonly SegmentDiagnosis[]): TargetCopy[] {
  return copiesWhere(segments, ({ swept }) => !swept);
}
