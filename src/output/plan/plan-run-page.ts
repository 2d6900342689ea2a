/* The output of `apply`, and of `restore` with a plan. */
import { count, number } from '../../basics/counting.js';
import { groupBy, itemAt, sumOf } from '../../basics/lists.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import { isUnanswered } from '../../engine/runtime/problem.js';
import { commandArgv, renderCommand } from '../../policy/common/command-call.js';
import {
  changedCopies,
  segmentOf,
  countChanges,
  rebuiltNodes,
} from '../../policy/plan/copy-files.js';
import { discardedFileOf, type ClusterPlan, type NodeRun } from '../../policy/plan/plan.js';
import { endingWithNext } from '../diagnosis/next-text.js';
import type { PlanRun } from '../../operations/apply/run-plan.js';
import { nodesIn } from '../../policy/start/decide-start.js';
import { raftWarnings } from './raft-review.js';
import { salvageStartAdvice } from './salvage-review.js';
import { applyCommandLine, inputsOf } from '../command-line.js';
import { diagnosisDocument, renderDiagnosis } from '../diagnosis/diagnosis-page.js';
import { schemaOf } from '../../basics/json-output.js';
import type { ChangeView } from '../page.js';
import { dryRunBanner, undoText } from '../pages/change-lines.js';
import { joinSections, paragraph, paragraphs, suggestCommand } from '../prose.js';
import { renderTable, type Column } from '../table.js';
import { numberOr } from '../words.js';
import {
  renderLosses,
  renderReview,
  planSummary,
  unresolvedSentences,
  unprovenSentences,
  sourceSentences,
} from './plan-review.js';
import { renameSentences } from './node-names.js';
import { isHeldLock } from '../../engine/copies/held-locks.js';
import { WAIT_FOR_LOCK } from '../../policy/next/candidates.js';

export interface PlanRunView extends ChangeView {
  readonly goal: 'apply' | 'undo';
  readonly copies: boolean;
  readonly path: string;
  readonly runId: string;
  readonly replacedPlans: () => readonly { readonly path: string; readonly plan: ClusterPlan }[];
}

const RESUME =
  'Keep the nodes stopped. Fix the errors below, then run the same command again to resume.';
const MAX_BACKUP_PATHS = 3;
const BACKUPS = 'Each node has its backups in its quarantine. --json lists the paths.';
const NOT_VERIFIED = 'The cluster could not be verified.';

export function countPending({ nodes }: PlanRun): number {
  return sumOf(
    nodes.flatMap(({ pendingCopies }) => pendingCopies ?? []),
    (copies) => copies,
  );
}

/** A Raft directory is counted with the copies. */
export function changesText({ raftGroups }: ClusterPlan, changes: number): string {
  return raftGroups ? count(changes, 'directory', 'directories') : count(changes, 'copy', 'copies');
}

export function renderPlanRun(run: PlanRun, view: PlanRunView): string {
  if (view.goal === 'undo' && sumOf(run.plan.nodes, countChanges) === 0)
    return nothingUndone('This plan changes nothing, so nothing was undone.', view);
  // A diagnosis ends with the next commands itself, and a prompt takes their place.
  const next = run.diagnosis || view.willPrompt ? [] : run.next;
  return endingWithNext(renderOutcome(run, view), next, view.style);
}

function renderOutcome(run: PlanRun, view: PlanRunView): string {
  if (run.applied)
    return view.goal === 'apply' ? renderApplied(run, view) : renderUndone(run, view);
  if (view.applied)
    return paragraphs([['Nothing was changed.', ...undoAdvice(run, view)].join(' ')], view.style);
  return dryRunBanner(view) + renderDryRun(run, view);
}

/** After `apply`, the next command has the advice. */
function undoAdvice({ errors }: PlanRun, { goal }: PlanRunView): string[] {
  if (goal === 'apply') return [];
  if (errors.some(isHeldLock)) return [`${WAIT_FOR_LOCK} Then run this command again.`];
  return errors.some(({ code }) => code === 'EOUTDATED')
    ? [
        'The cluster has changed since the plan was applied, so an undo could lose records. Undo any later plan first. To restore the copies that have not changed, run malachi restore with the quarantine on each host.',
      ]
    : ['Fix the errors below, then run the same command again.'];
}

