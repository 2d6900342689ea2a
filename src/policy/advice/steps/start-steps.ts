/* Turns the start decision into steps: back up the Raft state, then start in order or not at all. */
import { dirname, join } from 'node:path';
import { count } from '../../../basics/counting.js';
import { sumOf, nonEmptyLists } from '../../../basics/lists.js';
import { FIRST_BOOT_PREFIX } from '../../../format/layout/volume-names.js';
import { optionsOf } from '../../commands/command-call.js';
import {
  isRaftHealthy,
  nodesIn,
  strandedNodes,
  laterNodes,
  type StartDecision,
} from '../../nodes/start/decide-start.js';
import type { RaftConflict } from '../../nodes/start/raft-groups.js';
import { BACKUP_DIRECTORY } from './backups.js';
import { backupLocationOn, type StepInputs } from './step-inputs.js';
import {
  concernsRaft,
  type Choice,
  type StartConditions,
  type StartRisks,
  type Admission,
} from './step.js';
import type { StepList } from './step-list.js';
import type { Move } from '../../commands/move-command.js';
import { mustStopForRebuild, STOP_FOR_REBUILD } from '../../nodes/rejoin/stop-for-rebuild.js';

interface HostPath {
  readonly node: string;
  readonly host: string | null;
  readonly path: string;
}

/** The path of a file that an agent read starts with `NODE:`. */
function locate(node: string, location: string): HostPath {
  const isOnHost = location.startsWith(`${node}:`);
  return {
    node,
    host: isOnHost ? node : null,
    path: isOnHost ? location.slice(node.length + 1) : location,
  };
}

/** Moves a directory to a name in `ra/` that has no "@", so that it is not mistaken for a node's. */
function moveAside(path: string, ra: string, label: string, inputs: StepInputs): Move {
  return { sources: [path], destination: join(ra, `${label}.${inputs.run}`) };
}

/** Adds the steps that must precede any start. They do nothing if the Raft state is healthy. */
export function addRaftSteps(steps: StepList, inputs: StepInputs): void {
  if (isRaftHealthy(inputs.start) || steps.all.some(concernsRaft)) return;
  const { order, nodes, findings } = inputs.start;
  if (order.kind === 'forbidden' && order.unreadable.length > 0) {
    steps.add({ action: 'grant_access', nodes: order.unreadable });
    return;
  }
  addBackups(steps, inputs);
  addCleanup(steps, inputs);
  if (order.kind !== 'forbidden') return;
  const { withoutMajority, conflicts, refusing, forgotten } = order;
  const missing = nodesIn(inputs.start, 'missing');
  const stopsFirst = mustStopForRebuild(
    inputs.start,
    inputs.situation,
    inputs.raftRemains.directories,
  );
  // A rebuild may keep both sides of a conflict, so no log is discarded before it was tried.
  const choices = stopsFirst ? [] : conflictChoices(conflicts, inputs);
  steps.add({
    action: 'keep_stopped',
    nodes: nodes.map(({ node }) => node),
    ...(inputs.running.length > 0 && !stopsFirst && { cause: 'running' }),
    obstacles: findings.map(({ message }) => message),
    ...(missing.length > 0 && { withoutRaftState: missing }),
    ...(withoutMajority.length > 0 && { withoutRaftMajority: withoutMajority }),
    ...(refusing.length > 0 && { failsBoot: refusing }),
    ...(forgotten.length > 0 && { notInRaftState: forgotten }),
    ...(choices.length > 0 && { choices }),
  });
  if (stopsFirst)
    steps.add({ action: 'stop', nodes: inputs.running, obstacles: [STOP_FOR_REBUILD] });
}

