import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SKIP_SSH_OPTIONS, volumes } from './helpers/remote/ssh-volumes.js';

test('the error for a missing agent points to a loop that installs it', () => {
  const { cwd, script, run } = volumes();
  const hosts = ['n1', 'n2', 'n3'];
  for (const host of hosts) mkdirSync(join(cwd, host, 'bin'), { recursive: true });
  mkdirSync(join(cwd, 'out'));
  renameSync(join(cwd, 'bin/malachi'), join(cwd, 'out/malachi'));
  // The hosts get only these programs, because /usr/bin may have an installed malachi.
  execFileSync(
    'sh',
    ['-c', 'for name in sh cat install rm; do ln -s "$(command -v $name)" bin; done'],
    { cwd },
  );
  // Each host is a directory, whose bin/ stands for /usr/local/bin.
  script('sudo', 'shift\nexec "$@"');
  script(
    'ssh',
    `${SKIP_SSH_OPTIONS}\ncd "$1" && shift\nPATH="$PWD/bin:${cwd}/bin" exec sh -c "$*"`,
  );
  const diagnose = () =>
    run('diagnose', ...hosts.map((host) => `${host}:${cwd}/copy/${host}`), '--sudo');

  const missing = diagnose();
  expect(missing.status).toBe(3);
  const [, heading, page = ''] = /see "(.*?)" in (docs\S+\.md)/.exec(missing.stderr) ?? [];
  const section = readFileSync(page, 'utf8').split(`## ${heading}\n`)[1] ?? '';
  const [loop = ''] = /^for .*?^done$/ms.exec(section) ?? [];
  const { stdout } = spawnSync('sh', ['-c', loop.replace('/usr/local/bin', 'bin')], {
    cwd,
    encoding: 'utf8',
    env: { PATH: `${cwd}/bin` },
  });
  expect(stdout).toBe(run('--version').stdout.repeat(3));
  expect(readdirSync(join(cwd, 'n2'))).toEqual(['bin']);
  expect(diagnose().status).toBe(0);
});
