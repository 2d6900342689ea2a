import { cpSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { blankFile } from '../../helpers/disk/blank-file.js';
import { bareEnvironment, bin } from '../../helpers/cli/cli.js';
import { frameAt, writeLog } from '../../helpers/clusters/log-files.js';
import { orderBatch } from '../../helpers/clusters/order-batches.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const MIB = 1024 * 1024;
const LOG = '00000000000000000000.log';

/** Files of 40 MiB, all blank. */
function blankFiles(count: number): string[] {
  const root = tempDirectory();
  return Array.from({ length: count }, (_, n) =>
    blankFile(join(root, `events-r0-s${n}`, LOG), 40 * MIB),
  );
}

/** Runs `inspect` with a preloaded script. */
function inspectAfter(script: string, args: readonly string[], launcher = bin) {
  const preload = join(tempDirectory(), 'preload.cjs');
  writeFileSync(preload, script);
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--require', preload, launcher, 'inspect', ...args],
    { encoding: 'utf8', env: bareEnvironment },
  );
  return { status, stdout, stderr, answer: stdout.trimEnd().split('\n').at(-1) };
}

/** A preload script that logs each worker start. */
const LOG_WORKER_STARTS = `
  const threads = require('node:worker_threads');
  threads.Worker = class extends threads.Worker {
    constructor(...args) {
      console.error('started');
      super(...args);
    }
  };`;

const EXT4 = 0xef53;
const NFS = 0x6969;

/** A preload script that simulates storage. `misses` is an expression in `opened`, the number of log files read so far. */
const storage = (type: number, misses: string) => `
  const fs = require('node:fs');
  const { openSync } = fs;
  let opened = 0;
  fs.openSync = (path, ...rest) => {
    if (String(path).endsWith('.log')) opened++;
    return openSync(path, ...rest);
  };
  fs.statfsSync = () => ({ type: ${type} });
  process.resourceUsage = () => ({ fsRead: 8 * ${misses} });`;

describe('worker threads', () => {
  test('match --jobs, counting the main thread', () => {
    expect(inspectAfter(LOG_WORKER_STARTS, [...blankFiles(4), '--jobs', '3'])).toMatchObject({
      status: 0,
      stderr: 'started\nstarted\n',
      answer: '4 files, 0 records: 4 blank.',
    });
  });

  test('are started for thousands of small files only if reading them is slow', () => {
    const root = tempDirectory();
    const files = Array.from({ length: 2400 }, (_, n) =>
      writeLog(join(root, `events-r0-s${n}`), 0, frameAt(0)),
    );
    const run = (script: string, paths = [root]) =>
      inspectAfter(LOG_WORKER_STARTS + script, [...paths, '--jobs=2']);
    // Even a warm cache lacks a few pages.
    const cached = run(storage(EXT4, 'Math.floor(opened / 20)'));
    expect(cached).toMatchObject({ status: 0, stderr: '' });
    const parallel = { ...cached, stderr: 'started\n' };
    expect(run(storage(EXT4, 'Math.max(0, opened - 128)'))).toEqual(parallel);
    expect(run(storage(NFS, '0'))).toEqual(parallel);
    expect(run(storage(EXT4, 'opened'), files.slice(0, 9)).stderr).toBe('');
    const runAfter = (content: Uint8Array) => {
      for (const path of files.toSorted().slice(0, 64)) writeFileSync(path, content);
      return run(storage(EXT4, '0'));
    };
    const compressed = orderBatch(0, 100);
    expect(runAfter(compressed)).toMatchObject({ status: 0, stderr: 'started\n' });
    const torn = frameAt(0).subarray(0, -1);
    expect(runAfter(torn)).toMatchObject({ status: 1, stderr: 'started\n' });
  });

  test('are started before the first large file is read', () => {
    const logOpens = `
      const fs = require('node:fs');
      const { openSync } = fs;
      fs.openSync = (path, ...rest) => {
        if (String(path).endsWith('.log')) console.error('opened');
        return openSync(path, ...rest);
      };`;
    const { stderr } = inspectAfter(LOG_WORKER_STARTS + logOpens, [...blankFiles(2), '--jobs=2']);
    expect(stderr).toMatch(/^started\nopened\n/);
  });

  test('are not started for a single file or --jobs=1', () => {
    expect(inspectAfter(LOG_WORKER_STARTS, blankFiles(1)).stderr).toBe('');
    expect(inspectAfter(LOG_WORKER_STARTS, [...blankFiles(4), '--jobs=1']).stderr).toBe('');
  });
});

test('falls back to the main thread if workers cannot start', () => {
  const refusing = `
    require('node:worker_threads').Worker = class {
      constructor() { throw new Error('ERR_WORKER_INIT_FAILED: EAGAIN'); }
    };`;
  expect(inspectAfter(refusing, blankFiles(4))).toMatchObject({
    status: 0,
    stderr: '',
    answer: '4 files, 0 records: 4 blank.',
  });
});

test('fails if a worker exits with code 0 before it has finished', () => {
  const exiting = `if (!require('node:worker_threads').isMainThread) process.exit(0);`;
  const { status, stderr } = inspectAfter(exiting, [...blankFiles(4), '--jobs=2']);
  expect(stderr).toContain('a worker thread exited before finishing its jobs');
  expect(status).toBe(3);
});

test('reports a worker failure only if the worker was needed', () => {
  const toolkit = tempDirectory();
  const root = join(dirname(bin), '..');
  for (const part of ['bin', 'dist']) {
    cpSync(join(root, part), join(toolkit, part), { recursive: true });
  }
  symlinkSync(join(root, 'node_modules'), join(toolkit, 'node_modules'));
  rmSync(join(toolkit, 'dist/bundle/worker.js'));
  const launcher = join(toolkit, 'bin/malachi.js');
  const [path = '', ...others] = blankFiles(4);
  expect(inspectAfter('', [path, path], launcher).status).toBe(0);
  const needed = inspectAfter('', [path, ...others, '--jobs', '2'], launcher);
  expect(needed.status).toBe(3);
  expect(needed.stderr).toMatch(/^malachi: internal error, please report it: .*worker\.js/);
});
