import pLimit from 'p-limit';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { HostAccess } from '../../documents/cluster-file.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { RaftReplays } from '../../engine/raft/raft-replays.js';
import { autoRunner } from '../../engine/runtime/auto-runner.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { withProgress, type ProgressUnit } from '../../engine/runtime/progress.js';
import { MultipleErrors, isExpected } from '../../errors.js';
import { shortName } from '../../policy/volumes/host-names.js';
import type { Agent } from '../agent/agent.js';
import type { Target } from '../messages.js';
import { OtherBuildError } from './agent-link.js';
import { protocolError } from './frames.js';
import { withAccessAdvice } from './host-failure.js';
import { sharedProgress, type Controller, type Host, type Transfer } from './host.js';
import { remoteHost } from './remote-host.js';

/** A cluster's log directories, and how to reach those that are on other machines. */
export interface ClusterHosts {
  readonly nodes: readonly NodeRoot[];
  /** By node name. A node without an entry is local. */
  readonly hosts: ReadonlyMap<string, HostAccess>;
  readonly ignoreFormat: boolean;
  /** By node, the owner of a log directory that a plan creates. */
  readonly newRoots?: ReadonlyMap<string, NonNullable<Target['newRoot']>> | undefined;
  /** By node, the name that a plan gives it. */
  readonly newNames?: ReadonlyMap<string, string> | undefined;
  /** The replays that this command has already made of its local nodes. */
  readonly replays?: RaftReplays | undefined;
}

export function openHosts(controller: Controller, cluster: ClusterHosts): Host[] {
  return cluster.nodes.map(({ node, root, raftDirectories }) => {
    const access = cluster.hosts.get(node);
    const target = {
      node,
      root,
      raDir: access?.raDir ?? null,
      ...(!access && { raftDirectories }),
      ignoreFormat: cluster.ignoreFormat,
      newRoot: cluster.newRoots?.get(node),
      newName: cluster.newNames?.get(node),
    };
    return access
      ? remoteHost(controller, target, access)
      : localHost(controller, target, cluster.replays);
  });
}

/** How a `HOST:PATH` target is reached. */
export function sshAccess(ssh: string): HostAccess & { readonly ssh: string } {
  return { ssh, program: null, raDir: null };
}

export type HostProblem = Problem & { readonly exitCode: 2 | 3 | 4 };

export type HostOutcome<T> =
  { readonly ok: true; readonly value: T } | ({ readonly ok: false } & Omit<HostFailure, 'name'>);

/** What the progress line shows. Without a total, it shows the sum that the hosts report. */
export interface Phase {
  /** Precedes the names of the hosts that are still working, such as `Scanning`. */
  readonly label: string;
  readonly total?: number;
  readonly unit?: ProgressUnit;
}

/**
 * Runs `work` for each item, on a bounded number of hosts at once. A failure does not stop the
 * other hosts.
 *
 * @returns the outcomes, in the order of the items.
 */
export function onEachHost<Item extends { readonly host: Host }, T>(
  { parallel, progress }: Controller,
  { label, total, unit = 'bytes' }: Phase,
  items: readonly Item[],
  work: (item: Item) => Promise<T>,
): Promise<HostOutcome<T>[]> {
  const pending = new Set(items);
  const totals = new Map<Item, number>();
  const update = (): void => {
    const names = new Set([...pending].map(({ host }) => shortName(host.name)));
    const done = `${items.length - pending.size}/${items.length} done`;
    progress?.describe?.(`${label} ${hostList([...names])} (${done})`);
    if (total === undefined && totals.size > 0 && [...pending].every((item) => totals.has(item)))
      progress?.know(sumOf([...totals.values()], (amount) => amount));
  };
  const attempt = async (item: Item): Promise<HostOutcome<T>> => {
    item.host.onTotal = (amount) => {
      totals.set(item, amount);
      update();
    };
    try {
      return { ok: true, value: await work(item) };
    } catch (error) {
      return {
        ok: false,
        problem: hostProblem(item.host, error),
        hasOtherBuild: error instanceof OtherBuildError,
      };
    } finally {
      item.host.onTotal = undefined;
      pending.delete(item);
      update();
    }
  };
  return withProgress(progress, total ?? null, unit, () => {
    update();
    return pLimit(parallel).map(items, attempt);
  });
}

const MAX_LISTED_HOSTS = 3;

