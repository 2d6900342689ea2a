/*
 * Decides the next command after a diagnosis. The text, the JSON, the library and the HTML report all show this
 * decision. It starts from the recovery steps for a plan, and leaves to the operator only what no command can do.
 */
import { dirname, resolve } from 'node:path';
import { containsPath } from '../../basics/paths.js';
import { sentenceList } from '../../basics/counting.js';
import type { NextCommand } from '../../basics/next-command.js';
import type { Candidate } from '../common/candidate.js';
import {
  hasOption,
  isCall,
  isPlaceholder,
  withOptions,
  withoutOptions,
  commandArgv,
  optionsOf,
  type Command,
  type CommandCall,
} from '../common/command-call.js';
import type { Remedy } from '../common/remedy.js';
import { preventsPlanning, rebuildsRaft, type PlanCommands } from '../plan/plan-steps.js';
import { offeredBan } from '../runbook/rebuild-offer.js';
import {
  does,
  movesManualCopy,
  takesInventory,
  type Choice,
  type Step,
  type StepAction,
} from '../runbook/step.js';
import { renumbered } from '../runbook/step-list.js';
import { rank } from './candidates.js';
import { addingTargets, includingNodes, type GuessedTargets } from './missing-nodes.js';
import {
  acceptsLoss,
  donorTemplate,
  metadataTemplate,
  suppliesMetadata,
  type Templates,
} from './templates.js';

export interface NextFacts {
  /** As `stepsWithPlan` returns them. */
  readonly steps: readonly Step[];
  readonly commands: PlanCommands;
  /** What has just run: a diagnosis, one that was asked for a plan, or the verification of a plan. */
  readonly after: 'diagnose' | 'plan' | 'apply';
  /** The commands that apply the plan that was just written, or write one that keeps other records. */
  readonly planned: readonly Candidate[];
  /** The plan that was just written saves records that a start would lose. */
  readonly preventsLoss?: boolean;
  /** What the last plan could not resolve. If there are any, planning again without one would change nothing. */
  readonly decisions: readonly Remedy[];
  readonly running: readonly string[];
  /** The same diagnosis with `--sudo`, if that would show which nodes run. */
  readonly sudoCheck?: CommandCall | undefined;
  /** More privileges would show whether the nodes run. */
  readonly hasHiddenNodes?: boolean;
  /** The Raft state is intact, and proves the metadata of every segment. */
  readonly hasProvenMetadata?: boolean;
  readonly without: readonly string[];
  /** The nodes that are known only from inventory files. */
  readonly inventoried: readonly string[];
  readonly targetsOf: (nodes: readonly string[]) => GuessedTargets;
  /** Turns a command for a node's host into one that the operator can run here. */
  readonly onHost: (node: string, command: Command) => Command;
}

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
  const absent = steps.filter(asksForNode).flatMap(({ nodes }) => nodes);
  const unblocking = blockedBy(absent, facts);
  const candidates = withSudoFirst(unblocking ?? waysOn(facts), facts);
  const next = rank(candidates, after === 'plan' ? commands.diagnose([]) : null);
  if (next.length === 0) return { next, operatorSteps: steps };
  const isFetched = candidates.some(({ commands }) => commands.some(isFetch));
  const remaining =
    absent.length > 0
      ? [...steps.filter(does('keep_stopped')), { action: 'add_nodes' as const, nodes: absent }]
      : uncoveredSteps(facts, isFetched);
  const operatorSteps = renumbered(remaining);
  return { next, operatorSteps, ...(!unblocking && { templates: templatesOf(facts) }) };
}

/** The other commands assume that the nodes are stopped. */
function withSudoFirst(candidates: Candidate[], { sudoCheck }: NextFacts): Candidate[] {
  return sudoCheck && candidates.length > 0
    ? [lossless([sudoCheck], WITH_SUDO), ...candidates]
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
  if (isUnreachable(steps))
    return [
      lossless(
        [running.length > 0 ? commands.check : plan],
        running.length > 0
          ? 'Stop no node yet. Once every host answers, diagnose again.'
          : 'Once every host answers, plan the repair.',
      ),
      ...choicesOf(steps).map((choice) => ({ ...candidateOf(choice), dataLoss: true })),
    ];
  if (inventoried.length > 0) {
    const purpose = 'Plan the repair through SSH, instead of carrying files between the hosts.';
    const isPending = steps.some(does('create_plan')) || steps.some(takesInventory);
    const targets = { ...targetsOf([...inventoried, ...absent]), local: null };
    return isPending ? addingTargets(withoutOptions(plan, ['--inventory']), targets, purpose) : [];
  }
  if (absent.length > 0)
    return includingNodes(running.length > 0 ? commands.check : plan, absent, targetsOf(absent));
  return steps.some(({ kind }) => kind === 'stop')
    ? [lossless([plan], 'Once all nodes are stopped, plan the repair.')]
    : null;
}

