/* Names the cause of a connection that ended without a response. */
import { basename } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { ConnectionEnd } from '../../network/connection.js';
import { renderCommand } from '../../policy/commands/command-call.js';
import type { LinkServices } from './link-services.js';
import { maskCredentials } from '../../basics/urls.js';

export interface Failure extends ConnectionEnd {
  /** Ends with the program and `agent`. */
  readonly argv: readonly string[];
  /** The last line of stdout if the agent never greeted; otherwise `null`. */
  readonly noise: string | null;
  readonly timedOut: boolean;
  /** The agent confirmed that it received the controller's greeting. */
  readonly wasAnswered: boolean;
}

/** Exit statuses of a shell or container runtime that cannot find or run the program. */
const NOT_RUNNABLE = [126, 127];
/** The same failure from kubectl, which exits with 1, or from a release without `agent`. */
const NO_AGENT = /executable file\b.* not found|malachi: (no such file|unknown command)/i;
const WANTS_PASSWORD =
  /(password|authentication) is required|read the password|no tty present|askpass/i;
const NO_SUDO = /sudo: (command )?not found|not found: sudo/i;
/** Any message of sudo or sudo-rs, except the warning that also precedes a success. */
const SUDO_ERROR =
  /\bsudo(-rs)?: (?!unable to resolve host)|not in the sudoers|not allowed to execute|may not run sudo/i;
const WANTS_TERMINAL = /must have a tty/i;

/** The agent exits with these statuses after it has printed an error. ssh uses 255 for its own. */
const INVALID_INPUT = 2;
const AGENT_ERRORS = [INVALID_INPUT, 3, 4];

const RESET = /connection (reset|closed)|closed by remote host|broken pipe/i;

/** Whether the connection broke, as opposed to a timeout, a refusal or an error of the agent. */
export function wasDropped({ noise, status, stderr, timedOut }: Failure): boolean {
  if (timedOut) return false;
  return noise === null ? !AGENT_ERRORS.some((code) => code === status) : RESET.test(stderr);
}

/** An error of ssh itself, of sudo, or of the remote shell: ssh understood its options. */
const UNRELATED_FAILURE =
  /^ssh: |permission denied|host key|authentication|connection (refused|timed out)|sudo|malachi: |not found|no such file/im;
const ECHOED_OPTION = /\W-x\b|PermitLocalCommand|ClearAllForwardings|RemoteCommand/i;

/**
 * Whether `ssh` may have failed on the settings that the command overrides, so that `plainArgv` is worth
 * an attempt. OpenSSH before 7.6 rejects them, and so may a wrapper script.
 */
export function mayRejectOverrides({
  noise,
  stderr,
  signal,
  timedOut,
  startError,
}: Failure): boolean {
  if (noise === null || timedOut || signal !== null || startError !== null) return false;
  return ECHOED_OPTION.test(stderr) || !(UNRELATED_FAILURE.test(stderr) || RESET.test(stderr));
}

/** The remedy for a host whose agent is missing or from another build. */
export function installAdvice(version: string): string {
  return `Install malachi ${version} on that host, in the same build as here (see "Installing on the hosts" in docs/packages.md)`;
}

export function describeFailure(
  failure: Failure,
  { version, timeoutSeconds }: LinkServices,
): string {
  const { argv, noise, status, signal, stderr, timedOut, startError } = failure;
  const command = `"${renderCommand(argv.map(maskCredentials))}"`;
  const [first, program] = [maskCredentials(itemAt(argv, 0)), itemAt(argv, argv.length - 2)];
  if (startError !== null) {
    const advice = /\s/.test(first)
      ? 'Give "exec" one word per element'
      : `Check that ${first} is installed here`;
    return `cannot run ${command} (${startError}). ${advice}`;
  }
  const output = [noise, stderr]
    .filter(Boolean)
    .join(' ')
    .replace(/\.$/, '')
    .replace(/\S+/g, maskCredentials);
  const quote = output === '' ? '' : `: ${output}`;
  if (timedOut)
    return `no response from ${command} for ${timeoutSeconds} s${noise ? quote : ''}. See --timeout`;
  const detail = `${command} ${signal === null ? `exited with status ${status}` : `was ended by ${signal}`}${quote}`;
  // An agent of the same build rejects the controller's greeting only if none arrives.
  if (noise === null)
    return status === INVALID_INPUT && !failure.wasAnswered
      ? `${command} did not pass its stdin to the agent. For docker exec or kubectl exec, add -i. For ssh, remove -n`
      : `the connection was lost: ${detail}`;
  if (WANTS_PASSWORD.test(output))
    return `sudo asks for a password: ${detail}. Allow the command with NOPASSWD, or log in as the node's user`;
  if (WANTS_TERMINAL.test(output))
    return `sudo requires a terminal: ${detail}. Remove requiretty from sudoers, or log in as the node's user`;
  if (/permission denied \(/i.test(output))
    return `cannot reach the host: ${detail}. Use an SSH key that the host accepts`;
  const isMissing =
    NOT_RUNNABLE.some((code) => code === status) ||
    NO_AGENT.test(stderr) ||
    stderr.replaceAll("'", '').includes(`${basename(program)}: command not found`);
  if (NO_SUDO.test(output) || (SUDO_ERROR.test(output) && !isMissing))
    return `sudo cannot run the agent: ${detail}. Allow the command in sudoers, or log in as root or as the node's user without sudo`;
  if (!isMissing && status !== 0) return `cannot reach the host: ${detail}`;
  const pathAdvice = `${installAdvice(version)}, or give its path with --remote-program, or as "program" in the cluster file`;
  if (SUDO_ERROR.test(output))
    return `sudo cannot find the program: ${detail}. sudo searches only its secure_path. ${pathAdvice}`;
  return /^'?sudo\s/.test(program)
    ? `${detail}. The program is one path: use --sudo, or put sudo in "exec", as in ["ssh", HOST, "sudo"]`
    : `${detail}. ${pathAdvice}`;
}

/** The message of a problem, with the remedy if a remote host denied access to a file. */
export function withAccessAdvice(
  { isRemote }: { readonly isRemote: boolean },
  { code, message }: { readonly code: string; readonly message: string },
): string {
  return isRemote && code === 'EACCES'
    ? `${message.replace(/\.$/, '')}. To work as root, use --sudo, or add sudo to an "exec" prefix`
    : message;
}