/** A later diagnosis recognizes the moved directories by their names, and then allows the start. */
export function addFirstBootStep(steps: StepList, inputs: StepInputs): void {
  const { nodes, order, findings } = inputs.start;
  const places = inputs.raftRemains.directories.map(({ node, directory }) =>
    locate(node, directory),
  );
  const choices = [...Map.groupBy(places, ({ host }) => host)].map(([host, group]): Choice => ({
    when: 'Only if the cluster has never stored a record, move the Raft state aside',
    loss: 'certain',
    host,
    commands: group.map(({ path }, at) =>
      moveAside(path, dirname(path), `${FIRST_BOOT_PREFIX}${at + 1}`, inputs),
    ),
  }));
  const withoutMajority = order.kind === 'forbidden' ? order.withoutMajority : [];
  steps.add({
    action: 'keep_stopped',
    nodes: nodes.map(({ node }) => node),
    obstacles: findings.map(({ message }) => message),
    ...(withoutMajority.length > 0 && { withoutRaftMajority: withoutMajority }),
    failedFirstBoot: true,
    choices,
  });
}

function addBackups(steps: StepList, inputs: StepInputs): void {
  const { nodes, order } = inputs.start;
  const planned = inputs.raftRemains.volumes.flatMap((one) => (one.awaitsRaft ? one.node : []));
  const places = nodes.flatMap(({ node, state, directory }) =>
    directory === null || state === 'unchecked' || planned.includes(node)
      ? []
      : locate(node, directory),
  );
  // A saved file outlives a start that deletes the WAL. Replaced members would save an empty one.
  const savesMetadata =
    inputs.usesRaftState && order.kind === 'forbidden' && order.conflicts.length === 0;
  for (const [host, group] of Map.groupBy(places, (place) => place.host)) {
    const backup = join(
      backupLocationOn(host, inputs).outside,
      BACKUP_DIRECTORY,
      inputs.run,
      'raft',
    );
    const paths = group.map(({ path }) => path);
    const options = [
      ...optionsOf('--ra-dir', paths),
      ...optionsOf('--out', [join(backup, 'metadata.json')]),
    ];
    steps.add({
      action: 'back_up_raft',
      host,
      nodes: group.map(({ node }) => node),
      commands: [
        ['mkdir', '-p', '-m', '700', backup],
        ['cp', '-a', '-L', '-n', ...paths, `${backup}/`],
        ...(savesMetadata && host === null ? [{ name: 'metadata', options }] : []),
      ],
    });
  }
}

function addCleanup(steps: StepList, inputs: StepInputs): void {
  for (const { node, directory, strayFiles, otherNames } of inputs.start.leftovers) {
    const { host } = locate(node, directory);
    const pathsOf = (list: readonly string[]) => list.map((one) => locate(node, one).path);
    const step = { host, nodes: [node] };
    if (strayFiles.length > 0) {
      const commands = [['rm', ...pathsOf(strayFiles)]];
      steps.add({ ...step, action: 'remove_stray_files', commands });
    }
    if (otherNames.length > 0) {
      const commands = pathsOf(otherNames).map((path, at) =>
        moveAside(path, dirname(path), `renamed-${at + 1}`, inputs),
      );
      steps.add({ ...step, action: 'restore_name', commands });
    }
  }
}

/** Offers to discard each conflicting log of a stopped node. The next diagnosis checks the remaining state. */
function conflictChoices(conflicts: readonly RaftConflict[], inputs: StepInputs): Choice[] {
  const stopped = conflicts.filter(({ node }) => !inputs.running.includes(node));
  const groups = Map.groupBy(stopped, ({ kind, node }) => `${kind} ${node}`).values();
  return [...groups].flatMap((group) =>
    group.slice(0, 1).map(({ kind, node, path: location }): Choice => {
      const { host, path } = locate(node, location);
      const ra = dirname(dirname(path));
      if (kind === 'unrelated') {
        const when = `Only if the Raft state of ${node} belongs to another cluster or is obsolete`;
        return {
          when,
          loss: 'certain',
          host,
          commands: [moveAside(dirname(path), ra, 'unrelated', inputs)],
        };
      }
      const segments = sumOf(group, (member) => member.segments);
      const loss =
        segments > 0
          ? `, and the nodes may delete the ${count(segments, 'segment')} that the old member lists`
          : '';
      const when = `Only if the replacement on ${node} was intended${loss}`;
      const commands = group.map((member, at) =>
        moveAside(locate(node, member.path).path, ra, `replaced-${at + 1}`, inputs),
      );
      return { when, loss: 'certain', host, commands };
    }),
  );
}

