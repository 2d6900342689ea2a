// Runs the command line as a user does, and times it.
import { spawnSync } from 'node:child_process';
import { closeSync, copyFileSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { MIB, compare, writeSegment } from './files.mjs';

export const bin = fileURLToPath(new URL('../bin/malachi.js', import.meta.url));
const LOG = '00000000000000000000.log';
export const MACHINE = `${cpus().length} x ${cpus()[0]?.model}, Node ${process.version}`;
const USAGE = `
  import { existsSync, readFileSync } from 'node:fs';
  import { isMainThread } from 'node:worker_threads';
  if (isMainThread) process.on('exit', () => {
    const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage();
    const told = (file, key) => existsSync(file) ? parseInt(readFileSync(file, 'utf8').split(key)[1]) : null;
    console.error(JSON.stringify({
      // On Linux, maxRSS begins at the size of the parent.
      peakMib: (told('/proc/self/status', 'VmHWM:') ?? maxRSS) / 1024,
      cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
      readBytes: told('/proc/self/io', 'rchar:'),
    }));
  });`;
const reporter = `--import=data:text/javascript,${encodeURIComponent(USAGE)}`;

/** Runs Node to its end; findings (exit 1) are no failure. @param toFile where its output goes, or nowhere. */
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

/** Runs command lines side by side, each in a process of its own, to the end of all. No word may need quotes. */
export function malachiAbreast(...calls) {
  const started = calls.map((args) => `${[process.execPath, bin, ...args].join(' ')} >/dev/null &`);
  const { stderr } = spawnSync('sh', ['-c', `${started.join(' ')} wait`]);
  if (stderr.length > 0) throw new Error(stderr.toString());
}

function usageOfNode(args) {
  const lines = node([reporter, ...args]).trim();
  return JSON.parse(lines.slice(lines.lastIndexOf('\n') + 1));
}

/** What a run has used, in all its threads: `cpuSeconds`, `peakMib`, and on Linux `readBytes`. */
export const usageOf = (...args) => usageOfNode([bin, ...args]);

/** Peak resident size of a run over that of `node -e 0`, in MiB. */
export function peakMibOver(...args) {
  return usageOf(...args).peakMib - usageOfNode(['-e', '0']).peakMib;
}

/** How long the first takes over the second. */
export function timeOver(first, second, timeOf) {
  const { firstMs, secondMs } = compare(first, second, timeOf);
  return firstMs / secondMs;
}

/** The log file of a new copy below a log root. */
export function newLog(root, segment) {
  const directory = join(root, `bench-r0-s${segment}`);
  mkdirSync(directory, { recursive: true });
  return join(directory, LOG);
}

/** A log root of so many files of a size, all alike. */
export function largeRoot(root, files, fileMib, valueBytes = 1024) {
  const first = newLog(root, 0);
  writeSegment(first, fileMib * MIB, valueBytes);
  for (let n = 1; n < files; n++) copyFileSync(first, newLog(root, n));
  // Else the system writes them out while they are read.
  spawnSync('sync');
  return root;
}

/** A log root of so many directories with one small record each. */
export function tinyRoot(root, directories) {
  const value = Buffer.from('tiny');
  const frame = encodeFrame({ offset: 0n, timestamp: 0n, key: null, value, headers: [] });
  for (let n = 0; n < directories; n++) writeFileSync(newLog(root, n), frame);
  return root;
}
