/*
 * Decides the next command after a diagnosis. The text, the JSON, the library and the HTML report all show this
 * decision. It starts from the recovery steps for a plan, and leaves to the operator only what no command can do.
 */
import { sentenceList } from '../../../basics/counting.js';
import type { NextCommand } from '../../../basics/next-command.js';
import { offer, type Candidate } from '../../commands/candidate.js';
import {
  hasNodesFromClusterFile,
  hasOption,
  isCall,
  isPlaceholder,
  withOptions,
  withoutOptions,
  type CommandCall,
} from '../../commands/command-call.js';
import type { Remedy } from '../../commands/remedy.js';
import { rebuildsRaft, type PlanCommands } from '../plan/plan-steps.js';
import { does, movesManualCopy, takesInventory, type Choice, type Step } from '../steps/step.js';
import { renumbered } from '../steps/step-list.js';
import { rank } from './candidates.js';
import { addingTargets, includingNodes, type GuessedTargets } from './missing-nodes.js';
import {
  acceptsLoss,
  donorTemplate,
  metadataTemplate,
  suppliesMetadata,
  type Templates,
} from './templates.js';
import {
  candidateOf,
  choicesOf,
  isFetch,
  isForbidden,
  isUnreachable,
  needsOffer,
  offersOf,
  runnable,
  usedRaftState,
  type NextFacts,
} from './next-facts.js';
import { afterCorrections, corrections } from './corrections.js';
import { uncoveredSteps } from './operator-steps.js';

export interface Advice {
  /** Alternatives, best first. Empty if the cluster is healthy, or only the operator can go on. */
  readonly next: readonly NextCommand[];
  /** The steps that `next` does not cover. */
  readonly operatorSteps: readonly Step[];
  readonly templates?: Templates;
}

export const WITH_SUDO = 'To see which nodes run, diagnose with --sudo.';

export function adviseAfterDiagnosis(facts: NextFacts): Advice {
  const { steps, commands, after } = facts;

  // 1. Collect and rank the commands.
  const absent = steps.filter(asksForNode).flatMap(({ nodes }) => nodes);
  const unblocking = blockedBy(absent, facts);
  const candidates = [...upgrading(facts), ...withSudoFirst(unblocking ?? waysOn(facts), facts)];
  const next = rank(candidates, after === 'plan' ? commands.diagnose([]) : null);
  if (next.length === 0) return { next, operatorSteps: steps };

  // 2. Leave the rest to the operator.
  const isFetched = candidates.some((candidate) => candidate.commands.some(isFetch));
  const remaining =
    absent.length > 0
      ? [...steps.filter(does('keep_stopped')), { action: 'add_nodes' as const, nodes: absent }]
      : uncoveredSteps(facts, isFetched);
  const operatorSteps = renumbered(remaining);

  if (unblocking) return { next, operatorSteps };
  return { next, operatorSteps, templates: templatesOf(facts) };
}

function upgrading({ steps, commands }: NextFacts): Candidate[] {
  const reason = 'Upgrade malachi on every host, and diagnose again.';
  return steps.some(does('upgrade')) ? [offer(reason, commands.check)] : [];
}

/** The other commands assume that the nodes are stopped. */
function withSudoFirst(candidates: Candidate[], { sudoCheck }: NextFacts): Candidate[] {
  return sudoCheck && candidates.length > 0
    ? [offer(WITH_SUDO, sudoCheck), ...candidates]
    : candidates;
}

function templatesOf({ steps, commands, planned, decisions }: NextFacts): Templates {
  const lacksMetadata = planned.length + decisions.length > 0 && steps.some(suppliesMetadata);
  return {
    ...(lacksMetadata && { metadata: metadataTemplate(commands) }),
    ...(decisions.some(acceptsLoss) && { donor: donorTemplate(commands) }),
  };
}

/** For a rebuild that was refused. */
export function adviseAfterRefusal(
  { diagnose }: PlanCommands,
  remedies: readonly Remedy[],
  { absent, targets }: { readonly absent: readonly string[]; readonly targets: GuessedTargets },
): NextCommand[] {
  const candidates = [
    ...(absent.length > 0 ? includingNodes(diagnose([]), absent, targets) : []),
    ...replanning(diagnose, remedies),
  ];
  return rank(candidates, diagnose([]));
}