function waysOn(facts: NextFacts): Candidate[] {
  const { steps, commands, planned, decisions } = facts;
  const offers = offersOf(steps);
  const discards = choicesOf(steps.filter(offersToDiscard));
  const candidates = [
    ...discarding(discards.filter(movesManualCopy), facts),
    ...offers.map((offer) => afterCorrections(candidateOf(offer), facts)),
    ...corrections(facts),
    ...omittingMetadata(facts),
    ...planning(facts),
    // A plan with the decisions replaces the written one, so a loss needs to be applied only once.
    ...replanning(commands.diagnose, decisions),
    ...planned,
    ...(offers.length > 0
      ? discarding(
          discards.filter(({ trustsDeletion }) => trustsDeletion),
          facts,
        )
      : [...replacingLostNodes(facts), ...discarding(discards, facts)]),
  ];
  // Fetching needs a running node, so a plan that prevents a loss at the start comes first.
  const fetches = fetching(facts).flatMap((fetch) => [
    ...(facts.preventsLoss ? planned : []),
    fetch,
  ]);
  // A rebuild or salvage replaces the supplied metadata. If only the operator knows the host, the steps say what to do.
  if (steps.some(doubtsSnapshot) && offers.length === 0 && !isForbidden(steps))
    return fetches.length > 0 ? [...fetches, ...candidates] : [];
  const isLastResort = candidates.length === 0 && !isForbidden(steps);
  return [...(facts.running.length > 0 || isLastResort ? fetches : []), ...candidates];
}

/** Whether a newer metadata file could explain the step's finding. It cannot explain an expired segment, which has no choices. */
function doubtsSnapshot(step: Step): boolean {
  const { action, commands, choices = [] } = step;
  const isDoubt =
    action === 'refresh_metadata' || (action === 'fetch_metadata' && choices.length > 0);
  return isDoubt && !usedRaftState(step) && commands.some(isFetch);
}

function usedRaftState(step: Step): boolean {
  return does('refresh_metadata', 'fetch_metadata')(step) && step.raftState === 'used';
}

function isFetch(command: Command): command is CommandCall {
  return isCall(command, 'metadata') && hasOption(command, '--url');
}

const lossless = (commands: readonly Command[], reason: string): Candidate => ({
  commands,
  dataLoss: false,
  reason,
});

const candidateOf = ({ commands, loss, when }: Choice): Candidate => ({
  commands,
  dataLoss: loss !== undefined,
  reason: `${when}.`,
});

const choicesOf = (steps: readonly Step[]): Choice[] => steps.flatMap((step) => step.choices ?? []);

const offersOf = (steps: readonly Step[]): Choice[] =>
  choicesOf(steps).filter(({ rebuildsRaft }) => rebuildsRaft);

function isForbidden(steps: readonly Step[]): boolean {
  return offeredBan(steps) !== null || steps.some(does('keep_stopped'));
}

/** Whether a rebuild or salvage is required before any node can start. A salvage is never optional. */
function needsOffer(steps: readonly Step[]): boolean {
  const offers = offersOf(steps);
  return offers.length > 0 && (isForbidden(steps) || offers.every(({ loss }) => loss));
}

export function runnable(
  { host, commands }: Pick<Step, 'host' | 'commands'>,
  { onHost }: Pick<NextFacts, 'onHost'>,
) {
  return commands.map((command) => (host === null ? command : onHost(host, command)));
}

/** The diagnosis that the steps end with, which reads any metadata that they save. */
function closingDiagnosis({ steps, commands }: NextFacts): CommandCall {
  const closing = steps.find(({ kind }) => kind === 'diagnose');
  return closing?.commands.find((call) => isCall(call, 'diagnose')) ?? commands.diagnose([]);
}

