/*
 * Rewrites the recovery steps for an operator who uses a plan. One `apply` replaces every backup,
 * transfer and repair. Each remaining decision becomes an option of the next `diagnose`.
 */
import { count } from '../../basics/counting.js';
import type { SegmentDiagnosis } from '../assess/diagnose-segment.js';
import {
  isCall,
  optionsOf,
  withOptions,
  type Command,
  type CommandCall,
  type GivenOption,
} from '../common/command-call.js';
import { TRUST_CONDITION } from '../runbook/guard-steps.js';
import type { Remedy } from '../common/remedy.js';
import { DATA_LOSS, StepList, isLossy, type Step, type StepKind } from '../runbook/step.js';
import { historyOptions } from './actions.js';
import type { UnresolvedSegment } from './plan.js';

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
}

const CHANGES: readonly StepKind[] = ['repair', 'decide', 'settle', 'fill'];
const TRANSFERS: readonly StepKind[] = ['salvage', 'copy', 'unpack', 'heal'];
const CLOSING: readonly StepKind[] = ['diagnose', 'start', 'seal', 'check'];

export const isChangeStep = ({ kind }: Step): boolean => CHANGES.includes(kind);

/** Whether the operator must first do something that changes the files or their location. */
export function preventsPlanning({ kind, layout, unreachable }: Step): boolean {
  if (unreachable) return true;
  return kind === 'stop' || kind === 'finish' || (layout !== undefined && layout !== 'markers');
}

/** A plan requires every node to be stopped, even one whose copies need no change. */
export function withStop(steps: readonly Step[], running: readonly string[]): readonly Step[] {
  const isDecided = steps.some(
    ({ kind, raftAction }) => kind === 'stop' || raftAction === 'keep_stopped',
  );
  if (running.length === 0 || steps.length === 0 || isDecided) return steps;
  const list = new StepList();
  list.add('stop', { nodes: running });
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
  const add = ({ kind, ...step }: Draft): void => list.add(kind, step);
  for (const step of steps.filter(({ kind, raftAction }) => raftAction ?? !replaced.includes(kind)))
    add(withPlanChoices(draftOf(step), commands));
  const closing = steps.filter(({ kind }) => CLOSING.includes(kind)).map(draftOf);
  const again = closing.find(({ kind }) => kind === 'diagnose');
  for (const step of decisions) add({ ...step, after: [] });
  if (!isPending) {
    for (const step of closing) add(step === again ? withPlanOut(step, commands) : step);
  } else if (!outcome) {
    const step = again ? withPlanOut(again, commands) : { commands: [commands.diagnose([])] };
    add({ ...step, kind: 'diagnose', viaPlan: 'create' });
  } else if (outcome.changedNodes.length > 0) {
    const { changedNodes: nodes, changedSegments: segments } = outcome;
    add({ kind: 'repair', viaPlan: 'apply', nodes, segments, commands: commands.apply });
  } else if (again && list.has('retake', 'metadata', 'look')) add(withPlanOut(again, commands));
  return list.all;
}

/** Whether the plan replaces the Raft state. Its steps assume the new state, so a start must wait for `apply`. */
export function rebuildsRaft({ planOptions }: PlanCommands): boolean {
  return planOptions.some(({ flag }) => flag === '--rebuild-raft' || flag === '--salvage-raft');
}

type Draft = Partial<Step> & Pick<Step, 'kind'>;

/** Numbers some of the steps again. */
export function renumbered(steps: readonly Step[]): Step[] {
  const list = new StepList();
  for (const { kind, ...step } of steps.map(draftOf)) list.add(kind, step);
  return list.all;
}

/** Drops the numbering, which the new list assigns again. */
function draftOf(step: Step): Draft {
  const fields = Object.entries(step).filter(([key]) => key !== 'after' && key !== 'number');
  return { ...Object.fromEntries(fields), kind: step.kind };
}

function withPlanOut(step: Draft, { planOptions }: PlanCommands): Draft {
  const extend = (commands: Step['commands'] = []) =>
    commands.map((command) =>
      isCall(command, 'diagnose') ? withOptions(command, planOptions) : command,
    );
  const choices = step.choices?.map((one) => ({ ...one, commands: extend(one.commands) }));
  return { ...step, commands: extend(step.commands), ...(choices && { choices }) };
}

/** The offer of a rebuild keeps the path of the plan, and the choices made so far. */
function withPlanChoices(step: Draft, { planOptions }: PlanCommands): Draft {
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
export interface DecisionChoice extends Pick<Remedy, 'options' | 'dataLoss'> {
  readonly when: string;
  /** What the answer does to the segments, as a clause in the imperative. */
  readonly effect: string;
  /** For divergent replicas: the nodes whose records it keeps. */
  readonly nodes?: readonly string[];
}

export interface Decision {
  readonly step: Draft & Pick<Step, 'segments'>;
  readonly choices: readonly DecisionChoice[];
}

function decisionSteps(outcome: PlanOutcome, { diagnose }: PlanCommands): Draft[] {
  return openDecisions(outcome).map(({ step, choices }) => ({
    ...step,
    choices: choices.map(({ nodes, when, options }) => ({
      ...(nodes && { nodes }),
      when,
      host: null,
      commands: [diagnose(options)],
    })),
  }));
}

export function openDecisions({
  openSteps,
  doubted,
}: Pick<PlanOutcome, 'openSteps' | 'doubted'>): Decision[] {
  const trust: DecisionChoice = {
    when: TRUST_CONDITION,
    effect: 'trust the metadata, but only if refreshed metadata gives the same result',
    options: optionsOf('--trust-metadata', doubted),
    dataLoss: true,
  };
  const doubt = { kind: 'repair', viaPlan: 'trust', segments: doubted } as const;
  return [
    ...openSteps.filter(({ kind }) => kind === 'decide').map(conflictDecision),
    ...openSteps.filter(({ kind }) => kind === 'fill').map(lossDecision),
    ...(doubted.length > 0 ? [{ step: doubt, choices: [trust] }] : []),
  ];
}

function conflictDecision(step: Step): Decision {
  const { segments } = step;
  const choices = historyOptions(step).map(({ node, nodes, when, needsPlaceholders }) => ({
    nodes,
    when,
    effect: when.replace(DATA_LOSS, '').replace(/^to /i, ''),
    dataLoss: isLossy({ when }),
    options: [
      ...(node === null
        ? optionsOf('--discard-unproven', segments)
        : optionsOf('--prefer', [`${segments.join()}=${node}`])),
      ...optionsOf('--fill-lost', needsPlaceholders ? segments : []),
    ],
  }));
  const draft = { ...draftOf(step), segments };
  return { step: choices.length > 0 ? { ...draft, viaPlan: 'prefer' } : draft, choices };
}

function lossDecision(step: Step): Decision {
  const { segments, lostRecords, purgedRecords } = step;
  const dataLoss = Boolean(lostRecords) || !purgedRecords;
  const records = lostRecords ? count(lostRecords, 'record') : 'the unrecoverable records';
  const choice = {
    when: lostRecords
      ? `${DATA_LOSS}to accept the loss of ${records}`
      : 'To insert the placeholders',
    effect: dataLoss
      ? `accept the loss of ${records} and insert empty placeholders`
      : 'replace the corrupt, purged records with placeholders',
    options: optionsOf('--fill-lost', segments),
    dataLoss,
  };
  return { step: { ...draftOf(step), segments, viaPlan: 'fill', commands: [] }, choices: [choice] };
}
