import { newerRunRefusal } from '../../engine/quarantine/newer-runs.js';
import { quarantineOfEntry } from '../../engine/quarantine/quarantine-name.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { OrderConflict } from '../../policy/undo/run-order.js';
import {
  hasOption,
  optionsOf,
  renderCommand,
  withOptions,
  withoutOptions,
  type CommandCall,
} from '../../policy/commands/command-call.js';
import { inputsOf } from '../../policy/commands/next-calls.js';

/** The error of a `restore` beneath a newer run. Its command is the current one, for that run. */
export function newerRunProblem(call: CommandCall, conflict: OrderConflict): Problem {
  const { older, newer } = conflict;
  // `--run` takes no entries.
  const base = hasOption(call, '--run')
    ? call
    : { ...call, operands: [quarantineOfEntry(newer.entry)] };
  const command = withOptions(withoutOptions(base, ['--run', '--apply']), [
    ...optionsOf('--run', [newer.runId]),
    ...inputsOf(call, ['--apply']),
  ]);

  const means = newer.plan ? 'with its plan file, or with' : 'with';
  const advice = `Undo that run first, ${means}: ${renderCommand(command)}`;
  return toProblem(older.entry, newerRunRefusal(conflict, advice));
}
