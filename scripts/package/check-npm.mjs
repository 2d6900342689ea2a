// Packs the npm package, checks its contents, and runs it on each Node version in TRIED_NODES.
// Also checks installation from a git URL.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { manifest, root } from '../source.mjs';
import { checkGitInstall } from './check-git-install.mjs';
import { checkLoaders } from './check-loaders.mjs';
import { TRIED_NODES, nodeBinary } from './node-binary.mjs';

/** The paths allowed in the package. The manual links to the rules in `src`. */
const WANTED =
  /^(bin|deploy|docs|schemas|dist|src)\/|^(README\.md|CHANGELOG\.md|CONTRIBUTING\.md|LICENSE|package\.json)$/;

const CONSUMER = `
import * as kit from '${manifest.name}';
if (typeof kit.SegmentStore !== 'function') throw new Error('no SegmentStore');
`;

/** Fetched on demand, because as a dependency it would make up a tenth of every installation. */
const TYPE_CHECKER = '@arethetypeswrong/cli@0.18.6';

const work = mkdtempSync(`${tmpdir()}/malachi-npm-`);
try {
  const { messages } = await publint({ pkgDir: root, strict: true });
  if (messages.length > 0) {
    throw new Error(messages.map((message) => formatMessage(message, manifest)).join('\n'));
  }
  const tarball = pack();
  checkTypes(tarball);
  writeFileSync(`${work}/package.json`, '{ "private": true, "type": "module" }');
  writeFileSync(`${work}/consumer.mjs`, CONSUMER);
  execFileSync('npm', ['install', '--silent', '--no-audit', '--no-fund', tarball], { cwd: work });
  const nodes = TRIED_NODES.map((version) => nodeBinary(version, process.arch));
  for (const node of nodes) tryWith(node, 'cases');
  // Test without native addons, which can be missing from a lockfile or unavailable on a platform.
  rmSync(`${work}/node_modules/@node-rs`, { recursive: true });
  tryWith(nodes[0], 'cases/inspect');
  checkLoaders(mkdtempSync(`${work}/loaders-`), tarball);
  checkGitInstall(mkdtempSync(`${work}/git-`));
} finally {
  rmSync(work, { recursive: true, force: true });
}

function pack() {
  const args = ['pack', '--ignore-scripts', '--json', '--pack-destination', work];
  const [{ filename, files }] = JSON.parse(execFileSync('npm', args, { cwd: root }));
  const strays = files.map(({ path }) => path).filter((path) => !WANTED.test(path));
  if (strays.length > 0) throw new Error(`packed without need: ${strays.join(', ')}`);
  return `${work}/${filename}`;
}

/** Checks that the types resolve for every import style. */
function checkTypes(tarball) {
  const check = ['attw', '--quiet', '--ignore-rules', 'cjs-resolves-to-esm', '--', tarball];
  execFileSync('npm', ['exec', '--yes', `--package=${TYPE_CHECKER}`, '--', ...check], {
    cwd: work,
    stdio: 'inherit',
  });
}

function tryWith(node, cases) {
  const bin = `${work}/node_modules/${manifest.name}/bin/malachi.js`;
  const run = (...args) => execFileSync(node, args, { cwd: work, encoding: 'utf8' });
  run('consumer.mjs');
  const summary = run(bin, 'check', `${root}fixtures/${cases}`).trimEnd().split('\n').at(-1);
  console.log(`${run('--version').trim()}: ${summary}`);
}
