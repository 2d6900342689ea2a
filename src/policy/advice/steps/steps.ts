import {
  addAbsentNodeSteps,
  addInventories,
  addRaftMetadataStep,
  addUnlistedSegmentStep,
  diagnoseStep,
  fetchMetadataCommands,
  startForMetadataChoices,
  withFinerRule,
} from './input-steps.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { mayBeRefreshed } from '../../metadata/staleness.js';
import { copiesToBackUp } from './backups.js';
import { addRepairSteps, addRewindStep, convergingSegments } from './repair-steps.js';
import { deferredSegments } from './outdated-metadata.js';
import { addSituationSteps, situationFlags } from './situation-steps.js';
import { startLosses, withoutIgnored, type StartLoss } from '../../nodes/start/start-losses.js';
import { addForeignCopySteps, foreignCopiesToMove } from './foreign-copy-steps.js';
import { doubtsFor, guardStep, markUnknownRules } from './guard-steps.js';
import { byHost, type StepInputs } from './step-inputs.js';
import { does, type StartConditions, type Step } from './step.js';
import { StepList } from './step-list.js';
import { copiesThatNeed, copiesWhere, obstaclesTo, replicasOf } from './target-copies.js';
import { addReplaySteps, backupCommands } from './backup-steps.js';
import { isRaftHealthy } from '../../nodes/start/decide-start.js';
import { addFirstBootStep, addRaftSteps, addStartSteps, firstStart } from './start-steps.js';
import { isFirstBootFailure, offerRebuild, offeredBan } from './rebuild-offer.js';
import { addMountCheck } from './volume-steps.js';
import { smaller } from '../../../basics/bigints.js';
import { addCorrections, addMoves, addResumeSteps } from './correction-steps.js';
import { lacksLogDirectory } from '../../nodes/start/assess-volumes.js';
import { awaitsMovedLog } from '../../nodes/start/start-hazards.js';
import { addStrayFileSteps, awaitsStrayFile, addStrayFileReview } from './stray-file-steps.js';
import { addUpgradeStep, canAdviseBesideNewerData, upgradeSteps } from './upgrade-steps.js';
import { segmentsAwaitingMount } from './unmounted-seals.js';

/**
 * Plans the recovery steps: collect missing inputs, resume interrupted commands, back up, repair,
 * start the nodes and verify. If later steps depend on an unknown result, the plan ends with
 * another diagnosis. Returns no steps for a healthy cluster.
 */
export function recoverySteps(diagnoses: readonly SegmentDiagnosis[], inputs: StepInputs): Step[] {
  if (inputs.newerData.length > 0 && !canAdviseBesideNewerData(inputs)) return upgradeSteps(inputs);

  const usedRaftState = (step: Step): Step =>
    inputs.usesRaftState && does('refresh_metadata', 'omit_metadata', 'fetch_metadata')(step)
      ? { ...step, raftState: 'used' }
      : step;
  const stepsFor = (facts: StepInputs): Step[] => offerRebuild(listSteps(diagnoses, facts), facts);
  const steps = stepsFor(inputs);
  return (offeredBan(steps) ? stepsFor({ ...inputs, isBanned: true }) : steps)
    .map((step) => markUnknownRules(step, inputs.snapshot))
    .map((step) => guardStep(usedRaftState(step), doubtsFor(step, diagnoses, inputs)));
}

/** The steps so far, and what they are derived from. */
interface Runbook {
  readonly steps: StepList;
  readonly inputs: StepInputs;
  readonly diagnoses: readonly SegmentDiagnosis[];
  readonly deferred: ReadonlySet<SegmentDiagnosis>;
}

