// Preload with --require. Extends the shortcuts of the advice sweep, whose agents run in this process.
const childProcess = require('node:child_process');
const fs = require('node:fs');
const { basename, dirname } = require('node:path');
const timers = require('node:timers/promises');
const { deserialize } = require('node:v8');

const { readdirSync, renameSync } = fs;
const { spawn } = childProcess;
const { setTimeout: sleep } = timers;

childProcess.spawn = (program, args, options) => {
  if (program === 'ssh') throw new Error(`no host of this test: ssh ${args.join(' ')}`);
  return spawn(program, args, options);
};
require('../advice/shortcuts.cjs');

// The only visible process is the one in `node.pid`, which stands in for a running node.
fs.readdirSync = (path, options) => {
  if (path !== '/proc') return readdirSync(path, options);
  if (!fs.existsSync('node.pid')) return [];
  const pid = fs.readFileSync('node.pid', 'utf8');
  return readdirSync(path, options).filter((entry) => String(entry.name ?? entry) === pid);
};

// While `hidden-processes` exists, this is a small container: it has its own PID namespace, and no lease helper answers.
const { readlinkSync, statfsSync, writeFileSync } = fs;
fs.readlinkSync = (path, options) =>
  path === '/proc/self/ns/pid' && fs.existsSync('hidden-processes')
    ? 'pid:[1]'
    : readlinkSync(path, options);
fs.writeFileSync = (file, data, options) => {
  const isLeaseRequest = typeof data === 'string' && /^(writers|anybody)\0/.test(data);
  if (isLeaseRequest && fs.existsSync('hidden-processes')) throw new Error('EPIPE');
  writeFileSync(file, data, options);
};

// While `shared-volume` exists, the volume of n1 is on NFS.
fs.statfsSync = (path, options) => {
  const stats = statfsSync(path, options);
  if (/(^|\/)v\/n1(\/|$)/.test(path) && fs.existsSync('shared-volume')) stats.type = 0x6969;
  return stats;
};

// The process dies as soon as it has written the intent marker named in KILL_AT_MARKER.
fs.renameSync = (from, to) => {
  renameSync(from, to);
  if (basename(String(to)) === process.env.KILL_AT_MARKER) process.kill(process.pid, 'SIGKILL');
};

// While `failing-disk` exists, the volumes turn read-only after the first rename in a log directory.
const MUTATIONS = { renameSync: 1, symlinkSync: 1, unlinkSync: 0, mkdirSync: 0, rmdirSync: 0 };
for (const [name, pathIndex] of Object.entries(MUTATIONS)) {
  const mutate = fs[name];
  fs[name] = (...args) => {
    const isInLog = /(^|\/)v\/n\d\/log\//.test(args[pathIndex]);
    if (isInLog && fs.existsSync('failing-disk/read-only'))
      throw Object.assign(new Error('EROFS'), { code: 'EROFS', errno: -30, syscall: name });
    if (isInLog && name === 'renameSync' && fs.existsSync('failing-disk'))
      fs.writeFileSync('failing-disk/read-only', '');
    return mutate(...args);
  };
}

// While `read-only` exists, the access check reports that the volumes are mounted read-only.
const { accessSync, unlinkSync } = fs;
fs.accessSync = (path, mode) => {
  if (mode & fs.constants.W_OK && /(^|\/)v\/n\d/.test(path) && fs.existsSync('read-only'))
    throw Object.assign(new Error('EROFS'), { code: 'EROFS', errno: -30, syscall: 'access' });
  accessSync(path, mode);
};

// While `over-quota` exists, an undo cannot back up records in the entries whose paths include that file's text.
const { openSync } = fs;
fs.openSync = (path, flags, mode) => {
  const isNewPiece = /\.log\.0\d+-\d+\./.test(String(path)) && fs.existsSync('over-quota');
  if (isNewPiece && String(path).includes(fs.readFileSync('over-quota', 'utf8')))
    throw Object.assign(new Error('EDQUOT'), { code: 'EDQUOT', errno: -122, syscall: 'open' });
  return openSync(path, flags, mode);
};

