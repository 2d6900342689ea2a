/*
 * A plan is made by running the recovery steps of `diagnose` on staged copies. This file selects the
 * commands that may run: those that need no decision, and those that the operator has chosen. The
 * runbook thus remains the only place that decides how a segment is repaired.
 */
import { parseArgs } from 'node:util';
import { InvalidInputError } from '../../errors.js';
import { RECONSTRUCT_OPTIONS } from '../runbook/repair-commands.js';
import type { Step } from '../runbook/step.js';
import type { PlanChoices } from './plan.js';

type Command = readonly string[];

const LIST = { type: 'string', multiple: true } as const;
const TEXT = { type: 'string' } as const;
const FLAG = { type: 'boolean' } as const;

/** Every option that the runbook gives to `repair` and `settle`. */
const OPTIONS = {
  node: LIST,
  metadata: LIST,
  segment: LIST,
  donor: LIST,
  without: LIST,
  'trust-metadata': LIST,
  prefer: TEXT,
  quarantine: TEXT,
  'max-mend': TEXT,
  'heal-bits': FLAG,
  splice: FLAG,
  'fill-lost': FLAG,
  'drop-rot': FLAG,
  'ignore-format': FLAG,
  partial: FLAG,
  all: FLAG,
  apply: FLAG,
};

export type EngineOptions = ReturnType<typeof optionsOfCommand>;

export type StagedAction =
  | {
      readonly kind: 'repair' | 'settle';
      readonly segments: readonly string[];
      readonly options: EngineOptions;
    }
  /** Removes copies that belong to no replica set. */
  | { readonly kind: 'remove'; readonly directories: readonly string[] };

export function optionsOfCommand(command: Command) {
  return parseArgs({ args: command.slice(2), options: OPTIONS }).values;
}

/**
 * Lists the actions for one pass over the steps, in order.
 *
 * @throws InvalidInputError if the preferred node cannot resolve a conflict.
 */
export function stagedActions(steps: readonly Step[], choices: PlanChoices): StagedAction[] {
  return steps.flatMap((step) => {
    const offered = step.choices?.flatMap(({ commands }) => commands) ?? [];
    const actionsOf = (commands: readonly Command[], allowed = step.segments) =>
      commands.flatMap((command) => actionOf(command, step.segments, allowed));
    switch (step.kind) {
      case 'repair':
      case 'settle':
        return [...actionsOf(step.commands), ...actionsOf(offered, choices.trustMetadata)];
      case 'heal':
        return actionsOf(reconstructionCommands(step, choices));
      case 'fill':
        return actionsOf([...step.commands, ...offered], choices.fillLost);
      case 'decide':
        return actionsOf(chosenHistory(step, choices));
      default:
        return [];
    }
  });
}

/** Turns the step's dry runs into repairs with the methods that the operator has chosen. */
function reconstructionCommands({ commands }: Step, choices: PlanChoices): Command[] {
  const flags = reconstructionFlags(choices);
  if (flags.length === 0) return [];
  return commands.map((command) => [
    ...command.filter((word) => RECONSTRUCT_OPTIONS.every(({ flag }) => flag !== word)),
    ...flags,
    '--apply',
  ]);
}

export function reconstructionFlags({ healBits, splice }: Partial<PlanChoices>): string[] {
  return [...(healBits ? ['--heal-bits'] : []), ...(splice ? ['--splice'] : [])];
}

function actionOf(
  command: Command,
  defaultSegments: readonly string[],
  allowed: readonly string[],
): StagedAction[] {
  const [program, kind] = command;
  if (program === 'mv') return [{ kind: 'remove', directories: command.slice(1, -1) }];
  if (program !== 'malachi' || (kind !== 'repair' && kind !== 'settle')) return [];
  const options = optionsOfCommand(command);
  const allowedNames = new Set(allowed);
  const segments = (options.segment ?? defaultSegments).filter((name) => allowedNames.has(name));
  return options.apply && segments.length > 0 ? [{ kind, segments, options }] : [];
}

export interface HistoryOption {
  readonly node: string;
  /** The runbook's description of the choice. */
  readonly when: string;
  readonly needsPlaceholders: boolean;
  readonly commands: readonly Command[];
}

/** The nodes whose records a `decide` step offers to keep. */
export function historyOptions({ choices = [] }: Step): HistoryOption[] {
  return choices.flatMap(({ when, commands: [command] }) => {
    const options = command?.[1] === 'repair' ? optionsOfCommand(command) : null;
    if (options?.prefer === undefined) return [];
    const commands = choices.flatMap((choice) => (choice.when === when ? choice.commands : []));
    return { node: options.prefer, when, needsPlaceholders: !!options['fill-lost'], commands };
  });
}

function chosenHistory(step: Step, { prefer, fillLost }: PlanChoices): readonly Command[] {
  const choice = prefer.find(({ segment }) => step.segments.includes(segment));
  if (!choice) return [];
  const { segment, node } = choice;
  const options = historyOptions(step);
  const option = options.find((one) => one.node === node);
  if (option) return option.needsPlaceholders && !fillLost.includes(segment) ? [] : option.commands;
  const nodes = options.map((one) => one.node).join(', ') || 'none';
  throw new InvalidInputError(
    `--prefer ${segment}=${node}: expected a node whose records resolve the conflict (${nodes})`,
  );
}
