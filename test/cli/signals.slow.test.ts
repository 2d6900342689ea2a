import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { blankFile } from '../helpers/disk/blank-file.js';
import { bareEnvironment, bin } from '../helpers/cli/cli.js';
import { goldenRoot } from '../helpers/clusters/golden.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const SPARSE_BYTES = 64 * 1024 ** 3;

test.each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)('%s during a long scan exits %i', async (signal, code) => {
  const path = blankFile(join(tempDirectory(), '00000000000000000000.log'), SPARSE_BYTES);
  const preload = join(tempDirectory(), 'preload.cjs');
  writeFileSync(
    preload,
    `const fs = require('fs'), open = fs.openSync;
    fs.openSync = (name, ...rest) => {
      if (String(name).endsWith('.log')) fs.writeSync(3, 'opened');
      return open(name, ...rest);
    };`,
  );
  const child = spawn(process.execPath, ['--require', preload, bin, 'inspect', path], {
    env: bareEnvironment,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  });
  let output = '';
  child.stderr?.on('data', (text) => (output += String(text)));
  child.stdout?.on('data', (text) => (output += String(text)));
  await once(child.stdio[3] as Readable, 'data');
  child.kill(signal);
  expect(await once(child, 'exit')).toEqual([code, null]);
  expect(output).toBe('');
});

test('handles a signal after an uninterruptible section ends', () => {
  const preload = join(tempDirectory(), 'preload.cjs');
  // Writing the result is the last step of a run.
  writeFileSync(
    preload,
    `const write = process.stdout.write;
    process.stdout.write = function (...args) {
      process.kill(process.pid, 'SIGTERM');
      return write.apply(this, args);
    };`,
  );
  const args = ['--require', preload, bin, 'inspect', join(goldenRoot, 'one-record')];
  const { status, stdout } = spawnSync(process.execPath, args, {
    encoding: 'utf8',
    env: bareEnvironment,
  });
  expect(stdout).toContain('1 file, 1 record: 1 clean.');
  expect(status).toBe(143);
});

/** Runs a shell script with job control on a terminal and returns the terminal output. The script can read that output in $SCREEN. */
function onJobTerminal(script: string, ...words: string[]): string {
  const line = ['bash', '--norc', '-mc', script, ...words].map((word) => `'${word}'`).join(' ');
  const SCREEN = join(tempDirectory(), 'screen');
  const env = { ...bareEnvironment, TERM: 'dumb', SHELL: '/bin/sh', SCREEN };
  return spawnSync('script', ['-qefc', line, SCREEN], { encoding: 'utf8', env }).stdout;
}

// util-linux script(1) provides the terminal.
test.runIf(process.platform === 'linux')(
  'clears the progress line when suspended and then resumes',
  () => {
    const path = blankFile(join(tempDirectory(), '00000000000000000000.log'), SPARSE_BYTES);
    const shown = onJobTerminal(
      `progress() { until sed -n "$1,\\$p" "$SCREEN" | grep -q "of 64[.]0 GiB"; do sleep 0.1; done; }
    state() { cut -d " " -f 3 /proc/$!/stat; }
    "$0" "$1" inspect "$2" & progress 1; kill -TSTP $!
    until [ "$(state)" = T ]; do sleep 0.1; done; sleep 0.1; state
    kill -CONT $!; progress "/^T.$/"; kill -INT $!; wait $!; echo "exit $?"`,
      ...[process.execPath, bin, path],
    );
    const [before = '', after = ''] = shown.replaceAll('\r', '').split(/^T$/m);
    expect(before).toMatch(/of 64\.0 GiB/);
    // The shell's message must start on an empty line.
    expect(before).toMatch(/\u001b\[2K\n\[1\]\+ {2}Stopped/);
    expect(after).toMatch(/of 64\.0 GiB/);
    expect(after).toMatch(/\u001b\[2K.*Exit 130/);
  },
);

test.runIf(process.platform === 'linux')(
  'ignores a full stdout if nothing is written to it',
  () => {
    const run = (...words: string[]) =>
      spawnSync(
        'bash',
        ['--norc', '-c', '"$0" "$@" > /dev/full', process.execPath, bin, ...words],
        {
          encoding: 'utf8',
          env: bareEnvironment,
        },
      );
    const { status, stderr } = run('wrong');
    expect([status, stderr.includes('ENOSPC')]).toEqual([2, false]);
    for (const asked of ['--help', '--version']) expect(run(asked).status).toBe(3);
  },
);