// Records that a plan marker was left without a lock.
fs.unlinkSync = (path) => {
  unlinkSync(path);
  const isLock = (name) => String(name).includes('toolkit.lock');
  const names = isLock(path) ? readdirSync(dirname(path)) : [];
  if (names.includes('.malachi-plan') && !names.some(isLock))
    fs.writeFileSync('unlocked-while-marked', '');
};

// SILENT_ROT maps the stamp of a rotten file to its times before the rot, which a real disk leaves unchanged.
for (const name of ['statSync', 'lstatSync', 'fstatSync']) {
  const stat = fs[name];
  fs[name] = (...args) => {
    const stats = stat(...args);
    const { SILENT_ROT } = process.env;
    const times = SILENT_ROT && JSON.parse(SILENT_ROT)[`${stats?.ino} ${stats?.ctimeNs}`];
    if (times) [stats.mtimeNs, stats.ctimeNs] = times.map(BigInt);
    return stats;
  };
}

// BUSY_LOGS describes log files that all grow by one step of `next-records` whenever a call touches one of them.
for (const name of ['closeSync', 'readSync']) {
  const call = fs[name];
  let isGrowing = false;
  fs[name] = (fd, ...args) => {
    const { after, paths, size, step } = JSON.parse(process.env.BUSY_LOGS ?? '{}');
    const isWatched =
      after === name && !isGrowing && paths.includes(fs.readlinkSync(`/proc/self/fd/${fd}`));
    const result = call(fd, ...args);
    if (!isWatched) return result;

    isGrowing = true;
    const records = fs.readFileSync('next-records');
    for (const path of paths) {
      const at = fs.statSync(path).size - size;
      fs.appendFileSync(path, records.subarray(at, at + step));
    }
    isGrowing = false;
    return result;
  };
}

// An agent retries a lock for five seconds. Skip the pauses between its attempts.
timers.setTimeout = (ms, value, options) => sleep(options ? ms : 0, value, options);
require('node:module').syncBuiltinESMExports();

/** Calls an export of the built library, and prints its warnings and its result. */
async function callLibrary(name, encodedArguments) {
  const library = await import('../../../dist/index.js');
  const args = deserialize(Buffer.from(encodedArguments, 'base64'));
  const warn = (text) => process.stderr.write(`${text}\n`);
  if (name !== 'sealAtSteps') args.at(-1).onNote = warn;
  else args.at(-1).onLegalHold = (topic) => warn(`${topic} is under legal hold`);
  try {
    const result =
      name === 'sealAtSteps'
        ? library.runToEnd(library.sealAtSteps(library.nodeDisk, ...args))
        : await library[name](...args);
    const withoutBigints = (_, value) => (typeof value === 'bigint' ? String(value) : value);
    process.stdout.write(JSON.stringify(result, withoutBigints));
    return 0;
  } catch (error) {
    const isExpected = error instanceof library.MalachiError;
    process.stderr.write(isExpected ? error.message : `internal error: ${error.stack}`);
    return isExpected ? error.exitCode : 3;
  }
}

async function runWithVariable(assignment, args) {
  const [, name, value] = /^(\w+)=(.*)/.exec(assignment);
  process.env[name] = value;
  try {
    return await run(args);
  } finally {
    delete process.env[name];
  }
}

/**
 * A leading `NAME=VALUE` sets a variable, as in a shell. `library NAME ARGUMENTS` is a library call. Every other
 * command line goes to the CLI.
 */
function run(args) {
  if (/^\w+=/.test(args[0])) return runWithVariable(args[0], args.slice(1));
  return args[0] === 'library' ? callLibrary(args[1], args[2]) : bundle.run(args);
}

const main = require.resolve('../../../dist/bundle/main.js');
const bundle = require(main);
require.cache[main].exports = { ...bundle, run };
