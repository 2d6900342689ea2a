// node scripts/released/record-runs.mjs CHECKOUT COMMIT [RUN…]: records what the release built in
// CHECKOUT stores for each run of runs.mjs: before it is applied, killed halfway, and applied.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { root } from '../source.mjs';
import { PLACE } from './left.mjs';
import { mockHosts, RUNS } from './runs.mjs';

const [checkout, commit, ...names] = process.argv.slice(2);
const target = join(root, 'fixtures/released', commit, 'runs');
// A plan's ID covers its absolute paths, so they cannot be made anonymous afterwards.
// This fails if the directory exists, because the recording deletes it.
mkdirSync(PLACE);
const work = mkdtempSync(join(tmpdir(), 'malachi-runs-'));
const [cwd, planned] = [PLACE, join(work, 'planned')];
const PATH = mockHosts(work, [
  process.execPath,
  ...['anonymous', 'kill-after'].map((name) => `--require=${root}/scripts/released/${name}.cjs`),
  join(resolve(checkout), 'bin/malachi.js'),
]);

function run(args, killAfter = -1, killAt = '') {
  const env = { PATH, KILL_AFTER: String(killAfter), KILL_AT: killAt };
  const result = spawnSync('malachi', args, { cwd, env, encoding: 'utf8' });
  if (killAfter < 0 && result.status > 1) throw new Error(`${args.join(' ')}: ${result.stderr}`);
  return result;
}

function save(name) {
  // A plan covers modification times to the nanosecond, which only this format preserves.
  const format = ['--format=posix', '--pax-option=delete=atime,delete=ctime'];
  execFileSync('tar', [...format, '-czf', join(target, `${name}.tar.gz`), '.'], { cwd });
}

function reset() {
  rmSync(cwd, { recursive: true });
  execFileSync('cp', ['-a', planned, cwd]);
}

const logBytes = (copy) =>
  readdirSync(join(cwd, copy))
    .filter((name) => name.endsWith('.log'))
    .reduce((sum, name) => sum + statSync(join(cwd, copy, name)).size, 0);

function record(name, { prepare, plan, apply, killAt, isHalfApplied }) {
  for (const path of [cwd, planned]) rmSync(path, { recursive: true, force: true });
  prepare(cwd);
  if (plan) {
    const { stdout } = run(plan);
    if (!plan.includes('--plan-out')) writeFileSync(join(cwd, 'plan.json'), stdout);
  }
  execFileSync('cp', ['-a', cwd, planned]);
  save(`${name}-unapplied`);
  // Only the commands that apply a plan have --parallel.
  const args = [...apply, '--apply', '--yes', ...(plan ? ['--parallel', '1'] : [])];
  reset();
  run(args);
  save(`${name}-applied`);
  for (let changes = 1; ; changes += killAt ? 1 : 2) {
    reset();
    const { status } = run(args, changes, killAt);
    if (isHalfApplied(readdirSync(cwd, { recursive: true }), logBytes)) break;
    if (status === 0 || status === 1) throw new Error(`${name}: no kill left the run half applied`);
  }
  save(`${name}-half-applied`);
}

try {
  mkdirSync(target, { recursive: true });
  for (const name of names.length > 0 ? names : Object.keys(RUNS)) record(name, RUNS[name]);
} finally {
  for (const path of [work, cwd]) rmSync(path, { recursive: true, force: true });
}
