// Runs and times the CLI as a child process.
import { spawnSync } from 'node:child_process';
import { closeSync, copyFileSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { MIB, compare, writeSegment } from './files.mjs';
import { sized } from './size.mjs';

export const bin = fileURLToPath(new URL('../bin/malachi.js', import.meta.url));
const LOG = '00000000000000000000.log';
export const MACHINE = `${cpus().length} x ${cpus()[0]?.model}, Node ${process.version}`;
const USAGE = `
  import { existsSync, readFileSync } from 'node:fs';
  import { isMainThread } from 'node:worker_threads';
  if (isMainThread) process.on('exit', () => {
    const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage();
    const procValue = (file, key) => existsSync(file) ? parseInt(readFileSync(file, 'utf8').split(key)[1]) : null;
    console.error(JSON.stringify({
      // On Linux, maxRSS is inherited from the parent, so prefer VmHWM.
      peakMib: (procValue('/proc/self/status', 'VmHWM:') ?? maxRSS) / 1024,
      cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
      readBytes: procValue('/proc/self/io', 'rchar:'),
    }));
  });`;
/** A Node option that prints the resource usage as the last line of stderr. */
export const reporter = `--import=data:text/javascript,${encodeURIComponent(USAGE)}`;

/** Runs Node with stdout redirected to `toFile`. Exit code 1 (findings) counts as success. */
export function node(args, toFile = '/dev/null') {
  const stdout = openSync(toFile, 'w');
  try {
    const child = spawnSync(process.execPath, args, { stdio: ['ignore', stdout, 'pipe'] });
    if (child.status === null || child.status > 1)
      throw new Error(`${args.join(' ')}: ${child.stderr.toString()}`);
    return child.stderr.toString();
  } finally {
    closeSync(stdout);
  }
}

export const malachi = (...args) => node([bin, ...args]);

/** Runs commands in parallel and waits for all of them. Arguments must not need shell quoting. */
export function malachiAbreast(...calls) {
  const started = calls.map((args) => `${[process.execPath, bin, ...args].join(' ')} >/dev/null &`);
  const { stderr } = spawnSync('sh', ['-c', `${started.join(' ')} wait`]);
  if (stderr.length > 0) throw new Error(stderr.toString());
}

/**
 * Runs a command and returns its `elapsed` and `cpu` time in seconds, and its `stderr`. The CPU time
 * includes child processes. Throws if the exit code is above `maxExitCode`.
 */
export function timed(command, maxExitCode = 1, { toFile = '/dev/null', env } = {}) {
  const script = 'TIMEFORMAT="%3R %3U %3S"; time "${@:2}" >"$1"';
  const { status, stderr } = spawnSync('bash', ['-c', script, 'bash', toFile, ...command], {
    encoding: 'utf8',
    env: { ...process.env, ...env, LC_ALL: 'C' },
  });
  if (status === null || status > maxExitCode)
    throw new Error(`${command.join(' ')}: exit code ${status}: ${stderr}`);
  const lines = stderr.trim().split('\n');
  const [elapsed, user, system] = lines.pop().split(' ').map(Number);
  return { elapsed, cpu: user + system, stderr: lines.join('\n') };
}

export function usageOfNode(args) {
  const lines = node([reporter, ...args]).trim();
  return JSON.parse(lines.slice(lines.lastIndexOf('\n') + 1));
}

/** Resource usage across all threads: `cpuSeconds`, `peakMib` and, on Linux, `readBytes`. */
export const usageOf = (...args) => usageOfNode([bin, ...args]);

/** Peak RSS in MiB, minus that of `node -e 0`. */
export function peakMibOver(...args) {
  return usageOf(...args).peakMib - usageOfNode(['-e', '0']).peakMib;
}

/** Returns the run time of `first` divided by that of `second`. */
export function timeOver(first, second, timeOf) {
  const { firstMs, secondMs } = compare(first, second, timeOf);
  return firstMs / secondMs;
}

/** Creates a segment directory and returns the path for its log file. */
export function newLog(root, segment) {
  const directory = join(root, `bench-r0-s${segment}`);
  mkdirSync(directory, { recursive: true });
  return join(directory, LOG);
}

/** Creates a log directory of identical files. */
export function largeRoot(root, files, fileMib, valueBytes = 1024) {
  const first = newLog(root, 0);
  writeSegment(first, fileMib * MIB, valueBytes);
  for (let n = 1; n < sized(files, Math.min(files, 8)); n++) copyFileSync(first, newLog(root, n));
  // Flush now so that writeback does not affect the measurement.
  spawnSync('sync');
  return root;
}

/** Creates a log directory with one small record per segment. */
export function tinyRoot(root, directories) {
  const value = Buffer.from('tiny');
  const frame = encodeFrame({ offset: 0n, timestamp: 0n, key: null, value, headers: [] });
  for (let n = 0; n < sized(directories, 2); n++) writeFileSync(newLog(root, n), frame);
  return root;
}