function replanning(diagnose: PlanCommands['diagnose'], remedies: readonly Remedy[]): Candidate[] {
  return remedies.map(({ options, ...rest }) => {
    const call = diagnose(options);
    const implied = hasOption(call, '--salvage-raft') ? ['--rebuild-raft'] : [];
    return { ...rest, commands: [withoutOptions(call, implied)] };
  });
}

const asksForNode = does('add_nodes', 'first_inventory');

/** Any other advice would rest on a part of the cluster, or on running nodes. Returns `null` if there is no such cause. */
function blockedBy(absent: readonly string[], facts: NextFacts): Candidate[] | null {
  const { steps, commands, running, inventoried, targetsOf } = facts;
  const plan = commands.diagnose([]);
  const isRunning = running.length > 0;

  if (isUnreachable(steps)) {
    const retry = isRunning
      ? offer('Stop no node yet. Once every host answers, diagnose again.', commands.check)
      : offer('Once every host answers, plan the repair.', plan);
    const withoutHosts = choicesOf(steps).map((one) => ({ ...candidateOf(one), dataLoss: true }));
    return [retry, ...withoutHosts];
  }

  if (inventoried.length > 0) {
    // Targets cannot replace only the inventories of a cluster file, so the steps with inventories remain.
    if (hasNodesFromClusterFile(plan)) return [];

    const purpose = 'Plan the repair through SSH, instead of carrying files between the hosts.';
    const isPending = steps.some(does('create_plan')) || steps.some(takesInventory);
    const targets = { ...targetsOf([...inventoried, ...absent]), local: null };
    return isPending ? addingTargets(withoutOptions(plan, ['--inventory']), targets, purpose) : [];
  }

  if (absent.length > 0)
    return includingNodes(isRunning ? commands.check : plan, absent, targetsOf(absent));

  if (steps.some(({ kind }) => kind === 'stop'))
    return [offer('Once all nodes are stopped, plan the repair.', plan)];
  return null;
}

/** Places the fetch of newer metadata among the commands that work on the volumes. */
function waysOn(facts: NextFacts): Candidate[] {
  const { steps, planned, preventsLoss, running } = facts;
  const repairs = repairing(facts);

  // Fetching needs a running node, so a plan that prevents a loss at the start comes first.
  const fetch = fetching(facts);
  const beforeFetch = preventsLoss ? planned : [];
  const fetches = fetch ? [...beforeFetch, fetch] : [];

  // A rebuild or salvage replaces the supplied metadata. If only the operator knows the host, the steps say what to do.
  const mayStart = !isForbidden(steps);
  const needsNewerMetadata = steps.some(doubtsSnapshot) && offersOf(steps).length === 0 && mayStart;
  if (needsNewerMetadata) return fetch ? [...fetches, ...repairs] : [];

  const isLastResort = repairs.length === 0 && mayStart;
  return running.length > 0 || isLastResort ? [...fetches, ...repairs] : repairs;
}

/** The commands that work on the volumes, best first. */
function repairing(facts: NextFacts): Candidate[] {
  const { steps, commands, planned, decisions } = facts;
  const offers = offersOf(steps);
  const discards = choicesOf(steps.filter(offersToDiscard));

  // Beside a rebuild or a salvage, only the moves that fit a recorded deletion are offered.
  const trusted = discards.filter(({ trustsDeletion }) => trustsDeletion);
  const lastResorts =
    offers.length > 0
      ? discarding(trusted, facts)
      : [...replacingLostNodes(facts), ...discarding(discards, facts)];

  return [
    ...discarding(discards.filter(movesManualCopy), facts),
    ...offers.map((choice) => afterCorrections(candidateOf(choice), facts)),
    ...corrections(facts),
    ...omittingMetadata(facts),
    ...planning(facts),
    // A plan with the decisions replaces the written one, so a loss needs to be applied only once.
    ...replanning(commands.diagnose, decisions),
    ...planned,
    ...lastResorts,
  ];
}

