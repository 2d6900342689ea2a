// node mutation/bundle.mjs OUT FILE|DIRECTORY/...: bundles tests and the instrumented source in Stryker's sandbox.
import { readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { build } from 'esbuild';

/** The slow tests take too long to repeat for every mutant. */
const DIRECT_TEST = /(?<!\.slow)\.test\.ts$/;

const [outfile, ...paths] = process.argv.slice(2);
const files = paths.flatMap((path) =>
  path.endsWith('/')
    ? readdirSync(path).flatMap((name) => (DIRECT_TEST.test(name) ? path + name : []))
    : path,
);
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
