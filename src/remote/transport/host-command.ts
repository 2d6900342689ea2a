/* Builds the command lines that run malachi on another host, through ssh or a prefix. */
import { basename } from 'node:path';
import { posixWord } from '../../basics/safe-text.js';
import type { HostAccess } from '../../control-plane/cluster-file.js';
import { InvalidInputError } from '../../errors.js';

export interface HostCommand {
  /** Starts the agent. */
  readonly argv: readonly string[];
  /** Turns `malachi ARGS` into the command that the operator types to run it on the host. */
  readonly commandLine: (words: readonly string[]) => string[];
}

export function hostCommand(access: HostAccess): HostCommand {
  if ('ssh' in access && /(^|@)-/.test(access.ssh))
    throw new InvalidInputError(
      `${access.ssh}: expected an SSH destination, found a name that starts with "-" like an option`,
    );
  // ssh passes its arguments to a shell, also when it is part of a prefix.
  const prefix =
    'ssh' in access
      ? ['ssh', access.ssh, posixWord(access.program)]
      : [...access.exec, access.program];
  const usesShell = prefix.some((word) => basename(word) === 'ssh');
  const commandLine = ([, ...args]: readonly string[]): string[] => [
    ...prefix,
    ...(usesShell ? args.map(posixWord) : args),
  ];
  // A terminal would alter the data, and the ssh configuration may request one.
  const argv = commandLine(['malachi', 'agent']).toSpliced(
    1,
    0,
    ...('ssh' in access ? ['-T'] : []),
  );
  return { argv, commandLine };
}