/** What the commands do, for the steps that need no decision and that a plan cannot replace. */
const CORRECTIONS: Readonly<Partial<Record<StepAction, string>>> = {
  resume: 'resume the interrupted command',
  remove_stray_files: 'remove the stray files',
  restore_name: 'set the node name back, move the Raft state of the other name aside',
  use_stray_files: 'make donors of the stray files',
  rename_saved_copy: 'restore the name of the saved copy',
  move_copies: 'move the misplaced copies',
  chown_log_directory: "give the files to the node's user",
  chown_raft: "give the files to the node's user",
  create_log_directory: 'create the log directory on the correct volume',
};

export function correctionOf(step: Step): string | undefined {
  const isBlocked = step.action === 'resume' && step.obstacles !== undefined;
  return step.commands.length === 0 || isBlocked ? undefined : CORRECTIONS[step.action];
}

function actionsOf(corrections: readonly Step[]): string {
  return sentenceList([...new Set(corrections.flatMap((step) => correctionOf(step) ?? []))]);
}

/** Prefixes an offer with the corrections that block its plan. The plan creates missing log directories itself. */
function afterCorrections(offer: Candidate, facts: NextFacts): Candidate {
  const steps = facts.steps.filter(
    (step) =>
      correctionOf(step) && preventsPlanning(step) && step.action !== 'create_log_directory',
  );
  if (steps.length === 0) return offer;
  return {
    ...offer,
    commands: [...steps.flatMap((step) => runnable(step, facts)), ...offer.commands],
    reason: `First ${actionsOf(steps)}. ${offer.reason}`,
  };
}

/** A plan reads its donors on this host, so they are fetched before the stray files are moved aside. */
function correctingCommands(step: Step, facts: NextFacts): Command[] {
  if (step.action !== 'use_stray_files') return runnable(step, facts);
  const { host, donors, choices = [] } = step;
  const fetches =
    host === null
      ? []
      : donors.flatMap(({ from, to }) => [
          ['mkdir', '-p', dirname(to)],
          ['sh', '-c', '"$@" >"$0"', to, ...commandArgv(facts.onHost(host, ['cat', from]))],
        ]);
  return [...runnable(step, facts), ...fetches, ...choices.flatMap((one) => runnable(one, facts))];
}

/** The operator may have named a stray file as a donor. That path no longer exists once the file is moved. */
function withoutMovedDonors(call: CommandCall, steps: readonly Step[]): CommandCall {
  const moved = steps
    .filter(does('use_stray_files'))
    .flatMap(({ choices = [] }) => choices.filter(({ host }) => host === null))
    .flatMap(({ commands }) => commands.flatMap((one) => ('sources' in one ? one.sources : [])));
  const renamed = steps.filter(does('rename_saved_copy')).filter(({ host }) => host === null);
  moved.push(...renamed.map(({ savedCopy }) => savedCopy));
  const isMoved = (path: string): boolean =>
    moved.some((one) => containsPath(resolve(one), resolve(path)));
  const options = (call.options ?? []).filter(
    ({ flag, value }) => flag !== '--donor' || value === undefined || !isMoved(value),
  );
  return { ...call, options };
}

function corrections(facts: NextFacts): Candidate[] {
  const steps = facts.steps.filter(correctionOf);
  if (steps.length === 0) return [];
  // A required rebuild or salvage already includes the corrections that block a plan.
  if (needsOffer(facts.steps) && steps.every(preventsPlanning)) return [];
  const donors = steps
    .filter(does('use_stray_files'))
    .flatMap((step) => step.donors.map(({ to }) => to));
  const plan = withoutMovedDonors(facts.commands.diagnose(optionsOf('--donor', donors)), steps);
  const commands = [...steps.flatMap((step) => correctingCommands(step, facts)), plan];
  return [lossless(commands, `First ${actionsOf(steps)}, and then plan the repair.`)];
}

function omittingMetadata({ steps, commands }: NextFacts): Candidate[] {
  const step = steps.find(does('omit_metadata'));
  if (!step) return [];
  const reason = step.clusterFile
    ? `Once ${step.clusterFile} names no metadata, plan the repair.`
    : "Plan the repair with the nodes' own Raft state.";
  return [lossless([withoutOptions(commands.diagnose([]), ['--metadata'])], reason)];
}