function listSteps(diagnoses: readonly SegmentDiagnosis[], inputs: StepInputs): Step[] {
  const steps = new StepList();
  const newerSegments = diagnoses.filter(({ segment }) => inputs.unlisted.get(segment) === 'newer');
  const runbook = { steps, inputs, diagnoses, deferred: deferredSegments(diagnoses, inputs) };
  const { failedHosts = [] } = inputs;
  addUpgradeStep(steps, inputs);
  // Any other advice would rest on a part of the cluster.
  if (failedHosts.length > 0) {
    steps.add({ action: 'reach_hosts', nodes: failedHosts });
    return addDiagnosis(runbook, 'diagnose', runningFlags(inputs));
  }
  addCorrections(steps, inputs);
  if (inputs.volumeFixes.some(lacksLogDirectory)) return addDiagnosis(runbook, 'diagnose');
  if (diagnoses.length === 0 && isFirstBootFailure(inputs)) {
    addFirstBootStep(steps, inputs);
    return steps.all;
  }
  // A new cluster has no metadata to ask for, and nothing to verify.
  if (inputs.start.isFirstBoot) {
    if (steps.all.length > 0) return addDiagnosis(runbook, 'diagnose');
    steps.add({ action: 'start', nodes: [...inputs.nodes.keys()], loses: [], unseen: [] });
    return steps.all;
  }
  if (isForbidden(inputs)) {
    // The wrong volume also explains missing Raft state.
    addMountCheck(steps, inputs);
    addRaftSteps(steps, inputs);
    if (steps.has('stop')) return addDiagnosis(runbook, 'diagnose');
    // A repair would need the nodes stopped, and they could not start again.
    if (inputs.running.length > 0) return addDiagnosis(runbook, 'diagnose', runningFlags(inputs));
  }
  addRaftMetadataStep(steps, inputs);
  // Other requests for metadata wait until the Raft state has been saved and diagnosed.
  const savesRaftState = steps.has('metadata', 'retake');
  // They need a running node, so they are pointless if no node may start.
  const requestsMetadata = !savesRaftState && !isForbidden(inputs);
  if (requestsMetadata) addUnlistedSegmentStep(steps, newerSegments, true, inputs);
  // A running node can supply current metadata at once.
  if (newerSegments.length > 0 && inputs.running.length > 0)
    return addDiagnosis(runbook, 'diagnose', runningFlags(inputs));
  let segments = diagnoses.filter((diagnosis) => !runbook.deferred.has(diagnosis));
  if (addSituationSteps(steps, segments, inputs))
    return addDiagnosis(runbook, 'diagnose', situationFlags(inputs));
  if (inputs.misplaced.length > 0) {
    addMoves(steps, inputs);
    return addDiagnosis(runbook, 'diagnose');
  }
  const questioned = newerSegments.length > 0 ? segments : diagnoses;
  if (requestsMetadata) addMetadataSteps(steps, questioned, inputs);
  addAbsentNodeSteps(steps, questioned, inputs);
  const unreadCopies = copiesWhere(questioned, isUnread);
  steps.addFor(unreadCopies, { action: 'fix_errors', obstacles: obstaclesTo(unreadCopies) });

  const unfinishedCopies = copiesThatNeed(segments, 'finish');
  if (unfinishedCopies.length > 0) {
    addResumeSteps(steps, unfinishedCopies, inputs);
    if (!unfinishedCopies.some(({ copy }) => isStuck(copy, inputs)))
      return addDiagnosis(runbook, 'check');
    // A command that cannot be resumed must not block the recovery of other segments.
    segments = segments.filter((segment) => copiesThatNeed([segment], 'finish').length === 0);
  }
  const undecided = new Set(segmentsAwaitingMount(inputs));
  if (undecided.size > 0) segments = segments.filter(({ segment }) => undecided.has(segment));
  return addRecovery(runbook, segments, savesRaftState);
}

/** Adds the steps that back up and repair `segments`, and then start the nodes if that is known to be safe. */
function addRecovery(
  runbook: Runbook,
  segments: readonly SegmentDiagnosis[],
  savesRaftState: boolean,
): Step[] {
  const { steps, inputs, diagnoses } = runbook;
  if (!isForbidden(inputs)) addMountCheck(steps, inputs);
  if (inputs.running.length > 0) addStrayFileReview(steps, inputs);
  else if (!savesRaftState) addStrayFileSteps(steps, inputs);
  if (steps.all.some(does('rename_saved_copy'))) return addDiagnosis(runbook, 'diagnose');
  addReplaySteps(steps, inputs);
  addRewindStep(steps, inputs);
  const { situation } = inputs;
  if (
    diagnoses.length + steps.all.length + situation.down.length === 0 &&
    isRaftHealthy(inputs.start)
  ) {
    if (inputs.unverifiedEnds.length > 0) return addDiagnosis(runbook, 'check', ['--running']);
    if (inputs.otherFindings.length === 0) return [];
    steps.add({ action: 'fix_errors', obstacles: inputs.otherFindings });
    return addDiagnosis(runbook, 'diagnose', runningFlags(inputs));
  }

  const unions = new Set(convergingSegments(segments, inputs));
  const loses = startLosses(segments, unions);
  const foreignCopies = foreignCopiesToMove(segments, inputs);
  const moved = new Set(foreignCopies.map(({ copy }) => copy));
  const endangeredCopies = copiesToBackUp(segments, loses, unions)
    .filter(({ copy }) => !moved.has(copy))
    .filter(({ copy }) => copy.directory === null || !inputs.alreadyBackedUp.has(copy.directory));
  for (const [host, targets] of byHost(endangeredCopies, inputs)) {
    steps.addFor(targets, {
      action: 'back_up_copies',
      host,
      commands: backupCommands(targets, host, inputs),
    });
  }
  const repairable = segments.filter(
    (one) => !awaitsStrayFile(one, inputs) && !awaitsMovedLog(one.segment, inputs.hazards),
  );
  addForeignCopySteps(steps, foreignCopies, inputs);
  addRepairSteps(steps, repairable, inputs);

  // Starting is only known to be safe once every segment and copy has been checked.
  const isAllSeen =
    mayStart(inputs) &&
    !inputs.isPartial &&
    (inputs.running.length === 0 || situation.unobserved.length === 0) &&
    inputs.metadata.length > 0 &&
    !savesRaftState &&
    !steps.has('look') &&
    repairable.length === diagnoses.length;
  if (!isAllSeen) {
    addDiagnosis(runbook, 'diagnose', runningFlags(inputs));
    addSealing(steps, inputs.isPartial ? segments : [], inputs);
    return steps.all;
  }
  return addStart(runbook, segments, withoutIgnored(loses, inputs.snapshot, inputs.files));
}

