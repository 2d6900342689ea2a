import { groupBy } from '../../basics/lists.js';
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
import type { CopyDiagnosis, SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { copiesToBackUp } from './backups.js';
import { addRepairSteps, addRewindStep, convergingSegments } from './repair-steps.js';
import { requiresNewerMetadata } from '../metadata/staleness.js';
import type { Need } from '../model/need.js';
import { startLosses } from '../start/start-losses.js';
import { guardStep, markUnknownRules } from './guard-steps.js';
import { byHost, type StepInputs } from './step-inputs.js';
import {
  copiesThatNeed,
  copiesWhere,
  obstaclesTo,
  replicasOf,
  StepList,
  type Step,
  type StepKind,
} from './step.js';
import { addResumeSteps } from './resume-steps.js';
import { addReplaySteps, backupCommands } from './backup-steps.js';
import { addMoves, withExactEnds } from './evidence-steps.js';
import { isRaftHealthy } from '../start/decide-start.js';
import { addRaftSteps, addStartSteps, firstStart } from './start-steps.js';
import { addMountCheck, addVolumeFixes } from './volume-steps.js';

/**
 * Plans the recovery steps: collect missing inputs, resume interrupted commands, back up, repair,
 * start the nodes and verify. If later steps depend on an unknown result, the plan ends with
 * another diagnosis. Returns no steps for a healthy cluster.
 */
export function planSteps(diagnoses: readonly SegmentDiagnosis[], plan: StepInputs): Step[] {
  const usesRaftState = ({ kind }: Step): boolean =>
    plan.usesRaftState && (kind === 'retake' || kind === 'metadata');
  return listSteps(diagnoses, plan)
    .map((step) => markUnknownRules(step, plan.snapshot))
    .map((step) =>
      guardStep(usesRaftState(step) ? { raftState: 'used', ...step } : step, plan.staleness),
    );
}

function listSteps(diagnoses: readonly SegmentDiagnosis[], plan: StepInputs): Step[] {
  const steps = new StepList();
  const isForbidden = plan.start.order.kind === 'forbidden';
  const newerSegments = diagnoses.filter(({ segment }) => plan.unlisted.get(segment) === 'newer');
  // These segments wait for better metadata. All others can be repaired now.
  const isDeferred = ({ segment }: SegmentDiagnosis): boolean => {
    const [unlisted, doubt] = [plan.unlisted.get(segment), plan.staleness.get(segment)];
    return (
      unlisted === 'newer' ||
      unlisted === 'topic' ||
      requiresNewerMetadata(doubt, newerSegments.length > 0)
    );
  };
  const addDiagnosis = (kind: StepKind, flags: readonly string[] = [], nextPlan = plan): Step[] => {
    const hasChanges = steps.all.some((step) => step.kind !== 'look' || step.layout);
    if (hasChanges || plan.unverifiedEnds.length > 0)
      addInventories(steps, withExactEnds(nextPlan));
    const step = diagnoseStep(steps, flags, plan);
    const unverified = plan.metadata.length === 0 ? diagnoses : diagnoses.filter(isDeferred);
    const lacksMetadata = plan.metadata.length === 0 || unverified.length > 0;
    const isLastResort =
      lacksMetadata &&
      plan.newerRaftState.length === 0 &&
      steps.has('metadata', 'retake') &&
      !steps.has('look', 'finish') &&
      !plan.isPartial &&
      plan.running.length === 0;
    if (isLastResort) addRaftSteps(steps, plan);
    const choices = isLastResort && startForMetadataChoices(unverified, plan);
    steps.add(kind, {
      ...step,
      ...(choices && { ...firstStart(plan), choices }),
      ...(isForbidden && { keepStopped: [...plan.nodes.keys()] }),
    });
    return steps.all;
  };
  const runningFlags =
    plan.running.length === plan.nodes.size + plan.absent.length ? ['--running'] : [];
  const { swapped, badMarkers } = plan;
  if (swapped.length > 0) steps.add('volume', { nodes: swapped.map(({ node }) => node), swapped });
  if (badMarkers.length > 0) steps.add('look', { layout: 'markers', obstacles: badMarkers });
  addVolumeFixes(steps, plan.volumeFixes, plan.hasAgents);
  if (plan.volumeFixes.some(({ exists }) => !exists)) return addDiagnosis('diagnose');
  if (isForbidden) {
    // The wrong volume also explains missing Raft state.
    addMountCheck(steps, plan);
    addRaftSteps(steps, plan);
    // A repair would need the nodes stopped, and they could not start again.
    if (plan.running.length > 0) return addDiagnosis('diagnose', runningFlags);
  }
  addRaftMetadataStep(steps, plan);
  // Other requests for metadata wait until the Raft state has been saved and diagnosed.
  const savesRaftState = steps.has('metadata', 'retake');
  // They need a running node, so they are pointless if no node may start.
  const requestsMetadata = !savesRaftState && !isForbidden;
  if (requestsMetadata) addUnlistedSegmentStep(steps, newerSegments, true, plan);
  // A running node can supply current metadata at once.
  if (newerSegments.length > 0 && plan.running.length > 0)
    return addDiagnosis('diagnose', runningFlags);
  let segments = diagnoses.filter((diagnosis) => !isDeferred(diagnosis));
  if (
    requiresStop(segments, plan) ||
    plan.misplaced.some(({ node }) => plan.running.includes(node))
  ) {
    steps.add('retake', { cause: 'running', commands: fetchMetadataCommands(plan) });
    steps.add('stop', { nodes: plan.running });
    addAbsentNodeSteps(steps, segments, plan);
    return addDiagnosis('diagnose');
  }
  if (plan.misplaced.length > 0) {
    addMoves(steps, plan);
    return addDiagnosis('diagnose');
  }
  const questioned = newerSegments.length > 0 ? segments : diagnoses;
  if (requestsMetadata) addMetadataSteps(steps, questioned, plan);
  addAbsentNodeSteps(steps, questioned, plan);
  const unreadCopies = copiesWhere(questioned, isUnread);
  steps.addFor('look', unreadCopies, { obstacles: obstaclesTo(unreadCopies) });

  const unfinishedCopies = copiesThatNeed(segments, 'finish');
  if (unfinishedCopies.length > 0) {
    addResumeSteps(steps, unfinishedCopies, plan);
    if (!unfinishedCopies.some(({ copy }) => isStuck(copy, plan))) return addDiagnosis('check');
    // A command that cannot be resumed must not block the recovery of other segments.
    segments = segments.filter((segment) => copiesThatNeed([segment], 'finish').length === 0);
  }
  if (!isForbidden) addMountCheck(steps, plan);
  addReplaySteps(steps, plan);
  addRewindStep(steps, plan);
  if (diagnoses.length + steps.all.length === 0 && isRaftHealthy(plan.start)) {
    if (plan.unverifiedEnds.length > 0) return addDiagnosis('check', ['--running']);
    if (plan.otherFindings.length === 0) return [];
    steps.add('look', { obstacles: plan.otherFindings });
    return addDiagnosis('diagnose', runningFlags);
  }

  const unions = new Set(convergingSegments(segments, plan));
  const loses = startLosses(segments, unions);
  const endangeredCopies = copiesToBackUp(segments, loses, unions).filter(
    ({ copy }) => copy.directory === null || !plan.alreadyBackedUp.has(copy.directory),
  );
  for (const [host, targets] of byHost(endangeredCopies, plan)) {
    steps.addFor('keep', targets, { host, commands: backupCommands(targets, host, plan) });
  }
  addRepairSteps(steps, segments, plan);

  // Starting is only known to be safe once every segment and copy has been checked.
  const isAllSeen =
    !plan.isPartial &&
    plan.metadata.length > 0 &&
    !savesRaftState &&
    !steps.has('look') &&
    segments.length === diagnoses.length;
  if (!isAllSeen) {
    addDiagnosis('diagnose', runningFlags);
    addSealing(steps, plan.isPartial ? segments : [], plan);
    return steps.all;
  }
  // Verify the results of operator choices, placeholders and remote repairs before starting.
  const finerPlan = plan.running.length > 0 ? null : withFinerRule(segments, plan);
  const needsVerification =
    finerPlan !== null ||
    steps.has('fill') ||
    steps.all.some(({ kind, consumerGroups }) => kind === 'rescue' && !consumerGroups) ||
    steps.all.some(({ kind, choices = [] }) => kind === 'decide' && choices.length > 0) ||
    (plan.isRemote && steps.has('repair', 'settle'));
  if (needsVerification)
    addDiagnosis(
      'diagnose',
      plan.isRemote && !plan.hasAgents ? ['--whole-copies'] : [],
      finerPlan ?? plan,
    );
  addStartSteps(steps, plan, {
    loses,
    unseen: plan.without,
    ...(needsVerification && { cause: 'not_known' }),
  });
  addSealing(steps, segments, plan);
  return addDiagnosis('check', ['--running']);
}

const CHANGES: ReadonlySet<Need> = new Set(['finish', 'keep', 'decide', 'repair', 'settle']);

/**
 * Whether a running node owns a copy to be changed, or replicates an active segment to be changed.
 */
function requiresStop(segments: readonly SegmentDiagnosis[], { running }: StepInputs): boolean {
  return segments.some(({ control, copies }) => {
    const targets = copies.filter(({ need, swept }) => !swept && CHANGES.has(need));
    const parties = control?.state === 'active' && targets.length > 0 ? copies : targets;
    return parties.some(({ node }) => running.includes(node));
  });
}

/** Adds the steps that request missing or possibly stale metadata. */
function addMetadataSteps(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  const commands = fetchMetadataCommands(plan);
  if (plan.metadata.length === 0) steps.add('metadata', { commands });
  for (const [isUnowned, group] of groupBy(segments, ({ unowned }) => unowned.length > 0)) {
    steps.addFor('retake', copiesThatNeed(group, 'retake'), {
      commands,
      ...(isUnowned && { cause: 'unowned' }),
    });
  }
  const unmeasuredSegments = segments.filter(({ notKnown }) =>
    notKnown.some(({ what }) => what === 'byte_size'),
  );
  steps.addFor(
    'retake',
    copiesWhere(
      unmeasuredSegments,
      ({ need, swept }) => !swept && (need === 'settle' || need === 'keep'),
    ),
    {
      commands,
      cause: 'not_known',
    },
  );
  addUnlistedSegmentStep(
    steps,
    segments.filter(({ segment }) => plan.unlisted.has(segment)),
    false,
    plan,
  );
  const unquestioned = segments.filter(({ copies }) =>
    copies.every(({ need }) => need !== 'retake'),
  );
  for (const [doubt, group] of groupBy(unquestioned, ({ segment }) =>
    plan.staleness.get(segment),
  )) {
    if (doubt) steps.addFor('retake', replicasOf(group), { commands, doubt });
  }
}

function addSealing(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  const choices = [
    {
      when: 'To verify the seal once the nodes are running',
      host: null,
      commands: fetchMetadataCommands(plan),
    },
  ];
  steps.addFor(
    'seal',
    copiesWhere(segments, ({ orphanedFence }) => orphanedFence),
    { choices },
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