function renderDryRun(run: PlanRun, view: PlanRunView): string {
  const { plan, errors } = run;
  const { goal, call, style, willPrompt } = view;
  const [pending, total] = [countPending(run), sumOf(plan.nodes, countChanges)];
  const body = goal === 'apply' ? renderReview(plan, view) : nodeTable(run, 'TO RESTORE', view);
  if (errors.length > 0) return joinSections([body, paragraphs(undoAdvice(run, view), style)]);
  const progress =
    goal === 'undo'
      ? `Undoing plan ${plan.id} restores ${changesText(plan, pending)}.`
      : `Already applied to ${number(total - pending)} of ${changesText(plan, total)}.`;
  // The review describes the changes as pending.
  if (goal === 'apply' && pending < total) return paragraph(progress, style) + body;
  const line = goal === 'undo' && pending > 0 && !willPrompt ? applyCommandLine(call) : null;
  return (
    body +
    (goal === 'undo' ? paragraph(progress, style) : '') +
    suggestCommand('To apply', line, style)
  );
}

/** The nodes that the plan changes, with their number of planned copies. */
function changedNodes({ nodes, plan }: PlanRun): (NodeRun & { readonly planned: number })[] {
  return nodes
    .map((run, index) => ({ ...run, planned: countChanges(itemAt(plan.nodes, index)) }))
    .filter(({ planned }) => planned > 0);
}

function nodeTable(run: PlanRun, head: string, { style }: PlanRunView): string {
  const columns: Column[] = [
    { head: 'NODE', flexible: true },
    { head: run.plan.raftGroups ? 'DIRECTORIES IN PLAN' : 'COPIES IN PLAN', align: 'right' },
    { head, align: 'right' },
  ];
  const rows = changedNodes(run).map(({ node, planned, changedCopies, pendingCopies }) => [
    node,
    number(planned),
    run.applied ? numberOr('unknown', changedCopies) : numberOr('failed', pendingCopies),
  ]);
  return rows.length > 0 ? renderTable(columns, rows, style) : '';
}

const hasFailed = ({ changedCopies }: NodeRun): boolean => changedCopies === null;

function incompleteText({ plan, errors }: PlanRun, verb: 'applied' | 'undone'): string {
  return errors.every(isUnanswered)
    ? `Plan ${plan.id} may be only partly ${verb}: not every host reported its result.`
    : `Plan ${plan.id} is only partly ${verb}.`;
}

function renderApplied(run: PlanRun, view: PlanRunView): string {
  const { plan, nodes, diagnosis } = run;
  const { style } = view;
  const changed = changedNodes(run);
  const isRepeat = changed.length > 0 && nodes.every(({ changedCopies }) => changedCopies === 0);
  const outcome = nodes.some(hasFailed)
    ? incompleteText(run, 'applied')
    : isRepeat
      ? `Plan ${plan.id} was already applied. Nothing was changed now.`
      : `Applied plan ${plan.id}, which ${planSummary(plan)}.`;
  const backups = [...groupBy(changed, ({ quarantine }) => quarantine)].map(([path, group]) => {
    const owners =
      group.length > 1 && group.length === changed.length
        ? `${changed.length === nodes.length ? 'all' : 'the changed'} nodes`
        : group.map(({ node }) => node).join(', ');
    return `Backups of ${owners}: ${path}`;
  });
  const undoable = undoableRun(run, view);
  const isComplete = !nodes.some(hasFailed);
  const precautions = [...refilledWarnings(run), ...salvageStartAdvice(plan)];
  const sources = sourceSentences({ ...plan, notReconstructed: [] });
  return joinSections([
    paragraphs([outcome], style) +
      (isComplete ? '' : nodeTable(run, 'CHANGED NOW', view)) +
      renderLosses({ ...plan, overruns: [] }, view) +
      paragraphs(
        [
          ...sources,
          ...raftWarnings(plan),
          ...renameSentences(plan),
          ...unprovenSentences(plan),
          ...(diagnosis ? [] : unresolvedSentences(plan)),
          ...(backups.length > MAX_BACKUP_PATHS ? [BACKUPS] : backups),
        ],
        style,
      ) +
      (undoable ? undoText(undoable, isRepeat ? 'the plan' : undefined) : ''),
    diagnosis
      ? renderDiagnosis(diagnosis, { ...view, isFresh: true, precautions }, style)
      : paragraphs(isComplete ? [NOT_VERIFIED] : [], style),
  ]);
}