function addStart(
  runbook: Runbook,
  segments: readonly SegmentDiagnosis[],
  loses: readonly StartLoss[],
): Step[] {
  const { steps, inputs } = runbook;
  const { down, unobserved } = inputs.situation;
  // Verify the results of operator choices, placeholders and remote repairs before starting.
  const finerInputs = inputs.running.length > 0 ? null : withFinerRule(segments, inputs);
  const needsVerification =
    finerInputs !== null ||
    steps.has('fill') ||
    steps.all.some(does('export_backups')) ||
    steps.all.some(({ kind, choices = [] }) => kind === 'decide' && choices.length > 0) ||
    (inputs.isRemote && steps.has('repair', 'settle'));
  if (needsVerification)
    addDiagnosis(
      runbook,
      'diagnose',
      inputs.isRemote && !inputs.hasAgents ? ['--whole-copies'] : [],
      finerInputs ?? inputs,
    );
  if (down.length > 0 && unobserved.length > 0)
    steps.add({ action: 'confirm_stopped', nodes: unobserved });
  addStartSteps(steps, inputs, {
    loses,
    unseen: inputs.without,
    ...(needsVerification && { cause: 'not_known' }),
  });
  addSealing(steps, segments, inputs);
  return addDiagnosis(runbook, 'check', ['--running']);
}

/** Ends a phase with another diagnosis, and returns all steps. */
function addDiagnosis(
  { steps, inputs, diagnoses, deferred }: Runbook,
  action: 'diagnose' | 'check',
  flags: readonly string[] = [],
  nextInputs = inputs,
): Step[] {
  const hasChanges = steps.all.some(
    (step) => step.kind !== 'look' || does('fix_markers', 'move_copies', 'rename_saved_copy')(step),
  );
  if (hasChanges || inputs.unverifiedEnds.length > 0)
    addInventories(steps, withExactEnds(nextInputs));
  // Going on without the lost nodes would find no majority again.
  const needsVolumes = steps.all.find(does('keep_stopped'))?.withoutRaftMajority !== undefined;
  const replaces = needsVolumes && inputs.running.length === 0 ? inputs.without : [];
  const step = diagnoseStep(
    steps,
    flags,
    replaces.length > 0 ? { ...inputs, without: [] } : inputs,
  );
  const unverified = inputs.metadata.length === 0 ? diagnoses : [...deferred];
  const lacksMetadata = inputs.metadata.length === 0 || unverified.length > 0;
  const isLastResort =
    lacksMetadata &&
    !inputs.prefersOwnState &&
    steps.has('metadata', 'retake') &&
    !steps.has('look', 'finish') &&
    !inputs.isPartial &&
    inputs.running.length === 0;
  if (isLastResort) addRaftSteps(steps, inputs);
  const choices = isLastResort && mayStart(inputs) && startForMetadataChoices(unverified, inputs);
  steps.add({
    action,
    ...step,
    ...(choices && { ...firstStart(inputs), choices }),
    ...conditionsOf(steps, inputs),
  });
  return steps.all;
}

/** The nodes that must stay as they are until the next diagnosis. */
function conditionsOf(steps: StepList, inputs: StepInputs): StartConditions {
  const { nodes, running, situation } = inputs;
  if (isBanned(inputs) || (!mayStart(inputs) && running.length === 0))
    return { keepStopped: [...nodes.keys()] };
  const stop = steps.all.find(does('stop'));
  if (stop?.keepRunning) return { keepStopped: stop.nodes, keepRunning: stop.keepRunning };
  // The operator may have to stop a node that hangs.
  if (situation.kind === 'behind')
    return { keepRunning: running.filter((node) => !situation.nodes.includes(node)) };
  const isUndecided =
    ['unread', 'unobserved', 'unwritable', 'stale_metadata'].includes(situation.kind) ||
    steps.all.some(does('reach_hosts'));
  return isUndecided && running.length > 0 ? { keepRunning: running } : {};
}

