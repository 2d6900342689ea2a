import { readdirSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as v from 'valibot';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import { overlay } from '../../src/disk/overlay.js';
import { checkHosts, withPlanHosts } from '../../src/operations/apply/check-hosts.js';
import { runPlan } from '../../src/operations/apply/run-plan.js';
import { inspectProcedure } from '../../src/operations/hosts/inspect-hosts.js';
import type { Procedure } from '../../src/remote/agent/agent.js';
import { serve } from '../../src/remote/agent/serve.js';
import { AgentPool, type Connector } from '../../src/remote/transport/agent-pool.js';
import { encodeWireFrame } from '../../src/remote/transport/frames.js';
import type { Controller } from '../../src/remote/transport/host.js';
import { openHosts } from '../../src/remote/transport/hosts.js';
import { remoteHost } from '../../src/remote/transport/remote-host.js';
import { MemoryHosts, hostsOf, quietDisk } from '../helpers/remote/memory-hosts.js';
import { NODES, outage } from '../helpers/remote/outage.js';

const [N1, N2, N3] = NODES;

const lockedNodes = ({ roots }: MemoryHosts): string[] =>
  [...roots].flatMap(([node, root]) => (readdirSync(root).join().includes('.lock.') ? node : []));

async function planned(): Promise<MemoryHosts> {
  const hosts = hostsOf(outage());
  await hosts.plan();
  return hosts;
}

afterEach(() => {
  vi.useRealTimers();
});

test('a plan and its apply open one connection each to every host', async () => {
  const hosts = await planned();
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  expect(hosts.connections.map(({ node }) => node)).toEqual([...NODES, ...NODES]);
});

test('nodes on one host share its connection, also if one is the source for another', async () => {
  const hosts = await planned();
  hosts.connections.length = 0;
  const access = { exec: ['host'], program: 'malachi', raDir: null };
  const run = await hosts.run('apply', { hosts: new Map(NODES.map((node) => [node, access])) });
  expect(run.diagnosis?.summary.isHealthy).toBe(true);
  expect(hosts.connections).toHaveLength(1);
});

describe.each([
  ['remote', {}],
  ['local', { hosts: new Map() }],
])('%s nodes', (_, options) => {
  test('refuse a rival run between the check and the write', async () => {
    const hosts = await planned();
    const request = hosts.request('apply', options);
    await hosts.command(async (controller) => {
      await withPlanHosts(controller, request, async (all) => {
        await checkHosts(controller, request, all);
        const rival = await hosts.run('apply', { ...options, apply: false });
        expect(rival.errors.map(({ code }) => code)).toEqual(['ELOCKED', 'ELOCKED', 'ELOCKED']);
      });
      expect(lockedNodes(hosts)).toEqual([]);
    });
  });

  test('are locked once, and stay locked while another node is changed', async () => {
    const hosts = await planned();
    let locks = 0;
    const lockedAtWrites = new Set<string>();
    hosts.controllerDisk = overlay(quietDisk, {
      symbolicLink: (...call) => {
        locks++;
        quietDisk.symbolicLink(...call);
      },
      rename: (from, to) => {
        if (to.endsWith('.log')) lockedAtWrites.add(lockedNodes(hosts).join());
        quietDisk.rename(from, to);
      },
    });
    hosts.disks = new Map(NODES.map((node) => [node, hosts.controllerDisk]));
    expect((await hosts.run('apply', options)).errors).toEqual([]);
    expect([locks, ...lockedAtWrites]).toEqual([3, NODES.join()]);
    expect(lockedNodes(hosts)).toEqual([]);
  });
});

test('changes no host if one loses its lock after its check', async () => {
  const hosts = await planned();
  const before = hosts.volumes();
  const request = hosts.request('apply');
  hosts.toHost = (chunk, { node, kind }) => {
    if (node === N3 && kind === 'check')
      hosts.connections.findLast((one) => one.node === N2)?.drop();
    return chunk;
  };
  const run = await hosts.command((controller) => runPlan({ ...controller, parallel: 1 }, request));
  expect(run).toMatchObject({ applied: false, errors: [{ code: 'EHOST' }] });
  expect(run.errors[0]?.message).toContain(`${N2}: the connection was lost after the check`);
  expect(hosts.volumes()).toEqual(before);
});

test('rejects a response of the wrong shape', async () => {
  const hosts = hostsOf(outage());
  hosts.fromHost = (chunk) =>
    encodeWireFrame({ type: 'message', id: chunk.readUInt32BE(5), value: { result: null } });
  const inspecting = hosts.command((controller) =>
    itemAt(openHosts(controller, hosts.cluster), 0).call(inspectProcedure, {}),
  );
  await expect(inspecting).rejects.toMatchObject({ code: 'EPROTO' });
});

const MIB = 2 ** 20;

/** Agents that know one procedure, which sends the requested number of blocks. */
function streamingAgents({ hasTerminal = false, loginMs = 0, buffers = '' } = {}) {
  const state = { sent: 0, connections: 0, loggingIn: 0, mostLogins: 0, pauses: 0 };
  const procedure: Procedure<number, number> = {
    name: 'stream',
    isReadOnly: true,
    request: v.number(),
    response: v.number(),
    maxBlockBytes: 20 * MIB,
    run: async (agent, blocks) => {
      for (let block = 0; block < blocks; block++, state.sent++)
        await agent.send(Buffer.alloc(MIB));
      return blocks;
    },
  };
  const connect: Connector['connect'] = () => {
    state.connections++;
    const [input, output] = [new PassThrough(), new PassThrough()];
    const held: Uint8Array[] = [];
    const deliver = (bytes: Uint8Array) => output.writableEnded || output.write(Buffer.from(bytes));
    const end = (): void => [input, output].forEach((stream) => stream.end());
    let inputClosed = (): void => undefined;
    const run = async (): Promise<void> => {
      if (buffers === 'input') await new Promise<void>((resolve) => (inputClosed = resolve));
      state.mostLogins = Math.max(state.mostLogins, ++state.loggingIn);
      if (loginMs > 0) await new Promise((resolve) => setTimeout(resolve, loginMs));
      state.loggingIn--;
      await serve({
        disk: quietDisk,
        version: '1.0.0',
        jobs: 1,
        onInterrupt: () => () => undefined,
        findProcedure: () => Promise.resolve(procedure),
        input,
        output: {
          readerGone: false,
          result: (bytes) =>
            Promise.resolve(
              void (buffers === 'output' ? held.push(Buffer.from(bytes)) : deliver(bytes)),
            ),
        },
      }).catch(() => undefined);
      held.forEach(deliver);
      end();
    };
    void run();
    return {
      write: (bytes) =>
        Promise.resolve(void (input.writableEnded || input.write(Buffer.from(bytes)))),
      closeInput: () => {
        input.end();
        inputClosed();
      },
      output: () => output,
      kill: end,
      close: () => {
        end();
        return Promise.resolve({ status: 255, signal: null, stderr: '', startError: null });
      },
    };
  };
  const ignore = (): void => undefined;
  const pause = () => {
    state.pauses++;
    return () => void state.pauses--;
  };
  const controller: Controller = {
    ...new MemoryHosts(new Map()).controller,
    agents: new AgentPool({ connect, hasTerminal: () => hasTerminal }),
    progress: { begin: ignore, know: ignore, advance: ignore, end: ignore, pause },
  };
  const stream = (name: string, blocks: number, receive: () => void | Promise<void> = ignore) =>
    remoteHost(
      controller,
      { node: N1, root: '/v', raDir: null, ignoreFormat: true },
      { ssh: name, program: 'malachi', raDir: null },
    ).call(procedure, blocks, { receive });
  return { state, stream };
}

function useFakeClock(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
}

/** Advances the fake clock until the work ends. */
async function elapse<T>(work: Promise<T>): Promise<T> {
  const state = { isDone: false };
  void Promise.allSettled([work]).then(() => (state.isDone = true));
  while (!state.isDone) {
    await nextTurn();
    await vi.advanceTimersByTimeAsync(250);
  }
  return work;
}

test('a stalled call buffers one window, does not time out, and delays no other call', async () => {
  useFakeClock();
  const { state, stream } = streamingAgents();
  let resume = (): void => undefined;
  const pager = new Promise<void>((resolve) => (resume = resolve));
  const stalled = stream('n1', 20, () => pager);
  while (state.sent < 8) await nextTurn();
  await vi.advanceTimersByTimeAsync(200_000);
  expect(state.sent).toBe(8);
  expect(await stream('n1', 1)).toBe(1);
  resume();
  expect([await stalled, state.connections]).toEqual([20, 1]);
});

test('stops a response that exceeds its bound, and keeps the connection', async () => {
  const { state, stream } = streamingAgents();
  await expect(stream('n1', 1e9)).rejects.toThrow('a response of more than');
  expect([await stream('n1', 0), state.connections]).toEqual([0, 1]);
});

test('an idle connection does not time out', async () => {
  useFakeClock();
  const { state, stream } = streamingAgents();
  await stream('n1', 0);
  await vi.advanceTimersByTimeAsync(1_000_000);
  expect([await stream('n1', 1), state.connections]).toEqual([1, 1]);
});

test.each(['output', 'input'])(
  'a prefix that buffers its %s gets one connection per call',
  async (buffers) => {
    useFakeClock();
    const { state, stream } = streamingAgents({ buffers });
    expect([await elapse(stream('n1', 12)), await elapse(stream('n1', 1))]).toEqual([12, 1]);
    expect(state.connections).toBe(3);
  },
);

test.each([
  [true, 50_000, 1],
  [false, 10_000, 3],
])(
  'with a terminal: %s, logins of %i ms run %i at a time, and pause the progress line',
  async (hasTerminal, loginMs, mostLogins) => {
    useFakeClock();
    const { state, stream } = streamingAgents({ hasTerminal, loginMs });
    const all = () => Promise.all(['n1', 'n2', 'n3'].map((name) => stream(name, 0)));
    const first = all();
    await vi.advanceTimersByTimeAsync(loginMs / 2);
    expect(state.pauses).toBe(3);
    await elapse(first.then(all));
    expect(state).toMatchObject({ connections: 3, mostLogins, pauses: 0 });
  },
);
