/* The JSON forms of a plan, and of a run that applies or undoes it. */
import { schemaOf } from '../../json/json-output.js';
import type { PlanRun } from '../../operations/apply/plan-run.js';
import { renderCommand } from '../../policy/commands/command-call.js';
import { changedCopies, segmentOf, rebuiltNodes } from '../../policy/advice/plan/copy-files.js';
import {
  discardedFileOf,
  hasDiscardedFile,
  type ClusterPlan,
} from '../../policy/advice/plan/plan.js';
import { diagnosisDocument } from '../diagnosis/diagnosis-document.js';
import { undoOfApply, type PlanRunView } from './plan-run-view.js';
import { startSettings } from '../../policy/advice/plan/salvage-losses.js';
import { findEarlierSalvage } from '../../policy/advice/plan/earlier-salvage.js';
import { nonEmptyLists } from '../../basics/lists.js';

/** A plan without its file digests. */
export function planDocument(plan: ClusterPlan, path: string): object {
  const discarded = hasDiscardedFile(plan)
    ? { path: discardedFileOf(path), records: plan.discardedRecords }
    : undefined;
  const raft = plan.raftGroups && {
    nodes: rebuiltNodes(plan),
    groups: plan.raftGroups,
    renamedNodes: plan.renamedNodes,
  };

  return {
    path,
    id: plan.id,
    createdAt: plan.createdAt,
    losses: plan.losses,
    unproven: plan.unproven ?? [],
    overruns: plan.overruns,
    exceededSeals: plan.exceededSeals,
    expired: plan.expired,
    expiredRecords: plan.expiredRecords,
    discarded,
    donated: plan.donated,
    reconstructed: plan.reconstructed,
    notReconstructed: plan.notReconstructed,
    alternatives: plan.alternatives,
    ineffectiveOptions: plan.ineffectiveOptions,
    unresolved: plan.unresolved,
    consumerGroups: plan.consumerGroups,
    changes: changesOf(plan),
    raft,
  };
}

function changesOf({ nodes }: ClusterPlan): object[] {
  return nodes.flatMap(({ node, copies }) =>
    changedCopies({ copies }).map((copy) => {
      const { action, copiedRecords, overrunRecords } = copy;
      return { node, segment: segmentOf(copy), action, copiedRecords, overrunRecords };
    }),
  );
}

interface RunIdentity extends Pick<
  PlanRunView,
  'call' | 'runId' | 'replacedPlans' | 'wasFinished'
> {
  readonly goal: 'apply' | 'undo';
}

/** A plan that completes a salvage repeats its settings, because the nodes start only now. */
function settingsAfter(plan: ClusterPlan, { replacedPlans, wasFinished }: RunIdentity): string[] {
  const earlier = findEarlierSalvage(plan, replacedPlans().filter(wasFinished));
  return startSettings(earlier?.isContinued ? earlier.plan : plan);
}

export function planRunDocument(run: PlanRun, identity: RunIdentity, path: string): object {
  const { applied, plan, nodes, removed, putBack, diagnosis, errors, next } = run;
  return {
    schema: schemaOf('apply'),
    goal: identity.goal,
    applied,
    plan: planDocument(plan, path),
    nodes,
    removed,
    putBack: putBack?.commands.map(renderCommand),
    ...(identity.goal === 'apply' &&
      nonEmptyLists({ startSettings: settingsAfter(plan, identity) })),
    diagnosis: diagnosis && diagnosisDocument(diagnosis),
    errors,
    next,
    run: identity.goal === 'apply' ? undoOfApply(run, identity) : undefined,
  };
}
