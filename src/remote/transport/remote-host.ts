/*
 * Calls procedures on a host through `PREFIX malachi agent`. All parameters travel on stdin, because
 * ssh splits its arguments again and other prefixes do not.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { HostAccess } from '../../documents/cluster-file.js';
import { InvalidInputError, RefusedError, StorageError, type MalachiError } from '../../errors.js';
import type { Procedure } from '../agent/agent.js';
import { responseHead, type Target } from '../messages.js';
import { validated } from '../plan-schema.js';
import { AgentLink, hostError, type Reply } from './agent-link.js';
import { protocolError } from './frames.js';
import { hostCommand } from './host-command.js';
import { describeFailure, wasDropped } from './host-failure.js';
import type { Controller, Host, Transfer } from './host.js';

const MAX_ATTEMPTS = 3;
/** The first retry is immediate. */
const RETRY_DELAY_MS = 500;

export function remoteHost(controller: Controller, target: Target, access: HostAccess): Host {
  const { timeoutSeconds, progress } = controller;
  const command = hostCommand(access, controller);
  /** The connection whose agent holds the lock of the log directory. */
  let lockHolder: AgentLink | undefined;

  const attempt = async <Input, Output>(
    { name, locking }: Procedure<Input, Output>,
    body: Input,
    transfer: Transfer,
  ): Promise<Reply> => {
    // Only the agent that took the lock may use it.
    const link =
      (locking !== undefined && lockHolder) || (await controller.agents.link(controller, command));
    if (!(link instanceof AgentLink)) return { failure: link };
    const { isSingleUse } = link;
    const reply = await link.call({
      ...transfer,
      request: { kind: name, target, timeoutSeconds, isSingleUse, body },
      onProgress: (amount) => progress?.advance(amount),
      onTotal: (amount) => host.onTotal?.(amount),
    });
    if (locking !== undefined)
      lockHolder = locking === 'holds' && !isSingleUse && 'message' in reply ? link : undefined;
    return reply;
  };

  const call: Host['call'] = async (procedure, input, { send, receive, restart } = {}) => {
    const { isReadOnly, maxBlockBytes = 0 } = procedure;
    for (let attempts = 1; ; attempts++) {
      let receivedBytes = 0;
      const receiveBounded = (bytes: Uint8Array): void | Promise<void> => {
        receivedBytes += Math.max(1, bytes.length);
        if (!receive) throw protocolError('an unexpected block');
        if (receivedBytes > maxBlockBytes)
          throw protocolError(`a response of more than ${maxBlockBytes} bytes`);
        return receive(bytes);
      };
      const reply = await attempt(procedure, input, {
        ...(send && { send }),
        receive: receiveBounded,
      });
      if ('message' in reply) {
        const response = validated(responseHead, reply.message, protocolError);
        if ('error' in response) throw errorOf(response.error);
        return validated(procedure.response, response.result, protocolError);
      }
      const failure = { ...reply.failure, argv: controller.agents.argvOf(command) };
      const canRepeat = isReadOnly && (receivedBytes === 0 || restart !== undefined);
      if (!canRepeat || !wasDropped(failure) || attempts === MAX_ATTEMPTS)
        throw hostError(describeFailure(failure, controller));
      controller.note(`${target.node}: the connection was lost. Retrying.`);
      await sleep(RETRY_DELAY_MS * (attempts - 1));
      restart?.();
    }
  };

  const host: Host = {
    target,
    isRemote: true,
    name: 'ssh' in access ? access.ssh : target.node,
    commandLine: command.commandLine,
    programLine: command.programLine,
    call,
    lockState: () => (!lockHolder ? 'none' : lockHolder.isClosed ? 'lost' : 'held'),
  };
  return host;
}

function errorOf({ code, message, exitCode }: Pick<MalachiError, 'code' | 'message' | 'exitCode'>) {
  if (exitCode === 2) return new InvalidInputError(message, code);
  return exitCode === 4 ? new RefusedError(code, message) : new StorageError(code, 'host', message);
}
