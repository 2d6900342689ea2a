import { spawnSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { goldenRoot, fixtures } from '../helpers/clusters/golden.js';

const bundle = fileURLToPath(new URL('../../dist/bundle/main.js', import.meta.url));

/** Runs a command and prints the project files and Node built-in modules that it loaded. */
const SCRIPT = `
  const [bundle, ...args] = process.argv.slice(1);
  const preloaded = Object.keys(require.cache).length;
  require(bundle).run(args).then(() => {
    const files = Object.keys(require.cache).slice(preloaded);
    const builtins = process.moduleLoadList.filter((name) => name.startsWith('NativeModule '));
    process.stderr.write(JSON.stringify({ files, builtins }));
  });`;

function loadedBy(...args: string[]): { files: string[]; builtins: string[] } {
  const { stderr } = spawnSync(process.execPath, ['-e', SCRIPT, bundle, ...args], {
    encoding: 'utf8',
  });
  const { files, builtins } = JSON.parse(stderr) as { files: string[]; builtins: string[] };
  return {
    files: files.map((file) => basename(file)),
    builtins: builtins.map((name) => name.replace('NativeModule ', '')),
  };
}

const damaged = join(goldenRoot, 'rot-length-up');

/** The entry point, and the bundler's helpers, which always get a file of their own. */
const MAIN = ['main.js', 'main-rolldown-runtime.js'];

test.each([
  [['--version'], MAIN],
  [
    ['inspect', '--json', damaged],
    [...MAIN, 'main-run.js'],
  ],
  [
    ['inspect', damaged],
    [...MAIN, 'main-run.js', 'main-text.js', 'cli-table3.js'],
  ],
])('%j loads only the modules it needs', (args, files) => {
  const loaded = loadedBy(...args);
  expect(loaded.files).toEqual(files);
  // Each of these built-in modules takes longer to load than a small file takes to process.
  for (const builtin of ['crypto', 'perf_hooks', 'worker_threads']) {
    expect(loaded.builtins).not.toContain(builtin);
  }
});

test('loads libzstd for a compressed batch', () => {
  const { files } = loadedBy('dump', '--json', join(fixtures, 'golden-batch/one-zstd-batch'));
  expect(files).toContain('libzstd-wasm.js');
});

const cluster = join(fixtures, 'three-nodes');

test('diagnose loads few files', () => {
  const { files } = loadedBy(
    'diagnose',
    '--quiet',
    cluster,
    '--metadata',
    join(cluster, 'metadata.json'),
  );
  expect(files.length).toBeLessThanOrEqual(20);
});

test.each(['plan-overrun', 'settle'])('%s does not load the code of a diagnosis', (command) => {
  const metadata = join(cluster, 'metadata.json');
  const { files } = loadedBy(command, '--quiet', '--json', cluster, '--metadata', metadata);
  expect(files).toContain('main-overruns.js');
  expect(files).not.toContain('main-comparing.js');
  expect(files).not.toContain('main-diagnosis.js');
});

test('limits the heap of even the shortest command, but not for --version', () => {
  expect(loadedBy('inspect', damaged).builtins).toContain('v8');
  expect(loadedBy('--version').builtins).not.toContain('v8');
});
