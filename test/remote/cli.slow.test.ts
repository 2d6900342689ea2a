import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { applyPlan, createPlan, diagnose, readPlan, restorePlan } from '../../src/index.js';
import { bin, malachi } from '../helpers/cli/cli.js';
import { runInProcess } from '../helpers/cli/in-process.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';
import { goldenCase } from '../helpers/raft/volumes.js';
import { NODES, outage } from '../helpers/remote/outage.js';

const [N1] = NODES;
const killAfter = fileURLToPath(new URL('../../scripts/released/kill-after.cjs', import.meta.url));
const AGENT = { exec: [process.execPath], program: bin };

/** The damaged node n1 is remote, and the others are local. */
function withHost(host: object) {
  const { directory, roots } = outage();
  const file = join(directory, 'cluster.json');
  const reach = (access: object): void =>
    writeFileSync(
      file,
      JSON.stringify({
        nodes: Object.fromEntries(roots),
        hosts: { [N1]: access },
        metadata: ['metadata.json'],
      }),
    );
  reach(host);
  const run = (...args: string[]) =>
    malachi([...args, '--cluster', 'cluster.json'], { cwd: directory });
  return { directory, file, roots, reach, run };
}

const shell = (script: string) => ({
  exec: ['sh', '-c', script, 'sh', process.execPath],
  program: bin,
});

/** Apart from the record of the undo, the volume must be as it was. */
function expectRestored(volume: string, original: Map<string, string>): void {
  const isHistory = (path: string) =>
    /^malachi-quarantine(\/\w{16}(\/restored\..*\.json)?)?$/.test(path);
  expect([...readTree(volume)].filter(([path]) => !isHistory(path))).toEqual([...original]);
}

test('plans, reviews, applies and undoes through a prefix that prints a banner', () => {
  const { directory, run } = withHost(shell('printf "Welcome\\nno newline"; exec "$@"'));
  const original = readTree(join(directory, 'n1'));
  const diagnosis = run('diagnose', '--plan-out', 'plan.json');
  expect(diagnosis.status, diagnosis.stderr).toBe(1);
  expect(diagnosis.stdout).toContain('malachi apply plan.json --cluster cluster.json --apply');
  const review = run('apply', 'plan.json');
  expect(review).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(
      /^Plan .*\nDry run.*orders-r2-s0 +malachi@n1 +truncate +- +2\n/s,
    ) as string,
  });
  expect(readTree(join(directory, 'n1'))).toEqual(original);
  const applied = run('apply', 'plan.json', '--apply');
  expect(applied).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('Healthy: 4 segments') as string,
  });
  expect(run('restore', 'plan.json').stdout).toMatch(
    /Undoing plan \w+ restores 2 copies, and deletes 1 copy/,
  );
  expect(run('restore', 'plan.json', '--apply').status).toBe(0);
  expectRestored(join(directory, 'n1'), original);
});

test('resumes after the agent was killed while it held the lock', () => {
  const { directory, run, reach } = withHost(AGENT);
  const original = readTree(join(directory, 'n1'));
  run('diagnose', '--plan-out', 'plan.json');
  reach({ exec: ['env', 'KILL_AFTER=40', process.execPath, '--require', killAfter], program: bin });
  const killed = run('apply', 'plan.json', '--apply');
  expect(killed).toMatchObject({
    status: 3,
    stdout: expect.stringContaining('may be only partly applied') as string,
  });
  expect(killed.stderr).toContain('the connection was lost');
  reach(AGENT);
  expect(run('apply', 'plan.json', '--apply').status).toBe(0);
  expect(run('restore', 'plan.json', '--apply').status).toBe(0);
  expectRestored(join(directory, 'n1'), original);
});

test('starts one agent for a plan and one for its apply', () => {
  const { directory, run } = withHost(shell('echo started >> starts; exec "$@"'));
  expect(run('diagnose', '--plan-out', 'plan.json').status).toBe(1);
  expect(run('apply', 'plan.json', '--apply').status).toBe(0);
  expect(readFileSync(join(directory, 'starts'), 'utf8')).toBe('started\nstarted\n');
});

test('applies a plan through a prefix that buffers its output', () => {
  const { run, reach } = withHost(AGENT);
  expect(run('diagnose', '--plan-out', 'plan.json').status).toBe(1);
  reach(shell('"$@" > output.$$; cat output.$$'));
  expect(run('apply', 'plan.json', '--apply').status).toBe(0);
});

