/* The one form of advice. A page, a refusal and a diagnosis each return candidates, and `output/next.ts` prints them. */
import type { NextCommand } from '../../basics/next-command.js';
import { hasOption, type Command } from './command-call.js';

/** The reason includes its final punctuation. Advice that needs no command has only a reason. */
export interface Candidate extends Omit<NextCommand, 'command'> {
  /** In order. */
  readonly commands: readonly Command[];
  /** The operator edits an input file first, so even the command that has just run gives a new result. */
  readonly followsEdit?: true;
}

export const IGNORED_FORMAT_RISK =
  'With --ignore-format, records of a newer format can be truncated as corrupt.';

/** Advice can inherit `--ignore-format` from a call that only read. */
export function writesAnyFormat(commands: readonly Command[]): boolean {
  return commands.some(
    (call) => 'name' in call && hasOption(call, '--ignore-format') && hasOption(call, '--apply'),
  );
}

/** Advice that loses no data by itself. */
export function offer(reason: string, ...commands: readonly Command[]): Candidate {
  if (writesAnyFormat(commands))
    return { reason: `${IGNORED_FORMAT_RISK} ${reason}`, commands, dataLoss: true };
  return { reason, commands, dataLoss: false };
}
