/* Turns the steps that need no decision, and that a plan cannot replace, into the start of a next command. */
import { dirname, resolve } from 'node:path';
import { containsPath } from '../../../basics/paths.js';
import { sentenceList } from '../../../basics/counting.js';
import { offer, type Candidate } from '../../commands/candidate.js';
import {
  commandArgv,
  optionsOf,
  type Command,
  type CommandCall,
} from '../../commands/command-call.js';
import { preventsPlanning } from '../plan/plan-steps.js';
import { does, type Step, type StepAction } from '../steps/step.js';
import { needsOffer, runnable, type NextFacts } from './next-facts.js';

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
export function afterCorrections(candidate: Candidate, facts: NextFacts): Candidate {
  const steps = facts.steps.filter(
    (step) =>
      correctionOf(step) && preventsPlanning(step) && step.action !== 'create_log_directory',
  );
  if (steps.length === 0) return candidate;
  return {
    ...candidate,
    commands: [...steps.flatMap((step) => runnable(step, facts)), ...candidate.commands],
    reason: `First ${actionsOf(steps)}. ${candidate.reason}`,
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

export function corrections(facts: NextFacts): Candidate[] {
  const steps = facts.steps.filter(correctionOf);
  if (steps.length === 0) return [];

  // A required rebuild or salvage already includes the corrections that block a plan.
  if (needsOffer(facts.steps) && steps.every(preventsPlanning)) return [];

  const donors = steps
    .filter(does('use_stray_files'))
    .flatMap((step) => step.donors.map(({ to }) => to));
  const plan = withoutMovedDonors(facts.commands.diagnose(optionsOf('--donor', donors)), steps);
  const commands = [...steps.flatMap((step) => correctingCommands(step, facts)), plan];
  return [offer(`First ${actionsOf(steps)}, and then plan the repair.`, ...commands)];
}