test.each([
  ['a missing program', { exec: ['env'], program: 'no-such-program' }, 'Install malachi 0.'],
  [
    'an older version',
    shell('echo "malachi: unknown command \'agent\'" >&2; exit 2'),
    'Install malachi 0.',
  ],
  [
    'another version',
    shell('printf "\\nmalachi-agent 9.9.9 (protocol 1)\\n"'),
    'has malachi 9.9.9',
  ],
  ['a missing prefix', { exec: ['no-such-prefix'] }, 'Check that no-such-prefix is installed'],
  [
    'a refused connection',
    shell('echo "Connection refused" >&2; exit 255'),
    'cannot reach the host',
  ],
  ['a silent host', shell('exec sleep 60'), 'no response from'],
  ['endless output', { exec: ['yes'] }, N1],
])('explains %s', async (_, host, message) => {
  const { file } = withHost(host);
  const { exitCode, stderr } = await runInProcess([
    'diagnose',
    '--cluster',
    file,
    '--timeout',
    message === 'no response from' ? '1s' : '50s',
  ]);
  expect(stderr).toContain(message);
  expect(exitCode).toBe(3);
});

test.each(['repair', 'inventory'])(
  '%s rejects remote nodes instead of opening their paths here',
  async (command) => {
    const { exitCode, stderr } = await runInProcess([command, '--cluster', withHost(AGENT).file]);
    expect(stderr).toContain(`expected local log directories, found ${N1}`);
    expect(exitCode).toBe(2);
  },
);

test.each([
  [{ ssh: '-oProxyCommand=x' }, 'use "exec" to pass options'],
  [{ ssh: 'n1', exec: ['sudo'] }, 'found both'],
  [{ exec: 'sudo -u malachi' }, 'an array of words'],
  [{ host: 'n1' }, 'found an unknown key'],
])('rejects the host %j', async (host, message) => {
  const { exitCode, stderr } = await runInProcess(['diagnose', '--cluster', withHost(host).file]);
  expect(stderr).toContain(message);
  expect(exitCode).toBe(2);
});

test('writes a report of remote nodes', () => {
  const { stdout, status } = withHost(AGENT).run('report', '--format', 'markdown');
  expect(stdout).toContain('3 of 4 segments need attention');
  expect(stdout).toContain('--plan-out plan.json');
  expect(status).toBe(1);
});

test('recovers mounted volumes with two commands', () => {
  const cwd = join(tempCopy(goldenCase('lagging')), '..');
  const original = readTree(join(cwd, 'copy'));
  expect(malachi(['diagnose', 'copy', '--plan-out', 'plan.json'], { cwd }).status).toBe(1);
  expect(malachi(['apply', 'plan.json', '--apply'], { cwd }).status).toBe(0);
  malachi(['diagnose', 'copy', '--plan-out', 'empty.json'], { cwd });
  expect(malachi(['restore', 'empty.json', '--apply'], { cwd }).stdout).toContain(
    'nothing was undone',
  );
  expect(malachi(['restore', 'plan.json', '--apply'], { cwd }).status).toBe(0);
  expect(readTree(join(cwd, 'copy'))).toEqual(original);
  expect(readdirSync(cwd)).toEqual([
    'copy',
    'empty.json',
    'malachi-quarantine',
    'plan.json',
    'plan.json.blocks',
  ]);
});

test('the library diagnoses, plans, applies and undoes', async () => {
  const { directory, roots } = outage();
  const cluster = { nodes: Object.fromEntries(roots), hosts: { [N1]: AGENT } };
  const [metadata, out] = [join(directory, 'metadata.json'), join(directory, 'plan.json')];
  expect((await diagnose({ ...cluster, metadata })).segments).toHaveLength(3);
  const { plan } = await createPlan({ ...cluster, metadata, out });
  expect(await readPlan(out)).toEqual(plan);
  expect(readFileSync(out, 'utf8')).not.toContain(bin);
  await expect(applyPlan(out, { apply: true })).rejects.toThrow('expected --cluster FILE');
  expect((await applyPlan(out, { ...cluster, apply: true })).diagnosis?.summary.isHealthy).toBe(
    true,
  );
  expect(existsSync(join(directory, 'n1/malachi-quarantine'))).toBe(true);
  expect((await restorePlan(out, { ...cluster, apply: true })).nodes[0]?.changedCopies).toBe(3);
});

test('names the terminal as the cause if a prefix allocates one', () => {
  const { run } = withHost(
    shell(`exec script -qc "echo Welcome; $(printf "'%s' " "$@"); echo Bye" /dev/null`),
  );
  const { status, stderr } = run('diagnose');
  expect([status, stderr]).toEqual([3, expect.stringContaining('uses a terminal')]);
  expect(stderr).not.toContain('Install');
});
