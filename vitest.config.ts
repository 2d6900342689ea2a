import { defineConfig } from 'vitest/config';
import { htmlReport } from './scripts/html-report.mjs';
import type { Reporter } from 'vitest/node';

/** Ends the output with one line that any log can be searched for. */
const closingLine: Reporter = {
  onTestRunEnd(modules) {
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    const ended = (state: string): number =>
      tests.filter((test) => test.result().state === state).length;
    const counts = `${ended('passed')} passed, ${ended('failed')} failed`;
    // After the summary of the default reporter, which is written in the same turn.
    setTimeout(() => process.stdout.write(`\n${counts}\n`));
  },
};

const ALL = ['test/**/*.test.ts'];
/** They put others in the place of modules or timers, which the files behind them in the same process would get too. */
const MOCKING = [
  'disk/node-disk',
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
    // Every core; the default leaves one idle, and tests wait a lot for programs that they run.
    maxWorkers: '100%',
    reporters: ['default', closingLine],
    // To start a process for each file, and load the same modules into it, takes a fifth of the time.
    projects: [
      { extends: true, test: { name: 'together', include: ALL, exclude: MOCKING, isolate: false } },
      { extends: true, test: { name: 'alone', include: MOCKING } },
    ],
  },
});
