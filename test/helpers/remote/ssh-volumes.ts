import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bin, malachi } from '../cli/cli.js';
import { tempCopy } from '../disk/temp.js';
import { goldenCase } from '../raft/volumes.js';

export const LOG = 'log/orders-r0-s0/00000000000000000000.log';
export const REMOTE = ['n1:copy/n1', 'n2:copy/n2/log', 'root@n3:copy/n3'];
/** Shell code after which `$1` is the destination. */
export const SKIP_SSH_OPTIONS = 'while [ "${1#-}" != "$1" ]; do shift; done';

/** Real volumes in `copy/`, and an `ssh` that runs its command on this machine. */
export function volumes() {
  const cwd = dirname(tempCopy(goldenCase('clean')));
  mkdirSync(join(cwd, 'bin'));
  const script = (name: string, text: string): void =>
    writeFileSync(join(cwd, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  script('ssh', `${SKIP_SSH_OPTIONS}\nshift\nexec sh -c "$*"`);
  script('malachi', `exec "${process.execPath}" "${bin}" "$@"`);
  const environment = { PATH: `${join(cwd, 'bin')}:${process.env['PATH']}` };
  const run = (...words: string[]) => malachi(words, { cwd, environment });
  return { cwd, script, run, at: (path: string) => join(cwd, 'copy', path) };
}
