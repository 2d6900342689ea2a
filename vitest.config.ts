import { defineConfig, type Plugin } from 'vitest/config';
import { htmlReport } from './scripts/html-report.mjs';
import { DefaultReporter, type Reporter, type TestModule } from 'vitest/node';

const SOURCE = `${import.meta.dirname}/src/`;

/** Lists only the files that fail. Unlike Vitest's minimal reporter, it shows progress on a terminal. */
class FailuresReporter extends DefaultReporter {
  protected override printTestModule(module: TestModule): void {
    if (module.state() === 'failed') super.printTestModule(module);
  }
}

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

/**
 * Vite exposes each export through a getter, which V8 calls on every use of an import. Replace the
 * getters with their values once a module has run. This is safe because `src` has no import cycles.
 */
const plainExports: Plugin = {
  name: 'plain-exports',
  enforce: 'post',
  transform(code, id) {
    if (!id.startsWith(SOURCE) || !/\.tsx?$/.test(id) || /^export let /m.test(code)) return null;
    const epilogue = `
for (const [name, value] of Object.entries(__vite_ssr_exports__))
  Object.defineProperty(__vite_ssr_exports__, name, { value, writable: true });
// Enumerating a prototype moves it out of dictionary mode.
for (const _ in Object.create(__vite_ssr_exports__));`;
    return { code: code + epilogue, map: null };
  },
};

/**
 * The only time limit of the tests. It detects a hang, so it must allow the longest test on a much slower machine.
 * A larger number of seeds can take hours.
 */
const HANG_MS = (process.env['TEST_SEEDS'] ? 24 * 60 : 20) * 60_000;

const ALL = ['test/**/*.test.ts'];
/** Whole outages, sweeps, crash loops and tests that start many processes. `npm run test:slow` runs them. */
const SLOW = ['test/**/*.slow.test.ts'];
/** These tests mock modules or timers, so they must not share a process with other files. */
const MOCKING = [
  'basics/timer',
  'cli/default-jobs',
  'disk/denied-check',
  'disk/interpreter',
  'disk/node-disk',
  'engine/cluster/large-target',
  'format/batch/zstd',
  'format/digest/md5-refused',
  'format/kernel/fallback',
  'output/progress',
  'remote/silence',
].map((name) => `test/${name}.test.ts`);

export default defineConfig({
  plugins: [htmlReport(), plainExports],
  test: {
    setupFiles: ['test/helpers/machine/setup.ts', 'test/setup.ts'],
    testTimeout: HANG_MS,
    hookTimeout: HANG_MS,
    expect: { poll: { timeout: HANG_MS } },
    // Import dependencies as Node does. The default wraps each one in a proxy.
    deps: { interopDefault: false },
    pool: 'forks',
    // Use every core. The default leaves one idle, and tests often wait for child processes.
    maxWorkers: '100%',
    reporters: [new FailuresReporter(), closingLine],
    // Share processes where possible. Isolating every file costs a fifth of the run time.
    projects: [
      {
        extends: true,
        test: { name: 'together', include: ALL, exclude: [...MOCKING, ...SLOW], isolate: false },
      },
      { extends: true, test: { name: 'alone', include: MOCKING } },
      { extends: true, test: { name: 'slow', include: SLOW, isolate: false } },
    ],
  },
});
