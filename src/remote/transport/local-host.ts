import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { autoRunner } from '../../jobs/auto-runner.js';
import type { Agent } from '../agent/agent.js';
import { handleRequest } from '../agent/handlers.js';
import type { Target } from '../messages.js';
import { protocolError } from './frames.js';
import { advanceOnly, type Controller, type Host } from './host.js';

/** Runs the agent's handlers in this process. */
export function localHost(controller: Controller, target: Target): Host {
  const { disk, version, jobs, onInterrupt, progress } = controller;
  const counter = advanceOnly((bytes) => progress?.advance(bytes));
  const runner = autoRunner(disk, jobs, counter);
  return {
    target,
    isRemote: false,
    commandLine: (command) => [...command],
    request: (kind, body, { send = [], receive } = {}) => {
      const blocks = send[Symbol.iterator]();
      const agent: Agent = {
        disk,
        target,
        version,
        runner,
        onInterrupt,
        send: async (bytes) => {
          receive?.(bytes);
          await yieldToEventLoop();
        },
        receive: async () => {
          await yieldToEventLoop();
          const block = blocks.next();
          if (block.done === true) throw protocolError('a block is missing');
          return block.value;
        },
      };
      return handleRequest(agent, kind, body);
    },
  };
}
