/* Stand-ins for the node processes and the SSH hosts of a `Site`. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, closeSync, existsSync, openSync, readFileSync, symlinkSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import { bin } from '../cli/cli.js';
import { NOBODY, worldReadableBin } from '../cli/other-user.js';
import { inShell } from '../cli/shell.js';
import type { Site } from '../gate/site.js';
import { OPEN_FILES, requireLinux } from '../machine/linux.js';
import { findFile } from '../raft/volumes.js';
import { requireSoundAdviceOfLine } from '../printed/check-advice.js';

/** `ssh` runs its command on this machine, unless a file marks the host as down. */
const PROGRAMS = {
  ssh: 'while [ "${1#-}" != "$1" ]; do shift; done; [ -e "$1.down" ] && exit 255; shift; exec sh -c "$*"',
  sudo: '[ "$1" = -n ] && shift; SUDO_USER=operator exec "$@"',
  malachi: `exec '${process.execPath}' '${bin}' "$@"`,
};

export function installPrograms(site: Site, programs = PROGRAMS): void {
  for (const [name, script] of Object.entries(programs)) {
    site.write(`bin/${name}`, `#!/bin/sh\n${script}\n`);
    chmodSync(site.at(`bin/${name}`), 0o755);
  }
}

/** Runs a command line in a shell that finds the programs of `installPrograms`. */
export function withPrograms({ cwd }: Site, line: string) {
  const result = inShell(`unset -f malachi; PATH="$PWD/bin:$PATH"; ${line}`, cwd);
  return requireSoundAdviceOfLine(line, result, { cwd });
}

/**
 * Makes one command run as another user, unless it runs through `sudo`. Requires root.
 *
 * @param visible the hosts whose files that user owns, and whose nodes it can therefore observe.
 */
export function dropPrivileges(
  site: Site,
  command: 'agent' | 'diagnose',
  visible: readonly string[],
): void {
  site.write('preload.cjs', readFileSync(new URL('../machine/preload.cjs', import.meta.url)));
  const asNobody = `NODE_OPTIONS='--require ./preload.cjs' exec setpriv --reuid ${NOBODY.uid} --regid ${NOBODY.gid} --clear-groups '${process.execPath}' '${worldReadableBin()}' "$@"`;
  const malachi = `[ "$1" = ${command} ] && [ -z "$SUDO_USER" ] && ${asNobody}\n${PROGRAMS.malachi}`;
  installPrograms(site, { ...PROGRAMS, malachi });
  execFileSync('chmod', ['-R', 'a+rX', site.cwd]);
  for (const host of visible) execFileSync('chown', ['-R', `${NOBODY.uid}`, site.at(`v/${host}`)]);
}

/** Starts one process that holds the WALs of `hosts` open. Returns a function that stops it. */
export function start(site: Site, hosts: readonly string[]): () => Promise<unknown> {
  return holdOpen(
    site,
    hosts.map((host) => findFile(site.at(site.raDir(host)), '.wal')),
  );
}

/** Like `start`, for any files. */
export function holdOpen(
  site: Pick<Site, 'at' | 'write'>,
  paths: readonly string[],
): () => Promise<unknown> {
  const files = paths.map((path) => openSync(path, 'a'));
  // Another user recognizes a node only by the name of its program.
  const program = site.at('beam.smp');
  if (!existsSync(program)) symlinkSync('/bin/sh', program);
  const holder = spawn(program, ['-c', 'read line'], {
    stdio: ['pipe', 'ignore', 'ignore', ...files],
  });
  files.forEach((fd) => closeSync(fd));
  site.write('node.pid', String(holder.pid));
  onTestFinished(() => void holder.kill());
  requireLinux(OPEN_FILES);
  return () => {
    holder.kill();
    return once(holder, 'exit');
  };
}
