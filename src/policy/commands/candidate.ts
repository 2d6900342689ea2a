/* The one form of advice. A page, a refusal and a diagnosis each return candidates, and `output/next.ts` prints them. */
import type { NextCommand } from '../../basics/next-command.js';
import type { Command } from './command-call.js';

/** The reason includes its final punctuation. Advice that needs no command has only a reason. */
export interface Candidate extends Omit<NextCommand, 'command'> {
  /** In order. */
  readonly commands: readonly Command[];
  /** The operator edits an input file first, so even the command that has just run gives a new result. */
  readonly followsEdit?: true;
}

/** Advice that loses no data. */
export function offer(reason: string, ...commands: readonly Command[]): Candidate {
  return { reason, commands, dataLoss: false };
}
