/* Connections that die without closing, or that are slow. */
import { readdirSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as v from 'valibot';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { lockLogRoot } from '../../src/disk/lock.js';
import { ownPath, type Agent, type Procedure } from '../../src/remote/agent/agent.js';
import { holdLock } from '../../src/remote/agent/planned-root.js';
import { serve } from '../../src/remote/agent/serve.js';
import { AgentPool, type Connector } from '../../src/remote/transport/agent-pool.js';
import { remoteHost } from '../../src/remote/transport/remote-host.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { MemoryHosts, quietDisk } from '../helpers/remote/memory-hosts.js';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
});

afterEach(() => {
  vi.useRealTimers();
});

const clock = vi.hoisted(() => ({ ms: 0 }));
vi.mock('../../src/engine/runtime/monotonic.js', () => ({ monotonicMs: () => clock.ms }));

async function elapse(seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    await nextTurn();
    clock.ms += 1000;
    await vi.advanceTimersByTimeAsync(1000);
  }
}

const forever = new Promise<void>(() => undefined);

/** A host whose only procedure locks the log directory and then runs `work`. */
function lockingHost(work: (agent: Agent) => Promise<unknown>) {
  const root = tempDirectory();
  const link = { isDead: false, bytesPerSecond: Infinity, end: '' };
  const procedure: Procedure<null, null> = {
    name: 'work',
    isReadOnly: false,
    request: v.null(),
    response: v.null(),
    maxBlockBytes: Infinity,
    run: async (agent) => {
      await holdLock(agent, true);
      await work(agent);
      return null;
    },
  };
  const connect: Connector['connect'] = () => {
    const [input, output] = [new PassThrough(), new PassThrough()];
    void serve({
      disk: quietDisk,
      version: '1.0.0',
      jobs: 1,
      onInterrupt: () => () => undefined,
      findProcedure: () => Promise.resolve(procedure),
      input,
      output: {
        readerGone: false,
        result: (bytes) =>
          link.isDead ? forever : Promise.resolve(void output.write(Buffer.from(bytes))),
      },
    }).then((end) => (link.end = end));
    let queued = Buffer.alloc(0);
    const deliver = (): void => {
      if (!link.isDead) input.write(queued.subarray(0, link.bytesPerSecond));
      queued = queued.subarray(link.bytesPerSecond);
    };
    setInterval(deliver, 1000);
    return {
      write: (bytes) => Promise.resolve(void (queued = Buffer.concat([queued, bytes]))),
      closeInput: () => undefined,
      output: () => output,
      kill: () => output.end(),
      close: () => Promise.resolve({ status: 255, signal: null, stderr: '', startError: null }),
    };
  };
  const controller = {
    ...new MemoryHosts(new Map()).controller,
    agents: new AgentPool({ connect, hasTerminal: () => false }),
  };
  const target = { node: 'n1', root, raDir: null, ignoreFormat: true };
  const host = remoteHost(controller, target, { ssh: 'n1', program: null, raDir: null });
  const call = (blocks: Buffer[] = []): Promise<unknown> =>
    host
      .call(procedure, null, { send: PassThrough.from(blocks), receive: () => undefined })
      .catch((error: unknown) => error);
  return { root, link, call, isLocked: () => readdirSync(root).length > 0 };
}

test.each([
  ['is idle', () => Promise.resolve()],
  ['sends a response', () => new Promise((resolve) => setTimeout(resolve, 10_000))],
  [
    'sends blocks',
    async (agent: Agent) => {
      for (;;) {
        await agent.send(Buffer.alloc(10));
        await new Promise((resolve) => setTimeout(resolve, 1000));
      }
    },
  ],
])('a lock expires 10 minutes after the link dies while the agent %s', async (_, work) => {
  const { root, link, call, isLocked } = lockingHost(work);
  void call();
  await elapse(5);
  link.isDead = true;
  await elapse(590);
  expect(() => lockLogRoot(quietDisk, root)).toThrow(
    new RegExp(`process ${process.pid}.* agent .* expires 10 minutes after the last contact`),
  );
  await elapse(20);
  expect([isLocked(), link.end]).toEqual([false, 'silent']);
});

test('a lock does not expire while the controller is alive', async () => {
  const { call, isLocked } = lockingHost(() => Promise.resolve());
  void call();
  await elapse(1300);
  expect(isLocked()).toBe(true);
});

test('an expired lock is held until the running procedure has returned', async () => {
  const { link, call, isLocked } = lockingHost(
    () => new Promise((resolve) => setTimeout(resolve, 700_000)),
  );
  void call();
  await elapse(5);
  link.isDead = true;
  await elapse(690);
  expect(isLocked()).toBe(true);
  await elapse(20);
  expect(isLocked()).toBe(false);
});

test('a block may take longer than the timeout, unless its bytes stop', async () => {
  const { link, call, isLocked } = lockingHost((agent) => agent.receive());
  link.bytesPerSecond = 1000;
  const slow = call([Buffer.alloc(200_000)]);
  await elapse(210);
  expect(await slow).toBeNull();
  const stalled = call([Buffer.alloc(200_000)]);
  await elapse(10);
  link.isDead = true;
  await elapse(70);
  expect([await stalled, isLocked()]).toMatchObject([{ code: 'EHOST' }, false]);
});

test('heartbeats of the controller do not hide a procedure that hangs', async () => {
  const hung = lockingHost(() => forever).call();
  await elapse(70);
  expect(await hung).toMatchObject({ message: expect.stringContaining('no response') as string });
});

vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  homedir: () => {
    throw new Error('uv_os_homedir returned ENOENT');
  },
}));

test('an agent without a home directory rejects only a path with a tilde', () => {
  const pathOf = (root: string): string => ownPath({ target: { root } } as Agent);
  expect(pathOf('/data')).toBe('/data');
  expect(() => pathOf('~/data')).toThrow('Give an absolute path');
});
