/*
 * Reaches a host by running `PREFIX malachi agent` once per request. All parameters travel on stdin,
 * because ssh splits its arguments again and other prefixes do not.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Procedure } from '../agent/agent.js';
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
import { hostCommand } from './host-command.js';
import { describeFailure, mayRejectOverrides, wasDropped, type Failure } from './host-failure.js';

const SCHEMAS: { [Kind in RequestKind]: GenericSchema<unknown, Responses[Kind]> } = RESPONSES;
/** A repeated write would depend on how far the first one got. The operator resumes it instead. */
const WRITING_REQUESTS: readonly RequestKind[] = ['install', 'undo'];
const MAX_ATTEMPTS = 3;
/** The first retry is immediate. */
const RETRY_DELAY_MS = 500;

export function remoteHost(controller: Controller, target: Target, access: HostAccess): Host {
  const { version, timeoutSeconds, onInterrupt } = controller;
  const command = hostCommand(access, controller);
  const { plainArgv, commandLine } = command;
  let { argv } = command;
  const attempt = async (request: Buffer, transfer: Transfer): Promise<Response> => {
    const connection = controller.connect(argv, timeoutSeconds);
    const unregister = onInterrupt(() => connection.kill());
    try {
      connection.send(outgoing(version, request, transfer));
      return await readResponse(controller, connection, transfer, host);
    } finally {
      await connection.close();
      unregister();
    }
  };
  const exchange = async (
    kind: string,
    body: unknown,
    isIdempotent: boolean,
    transfer: Transfer = {},
  ): Promise<unknown> => {
    const request = encodeMessage({ kind, target, timeoutSeconds, body });
    for (let attempts = 1; ; attempts++) {
      const response = await attempt(request, transfer);
      if ('result' in response) return response.result;
      const failure = { ...response.end, argv };
      if (isIdempotent && plainArgv && argv !== plainArgv && mayRejectOverrides(failure)) {
        argv = plainArgv;
        return exchange(kind, body, isIdempotent, transfer);
      }
      const canRepeat = isIdempotent && (!response.hasBlocks || transfer.restart !== undefined);
      if (!canRepeat || !wasDropped(failure) || attempts === MAX_ATTEMPTS)
        throw hostError(describeFailure(failure, controller));
      controller.note(`${target.node}: the connection was lost. Retrying.`);
      await sleep(RETRY_DELAY_MS * (attempts - 1));
      transfer.restart?.();
    }
  };
  const host: Host = {
    target,
    isRemote: true,
    name: 'ssh' in access ? access.ssh : target.node,
    commandLine,
    request: async (kind, body, transfer) => {
      const result = await exchange(kind, body, !WRITING_REQUESTS.includes(kind), transfer);
      return validated(SCHEMAS[kind], result, protocolError);
    },
    call: <Input, Output>(
      { name, isReadOnly }: Procedure<Input, Output>,
      input: Input,
      transfer?: Transfer,
    ) => exchange(name, input, isReadOnly, transfer) as Promise<Output>,
  };
  return host;
}

type Response =
  | { readonly result: unknown }
  | { readonly end: Omit<Failure, 'argv'>; readonly hasBlocks: boolean };

async function* outgoing(
  version: string,
  request: Buffer,
  { send }: Transfer,
): AsyncGenerator<Buffer> {
  yield Buffer.concat([encodeGreeting(version), request]);
  for await (const block of send ?? []) yield encodeBlock(block);
}

async function readResponse(
  controller: Controller,
  connection: Connection,
  { receive }: Transfer,
  host: Host,
): Promise<Response> {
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
  let hasBlocks = false;
  while (greeting !== null) {
    const frame = await reader.next();
    if (!frame) break;
    if (frame.type === 'message') {
      const response = validated(responseHead, frame.value, protocolError);
      if ('error' in response) throw errorOf(response.error);
      return response;
    }
    if (frame.type === 'block') {
      if (!receive) throw protocolError('an unexpected block');
      hasBlocks = true;
      await receive(frame.bytes);
    } else if (frame.type === 'total') host.onTotal?.(frame.amount);
    else progress?.advance(frame.amount);
  }
  const noise = greeting === null ? reader.noise() : null;
  return { end: { ...(await connection.close()), noise }, hasBlocks };
}

function hostError(message: string): StorageError {
  return new StorageError('EHOST', 'connection', message);
}

function errorOf({ code, message, exitCode }: Pick<MalachiError, 'code' | 'message' | 'exitCode'>) {
  if (exitCode === 2) return new InvalidInputError(message, code);
  return exitCode === 4 ? new RefusedError(code, message) : new StorageError(code, 'host', message);
}
