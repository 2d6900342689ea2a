/* The text output of `apply`. */
import { sealWarningSentences } from '../../control-plane/lost-safeguards.js';
import { number } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { safeText } from '../../basics/safe-text.js';
import type { PlanRun } from '../../operations/apply/plan-run.js';
import { offer } from '../../policy/commands/candidate.js';
import { withoutOptions, type CommandCall } from '../../policy/commands/command-call.js';
import { countChanges } from '../../policy/advice/plan/copy-files.js';
import {
  findEarlierSalvage,
  type EarlierSalvage,
} from '../../policy/advice/plan/earlier-salvage.js';
import type { ClusterPlan } from '../../policy/advice/plan/plan.js';
import { nodesIn } from '../../policy/nodes/start/decide-start.js';
import { diagnosisParts } from '../diagnosis/diagnosis-page.js';
import { healthyStartSentences } from '../diagnosis/start-text.js';
import { renderNext, renderNextCommands } from '../next.js';
import { undoOf } from '../pages/follow-ups.js';
import { instructions, paragraphs } from '../prose.js';
import { renderResult, type ResultParts } from '../result-page.js';
import { renameSentences } from './node-names.js';
import {
  mayLoseData,
  renderRecordLosses,
  renderReview,
  planSummary,
  unresolvedSentences,
  unprovenSentences,
  sourceSentences,
} from './plan-review.js';
import { raftWarnings } from './raft-review.js';
import { salvageInstructions } from './salvage-review.js';
import {
  changedNodes,
  changesText,
  countPending,
  hasFailed,
  incompleteText,
  nodeTable,
  undoOfApply,
  type PlanRunView,
} from './plan-run-view.js';

const NOT_VERIFIED = 'The cluster could not be verified.';

export function renderApply(run: PlanRun, view: PlanRunView): string {
  // The rows after a run are not those of its preview, so they are never omitted.
  const afterRun = { style: view.style };
  if (run.applied) return renderResult(appliedParts(run, view), afterRun);

  const steps = renderNextCommands(run.next, view.style);
  if (view.applied) return renderResult({ verdict: 'Nothing was changed.', steps }, afterRun);

  return renderResult(dryRunParts(run, view, steps), view);
}

/**
 * - `new`: no copy has been changed yet
 * - `begun`: an earlier run has changed some or all copies
 * - `blocked`: a check has failed
 * - `history`: a check has failed, because the nodes have run since the plan was applied. That calls for no new
 *   plan, and the operator may need the steps of this one again
 */
type Standing = 'new' | 'begun' | 'blocked' | 'history';

function standingOf(run: PlanRun, view: PlanRunView): Standing {
  const { plan, errors } = run;
  if (errors.length > 0) return view.wasFinished({ path: view.path, plan }) ? 'history' : 'blocked';
  return countPending(run) < sumOf(plan.nodes, countChanges) ? 'begun' : 'new';
}

function dryRunParts(run: PlanRun, view: PlanRunView, nextCommands: string): ResultParts {
  const { plan } = run;
  const { style, willPrompt } = view;
  const standing = standingOf(run, view);

  const earlier = earlierSalvageOf(plan, view);
  const salvagePlan = earlier?.isContinued ? earlier.plan : plan;
  const repeatsSteps = !willPrompt && (standing === 'begun' || standing === 'history');
  const steps = repeatsSteps ? salvageInstructions(salvagePlan) : [];
  const salvage =
    steps.length > 0
      ? `After the salvage:\n${instructions(steps, style)}`
      : salvageReminder(earlier, view);

  const summary = style.chalk.bold(`Plan ${plan.id} ${safeText(planSummary(plan))}.`);
  return {
    verdict: summary + standingText(run, standing),
    rows: renderReview(plan, view),
    exceptions: paragraphs(sealWarningSentences(plan), style) + salvage,
    steps: standing === 'history' ? '' : nextCommands,
  };
}

function standingText(run: PlanRun, standing: Standing): string {
  const total = sumOf(run.plan.nodes, countChanges);
  const texts: Record<Standing, string> = {
    new: '',
    begun: ` Already applied to ${number(total - countPending(run))} of ${changesText(run.plan, total)}.`,
    blocked: ' It is blocked by the errors below.',
    history: ' It was applied earlier, and the errors below prevent a new check.',
  };
  return texts[standing];
}

