import pLimit from 'p-limit';
import type { HostAccess } from '../../control-plane/cluster-file.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { withProgress } from '../../engine/runtime/progress.js';
import { MultipleErrors, isExpected } from '../../errors.js';
import { advanceOnly, type Controller, type Host } from './host.js';
import { remoteHost } from './remote-host.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { autoRunner } from '../../jobs/auto-runner.js';
import type { Agent } from '../agent/agent.js';
import { handleRequest } from '../agent/handlers.js';
import type { Target } from '../messages.js';
import { protocolError } from './frames.js';

/** A cluster's log directories, and how to reach those that are on other machines. */
export interface ClusterHosts {
  readonly nodes: readonly NodeRoot[];
  /** By node name. A node without an entry is local. */
  readonly hosts: ReadonlyMap<string, HostAccess>;
  readonly ignoreFormat: boolean;
}

export function openHosts(controller: Controller, cluster: ClusterHosts): Host[] {
  return cluster.nodes.map(({ node, root }) => {
    const access = cluster.hosts.get(node);
    const target = { node, root, raDir: access?.raDir ?? null, ignoreFormat: cluster.ignoreFormat };
    return access ? remoteHost(controller, target, access) : localHost(controller, target);
  });
}

export type HostOutcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problem: Problem & { readonly exitCode: 2 | 3 | 4 } };

/**
 * Runs `work` for each item, on a bounded number of hosts at once. A failure does not stop the
 * other hosts.
 *
 * @param totalBytes for the progress line; `null` if unknown.
 * @returns the outcomes, in the order of the items.
 */
export function onEachHost<Item extends { readonly host: Host }, T>(
  { parallel, progress }: Controller,
  items: readonly Item[],
  work: (item: Item) => Promise<T>,
  totalBytes: number | null = null,
): Promise<HostOutcome<T>[]> {
  const attempt = async (item: Item): Promise<HostOutcome<T>> => {
    try {
      return { ok: true, value: await work(item) };
    } catch (error) {
      if (!isExpected(error)) throw error;
      const { node, root: path } = item.host.target;
      const { code, exitCode } = error;
      return { ok: false, problem: { path, code, exitCode, message: `${node}: ${error.message}` } };
    }
  };
  return withProgress(progress, totalBytes, 'bytes', () => pLimit(parallel).map(items, attempt));
}

export function problemsAmong<T>(outcomes: readonly HostOutcome<T>[]) {
  return outcomes.flatMap((outcome) => (outcome.ok ? [] : outcome.problem));
}

/** Like `onEachHost`. @throws MultipleErrors with one error for each host that failed. */
export async function onEveryHost<Item extends { readonly host: Host }, T>(
  ...call: Parameters<typeof onEachHost<Item, T>>
): Promise<T[]> {
  const outcomes = await onEachHost(...call);
  const problems = problemsAmong(outcomes);
  if (problems.length > 0) throw new MultipleErrors(problems);
  return outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
}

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
