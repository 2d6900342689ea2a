/* Names the cause of a connection that ended without a response. */
import { basename } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { ConnectionEnd } from '../../network/connection.js';
import { renderCommand } from '../../policy/common/command-call.js';
import type { Controller } from './host.js';

export interface Failure extends ConnectionEnd {
  /** Ends with the program and `agent`. */
  readonly argv: readonly string[];
  /** The last line of stdout if the agent never greeted; otherwise `null`. */
  readonly noise: string | null;
}

/** Exit statuses of a shell or container runtime that cannot find or run the program. */
const NOT_RUNNABLE = [126, 127];
/** The same failure from kubectl, which exits with 1, or from a release without `agent`. */
const NO_AGENT = /executable file\b.* not found|malachi: (no such file|unknown command)/i;
const WANTS_PASSWORD = /password is required|read the password|no tty present|askpass/i;

const RESET = /connection (reset|closed)|closed by remote host|broken pipe/i;

/** Whether the connection broke, as opposed to a timeout, a refusal or an error of the agent. */
export function wasDropped({ noise, stderr, timedOut }: Failure): boolean {
  if (timedOut) return false;
  return noise === null ? !stderr.includes('malachi: ') : RESET.test(stderr);
}

export function describeFailure(failure: Failure, { version, timeoutSeconds }: Controller): string {
  const { argv, noise, status, signal, stderr, timedOut, startError } = failure;
  const command = `"${renderCommand(argv)}"`;
  const [first, program] = [itemAt(argv, 0), itemAt(argv, argv.length - 2)];
  if (startError !== null) {
    const advice = /\s/.test(first)
      ? 'Give "exec" one word per element'
      : `Check that ${first} is installed here`;
    return `cannot run ${command} (${startError}). ${advice}`;
  }
  const output = [noise, stderr].filter(Boolean).join(' ').replace(/\.$/, '');
  const quote = output === '' ? '' : `: ${output}`;
  if (timedOut)
    return `no response from ${command} for ${timeoutSeconds} s${noise ? quote : ''}. See --timeout`;
  const detail = `${command} ${signal === null ? `exited with status ${status}` : `was ended by ${signal}`}${quote}`;
  if (noise === null)
    return /expected a request .* found none/.test(stderr)
      ? `${command} did not pass its stdin to the agent. For docker exec or kubectl exec, add -i. For ssh, remove -n`
      : `the connection was lost: ${detail}`;
  if (WANTS_PASSWORD.test(output))
    return `sudo asks for a password: ${detail}. Allow the command with NOPASSWD, or log in as the node's user`;
  if (/permission denied \(/i.test(output))
    return `cannot reach the host: ${detail}. Use an SSH key that the host accepts`;
  const isMissing =
    NOT_RUNNABLE.some((code) => code === status) ||
    NO_AGENT.test(stderr) ||
    stderr.includes(`${basename(program)}: command not found`);
  if (!isMissing && status !== 0) return `cannot reach the host: ${detail}`;
  return /^'?sudo\s/.test(program)
    ? `${detail}. "program" is one path: put sudo in "exec", as in ["ssh", HOST, "sudo"]`
    : `${detail}. Install malachi ${version} on that host, or set its path as "program" in the cluster file`;
}
