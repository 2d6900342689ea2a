import * as os from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { defaultJobs } from '../../src/basics/default-jobs.js';
import { autoRunner } from '../../src/engine/runtime/auto-runner.js';
import { serve } from '../../src/remote/agent/serve.js';
import { runInProcess } from '../helpers/cli/in-process.js';
import { fixtures } from '../helpers/clusters/golden.js';

vi.mock('node:os', async (load) => ({
  ...(await load<typeof os>()),
  availableParallelism: vi.fn(),
}));
vi.mock('../../src/engine/runtime/auto-runner.js', { spy: true });
vi.mock('../../src/remote/agent/serve.js', () => ({ serve: vi.fn() }));

function simulateCores(cores: number): void {
  vi.clearAllMocks();
  vi.mocked(os.availableParallelism).mockReturnValue(cores);
}

test.each([
  [1, 1],
  [15, 15],
  [16, 16],
  [17, 16],
])('on %i cores, the default is %i jobs', (cores, jobs) => {
  simulateCores(cores);
  expect(defaultJobs()).toBe(jobs);
});

test.each([
  [16, []],
  [3, ['--jobs', '3']],
  [40, ['--jobs', '40']],
])('a command on 64 cores may use %i threads with the options %j', async (threads, options) => {
  simulateCores(64);
  await runInProcess(['inspect', join(fixtures, 'incident/n1'), ...options]);
  expect(vi.mocked(autoRunner).mock.calls.map(([, workers]) => workers)).toEqual([threads]);
});

test('an agent on 64 cores may use 16 threads', async () => {
  simulateCores(64);
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(new PassThrough() as never);
  onTestFinished(() => stdin.mockRestore());
  await runInProcess(['agent']);
  expect(vi.mocked(serve).mock.calls.map(([{ jobs }]) => jobs)).toEqual([16]);
});
