import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { MultipleErrors } from '../../src/errors.js';
import {
  InvalidInputError,
  RefusedError,
  StorageError,
  diagnose,
  settle,
  type Settlement,
} from '../../src/index.js';
import { malachiInNewProcess } from '../helpers/cli/cli.js';
import { frames } from '../helpers/gate/metadata.js';
import { logPath, Site } from '../helpers/gate/site.js';
import { LOG, volumes } from '../helpers/remote/ssh-volumes.js';

const DOWN = 'n3.invalid:/data';

/** Two local volumes, and an `ssh` that always fails. */
function withHostDown() {
  const site = volumes();
  site.script('ssh', 'echo refused >&2; exit 255');
  vi.stubEnv('PATH', `${join(site.cwd, 'bin')}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  return { ...site, local: [site.at('n1'), site.at('n2')] };
}

test('settle and diagnose read the local volumes, and report the only remote host as failed', async () => {
  const { local } = withHostDown();
  const targets = [...local, DOWN];
  const settled = await settle({ targets, partial: true });
  expect(settled.errors).toContainEqual(expect.objectContaining({ code: 'EHOST' }));
  expect(settled.isDone).toBe(false);
  expect(await diagnose({ targets })).toMatchObject({
    errors: [{ code: 'EHOST' }],
    segments: expect.arrayContaining([
      expect.objectContaining({ segment: 'orders-r0-s0' }),
    ]) as unknown,
    summary: { isHealthy: false },
  });
});

test.each(['command', 'library'])(
  'the undo of the %s works while the host is still down',
  async (caller) => {
    withHostDown();
    const site = new Site();
    const sealed = { seq: 0, start: 0, length: 10 };
    site.writeMetadata([sealed]);
    site.write(logPath('n1', sealed), frames(0, 10));
    site.write(logPath('n2', sealed), frames(0, 12));
    const run = (...words: string[]) =>
      malachiInNewProcess(words, {
        cwd: site.cwd,
        environment: { PATH: process.env['PATH'] ?? '' },
      });
    const targets = [site.at('v/n1'), site.at('v/n2'), DOWN];
    const [metadata, quarantine] = [site.at('metadata.json'), site.at('q')];
    const flags = ['--metadata', metadata, '--partial', '--apply', '--yes', '--json'];
    const settled =
      caller === 'library'
        ? await settle({ targets, metadata, quarantine, partial: true, apply: true, yes: true })
        : (JSON.parse(run('settle', ...targets, ...flags).stdout) as Pick<Settlement, 'run'>);
    expect(site.read(logPath('n2', sealed))).toEqual(frames(0, 10));

    const { status, stderr } = run(...(settled.run?.undo.slice(1) ?? []), '--yes');
    expect(status, stderr).toBe(0);
    expect(site.read(logPath('n2', sealed))).toEqual(frames(0, 12));
  },
);

test('reads the nodes of --node although the host of the only target is down', () => {
  const { run } = withHostDown();
  const nodes = ['n1', 'n2'].flatMap((name) => ['--node', `${name}@127.0.0.1=copy/${name}/log`]);
  const { status, stdout } = run('diagnose', DOWN, ...nodes);
  expect(stdout).toContain('n3.invalid could not be checked');
  expect(status).toBe(3);
});

test('suggests an apply command that works if the failed host is declared lost', () => {
  const { run, at } = withHostDown();
  rmSync(at(`n2/${LOG}`));
  const lost = ['--without', 'n3@127.0.0.1', '--plan-out', 'plan.json'];
  const apply = 'apply plan.json copy/n1 copy/n2 --apply';
  expect(run('diagnose', 'copy/n1', 'copy/n2', DOWN, ...lost).stdout).toContain(apply);
  const { status, stdout, stderr } = run(...apply.split(' '), '--yes');
  expect(status, stdout + stderr).toBe(0);
});

test('throws a StorageError if no volume is left', async () => {
  withHostDown();
  const call = settle({ targets: DOWN, partial: true });
  await expect(call).rejects.toBeInstanceOf(StorageError);
  await expect(call).rejects.toMatchObject({ code: 'EHOST', exitCode: 3, path: '/data' });
});

test.each([
  [2, InvalidInputError],
  [3, StorageError],
  [4, RefusedError],
] as const)('exports failures with exit code %i as the class of that code', (exitCode, kind) => {
  const error = new MultipleErrors([
    { code: 'EWORST', message: 'a', path: '/a', exitCode },
    { code: 'EINVALID', message: 'b', path: '/b', exitCode: 2 },
  ]).toExported();
  expect(error).toBeInstanceOf(kind);
  expect(error).toMatchObject({ name: kind.name, message: 'a; b', code: 'EWORST', exitCode });
});
