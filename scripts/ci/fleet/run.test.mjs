import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const collection = '../../../deploy/ansible/collections/ansible_collections/malachi/kit/';
const module = fileURLToPath(new URL(`${collection}plugins/modules/run.py`, import.meta.url));

/** Runs the module with a shell script in place of malachi and returns the module's result. */
function run(script, parameters = {}) {
  const program = ['sh', '-c', script, 'malachi'];
  const input = JSON.stringify({
    ANSIBLE_MODULE_ARGS: { command: 'settle', apply: true, program, ...parameters },
  });
  const { stdout, stderr } = spawnSync('/usr/bin/python3', [module], { input, encoding: 'utf8' });
  assert.equal(stderr, '');
  return JSON.parse(stdout);
}

const printJson = (answer) => `echo '${JSON.stringify(answer)}'`;

test('findings do not fail the task', () => {
  const { failed, findings, exit_code: code } = run('echo {}; exit 1');
  assert.deepEqual([failed, findings, code], [undefined, true, 1]);
});

test('exit codes 2, 3 and 4 fail the task with the error message', () => {
  for (const code of [2, 3, 4]) {
    const { failed, msg } = run(`echo {}; echo why >&2; exit ${code}`);
    assert.deepEqual([failed, msg], [true, 'why']);
  }
  const files = [{ path: 'a.log', outcome: 'refused', reason: 'in use' }];
  assert.equal(run(`${printJson({ files })}; exit 4`).msg, 'a.log: in use');
});

test('a command that is killed fails the task', () => {
  const { failed, exit_code: code } = run('kill -9 $$');
  assert.deepEqual([failed, code], [true, -9]);
});

test('reports a stale plan only if nothing else failed', () => {
  const summary = { stale: 1, refused: 0, failed: 0 };
  assert.equal(run(`${printJson({ summary })}; exit 4`).stale, true);
  assert.equal(run(`${printJson({ summary: { ...summary, refused: 1 } })}; exit 4`).failed, true);
});

test('check mode reports pending changes without applying them', () => {
  const results = [{ outcome: 'trimmed', changed_files: 1 }];
  const script = `case "$*" in *--apply*) exit 3 ;; esac; ${printJson({ results })}; exit 1`;
  assert.equal(run(script).failed, true);
  assert.equal(run(script, { _ansible_check_mode: true }).changed, true);
});
