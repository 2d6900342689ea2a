import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bin, malachi } from '../cli/cli.js';
import { tempCopy } from '../disk/temp.js';
import { runInOneProcess } from '../gate/site.js';
import { goldenCase } from '../raft/volumes.js';
import { IS_FULL } from '../selection.js';

export const LOG = 'log/orders-r0-s0/00000000000000000000.log';
export const REMOTE = ['n1:copy/n1', 'n2:copy/n2/log', 'root@n3:copy/n3'];
/** Shell code after which `$1` is the destination. */
export const SKIP_SSH_OPTIONS = 'while [ "${1#-}" != "$1" ]; do shift; done';

/**
 * Real volumes in `copy/`, and an `ssh` that runs its command on this machine.
 *
 * `start` gives the command and each agent a process. `run` does so only in a full run, or once the test has replaced
 * a program with `script`.
 */
export function volumes() {
  const cwd = dirname(tempCopy(goldenCase('clean')));
  mkdirSync(join(cwd, 'bin'));
  const install = (name: string, text: string): void =>
    writeFileSync(join(cwd, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  install('ssh', `${SKIP_SSH_OPTIONS}\nshift\nexec sh -c "$*"`);
  install('malachi', `exec "${process.execPath}" "${bin}" "$@"`);
  const environment = { PATH: `${join(cwd, 'bin')}:${process.env['PATH']}` };
  let needsProcesses = IS_FULL;
  const script = (name: string, text: string): void => {
    install(name, text);
    needsProcesses = true;
  };
  const start = (...words: string[]) => malachi(words, { cwd, environment });
  const run = (...words: string[]) =>
    needsProcesses ? start(...words) : runInOneProcess(words, cwd);
  return { cwd, script, start, run, at: (path: string) => join(cwd, 'copy', path) };
}
