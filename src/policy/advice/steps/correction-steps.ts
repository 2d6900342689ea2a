/* The steps that correct a volume or finish an interrupted command. A new diagnosis must follow them. */
import { join } from 'node:path';
import type { Command, GivenOption } from '../../commands/command-call.js';
import {
  UNKNOWN_ROOT,
  metadataToCopy,
  stagingDirectoryOf,
} from '../../segment/digests/export-commands.js';
import { describeHazard } from '../../nodes/start/start-hazards.js';
import {
  rootOf,
  optionsOn,
  sharedOptions,
  APPLY,
  type StepInputs,
  type InterruptedRestore,
} from './step-inputs.js';
import type { StepList } from './step-list.js';
import type { TargetCopy } from './target-copies.js';
import { addVolumeFixes } from './volume-steps.js';

export function addCorrections(steps: StepList, inputs: StepInputs): void {
  const { swapped, badMarkers, situation } = inputs;
  if (swapped.length > 0)
    steps.add({ action: 'check_swapped', nodes: swapped.map(({ node }) => node), swapped });
  if (badMarkers.length > 0) steps.add({ action: 'fix_markers', obstacles: badMarkers });
  // That situation has its own step for a full volume.
  const unwritable = situation.kind === 'unwritable' ? situation.nodes : [];
  const hazards = inputs.hazards.filter(
    ({ kind, node }) => kind !== 'full_volume' || !unwritable.includes(node),
  );
  // Like every `look` step, this one withholds the start, but no repair.
  if (hazards.length > 0) {
    const nodes = [...new Set(hazards.map(({ node }) => node))];
    steps.add({ action: 'remove_hazards', nodes, obstacles: hazards.map(describeHazard) });
  }
  addVolumeFixes(steps, inputs.volumeFixes, inputs.hasAgents);
}

/** Adds the steps that move copies into their shards. */
export function addMoves(steps: StepList, inputs: StepInputs): void {
  for (const [node, copies] of Map.groupBy(inputs.misplaced, (copy) => copy.node)) {
    const root = rootOf(node, inputs) ?? UNKNOWN_ROOT;
    steps.add({
      action: 'move_copies',
      host: inputs.isRemote ? node : null,
      nodes: [node],
      segments: copies.map(({ segment }) => segment),
      commands: [...Map.groupBy(copies, ({ shard }) => join(root, shard))].flatMap(
        ([shard, group]) => [
          ['mkdir', '-p', shard],
          ...group.map(({ segment }) => ({
            sources: [join(root, segment)],
            destination: `${shard}/`,
          })),
        ],
      ),
    });
  }
}

/** Adds the steps that rerun interrupted commands on the affected hosts. */
export function addResumeSteps(
  steps: StepList,
  copies: readonly TargetCopy[],
  inputs: StepInputs,
): void {
  const { restoring } = inputs;
  for (const [host, group] of Map.groupBy(copies, (one) => hostToResumeOn(one, inputs))) {
    if (host !== null) {
      const commands = [['mkdir', '-p', stagingDirectoryOf(rootOf(host, inputs))]];
      steps.addFor(group, {
        action: 'copy',
        host,
        commands,
        files: metadataToCopy(sharedOptions(inputs)),
      });
    }
    const options = optionsOn(host, inputs);
    const commands = group.flatMap((one) => resumeCommands(one, options, inputs));
    const distinct = new Map(commands.map((command) => [JSON.stringify(command), command]));
    const obstacles = group.flatMap(({ copy }) => obstacleTo(restoring.get(copy)));
    const blockers = obstacles.length > 0 ? { obstacles } : {};
    steps.addFor(group, { action: 'resume', host, commands: [...distinct.values()], ...blockers });
  }
}

/**
 * Returns `null` for the machine that has diagnosed. A settle needs the seal, which the Raft state of one host can
 * lack: a failed primary never saw its own failover. With agents, the settle therefore gets all targets again.
 */
function hostToResumeOn({ copy }: TargetCopy, { isRemote, hasAgents }: StepInputs): string | null {
  const usesAgents = hasAgents && copy.unfinished === 'settle';
  return isRemote && !usesAgents ? copy.node : null;
}

function obstacleTo(restore: InterruptedRestore | undefined): string[] {
  if (restore?.kind === 'unreadable') return [restore.reason];
  if (restore?.kind !== 'gone') return [];
  const { entry, note } = restore;
  return [
    `${note} refers to a missing quarantine entry${entry === '' ? '' : `, ${entry}`}. Put the entry back or remove this intent marker`,
  ];
}

function resumeCommands(
  { segment, copy }: TargetCopy,
  inputOptions: readonly GivenOption[],
  { restoring, absent, without }: StepInputs,
): Command[] {
  const { unfinished, directory } = copy;
  const segmentOptions = [...inputOptions, { flag: '--segment', value: segment }];
  if (unfinished === 'settle') {
    const partial = absent.length + without.length > 0 ? [{ flag: '--partial' }] : [];
    return [{ name: 'settle', options: [...segmentOptions, ...partial, { flag: '--all' }, APPLY] }];
  }
  if (unfinished === 'repair') {
    return [{ name: 'repair', options: [...segmentOptions, APPLY] }];
  }
  const restore = restoring.get(copy);
  if (restore?.kind === 'gone') return [['rm', restore.note]];
  const entry = restore?.kind === 'there' ? restore.entry : undefined;
  const operand = unfinished === 'restore' ? entry : directory;
  if (unfinished === null || operand === undefined || operand === null) return [];
  return [{ name: unfinished, operands: [operand], options: [APPLY] }];
}