/** The diagnosis can no longer see that a volume was empty, and assumes that it has its Raft state. */
function refilledWarnings({ plan, diagnosis }: PlanRun): string[] {
  const unchecked = diagnosis?.start ? nodesIn(diagnosis.start, 'unchecked') : [];
  return plan.nodes.flatMap(({ node, volumeDoubt }) =>
    volumeDoubt === 'empty' && unchecked.includes(node)
      ? `Warning: the log directory of ${node} was empty, so it has probably lost its Raft state too. Do not start it until the other nodes are ready.`
      : [],
  );
}

type RunIdentity = Pick<PlanRunView, 'goal' | 'call' | 'runId'>;

/** `restore PLAN` also undoes the changes of earlier, interrupted runs of the plan. */
function undoableRun(run: PlanRun, { goal, call, runId }: RunIdentity): UndoableRun | undefined {
  if (goal !== 'apply' || !run.applied || changedNodes(run).length === 0) return undefined;
  const options = [...inputsOf(call, ['--node', '--quarantine']), { flag: '--apply' }];
  return { id: runId, undo: commandArgv({ ...call, name: 'restore', options }) };
}

/** Offers to undo the plans that this one replaced, newest first. */
function nothingUndone(reason: string, { replacedPlans, call, style }: PlanRunView): string {
  const offers = replacedPlans()
    .toSorted((a, b) => Date.parse(b.plan.createdAt) - Date.parse(a.plan.createdAt))
    .map(({ path, plan }) =>
      suggestCommand(
        `To undo the earlier plan ${plan.id}, which this file replaced`,
        renderCommand({ ...call, operands: [path] }),
        style,
      ),
    );
  return paragraphs([reason], style) + offers.join('');
}

function renderUndone(run: PlanRun, view: PlanRunView): string {
  const { plan, nodes } = run;
  if (nodes.every(({ changedCopies }) => changedCopies === 0))
    return nothingUndone(
      `Nothing was undone: plan ${plan.id} was not applied, or is already undone.`,
      view,
    );
  const outcome = nodes.some(hasFailed)
    ? `${incompleteText(run, 'undone')} ${RESUME}`
    : `Undid plan ${plan.id}. The copies${rebuiltNodes(plan).length > 0 ? ' and the Raft state' : ''} are as they were before this plan, and their backups were removed. Run malachi diagnose before starting any node.`;
  return joinSections([nodeTable(run, 'RESTORED', view), paragraphs([outcome], view.style)]);
}

/** A plan without its file digests. */
export function planDocument(plan: ClusterPlan, path: string): object {
  const { id, createdAt, losses, reconstructed, unresolved, consumerGroups } = plan;
  const changes = plan.nodes.flatMap(({ node, copies }) =>
    changedCopies({ copies }).map((copy) => {
      const { action, copiedRecords, overrunRecords } = copy;
      return { node, segment: segmentOf(copy), action, copiedRecords, overrunRecords };
    }),
  );
  const { unproven = [], notReconstructed, overruns, donated, discardedRecords } = plan;
  const discarded = discardedRecords
    ? { path: discardedFileOf(path), records: discardedRecords }
    : undefined;
  const raft = plan.raftGroups && {
    nodes: rebuiltNodes(plan),
    groups: plan.raftGroups,
    renamedNodes: plan.renamedNodes,
  };
  const account = {
    losses,
    unproven,
    overruns,
    discarded,
    donated,
    reconstructed,
    notReconstructed,
    alternatives: plan.alternatives,
    ineffectiveOptions: plan.ineffectiveOptions,
  };
  return { path, id, createdAt, ...account, unresolved, consumerGroups, changes, raft };
}

export function planRunDocument(run: PlanRun, identity: RunIdentity, path: string): object {
  const { applied, plan, nodes, diagnosis, errors, next } = run;
  return {
    schema: schemaOf('apply'),
    goal: identity.goal,
    applied,
    plan: planDocument(plan, path),
    nodes,
    diagnosis: diagnosis && diagnosisDocument(diagnosis),
    errors,
    next,
    run: undoableRun(run, identity),
  };
}
