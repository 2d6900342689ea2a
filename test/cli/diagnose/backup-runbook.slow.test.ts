import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LOG, volumes } from '../../helpers/remote/ssh-volumes.js';
import { PAIRS, type Pair } from '../../helpers/disk/directory-pairs.js';

const runbook = readFileSync(new URL('../../../docs/backups.md', import.meta.url), 'utf8');

/** Returns the shell blocks of a section of the runbook. */
function commandsOf(heading: string): string[] {
  const section = runbook.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  return [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block = '']) => block);
}

/** Gives each host its own working directory, in which `volume` stands for `/var/lib/malachi`. */
function hosts(pair: Pair) {
  const { cwd, script, at } = volumes();
  for (const host of ['n1', 'n2', 'n3']) {
    mkdirSync(join(cwd, 'hosts', host), { recursive: true });
    renameSync(at(host), join(cwd, 'hosts', host, 'volume'));
    pair.renameIn(join(cwd, 'hosts', host));
  }
  script('ssh', `[ "$1" = -T ] && cd "${cwd}/hosts/$2" || exit 255\nshift 2\nexec sh -c "$*"`);
  const shell = (commands: string) => {
    const { status, stdout, stderr } = spawnSync(
      'bash',
      ['--norc', '-c', commands.replaceAll('/var/lib/malachi', 'volume')],
      { cwd, env: { PATH: `${join(cwd, 'bin')}:${process.env['PATH']}` }, encoding: 'utf8' },
    );
    return { status, text: stdout + stderr };
  };
  return {
    cwd,
    shell,
    on: (host: string, path: string) => join(cwd, 'hosts', host, 'volume', pair.named(path)),
  };
}

test.each(PAIRS)("the runbook's commands back up and restore a cluster with $log", (pair) => {
  const [backUp = '', verify = ''] = commandsOf('Verifying a backup');
  const [restore = ''] = commandsOf('Restoring a cluster from a backup');
  const { cwd, shell, on } = hosts(pair);
  const expectHealthy = (commands: string): void => {
    const { status, text } = shell(commands);
    expect(text).toContain('Healthy: 4 segments');
    expect(text).not.toContain('FAILED');
    expect(status).toBe(0);
  };

  expect(shell(pair.named(backUp))).toEqual({ status: 0, text: '' });
  expectHealthy(verify);

  // One volume is empty, one has lost its Raft state, and one has lost records.
  for (const path of [on('n1', 'log'), on('n1', 'ra'), on('n2', 'ra')])
    rmSync(path, { recursive: true });
  truncateSync(on('n3', LOG), 100);
  expectHealthy(restore);
  for (const host of ['n1', 'n2', 'n3']) {
    const compare = `diff -r -x before-restore verify/${host} hosts/${host}/volume`;
    expect(shell(compare)).toEqual({ status: 0, text: '' });
  }
  expect(readFileSync(on('n3', `before-restore/${LOG}`))).toHaveLength(100);

  // A second restore must not overwrite the data that the first one moved aside.
  expect(shell(restore).text).toContain('FAILED: n3');
  expect(readFileSync(on('n3', `before-restore/${LOG}`))).toHaveLength(100);

  // A backup that lacks records fails verification.
  truncateSync(on('n2', LOG), 100);
  rmSync(join(cwd, 'verify'), { recursive: true });
  expect(shell(pair.named(backUp)).status).toBe(0);
  const { status, text } = shell(verify);
  expect(text).toContain('1 of 4 segments needs attention');
  expect(status).toBe(1);
});
