/* Decides the steps and the next commands for a cluster on which a plan was interrupted. */
import { sentenceList } from '../../../basics/counting.js';
import type { NextCommand } from '../../../basics/next-command.js';
import type { Candidate } from '../../commands/candidate.js';
import type { Command, CommandCall } from '../../commands/command-call.js';
import type { Abandonment } from '../plan/interrupted-plan.js';
import type { NodeRename } from '../plan/plan.js';
import { renumbered } from '../steps/step-list.js';
import type { Draft, Step } from '../steps/step.js';
import { rank } from './candidates.js';
import { includingNodes, type GuessedTargets } from './missing-nodes.js';

export interface InterruptionFacts {
  /** The direction of the interrupted run. */
  readonly goal: 'apply' | 'undo';
  /** `null` if the plan's file was not found, or the volumes no longer allow the command. */
  readonly apply: CommandCall | null;
  readonly undo: CommandCall | null;
  readonly losesData: boolean;
  readonly hasFile: boolean;
  /** No dry run of these commands has passed, so neither is certain to succeed. */
  readonly isBlocked: boolean;
  readonly running: readonly string[];
  /** The plan's nodes that were neither given nor declared lost. */
  readonly absent: readonly string[];
  readonly targets: GuessedTargets;
  readonly abandonment: Abandonment;
  readonly renames: readonly NodeRename[];
  /** Writes a plan for the volumes as they are, and as they will be once the interrupted plan is abandoned. */
  readonly diagnose: CommandCall;
  readonly replan: CommandCall;
  readonly isRemote: (node: string) => boolean;
  readonly onHost: (node: string, command: Command) => Command;
}

export function adviseAfterInterruption(facts: InterruptionFacts): {
  steps: Step[];
  next: NextCommand[];
} {
  const { absent, diagnose, targets, running } = facts;
  const stop: Draft[] = running.length > 0 ? [{ action: 'stop', nodes: running }] : [];
  const [first, ...others] = finishing(facts);
  const advice = (steps: readonly Draft[], candidates: readonly Candidate[]) => ({
    steps: renumbered([...stop, ...steps]),
    next: rank(candidates, null),
  });
  if (absent.length > 0)
    return advice(
      [{ action: 'add_nodes', nodes: absent }],
      includingNodes(diagnose, absent, targets),
    );
  if (!first) return advice(abandonSteps(facts), [abandoning(facts)]);
  const choices = others.map(({ commands, dataLoss }) => ({
    when: facts.goal === 'apply' ? 'Instead, to undo the plan' : 'Instead, to apply the plan again',
    host: null,
    commands,
    ...(dataLoss && { loss: 'certain' as const }),
  }));
  return advice(
    [{ action: 'finish_plan', commands: first.commands, choices }],
    [first, ...others, ...(facts.isBlocked ? [abandoning(facts)] : [])],
  );
}

/** The direction of the interrupted run comes first. */
function finishing({ goal, apply, undo, losesData, diagnose }: InterruptionFacts): Candidate[] {
  const losses = losesData ? ', with the losses that it lists without --apply' : '';
  const applying = apply && {
    commands: [apply],
    dataLoss: losesData,
    reason: `${goal === 'apply' ? 'Resume the plan' : 'Apply the plan again'}${losses}. Keep the nodes stopped.`,
  };
  const undoing = undo && {
    commands: [undo, diagnose],
    dataLoss: false,
    reason: `${goal === 'undo' ? 'Finish the undo of' : 'Undo'} the plan, and plan the repair again.`,
  };
  return (goal === 'apply' ? [applying, undoing] : [undoing, applying]).flatMap((one) => one ?? []);
}

function abandonSteps({ abandonment, isRemote, replan }: InterruptionFacts): Draft[] {
  const moves = abandonment.steps.map(({ node, commands }): Draft => ({
    action: 'abandon_plan',
    host: isRemote(node) ? node : null,
    nodes: [node],
    commands,
  }));
  return [...moves, { action: 'create_plan', commands: [replan] }];
}

function whyAbandon({ hasFile, apply, undo }: InterruptionFacts): string {
  if (!hasFile)
    return "The plan's file was not found. If you have it, put it back with its .blocks file and diagnose again. Otherwise, abandon the plan.";
  return apply || undo
    ? 'If you cannot correct the error that stops the other commands, abandon the plan.'
    : 'With these targets, the plan can be neither resumed nor undone. If a volume is not mounted, mount it and diagnose again. Otherwise, abandon the plan.';
}

function abandoning(facts: InterruptionFacts): Candidate {
  const { abandonment, renames, onHost, replan } = facts;
  const moves = abandonment.steps.flatMap(({ node, commands }) =>
    commands.map((command) => onHost(node, command)),
  );
  const state = abandonment.keepsResult ? 'that the plan has written' : 'from before the plan';
  const names = renames.map(({ from, to }) => (abandonment.keepsResult ? to : from));
  const sentences = [
    whyAbandon(facts),
    `With the nodes stopped, keep the Raft state ${state}, move the other directories aside, remove the plan's markers, and plan again.`,
    abandonment.keepsResult
      ? 'Data that the plan has discarded does not return. The diagnosis offers a Raft rebuild for any node that the plan had not reached.'
      : [],
    names.length > 0 ? `The nodes must then start as ${sentenceList(names)}.` : [],
    'Delete any ra/abandoned-* directory once the cluster runs, because it contains password hashes.',
  ];
  return { commands: [...moves, replan], dataLoss: false, reason: sentences.flat().join(' ') };
}
