/* The form of a step in the JSON output and in the library: one flat object, in which flags stand for the action. */
import { renderCommand, type Command } from '../../policy/commands/command-call.js';
import { fileToCopyText } from '../../policy/segment/digests/export-commands.js';
import type { Choice, Step, StepAction, StepBase } from '../../policy/advice/steps/step.js';
import { choiceText, stepText } from './step-text.js';

/** The schema has fewer values than the policy, so a finer reason is reported as the one that it refines. */
const DOUBTS = {
  rolled: 'rolled',
  fenced: 'rolled',
  expired: 'expired',
  reused: 'reused',
  unowned: 'unowned',
  exceeded: 'unowned',
  majority: 'unowned',
  uncertain: 'uncertain',
} as const;

interface StepFlags {
  /** Why the metadata of these segments may be stale. */
  readonly doubt?: (typeof DOUBTS)[keyof typeof DOUBTS];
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
  readonly raftAction?:
    | 'grant_access'
    | 'backup'
    | 'remove_stray_files'
    | 'restore_name'
    | 'move_aside'
    | 'keep_stopped';
  /**
   * For `retake` and `metadata`: the Raft state is already `used`, or must be `saved` as a file for
   * use with inventories.
   */
  readonly raftState?: 'used' | 'saved';
  /** For `retake`: the next diagnosis omits the supplied metadata, and uses the nodes' own Raft state. */
  readonly omitMetadata?: true;
  /** The reason for a step, for kinds that have several. */
  readonly cause?: 'outdated' | 'unowned' | 'not_known' | 'running';
}

const FLAGS: Readonly<Partial<Record<StepAction, StepFlags>>> = {
  omit_metadata: { omitMetadata: true },
  save_metadata: { raftState: 'saved' },
  add_nodes: { viaPlan: 'add_nodes' },
  reach_hosts: { viaPlan: 'add_nodes', unreachable: true },
  fix_markers: { layout: 'markers' },
  move_copies: { layout: 'misplaced' },
  grant_access: { raftAction: 'grant_access' },
  keep_stopped: { raftAction: 'keep_stopped' },
  create_log_directory: { layout: 'no_log_directory' },
  chown_log_directory: { layout: 'wrong_owner' },
  chown_raft: { layout: 'wrong_owner', unwritableRaft: true },
  remove_stray_files: { raftAction: 'remove_stray_files' },
  restore_name: { raftAction: 'restore_name' },
  move_raft_aside: { raftAction: 'move_aside' },
  back_up_raft: { raftAction: 'backup' },
  move_strays: { cause: 'not_known' },
  apply_plan: { viaPlan: 'apply' },
  plan_trust: { viaPlan: 'trust' },
  plan_prefer: { viaPlan: 'prefer' },
  plan_fill: { viaPlan: 'fill' },
  create_plan: { viaPlan: 'create' },
};

type KeyOf<Union> = Union extends unknown ? keyof Union : never;
type ValueOf<Union, Key extends PropertyKey> = Union extends unknown
  ? Required<Union>[Key & keyof Union]
  : never;

/** The details of every action. */
type AnyDetails = {
  readonly [
    Key in Exclude<KeyOf<Step>, keyof StepBase | keyof StepFlags | 'action' | 'files'>
  ]?: ValueOf<Step, Key>;
};

interface FlatChoice<Line> extends Pick<Choice, 'when' | 'host' | 'rebuildsRaft' | 'finding'> {
  readonly commands: readonly Line[];
  /** For `decide`: the nodes whose records this choice keeps. Preferring any of them has the same result. */
  readonly nodes?: readonly string[];
}

export interface FlatStep<Line>
  extends
    Omit<StepBase, 'commands' | 'choices' | 'isFetchNext' | 'manualCopySign'>,
    StepFlags,
    AnyDetails {
  /** Empty for a manual step. */
  readonly commands: readonly Line[];
  /** Files to copy to the host: local paths, or `NODE:PATH` for remote files. */
  readonly files?: readonly string[];
  /** Commands that require an operator's decision and must never run automatically. */
  readonly choices?: readonly FlatChoice<Line>[];
  /** Human-readable description of the step. */
  readonly what: string;
}

export function flatStep<Line>(step: Step, lineOf: (command: Command) => Line): FlatStep<Line> {
  const {
    action,
    commands,
    choices,
    doubt,
    files,
    manualCopySign: _,
    needsConfirmation: _needsConfirmation,
    ...rest
  } = { doubt: undefined, files: undefined, needsConfirmation: undefined, ...step };
  const flatChoice = (choice: Choice): FlatChoice<Line> => {
    const { host, history, rebuildsRaft, finding } = choice;
    return {
      when: choiceText(choice),
      host,
      commands: choice.commands.map(lineOf),
      ...(history && { nodes: history.nodes }),
      ...(rebuildsRaft && { rebuildsRaft }),
      ...(finding && { finding }),
    };
  };
  return {
    ...rest,
    ...(doubt && { doubt: DOUBTS[doubt] }),
    ...(files && { files: files.map(fileToCopyText) }),
    ...FLAGS[action],
    what: stepText(step),
    commands: commands.map(lineOf),
    ...(choices && { choices: choices.map(flatChoice) }),
  };
}

/** The JSON form of a step. Only the text reports the suspects and the findings. */
export function stepDocument(step: Step): object {
  const flat = flatStep(step, renderCommand);
  const choices = flat.choices?.map((choice) => ({ ...choice, finding: undefined }));
  return { ...flat, suspects: undefined, choices };
}
