// node mutation/bundle.mjs FILE|DIRECTORY/ OUT: bundles tests and the instrumented source in Stryker's sandbox.
import { readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { build } from 'esbuild';

/** The slow tests take too long to repeat for every mutant. */
const DIRECT_TEST = /(?<!\.slow)\.test\.ts$/;

const [tests, outfile] = process.argv.slice(2);
const files = tests.endsWith('/')
  ? readdirSync(tests).flatMap((name) => (DIRECT_TEST.test(name) ? tests + name : []))
  : [tests];
await build({
  stdin: {
    contents: ['test/setup.ts', ...files].map((file) => `import './${file}';`).join('\n'),
    resolveDir: '.',
  },
  alias: { vitest: resolve('mutation/vitest-on-mocha.mjs') },
  bundle: true,
  format: 'esm',
  platform: 'node',
  packages: 'external',
  outfile,
});
