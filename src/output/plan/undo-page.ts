/* The text output of `restore` with a plan. */
import { count, sentenceList } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { safeText } from '../../basics/safe-text.js';
import type { PlanRun } from '../../operations/apply/plan-run.js';
import type { AppliedPlan } from '../../operations/apply/undo-advice.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import { hasOption, valuesOf, type CommandCall } from '../../policy/commands/command-call.js';
import { inputsOf, applyingCall, replacingOptions } from '../../policy/commands/next-calls.js';
import { DEFAULT_QUARANTINE, REPLACED_PLAN } from '../../policy/commands/plan-defaults.js';
import { changedCopies, countChanges, rebuiltNodes } from '../../policy/advice/plan/copy-files.js';
import { afterRestore, waitingOffers } from '../pages/follow-ups.js';
import { removalSentences } from '../pages/removed-records.js';
import { paragraphs } from '../prose.js';
import { renderResult, type ResultParts } from '../result-page.js';
import {
  changesText,
  countPending,
  hasFailed,
  incompleteText,
  nodeTable,
  type PlanRunView,
} from './plan-run-view.js';

const RESUME =
  'Do not start a stopped node yet. Fix the errors below, then run the same command again to resume.';

export function renderUndo(run: PlanRun, view: PlanRunView): string {
  const { plan, errors } = run;
  if (errors.some(({ code }) => code === REPLACED_PLAN)) {
    const reason = `Nothing was undone: a later diagnosis replaced ${safeText(view.path)}, and its new plan was not applied, or is already undone.`;
    return renderResult(nothingUndone(reason, view), view);
  }
  if (sumOf(plan.nodes, countChanges) === 0) {
    const reason = 'This plan changes nothing, so nothing was undone.';
    return renderResult(nothingUndone(reason, view), view);
  }

  // The rows after a run are not those of its preview, so they are never omitted.
  const afterRun = { style: view.style };
  if (run.applied) return renderResult(undoneParts(run, view), afterRun);

  if (view.applied) {
    const next = errors.length > 0 ? [blockedUndo(run, view)] : [];
    return renderResult({ verdict: 'Nothing was changed.', next }, afterRun);
  }
  return renderResult(dryRunParts(run, view), view);
}

function dryRunParts(run: PlanRun, view: PlanRunView): ResultParts {
  const { plan, errors, removed = [] } = run;
  const isBlocked = errors.length > 0;
  if (!isBlocked && countPending(run) === 0) {
    const verdict = `Nothing to undo: plan ${plan.id} was not applied, or is already undone.`;
    return { verdict, hasChanges: false };
  }

  const obstacle = isBlocked ? ', but is blocked by the errors below' : '';
  return {
    verdict: `Undoing plan ${plan.id} ${undoEffects(run)}${obstacle}.`,
    hasChanges: true,
    rows: nodeTable(run, 'TO UNDO', view),
    exceptions: paragraphs(removalSentences(removed, false), view.style),
    next: [isBlocked ? blockedUndo(run, view) : offer('To apply:', applyingCall(view.call))],
  };
}

/** If a check has failed, the state of the copies is unknown, and the whole plan is described. */
function undoEffects(run: PlanRun): string {
  const { plan, errors, removed = [] } = run;
  const isChecked = errors.length === 0;
  const changes = isChecked ? countPending(run) : sumOf(plan.nodes, countChanges);
  const deleted = isChecked
    ? removed.filter((one) => one.deleted).length
    : plan.nodes.flatMap(changedCopies).filter(({ before }) => before === null).length;

  const restoring = `restores ${changesText(plan, changes - deleted)}`;
  const deleting = `deletes ${count(deleted, 'copy', 'copies')} that it created`;
  if (deleted === 0) return restoring;
  return deleted === changes ? deleting : `${restoring}, and ${deleting}`;
}

