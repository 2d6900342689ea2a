import { type Command, type GivenOption } from '../common/command-call.js';
import { metadataToCopy, stagingDirectoryOf } from '../digests/export-commands.js';
import {
  byHost,
  optionsOn,
  sharedOptions,
  rootOf,
  APPLY,
  type InterruptedRestore,
  type StepInputs,
} from './step-inputs.js';
import type { TargetCopy, StepList } from './step.js';

/** Adds the steps that rerun interrupted commands on the affected hosts. */
export function addResumeSteps(
  steps: StepList,
  copies: readonly TargetCopy[],
  inputs: StepInputs,
): void {
  const { restoring } = inputs;
  for (const [host, group] of byHost(copies, inputs)) {
    if (host !== null) {
      const commands = [['mkdir', '-p', stagingDirectoryOf(rootOf(host, inputs))]];
      steps.addFor('copy', group, { host, commands, files: metadataToCopy(sharedOptions(inputs)) });
    }
    const options = optionsOn(host, inputs);
    const commands = group.flatMap((one) => resumeCommands(one, options, restoring));
    const distinct = new Map(commands.map((command) => [JSON.stringify(command), command]));
    const obstacles = group.flatMap(({ copy }) => obstacleTo(restoring.get(copy)));
    const blockers = obstacles.length > 0 ? { obstacles } : {};
    steps.addFor('finish', group, { host, commands: [...distinct.values()], ...blockers });
  }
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
  restoring: StepInputs['restoring'],
): Command[] {
  const { unfinished, directory } = copy;
  const segmentOptions = [...inputOptions, { flag: '--segment', value: segment }];
  if (unfinished === 'settle') {
    return [{ name: 'settle', options: [...segmentOptions, { flag: '--all' }, APPLY] }];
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
