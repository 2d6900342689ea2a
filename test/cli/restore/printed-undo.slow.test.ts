import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TEMPORARY_SUFFIX } from '../../../src/disk/durable.js';
import { PLAN_MARKER } from '../../../src/engine/copies/plan-traces.js';
import { malachi } from '../../helpers/cli/cli.js';
import { LOG, REMOTE, volumes } from '../../helpers/remote/ssh-volumes.js';

/** The arguments of the printed command with this name. */
function printed({ stdout }: { stdout: string }, name: string): string[] {
  const line = stdout.split('\n').find((text) => text.startsWith(`  malachi ${name} `));
  expect(line, stdout).toBeDefined();
  return `${line}`.trim().split(' ').slice(1);
}

/** Applies a plan that recreates the missing log file of n3. */
function applied(targets: readonly string[], ...options: string[]) {
  const site = volumes();
  const log = site.at(`n3/${LOG}`);
  rmSync(log);
  const diagnose = () => site.run('diagnose', ...targets, '--plan-out', 'plan.json');
  diagnose();
  const result = site.run('apply', 'plan.json', ...targets, ...options, '--apply');
  expect(result.status, result.stderr).toBe(0);
  return { ...site, diagnose, undo: printed(result, 'restore'), isApplied: () => existsSync(log) };
}

describe.each([
  ['local', ['copy']],
  ['remote', REMOTE],
])('on %s volumes', (_, targets) => {
  test('fails after a second diagnosis, and prints the undo that works', () => {
    const { run, diagnose, undo, isApplied } = applied(targets);
    diagnose();
    const failed = run(...undo);
    expect([failed.status, failed.stderr, isApplied()]).toEqual([
      1,
      expect.not.stringContaining('malachi:'),
      true,
    ]);
    const next = printed(failed, 'restore');
    const undone = run(...next);
    expect([undone.status, isApplied()]).toEqual([0, false]);
    expect(printed(undone, 'diagnose')).toEqual(['diagnose', ...targets]);
    expect(run(...next).status).toBe(0);
  });

  test('prints the quarantine that has the backups', () => {
    const { run, isApplied } = applied(targets, '--quarantine', 'backups');
    const refused = run('restore', 'plan.json', ...targets, '--apply');
    expect(refused.status).toBe(4);
    expect([run(...printed(refused, 'restore')).status, isApplied()]).toEqual([0, false]);
  });

  test('fails the second undo of one file name until the first plan is undone too', () => {
    const { run, at, diagnose, undo, isApplied } = applied(targets);
    renameSync(at(`n2/${LOG}`), at('removed.log'));
    diagnose();
    expect(run(...undo).status).toBe(1);
    expect(run('apply', 'plan.json', ...targets, '--apply').status).toBe(0);
    const [first, second] = [run(...undo), run(...undo)];
    expect([first.status, second.status, isApplied()]).toEqual([0, 1, true]);
    const [, earlierPlan] = printed(second, 'restore');
    expect(first.stdout.replace(/\s+/g, ' ')).toContain(
      `is still applied. Its file is ${earlierPlan}.`,
    );
    for (const args of [undo, undo.filter((word) => word !== '--apply')])
      expect(JSON.parse(run(...args, '--json').stdout)).toMatchObject({
        applied: false,
        errors: [{ code: 'EREPLACED', exit_code: 1 }],
      });
    // An undo requires the files that its plan left.
    renameSync(at('removed.log'), at(`n2/${LOG}`));
    expect([run(...printed(second, 'restore')).status, isApplied()]).toEqual([0, false]);
  });

  test('can repeat the undo of a single plan', () => {
    const { run, undo, isApplied } = applied(targets);
    expect([run(...undo).status, run(...undo).status, isApplied()]).toEqual([0, 0, false]);
  });

  test('follows the undo of a run with a diagnosis of its volumes', () => {
    const { run, at } = volumes();
    const log = at(`n3/${LOG}`);
    appendFileSync(log, readFileSync(log).subarray(0, 30));
    const settled = run('settle', ...targets, '--apply');
    const undone = run(...printed(settled, 'restore'));
    expect(undone.status, undone.stderr).toBe(0);
    const diagnosis = run(...printed(undone, 'diagnose'));
    expect([diagnosis.status, diagnosis.stdout]).toEqual([
      1,
      expect.stringContaining('orders-r0-s0'),
    ]);
  });
});

test('reports a replaced plan in JSON, and finds its backups from another directory', () => {
  const { cwd, run, diagnose, undo, isApplied } = applied(['copy']);
  diagnose();
  expect(JSON.parse(run(...undo, '--json').stdout)).toMatchObject({
    applied: false,
    errors: [{ code: 'EREPLACED', exit_code: 1 }],
  });
  const elsewhere = { cwd: join(cwd, 'elsewhere') };
  mkdirSync(elsewhere.cwd);
  const failed = malachi(['restore', '../plan.json', '../copy', '--apply'], elsewhere);
  expect([malachi(printed(failed, 'restore'), elsewhere).status, isApplied()]).toEqual([0, false]);
});

test('checks a finished plan with a diagnosis', () => {
  const { run } = applied(['copy']);
  const review = run('apply', 'plan.json', 'copy');
  expect(review.stdout).not.toContain('--apply');
  expect(run(...printed(review, 'diagnose')).status).toBe(0);
});

test('removes the marker of an interrupted undo before it reports the earlier plan', () => {
  const { run, at, undo } = applied(['copy']);
  rmSync(at('n2/ra'), { recursive: true });
  run('diagnose', 'copy', '--plan-out', 'plan.json', '--rebuild-raft');
  expect([run('apply', 'plan.json', 'copy', '--apply').status, run(...undo).status]).toEqual([
    0, 0,
  ]);
  const marker = at(`n2/log/${PLAN_MARKER}${TEMPORARY_SUFFIX}`);
  writeFileSync(marker, '');
  expect([run(...undo).status, existsSync(marker)]).toEqual([1, false]);
});
