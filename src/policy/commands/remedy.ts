import type { NextCommand } from '../../basics/next-command.js';

/** Options that take a plan past a decision or a refusal. */
export interface Remedy extends Omit<NextCommand, 'command'> {
  readonly options: readonly { readonly flag: string; readonly value?: string }[];
}
