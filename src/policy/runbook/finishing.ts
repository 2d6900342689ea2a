import { callWords, type GivenOption } from '../common/command-call.js';
import { metadataToCopy, piecesDirectory } from '../digests/piece-calls.js';
import {
  byHost,
  optionsOn,
  sharedOptions,
  rootOf,
  APPLY,
  type BegunRestore,
  type StepInputs,
} from './step-inputs.js';
import type { DueCopy, StepList } from './step.js';

/** Adds the steps that rerun interrupted commands on the affected hosts. */
export function addFinishing(steps: StepList, copies: readonly DueCopy[], plan: StepInputs): void {
  const { restoring } = plan;
  for (const [host, group] of byHost(copies, plan)) {
    if (host !== null) {
      const commands = [['mkdir', '-p', piecesDirectory(rootOf(host, plan))]];
      steps.addFor('copy', group, { host, commands, files: metadataToCopy(sharedOptions(plan)) });
    }
    const options = optionsOn(host, plan);
    const commands = group.flatMap((one) => finishing(one, options, restoring));
    const byLine = new Map(commands.map((words) => [words.join(' '), words]));
    const obstacles = group.flatMap(({ copy }) => obstacleTo(restoring.get(copy)));
    const inTheWay = obstacles.length > 0 ? { obstacles } : {};
    steps.addFor('finish', group, { host, commands: [...byLine.values()], ...inTheWay });
  }
}

function obstacleTo(restore: BegunRestore | undefined): string[] {
  if (restore?.kind === 'unreadable') return [restore.reason];
  if (restore?.kind !== 'gone') return [];
  const { entry, note } = restore;
  return [
    `${note} refers to a missing quarantine entry${entry === '' ? '' : `, ${entry}`}. Put the entry back or remove this intent marker`,
  ];
}

function finishing(
  { segment, copy }: DueCopy,
  inputs: readonly GivenOption[],
  restoring: StepInputs['restoring'],
): string[][] {
  const { unfinished, directory } = copy;
  const segmentOptions = [...inputs, { flag: '--segment', value: segment }];
  if (unfinished === 'settle') {
    return [callWords({ name: 'settle', options: [...segmentOptions, { flag: '--all' }, APPLY] })];
  }
  if (unfinished === 'repair') {
    return [callWords({ name: 'repair', options: [...segmentOptions, APPLY] })];
  }
  const restore = restoring.get(copy);
  if (restore?.kind === 'gone') return [['rm', restore.note]];
  const entry = restore?.kind === 'there' ? restore.entry : undefined;
  const operand = unfinished === 'restore' ? entry : directory;
  if (unfinished === null || operand === undefined || operand === null) return [];
  return [callWords({ name: unfinished, operands: [operand], options: [APPLY] })];
}
