/* The steps that bring stopped nodes back while their peers keep serving. No step changes a running node. */
import { basename, dirname, join } from 'node:path';
import { obstaclesWith, type Rejoin } from '../../nodes/rejoin/decide-rejoin.js';
import { reasonsFor } from '../../nodes/rejoin/reasons.js';
import type { Cause, Obstacle } from '../../nodes/rejoin/verdicts.js';
import { isRaftHealthy, type StartDecision, laterNodes } from '../../nodes/start/decide-start.js';
import { addReplaySteps } from './backup-steps.js';
import { SET_ASIDE, backupDirectoryOf, copyAsideCommands } from './backups.js';
import { addCorrections, addMoves, addResumeSteps } from './correction-steps.js';
import { addRaftMetadataStep, diagnoseStep } from './input-steps.js';
import { addRewindStep, settleCommands } from './repair-steps.js';
import { addReindexStep } from './situation-steps.js';
import { addStartSteps } from './start-steps.js';
import { backupLocationOn, type StepInputs } from './step-inputs.js';
import { StepList } from './step-list.js';
import { does, type Choice, type Step } from './step.js';
import { copiesWhere, obstaclesTo, type TargetCopy } from './target-copies.js';
import { addMountCheck } from './volume-steps.js';
import { addStrayFileReview } from './stray-file-steps.js';

/** Returns no steps if the cluster is healthy. */
export function rejoinSteps(rejoin: Rejoin, inputs: StepInputs): Step[] {
  const { verdict, running, stopped } = rejoin;
  const steps = new StepList();
  const obstacles = obstaclesWith(verdict, rejoin);
  // A segment also counts as changing while its seal is not committed.
  const isWaiting = obstacles.some(({ cause }) => cause === 'failover' || cause === 'changing');
  const awaited = isWaiting ? inputs.situation.awaited : [];
  if (awaited.length > 0) steps.add({ action: 'revive_nodes', nodes: awaited });
  switch (verdict) {
    case 'start':
      return startingSteps(rejoin, inputs);
    case 'stop_cluster':
      steps.add({ action: 'stop', nodes: running, obstacles: reasonsFor(obstacles) });
      steps.add({ action: 'diagnose', ...diagnoseStep(steps, [], inputs) });
      return steps.all;
    case 'unknown':
      addClarifications(steps, rejoin, inputs);
      break;
    case 'wait':
      if (awaited.length === 0) steps.add({ action: 'await_seal', ...subjectsOf(obstacles) });
      break;
    case 'set_aside':
    case 'settle':
      addSetAsideSteps(steps, rejoin, inputs);
      addSettleStep(steps, rejoin, inputs);
  }
  const flags = inputs.isQuick ? ['--quick'] : [];
  // A node without a log directory counts as absent, although it was given.
  const { commands } = diagnoseStep(steps, flags, { ...inputs, absent: [] });
  const keepRunning = running.filter((node) => !awaited.includes(node));
  steps.add({ action: 'diagnose', commands, keepStopped: stopped, keepRunning });
  return steps.all;
}

function subjectsOf(obstacles: readonly Obstacle[]): Pick<Step, 'nodes' | 'segments'> {
  return {
    nodes: [...new Set(obstacles.map(({ node }) => node))],
    segments: [...new Set(obstacles.flatMap(({ segment }) => segment ?? []))],
  };
}

function copiesWith(
  obstacles: readonly Pick<Obstacle, 'node' | 'segment'>[],
  { segments }: Rejoin,
): TargetCopy[] {
  const keys = new Set(obstacles.map(({ segment, node }) => `${segment}/${node}`));
  return copiesWhere(segments, () => true).filter(({ segment, copy }) =>
    keys.has(`${segment}/${copy.node}`),
  );
}

/** Adds the steps without which no verdict is possible. */
function addClarifications(steps: StepList, rejoin: Rejoin, inputs: StepInputs): void {
  const having = (cause: Cause) => rejoin.obstacles.filter((one) => one.cause === cause);
  if (having('stale_metadata').length > 0)
    addRaftMetadataStep(steps, { ...inputs, prefersOwnState: true });
  // A full volume gets the step `make_writable`.
  const hazards = inputs.hazards.filter(({ kind }) => kind !== 'full_volume');
  addCorrections(steps, { ...inputs, hazards });
  const misplaced = inputs.misplaced.filter(({ node }) => rejoin.stopped.includes(node));
  addMoves(steps, { ...inputs, misplaced });
  if (having('volume').length > 0 && steps.all.length === 0)
    steps.add({ action: 'fix_errors', obstacles: inputs.otherFindings });
  if (having('unwritable').length > 0)
    steps.add({ action: 'make_writable', ...subjectsOf(having('unwritable')) });
  const unread = copiesWhere(rejoin.segments, ({ status }) => status === 'unreadable');
  if (having('unreadable').length > 0)
    steps.addFor(unread, { action: 'fix_errors', obstacles: obstaclesTo(unread) });
  addResumeSteps(steps, copiesWith(having('interrupted'), rejoin), inputs);
  if (having('stray_files').length > 0) addStrayFileReview(steps, inputs);
  const unlisted = copiesWith(having('unlisted'), rejoin);
  const choices = [...Map.groupBy(unlisted, ({ copy }) => copy.node)].flatMap(
    ([node, copies]): Choice[] => {
      const { move, reverse } = settingAside(node, copies, inputs);
      const when = `Only if the cluster no longer needs the records on ${node}, set them aside`;
      return [{ ...move, when, loss: 'certain' }, reverse];
    },
  );
  steps.addFor(unlisted, { action: 'review_unlisted', choices });
}

