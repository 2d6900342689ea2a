/* Orders the alternatives of a diagnosis, and turns each into one shell line. */
import type { NextCommand } from '../../../basics/next-command.js';
import type { Candidate } from '../../commands/candidate.js';
import { commandArgv, renderCommand, type Command } from '../../commands/command-call.js';
import { isFetch } from './next-facts.js';

export const WAIT_FOR_LOCK =
  'Wait until the lock is released. Do not start a node or change its files.';

/**
 * Puts the lossless candidates first, and otherwise keeps their order.
 *
 * @param justRun a diagnosis that must not be repeated on its own.
 */
export function rank(candidates: readonly Candidate[], justRun: Command | null): NextCommand[] {
  const keyOf = (commands: readonly Command[]): string =>
    [...new Set(commands.flatMap(argumentsOf))].sort().join('\n');
  const isRepetition = ({ commands, followsEdit }: Candidate): boolean =>
    justRun !== null && !followsEdit && keyOf(commands) === keyOf([justRun]);
  const keys = new Set<string>();
  return candidates
    .filter((candidate) => !isRepetition(candidate))
    .filter(({ commands }) => !keys.has(keyOf(commands)) && keys.add(keyOf(commands)))
    .sort((a, b) => Number(a.dataLoss) - Number(b.dataLoss))
    .map(({ commands, dataLoss, reason }) => ({ command: shellLine(commands), dataLoss, reason }));
}

/** Binds each value to its flag, because two options can name the same segment. */
function argumentsOf(command: Command): string[] {
  return commandArgv(command).map((word, at, argv) => {
    const previous = argv[at - 1];
    return previous?.startsWith('-') && !word.startsWith('-') ? `${previous}=${word}` : word;
  });
}

/** A failure stops the line. The exception is a `malachi` command that also exits 1 while other work remains. */
function shellLine(commands: readonly Command[]): string {
  const separator = (command: Command): string =>
    'name' in command && command.name !== 'restore' && !isFetch(command) ? '; ' : ' && ';
  return commands
    .map((one, at) => renderCommand(one) + (at < commands.length - 1 ? separator(one) : ''))
    .join('');
}