function undoneParts(run: PlanRun, view: PlanRunView): ResultParts {
  const { plan, nodes } = run;
  const { removed = [], putBack } = run;
  if (nodes.every(({ changedCopies }) => changedCopies === 0)) {
    return {
      verdict: `Nothing was undone: plan ${plan.id} was not applied, or is already undone.`,
      undo: putBack,
      next: earlierUndoOffers(view),
    };
  }

  const removals = paragraphs(removalSentences(removed, true), view.style);
  if (nodes.some(hasFailed)) {
    return {
      verdict: incompleteText(run, 'undone'),
      rows: nodeTable(run, 'UNDONE', view),
      exceptions: removals,
      undo: putBack,
      next: [offer(RESUME)],
    };
  }

  const subject = rebuiltNodes(plan).length > 0 ? 'the copies and the Raft state' : 'the copies';
  const deleted = removed.filter((one) => one.deleted).length;
  const deletions =
    deleted > 0 ? ` and deleted ${count(deleted, 'copy', 'copies')} that it created` : '';
  return {
    verdict: `Undid plan ${plan.id}${deletions}: ${subject} are as they were before this plan.`,
    rows: view.previewText ? '' : nodeTable(run, 'UNDONE', view),
    exceptions: removals + paragraphs(stillAppliedSentences(view), view.style),
    undo: putBack,
    next: [afterRestore(view.diagnosisAfter())],
  };
}

/** The way past the errors of an undo. */
function blockedUndo({ plan, errors }: PlanRun, view: PlanRunView): Candidate {
  const [waiting] = waitingOffers(errors) ?? [];
  if (waiting) return waiting;

  if (errors.some(({ code }) => code === 'EOUTDATED'))
    return offer(
      `The cluster has changed since the plan was applied, so an undo could lose records. If malachi quarantine list shows a newer run that is not undone, undo that run first. To undo only the copies that have not changed, find the run of plan ${plan.id} in that list, and review this dry run:`,
      undoOfRunCall(view.call),
    );

  const applied = errors.some(({ code }) => code === 'ENOCOPY') ? view.appliedPlan() : null;
  return applied?.otherQuarantines.length
    ? undoOffer('The plan was applied with another quarantine', applied, view)
    : offer('Fix the errors below, then run the same command again.');
}

/** Names the same volumes, because the quarantine can also have the backups of a rehearsal. */
function undoOfRunCall(call: CommandCall): CommandCall {
  const run = { flag: '--run', value: 'RUN_ID' };
  if (hasOption(call, '--node'))
    return { name: 'restore', options: [...inputsOf(call, ['--node', '--quarantine']), run] };

  const [quarantine = DEFAULT_QUARANTINE] = valuesOf(call, '--quarantine');
  return { name: 'restore', operands: [quarantine], options: [run] };
}

/** Repeats the current command for an applied plan, with the quarantine that has its backups. */
function undoOffer(finding: string, applied: AppliedPlan, { call }: PlanRunView): Candidate {
  const { path, otherQuarantines, quarantineOption } = applied;
  const [, ...targets] = call.operands ?? [];
  const repeated = { ...call, operands: [path, ...targets] };

  if (quarantineOption !== null) {
    // The command still ends with --apply.
    const options = [
      { flag: '--quarantine', value: quarantineOption },
      ...inputsOf(call, ['--apply']),
    ];
    return offer(`${finding}. To undo it:`, replacingOptions(repeated, options));
  }

  const purpose =
    otherQuarantines.length > 0
      ? `Its backups are in ${sentenceList(otherQuarantines)}. To undo it, use the working directory and the --quarantine of apply`
      : 'To undo it';
  return offer(`${finding}. ${purpose}:`, repeated);
}

/** Offers only the newest, because plans are undone in reverse order. */
function earlierUndoOffers(view: PlanRunView): Candidate[] {
  const [newest, ...older] = view.appliedEarlier();
  return newest ? [undoOffer(stillAppliedText(newest, older), newest, view)] : [];
}

/** After an undo, the next step is the diagnosis, so an earlier plan is only mentioned. */
function stillAppliedSentences(view: PlanRunView): string[] {
  const [newest, ...older] = view.appliedEarlier();
  return newest ? [`${stillAppliedText(newest, older)}. Its file is ${newest.path}.`] : [];
}

function stillAppliedText({ plan }: AppliedPlan, older: readonly AppliedPlan[]): string {
  const others = older.length > 0 ? `, after ${count(older.length, 'other plan')}` : '';
  return `The earlier plan ${plan.id} is still applied${others}`;
}

function nothingUndone(reason: string, view: PlanRunView): ResultParts {
  return { verdict: reason, hasChanges: false, next: earlierUndoOffers(view) };
}