/** Whether a newer metadata file could explain the step's finding. It cannot explain an expired segment, which has no choices. */
function doubtsSnapshot(step: Step): boolean {
  const { action, commands, choices = [] } = step;
  const isDoubt =
    action === 'refresh_metadata' || (action === 'fetch_metadata' && choices.length > 0);
  return isDoubt && !usedRaftState(step) && commands.some(isFetch);
}

/** The diagnosis that the steps end with, which reads any metadata that they save. */
function closingDiagnosis({ steps, commands }: NextFacts): CommandCall {
  const closing = steps.find(({ kind }) => kind === 'diagnose');
  return closing?.commands.find((call) => isCall(call, 'diagnose')) ?? commands.diagnose([]);
}

function omittingMetadata({ steps, commands }: NextFacts): Candidate[] {
  const step = steps.find(does('omit_metadata'));
  if (!step) return [];
  const reason = step.clusterFile
    ? `Once ${step.clusterFile} names no metadata, plan the repair.`
    : "Plan the repair with the nodes' own Raft state.";
  return [offer(reason, withoutOptions(commands.diagnose([]), ['--metadata']))];
}

function planning({ steps, commands, decisions, hasHiddenNodes }: NextFacts): Candidate[] {
  if (decisions.length > 0 || !steps.some(does('create_plan'))) return [];

  // The offered plan includes the repairs.
  if (needsOffer(steps)) return [];

  const verb = hasHiddenNodes ? 'Only if no node runs, plan' : 'Plan';
  const condition = hasHiddenNodes ? '' : ', with the nodes stopped';
  const reason =
    offersOf(steps).length > 0
      ? `${verb} only the repair of the segments, and leave the Raft state as it is.`
      : `${verb} the repair${condition}. This changes no log directory.`;
  return [offer(reason, commands.diagnose([]))];
}

/** Without the nodes that were declared lost, the others may be no majority. */
function replacingLostNodes({ steps, commands, without, running, targetsOf }: NextFacts) {
  const hasNoMajority = steps.find(does('keep_stopped'))?.withoutRaftMajority;
  if (!hasNoMajority || without.length === 0 || running.length > 0) return [];
  const plan = withoutOptions(commands.diagnose([]), ['--without']);
  return addingTargets(
    withOptions(plan, rebuildsRaft(commands) ? [] : [{ flag: '--rebuild-raft' }]),
    targetsOf(without),
    `Mount an empty volume for ${sentenceList(without)}, and plan a rebuild that fills it: the other nodes are no majority.`,
  );
}

/** After a failed first boot, a start must follow the move, so only the operator can go on. */
function offersToDiscard(step: Step): boolean {
  if (step.action === 'keep_stopped') return !step.failedFirstBoot;
  return step.kind === 'metadata' || step.kind === 'retake';
}

/** The choices that move a conflicting Raft log or unlisted segments aside. */
function discarding(choices: readonly Choice[], facts: NextFacts): Candidate[] {
  return choices.map((choice) => ({
    commands: [...runnable(choice, facts), facts.commands.diagnose([])],
    dataLoss: choice.loss !== undefined,
    reason: movesManualCopy(choice)
      ? `${choice.when}. The files are kept, but no node will serve their records.`
      : `${choice.when}. This moves the files aside, and plans again.`,
  }));
}

/** Stopped nodes have no newer metadata than the Raft state on their disks. */
function fetching(facts: NextFacts): Candidate | null {
  const { steps, running } = facts;
  const [fetch] = steps
    .filter((step) => !usedRaftState(step) || running.length > 0)
    .flatMap(({ commands }) => commands)
    .filter((call) => isFetch(call) && !isPlaceholder(call));
  if (!fetch) return null;

  // A plan requires stopped nodes.
  const planFlags = facts.commands.planOptions.map(({ flag }) => flag);
  const commands = [fetch, withoutOptions(closingDiagnosis(facts), planFlags)];
  return offer('Fetch the metadata from a running node, and diagnose again.', ...commands);
}
