// node scripts/released/record-runs.mjs CHECKOUT COMMIT [RUN…]: records what the release built in
// CHECKOUT stores for each run of runs.mjs: before it is applied, killed halfway, and applied.
// If the undo of a run backs up records, it is also recorded: killed halfway, and finished.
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
const [cwd, planned, applied] = [PLACE, join(work, 'planned'), join(work, 'applied')];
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

function reset(snapshot) {
  rmSync(cwd, { recursive: true });
  execFileSync('cp', ['-a', snapshot, cwd]);
}

const logBytes = (copy) =>
  readdirSync(join(cwd, copy))
    .filter((name) => name.endsWith('.log'))
    .reduce((sum, name) => sum + statSync(join(cwd, copy, name)).size, 0);

/** Kills the command at ever later points, starting from `snapshot` each time, until it leaves the wanted state. */
function interrupt(snapshot, args, isWanted, killAt) {
  for (let changes = 1; ; changes += killAt ? 1 : 2) {
    reset(snapshot);
    const { status } = run(args, changes, killAt);
    if (isWanted(readdirSync(cwd, { recursive: true }), logBytes)) return;
    if (status !== null) throw new Error(`${args.join(' ')}: no kill left the wanted state`);
  }
}

function record(name, { prepare, plan, apply, undo, killAt, isHalfApplied, isHalfUndone }) {
  for (const path of [cwd, planned, applied]) rmSync(path, { recursive: true, force: true });
  prepare(cwd);
  if (plan) {
    const { stdout } = run(plan);
    if (!plan.includes('--plan-out')) writeFileSync(join(cwd, 'plan.json'), stdout);
  }
  execFileSync('cp', ['-a', cwd, planned]);
  save(`${name}-unapplied`);

  // Only the commands that apply a plan have --parallel.
  const args = [...apply, '--apply', '--yes', ...(plan ? ['--parallel', '1'] : [])];
  reset(planned);
  run(args);
  save(`${name}-applied`);
  if (isHalfUndone) recordUndo(name, undo, isHalfUndone);
  interrupt(planned, args, isHalfApplied, killAt);
  save(`${name}-half-applied`);
}

function recordUndo(name, undo, isHalfUndone) {
  const args = [...undo, ...(undo.at(-1) === '--run' ? [runId(undo)] : []), '--apply', '--yes'];
  execFileSync('cp', ['-a', cwd, applied]);
  run(args);
  save(`${name}-undone`);
  interrupt(applied, args, isHalfUndone, 'renameSync');
  save(`${name}-half-undone`);
}

function runId(undo) {
  const { stdout } = run(['quarantine', 'list', ...undo.slice(1, -1), '--json']);
  return JSON.parse(stdout).runs[0].id;
}

try {
  mkdirSync(target, { recursive: true });
  for (const name of names.length > 0 ? names : Object.keys(RUNS)) record(name, RUNS[name]);
} finally {
  for (const path of [work, cwd]) rmSync(path, { recursive: true, force: true });
}
