/*
 * A plan is made by running the recovery steps of `diagnose` on staged copies. This file selects the
 * commands that need no decision. A segment that an option names is instead repaired with that option,
 * whatever the steps offer, so that the option has the same effect as in `repair`.
 */
import { InvalidInputError } from '../../../errors.js';
import {
  isCall,
  withOptions,
  withoutOptions,
  type Command,
  type CommandCall,
  type GivenOption,
} from '../../commands/command-call.js';
import { isChange, targetsOf } from '../steps/guard-steps.js';
import { RECONSTRUCT_OPTIONS } from '../steps/repair-commands.js';
import { APPLY } from '../steps/step-inputs.js';
import type { Choice, KeptRecords, Step } from '../steps/step.js';
import type { PlanChoices, SegmentOption } from './plan.js';
import { repairOptions } from './segment-options.js';
import { itemAt } from '../../../basics/lists.js';

export type StagedAction =
  /** Runs `repair` or `settle` on these segments only. */
  | { readonly kind: 'change'; readonly call: CommandCall; readonly segments: readonly string[] }
  /** Runs `repair` on those of these segments in which it can reconstruct a record. */
  | {
      readonly kind: 'reconstruct';
      readonly call: CommandCall;
      readonly segments: readonly string[];
    }
  /** Removes copies that belong to no replica set. */
  | { readonly kind: 'remove'; readonly directories: readonly string[] };

/**
 * Lists the actions for one pass over the steps, in order. Omits the repairs that `chosenRepair` replaces.
 *
 * @throws InvalidInputError if the preferred node cannot resolve a conflict.
 */
export function stagedActions(steps: readonly Step[], choices: PlanChoices): StagedAction[] {
  return stepActions(steps, choices).flatMap((action): StagedAction[] => {
    if (action.kind === 'remove' || action.call.name !== 'repair') return [action];
    const segments = action.segments.filter((name) => repairOptions(choices, name).length === 0);
    return segments.length > 0 ? [{ ...action, segments }] : [];
  });
}

/**
 * The repair of one segment with the operator's options.
 *
 * @param usual the options that the steps would give it. A `--prefer` among them yields to the operator's.
 */
export function chosenRepair(
  options: readonly SegmentOption[],
  usual: readonly GivenOption[],
): CommandCall {
  const chosenOptions = options.map(({ flag, segment, node }) =>
    flag === '--fill-lost' ? { flag } : { flag, value: node ?? segment },
  );
  const others = usual.filter(({ flag }) => options.every((option) => option.flag !== flag));
  return { name: 'repair', options: [...chosenOptions, ...others] };
}

function stepActions(steps: readonly Step[], choices: PlanChoices): StagedAction[] {
  return steps.flatMap((step): StagedAction[] => {
    const offered = step.choices?.flatMap(({ commands }) => commands) ?? [];
    const actionsOf = (commands: readonly Command[], allowed = step.segments) =>
      commands.flatMap((command) => actionOf(command, step, allowed));
    switch (step.kind) {
      case 'repair':
      case 'settle':
        return [...actionsOf(step.commands), ...actionsOf(offered, choices.trustMetadata)];
      case 'heal':
        // Nothing else repairs a segment whose lost records can all be reconstructed.
        return actionsOf(reconstructionCommands(step, choices)).map((action) =>
          action.kind === 'change' ? { ...action, kind: 'reconstruct' } : action,
        );
      case 'decide':
        return actionsOf(chosenHistory(step, choices));
      default:
        return [];
    }
  });
}

/** Turns the step's dry runs into repairs with the methods that the operator has chosen. */
function reconstructionCommands({ commands }: Step, choices: PlanChoices): Command[] {
  const options = reconstructionOptions(choices);
  if (options.length === 0) return [];
  const flags = RECONSTRUCT_OPTIONS.map(({ flag }) => flag);
  return commands
    .filter((command) => isCall(command, 'repair'))
    .map((call) => withOptions(withoutOptions(call, flags), [...options, APPLY]));
}

export function reconstructionOptions({ healBits, splice }: Partial<PlanChoices>): GivenOption[] {
  return [
    ...(healBits ? [{ flag: '--heal-bits' }] : []),
    ...(splice ? [{ flag: '--splice' }] : []),
  ];
}

function actionOf(command: Command, step: Step, allowed: readonly string[]): StagedAction[] {
  if ('sources' in command) return [{ kind: 'remove', directories: command.sources }];
  if (!isChange(command)) return [];
  const allowedNames = new Set(allowed);
  const segments = targetsOf(command, step).filter((name) => allowedNames.has(name));
  return segments.length > 0 ? [{ kind: 'change', call: command, segments }] : [];
}

export interface HistoryOption extends Choice {
  readonly history: KeptRecords;
}

/** The choices of a `decide` step, each with its commands for all hosts. */
export function historyOptions({ choices = [] }: Step): HistoryOption[] {
  return [...Map.groupBy(choices, ({ history }) => history)].flatMap(([history, entries]) => {
    const commands = entries.flatMap((entry) => entry.commands);
    return history ? { ...itemAt(entries, 0), history, commands } : [];
  });
}

function chosenHistory(step: Step, { prefer, fillLost }: PlanChoices): readonly Command[] {
  const options = historyOptions(step).filter(({ history }) => history.node !== null);
  const choice = prefer.find(({ segment }) => step.segments.includes(segment));
  const isFilled = step.segments.some((segment) => fillLost.includes(segment));
  if (!choice) return [];
  const { segment, node } = choice;
  const option = options.find(({ history }) => history.nodes.includes(node));
  if (option) return option.history.needsPlaceholders && !isFilled ? [] : option.commands;
  const nodes = options.flatMap(({ history }) => history.nodes).join(', ') || 'none';
  throw new InvalidInputError(
    `--prefer ${segment}=${node}: expected a node whose records resolve the conflict (${nodes})`,
  );
}
