/* Builds the command lines that run malachi on another host, through ssh or a prefix. */
import { basename } from 'node:path';
import { posixWord } from '../../basics/safe-text.js';
import { maskCredentials } from '../../basics/urls.js';
import type { HostAccess } from '../../documents/cluster-file.js';
import { InvalidInputError } from '../../errors.js';

/** How to run malachi on a host that has no setting of its own. */
export interface RemoteDefaults {
  /** Does not apply to an `exec` prefix, which already decides the user. */
  readonly sudo?: boolean | undefined;
  readonly remoteProgram?: string | null | undefined;
}

export interface HostCommand {
  /** Starts the agent. */
  readonly argv: readonly string[];
  /** Starts the agent through an `ssh` that takes no option but `-T`; `null` for a prefix. */
  readonly plainArgv: readonly string[] | null;
  /** Turns `malachi ARGS` into the command that the operator types to run it on the host. */
  readonly commandLine: (words: readonly string[]) => string[];
  /** The same for any other program. */
  readonly programLine: (words: readonly string[]) => string[];
}

/**
 * The settings that scp overrides, besides the terminal: they suit an interactive login, but break a data
 * connection or expose more than it needs. Each is one word, so a wrapper can skip it.
 */
const SSH_OVERRIDES = [
  '-x',
  '-oPermitLocalCommand=no',
  '-oClearAllForwardings=yes',
  '-oRemoteCommand=none',
  '-oForwardAgent=no',
];

/** @throws InvalidInputError if ssh or sudo would take the destination or the program for an option. */
export function hostCommand(access: HostAccess, defaults: RemoteDefaults = {}): HostCommand {
  const program = access.program ?? defaults.remoteProgram ?? 'malachi';
  if (program.startsWith('-')) throw optionLikeError(program, 'the path of malachi');
  if (!('ssh' in access)) {
    const prefix = [...access.exec, program];
    // ssh passes its arguments to a shell, also when it is part of a prefix.
    const usesShell = prefix.some((word) => basename(word) === 'ssh');
    // A prefix can have a URL, as in `kubectl --server=URL`. The printed commands end up in tickets and plans.
    const shown = access.exec.map(maskCredentials);
    return {
      argv: [...prefix, 'agent'],
      plainArgv: null,
      commandLine: ([, ...args]) => [
        ...shown,
        program,
        ...(usesShell ? args.map(posixWord) : args),
      ],
      programLine: (words) => [...shown, ...(usesShell ? words.map(posixWord) : words)],
    };
  }
  if (/(^|@|\/\/)-/.test(access.ssh)) throw optionLikeError(access.ssh, 'an SSH destination');
  const login = [
    ...destinationWords(access.ssh),
    ...(defaults.sudo === true ? ['sudo', '-n'] : []),
  ];
  // A login starts in the home directory, and the shell does not expand a quoted tilde.
  const remote = [...login, posixWord(program.replace(/^~\//, './'))];
  // A terminal would alter the data, and the ssh configuration may request one.
  return {
    argv: ['ssh', '-T', ...SSH_OVERRIDES, ...remote, 'agent'],
    plainArgv: ['ssh', '-T', ...remote, 'agent'],
    commandLine: ([, ...args]) => ['ssh', ...remote, ...args.map(posixWord)],
    programLine: (words) => ['ssh', ...login, ...words.map(posixWord)],
  };
}

/** OpenSSH rejects a URL with an IPv6 address. */
function destinationWords(destination: string): string[] {
  const [, user = '', host, port] = /^ssh:\/\/(.*@)?\[(.+)\]:(\d+)$/.exec(destination) ?? [];
  if (host === undefined) return [destination];
  return [`-p${port}`, percentDecoded(user) + host];
}

/** Decodes `%XX`, and leaves any other percent sign. */
export function percentDecoded(text: string): string {
  return text.replace(/(%[\da-f]{2})+/gi, (codes) =>
    Buffer.from(codes.replaceAll('%', ''), 'hex').toString(),
  );
}

function optionLikeError(word: string, expected: string): InvalidInputError {
  return new InvalidInputError(
    `${word}: expected ${expected}, found a name that starts with "-" like an option`,
  );
}