function hostList(names: readonly string[]): string {
  const rest = names.length - MAX_LISTED_HOSTS;
  return names.slice(0, MAX_LISTED_HOSTS).join(', ') + (rest > 0 ? ` +${rest}` : '');
}

/** Attributes an expected error to a host. Rethrows any other error. */
export function hostProblem(host: Host, error: unknown): HostProblem {
  if (!isExpected(error)) throw error;
  const { node, root } = host.target;
  const { code, exitCode } = error;
  return { path: root, code, exitCode, message: `${node}: ${withAccessAdvice(host, error)}` };
}

export function problemsAmong<T>(outcomes: readonly HostOutcome<T>[]): HostProblem[] {
  return outcomes.flatMap((outcome) => (outcome.ok ? [] : outcome.problem));
}

export function valuesAmong<T>(outcomes: readonly HostOutcome<T>[]): T[] {
  return outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
}

/** Like `onEachHost`. @throws MultipleErrors with one error for each host that failed. */
export async function onEveryHost<Item extends { readonly host: Host }, T>(
  ...call: Parameters<typeof onEachHost<Item, T>>
): Promise<T[]> {
  const outcomes = await onEachHost(...call);
  const problems = problemsAmong(outcomes);
  if (problems.length > 0) throw new MultipleErrors(problems);
  return valuesAmong(outcomes);
}

/** A host that could not answer. The results of the other hosts are still useful. */
export interface HostFailure {
  /** The node, or the SSH destination if the node is not known. */
  readonly name: string;
  readonly problem: HostProblem;
  /** The host is up, and only needs this version of `malachi`. */
  readonly hasOtherBuild?: boolean | undefined;
}

/**
 * Like `onEveryHost`, but continues without the hosts that cannot be reached or read.
 *
 * @throws MultipleErrors if every host fails, or if a host refuses or rejects the input.
 */
export async function onReachableHosts<Item extends { readonly host: Host }, T>(
  ...call: Parameters<typeof onEachHost<Item, T>>
): Promise<{ readonly values: T[]; readonly failures: HostFailure[] }> {
  const { values, failures } = await onAnyHosts(...call);
  if (values.length === 0 && failures.length > 0)
    throw new MultipleErrors(failures.map(({ problem }) => problem));
  return { values, failures };
}

/**
 * Like `onReachableHosts`, but also continues if every host fails.
 *
 * @throws MultipleErrors if a host refuses or rejects the input.
 */
export async function onAnyHosts<Item extends { readonly host: Host }, T>(
  ...call: Parameters<typeof onEachHost<Item, T>>
): Promise<{ readonly values: T[]; readonly failures: HostFailure[] }> {
  const outcomes = await onEachHost(...call);
  const [values, problems] = [valuesAmong(outcomes), problemsAmong(outcomes)];
  if (problems.some(({ exitCode }) => exitCode !== 3)) throw new MultipleErrors(problems);
  const failures = outcomes.flatMap((outcome, index) =>
    outcome.ok
      ? []
      : {
          name: itemAt(call[2], index).host.target.node,
          problem: outcome.problem,
          hasOtherBuild: outcome.hasOtherBuild,
        },
  );
  return { values, failures };
}

/** Runs the procedures in this process. */
export function localHost(
  controller: Controller,
  target: Target,
  replays = new RaftReplays(),
): Host {
  const { disk, version, jobs, onInterrupt, progress } = controller;
  const advance = (amount: number): void => progress?.advance(amount);
  const counter = sharedProgress(advance, (total) => host.onTotal?.(total));
  const runner = autoRunner(disk, jobs, counter);
  const locks: Agent['locks'] = new Map();
  const agentOf = ({ send, receive }: Transfer = {}): Agent => {
    const blocks = send?.[Symbol.asyncIterator]();
    return {
      disk,
      target,
      version,
      runner,
      locks,
      replays,
      onInterrupt,
      advance,
      send: async (bytes) => {
        await receive?.(bytes);
        await yieldToEventLoop();
      },
      receive: async () => {
        await yieldToEventLoop();
        const block = await blocks?.next();
        if (!block || block.done === true) throw protocolError('a block is missing');
        return block.value;
      },
    };
  };
  const host: Host = {
    target,
    isRemote: false,
    name: target.node,
    commandLine: (command) => [...command],
    programLine: (command) => [...command],
    lockState: () => (locks.size > 0 ? 'held' : 'none'),
    call: (procedure, input, transfer) => procedure.run(agentOf(transfer), input),
  };
  return host;
}