/** The properties of a step that starts the first nodes. Those without usable Raft state stay stopped. */
export function firstStart({ start, situation, running }: StepInputs): StartConditions {
  const [unchecked, stranded, later] = [
    nodesIn(start, 'unchecked'),
    strandedNodes(start),
    laterNodes(start),
  ];
  return {
    ...(later.length > 0 && { keepStopped: later }),
    ...(stranded.length > 0 && { needsRebuild: stranded }),
    ...(unchecked.length > 0 && { assumesRaftState: unchecked }),
    ...(situation.down.length > 0 && running.length > 0 && { keepRunning: running }),
    ...(situation.unobserved.length > 0 && { assumesStopped: situation.unobserved }),
    ...(maySweepSegments(start) && { reportOnlySweep: true }),
  };
}

/** Whether a wrong start could replace the metadata, so that the orphan sweep would delete live segments. */
function maySweepSegments(start: StartDecision): boolean {
  return start.order.kind !== 'readmit' && (!isRaftHealthy(start) || start.suspects.length > 0);
}

/** Adds the `start` steps. The decision must not forbid a start. */
export function addStartSteps(steps: StepList, inputs: StepInputs, risks: StartRisks): void {
  const { start, running } = inputs;
  const later = laterNodes(start);
  const first = [...inputs.nodes.keys()].filter((node) => !later.includes(node));
  const stopped = first.filter((node) => !running.includes(node));
  const returning = later.filter((node) => !strandedNodes(start).includes(node));

  // 1. Prepare the Raft directories.
  addRaftSteps(steps, inputs);
  for (const { node, directory } of start.nodes.filter((one) => returning.includes(one.node))) {
    if (directory === null) continue;
    const { host, path } = locate(node, directory);
    const commands = [moveAside(path, dirname(path), 'corrupt', inputs)];
    steps.add({ action: 'move_raft_aside', host, nodes: [node], commands });
  }

  // 2. Start the intact nodes. A node that waits to be admitted can start with them.
  const startsTogether = start.order.kind === 'readmit' && stopped.length > 0;
  if (startsTogether) {
    const { keepStopped: _, ...conditions } = firstStart(inputs);
    const nodes = [...inputs.nodes.keys()].filter(
      (node) => stopped.includes(node) || later.includes(node),
    );
    steps.add({
      action: 'start',
      nodes,
      ...risks,
      ...conditions,
      ...admissionOf(later, steps, inputs),
    });
    return;
  }
  if (stopped.length > 0)
    steps.add({ action: 'start', nodes: stopped, ...risks, ...firstStart(inputs) });

  // 3. Start each other node once its peers are ready.
  for (const node of returning) {
    const admission = admissionOf([node], steps, inputs);
    steps.add({
      action: 'rejoin',
      ...(!steps.has('start') && risks),
      nodes: [node],
      ...admission,
      waitFor: first,
      // The sweep finds nothing to delete on a node without segments.
      ...(admission.adopting && maySweepSegments(start) && { reportOnlySweep: true }),
    });
  }
}

/** A node without Raft state refuses to boot only if it has segments. A repair can give it the first ones. */
function admissionOf(
  nodes: readonly string[],
  steps: StepList,
  { raftRemains }: StepInputs,
): Admission {
  const staysEmpty = (node: string): boolean =>
    !steps.has('repair', 'fill', 'decide') &&
    raftRemains.volumes.some((volume) => volume.node === node && !volume.hasSegments);
  const adopting = nodes.filter((node) => !staysEmpty(node));
  return { withoutRaftState: nodes, ...nonEmptyLists({ adopting }) };
}
