import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bareEnvironment, bin } from '../../helpers/cli/cli.js';
import { threeNodes } from '../../helpers/cli/diagnosing.js';
import { SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';
import { readTree } from '../../helpers/disk/tree.js';
import { requireLinux } from '../../helpers/machine/linux.js';

/** Stops the process in the middle of a change, after it has renamed a log file. */
const PRELOAD = `
const fs = require('fs'), rename = fs.renameSync;
fs.renameSync = (from, to) => {
  rename(from, to);
  if (to.endsWith('.log')) process.kill(process.pid, 'SIGSTOP');
};`;

/** Runs a command on a terminal, closes the terminal when the command stops, and prints the exit code. */
const HANG_UP = `
import os, pty, sys
pid, terminal = pty.fork()
if pid == 0:
  os.dup2(os.open(sys.argv[1], os.O_WRONLY), 1)
  os.execv(sys.argv[2], sys.argv[2:])
os.waitpid(pid, os.WUNTRACED)
os.close(terminal)
print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))`;

test.runIf(spawnSync('python3', ['-V']).status === 0).each([
  ['/dev/tty', '129'],
  ['/dev/null', '0'],
])('after a hangup, a repair with output to %s finishes the copy and exits %s', (output, code) => {
  requireLinux('this sequence of signals when a terminal closes');
  const cluster = new SmallCluster();
  const { cwd } = cluster;
  cluster.write('n2', 0, recordsOf(0, 5));
  writeFileSync(join(cwd, 'preload.cjs'), PRELOAD);
  const repair = [
    'repair',
    '--metadata=metadata.json',
    ...threeNodes,
    '--apply',
    '--yes',
    '--jobs=1',
  ];
  const args = ['-c', HANG_UP, output, process.execPath, '--require=./preload.cjs', bin, ...repair];
  const { stdout } = spawnSync('python3', args, {
    cwd,
    encoding: 'utf8',
    env: bareEnvironment,
    timeout: 600_000,
  });
  expect(stdout.trim()).toBe(code);
  expect(readFileSync(cluster.log('n2', 0))).toEqual(recordsOf(0, 10));
  expect([...readTree(cwd).keys()].filter((name) => /\.lock\.|REPAIRING/.test(name))).toEqual([]);
});