/** A copy stays on its volume, so the move is atomic. */
function settingAside(node: string, copies: readonly TargetCopy[], inputs: StepInputs) {
  const host = inputs.isRemote ? node : null;
  const location = { ...backupLocationOn(node, inputs), run: join(SET_ASIDE, inputs.run) };
  const directories = copies.flatMap(({ copy }) => copy.directory ?? []);
  const commands = [...Map.groupBy(directories, (path) => dirname(path))].map(
    ([parent, paths]) => ({
      sources: paths.map((path) => join(backupDirectoryOf(node, location), basename(path))),
      destination: `${parent}/`,
    }),
  );
  return {
    move: { host, commands: copyAsideCommands(copies, location, 'move') },
    reverse: { host, commands, when: `To undo the move, before ${node} starts` },
  };
}

function addSetAsideSteps(steps: StepList, rejoin: Rejoin, inputs: StepInputs): void {
  for (const [node, obstacles] of Map.groupBy(
    obstaclesWith('set_aside', rejoin),
    (one) => one.node,
  )) {
    const copies = copiesWith(obstacles, rejoin);
    const { move, reverse } = settingAside(node, copies, inputs);
    const lostRecords = obstacles
      .flatMap(({ records }) => records ?? [])
      .reduce((a, b) => a + b, 0n);
    steps.addFor(copies, {
      action: 'set_aside',
      ...move,
      choices: [reverse],
      ...(lostRecords > 0n && { removesData: true, lostRecords }),
    });
  }
}

/** Names each segment, because `settle` refuses the overruns of running nodes. It needs every node for a Raft majority. */
function addSettleStep(steps: StepList, rejoin: Rejoin, inputs: StepInputs): void {
  const copies = copiesWith(obstaclesWith('settle', rejoin), rejoin);
  const commands = settleCommands(null, copies, true, { ...inputs, nonReplicaNodes: [] });
  steps.addFor(copies, { action: 'settle', commands });
}

function startingSteps(rejoin: Rejoin, inputs: StepInputs): Step[] {
  const { running, stopped, segments } = rejoin;
  const steps = new StepList();
  const bare = inputs.bareNodes.map(({ node }) => node).filter((node) => stopped.includes(node));
  const emptyNodes = inputs.emptyNodes.filter((node) => bare.includes(node));
  addMountCheck(steps, { emptyNodes, mostlyDamagedNodes: [] });
  for (const [node, copies] of Map.groupBy(rejoin.toReindex, (one) => one.node)) {
    addReindexStep(steps, node, copiesWith(copies, rejoin), inputs);
  }
  // The consumers must stop before the start.
  addRewindStep(steps, inputs);
  addStartSteps(
    steps,
    { ...inputs, start: onlyNodes(inputs.start, stopped) },
    { loses: [], unseen: [] },
  );
  addReplaySteps(steps, inputs);
  const findings = [segments, inputs.otherFindings, inputs.hazards, inputs.situation.down];
  const hasFindings = findings.some(({ length }) => length > 0);
  if (!hasFindings && isRaftHealthy(inputs.start) && steps.all.every(does('start'))) return [];
  steps.add({ action: 'check', ...diagnoseStep(steps, ['--running'], inputs) });
  return steps.all.map((step) =>
    does('start', 'rejoin', 'check')(step) ? { ...step, keepRunning: running } : step,
  );
}

/** Leaves out the Raft directories of the running nodes, which must be neither copied nor moved. */
function onlyNodes(start: StartDecision, stopped: readonly string[]): StartDecision {
  const isStopped = ({ node }: { readonly node: string }): boolean => stopped.includes(node);
  const { order } = start;
  const peerFaults = start.nodes.flatMap((one) => (isStopped(one) ? [] : one.faults));
  const peerPaths = new Set(peerFaults.map(({ path }) => path));
  const later = laterNodes(start).filter((node) => isStopped({ node }));
  return {
    ...start,
    order: 'later' in order && later.length > 0 ? { ...order, later } : { kind: 'together' },
    nodes: start.nodes.filter(isStopped),
    leftovers: start.leftovers.filter(isStopped),
    findings: start.findings.filter(({ path }) => !peerPaths.has(path)),
  };
}
