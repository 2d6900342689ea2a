/*
 * Rewrites the recovery steps for an operator who uses a plan. One `apply` replaces every transfer and
 * repair, and their backups. Each remaining decision becomes an option of the next `diagnose`.
 */
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { count, listOrCount } from '../../../basics/counting.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import {
  hasOption,
  isCall,
  optionsOf,
  withOptions,
  type Command,
  type CommandCall,
  type GivenOption,
} from '../../commands/command-call.js';
import { TRUST_CONDITION } from '../steps/guard-steps.js';
import {
  does,
  concernsRaft,
  correctsLayout,
  type Choice,
  type Draft,
  type Step,
  type StepKind,
} from '../steps/step.js';
import { StepList } from '../steps/step-list.js';
import { historyOptions } from './actions.js';
import type { UnresolvedSegment } from './plan.js';
import { mayBeServing, type Situation } from '../../nodes/rejoin/situation.js';

export interface PlanCommands {
  /** The options that make `diagnose` write the plan, including the choices made so far. */
  readonly planOptions: readonly GivenOption[];
  /** The `diagnose` command that writes the plan, with more options. */
  readonly diagnose: (options: readonly GivenOption[]) => CommandCall;
  /** The same command without a plan. */
  readonly check: CommandCall;
  /** The commands that review and apply the plan. */
  readonly apply: readonly CommandCall[];
}

/** What planning achieved. */
export interface PlanOutcome {
  readonly changedNodes: readonly string[];
  readonly changedSegments: readonly string[];
  /** The `decide` and `fill` steps that the operator's choices do not cover. */
  readonly openSteps: readonly Step[];
  /** Segments that are left unchanged until their metadata is refreshed or trusted. */
  readonly doubted: readonly string[];
  /** Segments that are left unchanged until the operator confirms a seal that a majority exceeds. */
  readonly unconfirmed: readonly string[];
  /** The `unconfirmed` segments that have also lost sealed records, and so need `--fill-lost` too. */
  readonly unconfirmedLosses?: readonly string[];
  /** Segments with copies that the operator has to back up, because the plan does not secure their records. */
  readonly toBackUp?: readonly string[];
}

const CHANGES: readonly StepKind[] = ['repair', 'decide', 'settle', 'fill'];
const TRANSFERS: readonly StepKind[] = ['salvage', 'copy', 'unpack', 'heal'];
const CLOSING: readonly StepKind[] = ['diagnose', 'start', 'seal', 'check'];

export const isChangeStep = ({ kind }: Step): boolean => CHANGES.includes(kind);

export function offersPlaceholders({ kind, choices = [] }: Step): boolean {
  return kind === 'fill' || choices.some(({ history }) => history?.needsPlaceholders);
}

/** Whether the operator must first do something that changes the files or their location. */
export function preventsPlanning(step: Step): boolean {
  return (
    does('wait', 'reach_hosts', 'observe_nodes', 'stop', 'resume', 'replace_metadata')(step) ||
    correctsLayout(step)
  );
}

/**
 * A plan requires every node to be stopped, but asking for one is no reason to stop a cluster that serves. While a
 * host does not answer, it is unknown whether a plan is needed at all.
 */
export function withStop(steps: readonly Step[], situation: Situation): readonly Step[] {
  const { running } = situation;
  const isDecided = steps.some(does('stop', 'keep_stopped', 'reach_hosts', 'upgrade'));
  if (mayBeServing(situation) || running.length === 0 || steps.length === 0 || isDecided)
    return steps;
  const list = new StepList();
  list.add({ action: 'stop', nodes: running });
  return [...list.all, ...steps];
}

/** Whether a plan could change the segment, or its bytes could show more than its digests did. */
export function needsStaging({ copies, notKnown }: SegmentDiagnosis): boolean {
  return (
    notKnown.length > 0 ||
    copies.some(({ need }) => !['nothing', 'seal', 'backfill', 'look'].includes(need))
  );
}

/** A sealed segment with an intact replica and no conflict has all its records. */
export function mayNeedDonor(diagnosis: SegmentDiagnosis): boolean {
  const { control, copies, conflictRecords, lost, notKnown } = diagnosis;
  const hasIntactReplica = copies.some(({ need, swept }) => need === 'nothing' && !swept);
  const isCertain = conflictRecords === 0n && lost.length + notKnown.length === 0;
  return needsStaging(diagnosis) && !(control?.state === 'sealed' && hasIntactReplica && isCertain);
}

/** The segments that a donor can add records to, even if they are healthy: active ones, and those with placeholders. */
export function extensibleSegments(
  filled: readonly { readonly segment: string }[],
  snapshot: Snapshot | null,
): Set<string> {
  const active = (snapshot?.segments ?? []).filter(({ state }) => state === 'active');
  return new Set([...filled.map(({ segment }) => segment), ...active.map(({ name }) => name)]);
}

