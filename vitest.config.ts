import { defineConfig } from 'vitest/config';
import { htmlReport } from './scripts/html-report.mjs';
import type { Reporter } from 'vitest/node';

/** Prints a final summary line that is easy to find in CI logs. */
const closingLine: Reporter = {
  onTestRunEnd(modules) {
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    const ended = (state: string): number =>
      tests.filter((test) => test.result().state === state).length;
    const counts = `${ended('passed')} passed, ${ended('failed')} failed`;
    // Defer until the default reporter has printed its summary.
    setTimeout(() => process.stdout.write(`\n${counts}\n`));
  },
};

const ALL = ['test/**/*.test.ts'];
/** Sweeps, kill loops, and tests that start many processes. `npm run test:slow` runs them. */
const SLOW = ['test/**/*.slow.test.ts'];
/** Scenario tables. The quick tier runs every tenth scenario, and the slow tier all of them. */
const SWEEPS = ['test/**/*.sweep.test.ts'];
/** These tests mock modules or timers, so they must not share a process with other files. */
const MOCKING = [
  'disk/node-disk',
  'format/batch/zstd',
  'format/digest/md5-refused',
  'format/kernel/fallback',
  'output/progress',
].map((name) => `test/${name}.test.ts`);

export default defineConfig({
  plugins: [htmlReport()],
  test: {
    setupFiles: ['test/setup.ts'],
    testTimeout: 60_000,
    pool: 'forks',
    // Use every core. The default leaves one idle, and tests often wait for child processes.
    maxWorkers: '100%',
    reporters: ['default', closingLine],
    // Share processes where possible. Isolating every file costs a fifth of the run time.
    projects: [
      {
        extends: true,
        test: { name: 'together', include: ALL, exclude: [...MOCKING, ...SLOW], isolate: false },
      },
      { extends: true, test: { name: 'alone', include: MOCKING } },
      {
        extends: true,
        test: {
          name: 'slow',
          include: [...SLOW, ...SWEEPS],
          isolate: false,
          env: { TEST_TIER: 'slow' },
        },
      },
    ],
  },
});
