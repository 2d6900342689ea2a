// node scripts/released/record-plans.mjs CHECKOUT COMMIT: records `fixtures/incident` with a plan of
// the release built in CHECKOUT: before it is applied, killed halfway, and applied.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { root } from '../source.mjs';
import { PLACE, renamePlace } from './left.mjs';

const [checkout, commit] = [resolve(process.argv[2]), process.argv[3]];
const place = join(root, 'fixtures/released', commit, 'plans');
const APPLY = ['apply', 'plan.json', '--apply', '--yes'];

function run(cwd, args, killAfter = -1) {
  const preload = ['--require', join(root, 'scripts/released/kill-after.cjs')];
  const command = [...preload, join(checkout, 'bin/malachi.js'), ...args];
  const env = { PATH: process.env.PATH, KILL_AFTER: String(killAfter) };
  const { status, stderr } = spawnSync(
    process.execPath,
    [...command, '--cluster', 'cluster.json'],
    { cwd, env, encoding: 'utf8' },
  );
  if (status > 1) throw new Error(`${args.join(' ')}: ${stderr}`);
}

/** Plans a repair, runs `change`, and saves the result if `change` returns `true`. */
function record(name, change) {
  const cwd = mkdtempSync(join(tmpdir(), 'malachi-plans-'));
  try {
    cpSync(join(root, 'fixtures/incident'), cwd, { recursive: true });
    cpSync(join(root, 'fixtures/released/place/cluster.json'), join(cwd, 'cluster.json'));
    run(cwd, ['diagnose', '--plan-out', 'plan.json']);
    if (!change(cwd)) return false;
    renamePlace(cwd, cwd, PLACE);
    // A plan covers modification times to the nanosecond, which only this format preserves.
    execFileSync('tar', ['--format=posix', '-czf', join(place, `${name}.tar.gz`), '.'], { cwd });
    return true;
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/** Whether one copy is finished and another has an intent marker. */
function isHalfApplied(cwd) {
  const paths = readdirSync(cwd, { recursive: true });
  const backups = paths.filter((path) => path.endsWith('manifest.json'));
  return backups.length > 1 && paths.some((path) => path.endsWith('REPAIRING'));
}

mkdirSync(place, { recursive: true });
record('unapplied', () => true);
record('applied', (cwd) => (run(cwd, APPLY), true));
for (let changes = 1; ; changes += 3) {
  if (record('half-applied', (cwd) => (run(cwd, APPLY, changes), isHalfApplied(cwd)))) break;
  if (changes > 1000) throw new Error('no kill left the plan half applied');
}
