/*
 * Reaches a host by running `PREFIX malachi agent` once per request. All parameters travel on stdin,
 * because ssh splits its arguments again and other prefixes do not.
 */
import type { GenericSchema } from 'valibot';
import type { HostAccess } from '../../control-plane/cluster-file.js';
import { InvalidInputError, RefusedError, StorageError, type MalachiError } from '../../errors.js';
import type { Connection } from '../../network/connection.js';
import {
  RESPONSES,
  responseHead,
  type RequestKind,
  type Responses,
  type Target,
} from '../messages.js';
import { validated } from '../plan-schema.js';
import {
  FrameReader,
  buildId,
  encodeBlock,
  encodeGreeting,
  isSameBuild,
  encodeMessage,
  protocolError,
} from './frames.js';
import type { Controller, Host, Transfer } from './host.js';
import { renderCommand } from '../../policy/common/command-call.js';
import { shellWord } from '../../basics/safe-text.js';

const SCHEMAS: { [Kind in RequestKind]: GenericSchema<unknown, Responses[Kind]> } = RESPONSES;
/** Exit statuses of a shell or container runtime that cannot find or run the program. */
const NOT_RUNNABLE = [126, 127];
/** The same failure from sudo or kubectl, which exit with 1, or from a release without `agent`. */
const NO_AGENT =
  /command not found|executable file\b.* not found|malachi: (no such file|unknown command)/i;

export function remoteHost(controller: Controller, target: Target, access: HostAccess): Host {
  const { version, timeoutSeconds, onInterrupt } = controller;
  const commandLine = ([, ...args]: readonly string[]): string[] => {
    const words = [access.program, ...args];
    return 'ssh' in access
      ? ['ssh', access.ssh, ...words.map(shellWord)]
      : [...access.exec, ...words];
  };
  const argv = commandLine(['malachi', 'agent']);
  return {
    target,
    isRemote: true,
    commandLine,
    request: async (kind, body, transfer = {}) => {
      const connection = controller.connect(argv, timeoutSeconds);
      const unregister = onInterrupt(() => connection.kill());
      try {
        const request = encodeMessage({ kind, target, timeoutSeconds, body });
        connection.send(outgoing(version, request, transfer));
        const result = await readResponse(controller, connection, argv, transfer);
        return validated(SCHEMAS[kind], result, protocolError);
      } finally {
        await connection.close();
        unregister();
      }
    },
  };
}

function* outgoing(version: string, request: Buffer, { send = [] }: Transfer): Generator<Buffer> {
  yield Buffer.concat([encodeGreeting(version), request]);
  for (const block of send) yield encodeBlock(block);
}

async function readResponse(
  { version, progress, timeoutSeconds }: Controller,
  connection: Connection,
  argv: readonly string[],
  { receive }: Transfer,
): Promise<unknown> {
  const reader = new FrameReader(connection.output());
  const greeting = await reader.greeting();
  const install = `Install malachi ${version} on that host`;
  if (greeting !== null && !isSameBuild(greeting, version))
    throw hostError(
      `the host has malachi ${greeting}, but this is ${buildId(version)}. ${install}`,
    );
  while (greeting !== null) {
    const frame = await reader.next();
    if (!frame) break;
    if (frame.type === 'progress') progress?.advance(frame.amount);
    else if (frame.type === 'message') {
      const response = validated(responseHead, frame.value, protocolError);
      if ('error' in response) throw errorOf(response.error);
      return response.result;
    } else if (receive) receive(frame.bytes);
    else throw protocolError('an unexpected block');
  }
  const { status, signal, stderr, timedOut, startError } = await connection.close();
  const command = `"${renderCommand(argv)}"`;
  if (startError !== null)
    throw hostError(
      `cannot run ${command} (${startError}). Check that ${argv[0]} is installed here`,
    );
  if (timedOut)
    throw hostError(`no response from ${command} for ${timeoutSeconds} s. See --timeout`);
  const ending = signal === null ? `exited with status ${status}` : `was ended by ${signal}`;
  const detail = `${command} ${ending}${stderr === '' ? '' : `: ${stderr.replace(/\.$/, '')}`}`;
  if (greeting !== null) throw hostError(`the connection was lost: ${detail}`);
  const isMissing = NOT_RUNNABLE.some((code) => code === status) || NO_AGENT.test(stderr);
  throw hostError(
    isMissing || status === 0
      ? `${detail}. ${install}, or set its path as "program" in the cluster file`
      : `cannot reach the host: ${detail}`,
  );
}

function hostError(message: string): StorageError {
  return new StorageError('EHOST', 'connection', message);
}

function errorOf({ code, message, exitCode }: Pick<MalachiError, 'code' | 'message' | 'exitCode'>) {
  if (exitCode === 2) return new InvalidInputError(message, code);
  return exitCode === 4 ? new RefusedError(code, message) : new StorageError(code, 'host', message);
}