function isForbidden({ start }: StepInputs): boolean {
  return start.order.kind === 'forbidden';
}

/** Otherwise no step and no choice may start a node. */
function mayStart(inputs: StepInputs): boolean {
  return !isBanned(inputs) && !awaitsConfirmation(inputs);
}

function isBanned(inputs: StepInputs): boolean {
  return isForbidden(inputs) || inputs.isBanned === true;
}

/** Once all replicas of a segment run, the server truncates even the overruns of a majority, without a backup. */
function awaitsConfirmation({ majorities, running, nodes }: StepInputs): boolean {
  return majorities.size > 0 && [...nodes.keys()].some((node) => !running.includes(node));
}

function runningFlags({ running, nodes, absent }: StepInputs): string[] {
  return running.length === nodes.size + absent.length ? ['--running'] : [];
}

/** Adds the steps that request missing or possibly stale metadata. */
function addMetadataSteps(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): void {
  const commands = fetchMetadataCommands(inputs);
  if (inputs.metadata.length === 0) steps.add({ action: 'fetch_metadata', commands });
  for (const [isUnowned, group] of Map.groupBy(segments, ({ unowned }) => unowned.length > 0)) {
    steps.addFor(copiesThatNeed(group, 'retake'), {
      action: 'refresh_metadata',
      commands,
      ...(isUnowned && { cause: 'unowned' }),
    });
  }
  const unmeasuredSegments = segments.filter(({ notKnown }) =>
    notKnown.some(({ what }) => what === 'byte_size'),
  );
  steps.addFor(
    copiesWhere(
      unmeasuredSegments,
      ({ need, swept }) => !swept && (need === 'settle' || need === 'keep'),
    ),
    { action: 'refresh_metadata', commands, cause: 'not_known' },
  );
  addUnlistedSegmentStep(
    steps,
    segments.filter(({ segment }) => inputs.unlisted.has(segment)),
    false,
    inputs,
  );
  const unquestioned = segments.filter(({ copies }) =>
    copies.every(({ need }) => need !== 'retake'),
  );
  // Retention can empty a volume too. That prevents no repair, but a refresh precedes any placeholders.
  const mayBeEmptied = inputs.emptyNodes.length > 0;
  const doubtOf = ({ segment }: SegmentDiagnosis) =>
    inputs.staleness.get(segment) ??
    (mayBeEmptied && inputs.expiries.has(segment) ? 'expired' : null);
  for (const [doubt, group] of Map.groupBy(unquestioned, doubtOf)) {
    if (!doubt || !mayBeRefreshed(doubt)) continue;
    steps.addFor(replicasOf(group), {
      action: 'refresh_metadata',
      commands,
      ...(doubt !== 'contradicted' && { doubt }),
    });
  }
}

function addSealing(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): void {
  const choices = [
    {
      when: 'To verify the seal once the nodes are running',
      host: null,
      commands: fetchMetadataCommands(inputs),
    },
  ];
  steps.addFor(
    copiesWhere(segments, ({ orphanedFence }) => orphanedFence),
    { action: 'seal', choices },
  );
}

/** Whether the interrupted command on a copy cannot be resumed. */
function isStuck(copy: CopyDiagnosis, { restoring }: StepInputs): boolean {
  return restoring.get(copy)?.kind === 'unreadable';
}

/** Whether a copy was supplied but could not be read. */
function isUnread({ need, status, swept }: CopyDiagnosis): boolean {
  // An unlisted copy has the need `look` even if it is readable.
  return need === 'look' && (swept ? status === 'unreadable' : status !== null);
}

/** More records than a segment holds. */
const REST_OF_SEGMENT = 1_000_000_000n;
const LAST_OFFSET = 2n ** 64n - 1n;

/**
 * Returns the plan with inventories that compare the unverified ends of active copies. The copies keep growing, so the exact
 * range extends to the end of the segment: a range that stopped at the current end would leave a new end unverified.
 */
function withExactEnds(inputs: StepInputs): StepInputs {
  const ends = inputs.unverifiedEnds.map(({ segment, first }) => ({
    segment,
    first,
    last: smaller(first + REST_OF_SEGMENT, LAST_OFFSET),
  }));
  return { ...inputs, rule: { ...inputs.rule, exact: [...(inputs.rule.exact ?? []), ...ends] } };
}