/** Returns `null` if starting the nodes is all that the segment needs. */
export function whyUnresolved(
  { segment, copies, conflictRecords, lost }: SegmentDiagnosis,
  isDoubted: boolean,
): UnresolvedSegment | null {
  if (isDoubted || copies.some(({ need }) => need === 'retake'))
    return { segment, reason: 'metadata' };
  if (conflictRecords > 0n) return { segment, reason: 'conflict' };
  if (lost.length > 0) return { segment, reason: 'lost' };
  const isOpen = copies.some(({ need }) => !['nothing', 'seal', 'backfill'].includes(need));
  return isOpen ? { segment, reason: 'other' } : null;
}

/** @param outcome `null` if no plan was made. */
export function stepsWithPlan(
  steps: readonly Step[],
  commands: PlanCommands,
  outcome: PlanOutcome | null,
): Step[] {
  const decisions = outcome ? decisionSteps(outcome, commands) : [];
  const isPending = outcome
    ? outcome.changedNodes.length > 0 || decisions.some(({ choices }) => choices?.length)
    : steps.some(isChangeStep) || rebuildsRaft(commands);
  // The quarantine backs up whatever a plan changes.
  const replaced = [...CHANGES, ...TRANSFERS, ...CLOSING, ...(isPending ? ['keep'] : [])];
  const list = new StepList();
  const remains = (step: Step): boolean =>
    concernsRaft(step) ||
    !replaced.includes(step.kind) ||
    isUnplannedMove(step, outcome) ||
    (does('back_up_copies')(step) && step.segments.some((one) => outcome?.toBackUp?.includes(one)));
  for (const step of steps.filter(remains))
    if (!awaitsDonation(step, commands, outcome)) list.add(withPlanChoices(step, commands));
  const closing = steps.filter(({ kind }) => CLOSING.includes(kind));
  const again = closing.find(does('diagnose'));
  for (const step of decisions) list.add(step, []);
  if (!isPending) {
    // The export ends by renaming a backup. As a donor it has added nothing, and its path would be invalid.
    const exports = outcome !== null && list.all.some(does('export_backups'));
    const planOptions = commands.planOptions.filter(({ flag }) => !exports || flag !== '--donor');
    for (const step of closing)
      list.add(step === again ? withPlanOut(again, { ...commands, planOptions }) : step);
  } else if (!outcome) {
    const step =
      again && !again.commands.some(isRunningCheck)
        ? withPlanOut(again, commands)
        : { commands: [commands.diagnose([])] };
    list.add({ ...step, action: 'create_plan' });
  } else if (outcome.changedNodes.length > 0) {
    const { changedNodes: nodes, changedSegments: segments } = outcome;
    list.add({ action: 'apply_plan', nodes, segments, commands: commands.apply });
  } else if (again && list.has('retake', 'metadata', 'look'))
    list.add(withPlanOut(again, commands));
  return list.all;
}

/** A plan cannot remove a copy that is unreadable or a symlink. The operator must still move it before a start. */
function isUnplannedMove(step: Step, outcome: PlanOutcome | null): boolean {
  return (
    outcome !== null &&
    does('move_foreign_copies')(step) &&
    step.segments.every((segment) => !outcome.changedSegments.includes(segment))
  );
}

/** Replaying the records that a plan restores would duplicate them. The diagnosis after `apply` shows any that remain. */
function awaitsDonation(
  step: Step,
  { planOptions }: PlanCommands,
  outcome: PlanOutcome | null,
): boolean {
  return (
    does('export_backups')(step) &&
    planOptions.some(({ flag }) => flag === '--donor') &&
    step.segments.some((segment) => outcome?.changedSegments.includes(segment))
  );
}

/** Whether the plan replaces the Raft state. Its steps assume the new state, so a start must wait for `apply`. */
export function rebuildsRaft({ planOptions }: PlanCommands): boolean {
  return planOptions.some(({ flag }) => flag === '--rebuild-raft' || flag === '--salvage-raft');
}

/** `--running` excludes `--plan-out`. */
function isRunningCheck(command: Command): boolean {
  return isCall(command, 'diagnose') && hasOption(command, '--running');
}

function withPlanOut(step: Step<'diagnose'>, { planOptions }: PlanCommands): Step<'diagnose'> {
  // No plan is written while these nodes run.
  if (step.keepRunning) return step;
  const extend = (commands: Step['commands']) =>
    commands.map((command) =>
      isCall(command, 'diagnose') && !isRunningCheck(command)
        ? withOptions(command, planOptions)
        : command,
    );
  const choices = step.choices?.map((one) => ({ ...one, commands: extend(one.commands) }));
  return { ...step, commands: extend(step.commands), ...(choices && { choices }) };
}

