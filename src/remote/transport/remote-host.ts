/*
 * Reaches a host by running `PREFIX malachi agent` once per request. All parameters travel on stdin,
 * because ssh splits its arguments again and other prefixes do not.
 */
import { basename } from 'node:path';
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
import { shellWord } from '../../basics/safe-text.js';
import { describeFailure } from './host-failure.js';

const SCHEMAS: { [Kind in RequestKind]: GenericSchema<unknown, Responses[Kind]> } = RESPONSES;
export function remoteHost(controller: Controller, target: Target, access: HostAccess): Host {
  const { version, timeoutSeconds, onInterrupt } = controller;
  // ssh passes its arguments to a shell, also when it is part of a prefix.
  const prefix =
    'ssh' in access
      ? ['ssh', access.ssh, shellWord(access.program)]
      : [...access.exec, access.program];
  const usesShell = prefix.some((word) => basename(word) === 'ssh');
  const commandLine = ([, ...args]: readonly string[]): string[] => [
    ...prefix,
    ...(usesShell ? args.map(shellWord) : args),
  ];
  // A terminal would alter the data, and the ssh configuration may request one.
  const argv = commandLine(['malachi', 'agent']).toSpliced(
    1,
    0,
    ...('ssh' in access ? ['-T'] : []),
  );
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
  controller: Controller,
  connection: Connection,
  argv: readonly string[],
  { receive }: Transfer,
): Promise<unknown> {
  const { version, progress } = controller;
  const reader = new FrameReader(connection.output());
  const greeting = await reader.greeting();
  if (greeting?.endsWith('\r'))
    throw hostError(
      'the connection uses a terminal, which alters the data. Remove -t from the prefix, and requiretty from sudoers',
    );
  if (greeting !== null && !isSameBuild(greeting, version))
    throw hostError(
      `the host has malachi ${greeting}, but this is ${buildId(version)}. Install malachi ${version} on that host`,
    );
  if (greeting !== null) connection.establish?.();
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
  const noise = greeting === null ? reader.noise() : null;
  throw hostError(describeFailure({ ...(await connection.close()), argv, noise }, controller));
}

function hostError(message: string): StorageError {
  return new StorageError('EHOST', 'connection', message);
}

function errorOf({ code, message, exitCode }: Pick<MalachiError, 'code' | 'message' | 'exitCode'>) {
  if (exitCode === 2) return new InvalidInputError(message, code);
  return exitCode === 4 ? new RefusedError(code, message) : new StorageError(code, 'host', message);
}