function planning({ steps, commands, decisions, hasHiddenNodes }: NextFacts): Candidate[] {
  if (decisions.length > 0 || !steps.some(does('create_plan'))) return [];
  const hasOffer = offersOf(steps).length > 0;
  // The offered plan includes the repairs.
  if (needsOffer(steps)) return [];
  const verb = hasHiddenNodes ? 'Only if no node runs, plan' : 'Plan';
  const reason = hasOffer
    ? `${verb} only the repair of the segments, and leave the Raft state as it is.`
    : `${verb} the repair${hasHiddenNodes ? '' : ', with the nodes stopped'}. This changes no log directory.`;
  return [lossless([commands.diagnose([])], reason)];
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
function fetching(facts: NextFacts): Candidate[] {
  const { steps, running } = facts;
  const [fetch] = steps
    .filter((step) => !usedRaftState(step) || running.length > 0)
    .flatMap(({ commands }) => commands)
    .filter((call) => isFetch(call) && !isPlaceholder(call));
  if (!fetch) return [];
  // A plan requires stopped nodes.
  const planFlags = facts.commands.planOptions.map(({ flag }) => flag);
  const commands = [fetch, withoutOptions(closingDiagnosis(facts), planFlags)];
  return [lossless(commands, 'Fetch the metadata from a running node, and diagnose again.')];
}

/**
 * Keeps the findings and the operator's own work, without the commands that are now next commands.
 *
 * @param isFetched a next command fetches the metadata and diagnoses again.
 */
function uncoveredSteps(facts: NextFacts, isFetched: boolean) {
  const { steps, after, inventoried, running } = facts;
  if (inventoried.length > 0) return steps;
  // An operator who has applied a plan without a rebuild has chosen the staged start.
  const isStaged = after === 'apply' && steps.some(({ kind }) => kind === 'start');
  const isRebuilt = offersOf(steps).length > 0 && !isStaged;
  const isReplaced = ({ kind, action }: Step): boolean =>
    action === 'back_up_raft' ||
    action === 'move_raft_aside' ||
    ['start', 'seal', 'check', 'diagnose'].includes(kind) ||
    (isForbidden(steps) && ['metadata', 'retake'].includes(kind));
  // The closing diagnosis stays if its choices say how to start nodes for their metadata, or if it is the retry
  // for a failed host, which `next` must not repeat.
  const isCovered = ({ kind, action, choices }: Step): boolean =>
    action === 'create_plan' ||
    action === 'apply_plan' ||
    (kind === 'diagnose' &&
      !(isUnreachable(steps) ? after === 'plan' && running.length === 0 : choices)) ||
    (kind === 'check' && !isStaged);
  const keepsChoices = ({ kind, action }: Step): boolean =>
    action === 'keep_stopped' ||
    action === 'rename_saved_copy' ||
    (kind === 'diagnose' && !isUnreachable(steps));
  const isShownAsNext = (step: Step): boolean =>
    correctionOf(step) !== undefined || (isFetched && step.kind === 'diagnose');
  const withoutFetch = <T extends Step | Choice>(one: T): T =>
    isFetched && one.commands.some(isFetch) ? { ...one, commands: [] } : one;
  return steps
    .filter((step) => !isNeedlessFetch(step, facts))
    .filter((step) => !isCovered(step) && !(isRebuilt && isReplaced(step)))
    .map((step) => ({
      ...withoutFetch(step),
      ...(isFetched && step.commands.some(isFetch) && { isFetchNext: true as const }),
      ...(isShownAsNext(step) && { commands: [] }),
      choices: keepsChoices(step) ? (step.choices ?? []).map(withoutFetch) : [],
    }));
}

/** The plan after a stop reads the Raft state, which is newer than a snapshot from before the stop. */
function isNeedlessFetch(step: Step, { hasProvenMetadata }: NextFacts): boolean {
  const precedesStop = does('refresh_metadata')(step) && step.cause === 'running';
  return precedesStop && usedRaftState(step) && hasProvenMetadata === true;
}

const isUnreachable = (steps: readonly Step[]): boolean => steps.some(does('reach_hosts'));