/** The offer of a rebuild keeps the path of the plan, and the choices made so far. */
function withPlanChoices(step: Step, { planOptions }: PlanCommands): Step {
  const extend = (command: Command): Command => {
    if (!isCall(command, 'diagnose')) return command;
    const { options = [] } = command;
    const at = options.findIndex(({ flag }) => flag === '--plan-out');
    return { ...command, options: options.toSpliced(at, 1, ...planOptions) };
  };
  const choices = step.choices?.map((one) =>
    one.rebuildsRaft ? { ...one, commands: one.commands.map(extend) } : one,
  );
  return { ...step, ...(choices && { choices }) };
}

/** One answer to a decision, as options of the next plan. */
export interface DecisionChoice extends Pick<Choice, 'when' | 'loss' | 'history'> {
  readonly options: readonly GivenOption[];
  /** What the answer does to the segments, as a clause in the imperative. */
  readonly effect: string;
}

export interface Decision {
  readonly step: Draft & Pick<Step, 'segments'>;
  readonly choices: readonly DecisionChoice[];
}

function decisionSteps(outcome: PlanOutcome, { diagnose }: PlanCommands): Draft[] {
  return openDecisions(outcome).map(({ step, choices }) => ({
    ...step,
    choices: choices.map(({ when, loss, history, options }) => ({
      when,
      ...(loss && { loss }),
      ...(history && { history }),
      host: null,
      commands: [diagnose(options)],
    })),
  }));
}

export type OpenQuestions = Pick<
  PlanOutcome,
  'openSteps' | 'doubted' | 'unconfirmed' | 'unconfirmedLosses'
>;

export function openDecisions(questions: OpenQuestions): Decision[] {
  const { openSteps, doubted, unconfirmed, unconfirmedLosses = [] } = questions;
  const trust: DecisionChoice = {
    when: TRUST_CONDITION,
    effect: 'trust the metadata, but only if refreshed metadata gives the same result',
    options: optionsOf('--trust-metadata', doubted),
    loss: 'possible',
  };
  const doubt = { action: 'plan_trust', segments: doubted } as const;
  return [
    ...openSteps.filter(does('decide')).map(conflictDecision),
    ...openSteps.filter(does('fill')).map(lossDecision),
    ...(doubted.length > 0 ? [{ step: doubt, choices: [trust] }] : []),
    ...(unconfirmed.length > 0 ? [confirmationDecision(unconfirmed, unconfirmedLosses)] : []),
  ];
}

function confirmationDecision(segments: readonly string[], toFill: readonly string[]): Decision {
  const placeholders =
    toFill.length > 0
      ? `, and inserts empty placeholders for any records of ${listOrCount(toFill, 'segment')} that it cannot reconstruct`
      : '';
  const choice: DecisionChoice = {
    when: 'To confirm the seal',
    effect: `confirm the seal, and remove the records beyond it from every replica. The new plan saves them for a replay${placeholders}`,
    options: [...optionsOf('--trust-metadata', segments), ...optionsOf('--fill-lost', toFill)],
    loss: 'certain',
  };
  return { step: { action: 'plan_trust', segments, needsConfirmation: true }, choices: [choice] };
}

function conflictDecision(step: Step<'decide'>): Decision {
  const { segments } = step;
  const choices = historyOptions(step).map((choice) => {
    const { node, effect, needsPlaceholders } = choice.history;
    const options = [
      ...(node === null
        ? optionsOf('--discard-unproven', segments)
        : optionsOf('--prefer', [`${segments.join()}=${node}`])),
      ...optionsOf('--fill-lost', needsPlaceholders ? segments : []),
    ];
    return { ...choice, effect, options };
  });
  return { step: choices.length > 0 ? { ...step, action: 'plan_prefer' } : step, choices };
}

function lossDecision(step: Step<'fill'>): Decision {
  const { segments, lostRecords, purgedRecords, unwrittenOffsets } = step;
  const isHarmless = Boolean(purgedRecords ?? unwrittenOffsets);
  const loss = lostRecords ? 'certain' : isHarmless ? undefined : 'possible';
  const harmlessEffect = unwrittenOffsets
    ? 'keep every live record, and fill the rest of the seal with placeholders'
    : 'replace the corrupt, purged records with placeholders';
  const records = lostRecords ? count(lostRecords, 'record') : 'the unrecoverable records';
  const choice: DecisionChoice = {
    when: lostRecords ? `To accept the loss of ${records}` : 'To insert the placeholders',
    effect: loss ? `accept the loss of ${records} and insert empty placeholders` : harmlessEffect,
    options: optionsOf('--fill-lost', segments),
    ...(loss && { loss }),
  };
  return { step: { ...step, action: 'plan_fill', commands: [] }, choices: [choice] };
}