function appliedParts(run: PlanRun, view: PlanRunView): ResultParts {
  const { plan, nodes, diagnosis } = run;
  const check = verificationParts(run, view);

  const start = diagnosis?.summary.isHealthy
    ? healthyStartSentences(diagnosis).join(' ')
    : undefined;
  const salvage = afterSalvage(run, view, start);

  const review = view.previewText ? '' : recalledReview(plan, view);
  const unresolved = diagnosis ? [] : unresolvedSentences(plan);
  const remarks = [...renameSentences(plan), ...unresolved, ...refilledWarnings(run)];

  const parts = {
    exceptions: review + paragraphs(remarks, view.style) + check.exceptions + salvage.text,
    undo: undoOf(undoOfApply(run, view)),
    // The salvage's steps include the start.
    steps: salvage.hasSteps && start ? '' : check.steps,
  };
  if (nodes.some(hasFailed)) {
    const rows = nodeTable(run, 'CHANGED NOW', view);
    return { ...parts, verdict: incompleteText(run, 'applied'), rows };
  }
  return { ...parts, verdict: `${appliedVerdict(run)}\n${check.verdict}`, rows: check.rows };
}

/** The diagnosis that has followed the changes. */
function verificationParts({ plan, diagnosis, next }: PlanRun, view: PlanRunView) {
  const { style } = view;
  if (!diagnosis) {
    const steps = renderNextCommands(next, style);
    return { verdict: NOT_VERIFIED, rows: '', exceptions: '', steps };
  }

  const options = { ...view, isFresh: true, mayLoseData: mayLoseData(plan) };
  return diagnosisParts(diagnosis, options, style);
}

/**
 * The precautions of a salvage that this plan has made or continued, or else a reminder of an earlier one.
 *
 * @param start how to start the nodes, if the cluster is healthy.
 */
function afterSalvage(run: PlanRun, view: PlanRunView, start: string | undefined) {
  const earlier = earlierSalvageOf(run.plan, view);
  const source = earlier?.isContinued ? earlier : { plan: run.plan, path: view.path };
  const steps = run.nodes.some(hasFailed) ? [] : salvageInstructions(source.plan, start);
  if (steps.length === 0) return { text: salvageReminder(earlier, view), hasSteps: false };

  const verb = source === earlier ? 'plan continued' : 'was';
  const review = {
    reason: `This ${verb} a salvage. To show its losses and these steps again:`,
    commands: [reviewCall(source.path, view)],
    dataLoss: true,
  };
  const text = renderNext([review], view.style) + instructions(steps, view.style);
  return { text, hasSteps: true };
}

function earlierSalvageOf(plan: ClusterPlan, view: PlanRunView): EarlierSalvage | null {
  return findEarlierSalvage(plan, view.replacedPlans().filter(view.wasFinished));
}

function salvageReminder(earlier: EarlierSalvage | null, view: PlanRunView): string {
  if (!earlier) return '';
  const reason = 'An earlier plan salvaged the Raft state. To show its losses and precautions:';
  return renderNext([offer(reason, reviewCall(earlier.path, view))], view.style);
}

function reviewCall(path: string, { call }: PlanRunView): CommandCall {
  const [, ...targets] = call.operands ?? [];
  return { ...withoutOptions(call, ['--apply', '--yes']), operands: [path, ...targets] };
}

function appliedVerdict(run: PlanRun): string {
  const { plan, nodes } = run;
  const isRepeat =
    changedNodes(run).length > 0 && nodes.every(({ changedCopies }) => changedCopies === 0);
  return isRepeat
    ? `Plan ${plan.id} was already applied. Nothing was changed now.`
    : `Applied plan ${plan.id}, which ${safeText(planSummary(plan))}.`;
}

/** The losses and risks that the review has listed. */
function recalledReview(plan: ClusterPlan, view: PlanRunView): string {
  const sources = sourceSentences({ ...plan, notReconstructed: [] });
  return (
    renderRecordLosses({ ...plan, overruns: [] }, view) +
    paragraphs([...sources, ...raftWarnings(plan), ...unprovenSentences(plan)], view.style)
  );
}

/** The diagnosis can no longer see that a volume was empty, and assumes that it has its Raft state. */
function refilledWarnings({ plan, diagnosis }: PlanRun): string[] {
  const unchecked = diagnosis?.start ? nodesIn(diagnosis.start, 'unchecked') : [];
  return plan.nodes
    .filter(({ node, volumeDoubt }) => volumeDoubt === 'empty' && unchecked.includes(node))
    .map(
      ({ node }) =>
        `Warning: the log directory of ${node} was empty, so it has probably lost its Raft state too. Do not start it until the other nodes are ready.`,
    );
}
