// Runs in every test process and in the Node.js processes that it starts, so that no result depends on what else
// runs on the machine. /proc then looks like that of a host which runs only the test process and its descendants.
// Without a real /proc, that host runs no process at all.
const fs = require('node:fs');

const NAMESPACE_LINK = '/proc/self/ns/pid';
const HOST_NAMESPACE = 'pid:[4026531836]';
/** The parent of the kernel's threads, which every host has. */
const KTHREADD = '2';

/** Lets `handle` answer the calls of an `fs` function whose path matches. */
function intercept(name, pattern, handle) {
  const real = fs[name];
  fs[name] = (path, ...rest) =>
    typeof path === 'string' && pattern.test(path) ? handle(real, path, rest) : real(path, ...rest);
}

function orElse(read, fallback) {
  try {
    return read();
  } catch {
    return fallback;
  }
}

function simulatePlatform(platform) {
  Object.defineProperty(process, 'platform', { value: platform });
  for (const name of ['exists', 'lstat', 'open', 'readdir', 'readFile', 'readlink', 'stat'])
    intercept(`${name}Sync`, /^\/(proc|sys|dev\/shm)(\/|$)/, (real, path, rest) =>
      real(`/nonexistent${path}`, ...rest),
    );
}

/** A process that is not a descendant never becomes one. */
const strangers = new Set();

function isDescendant(pid, ancestor) {
  if (pid === ancestor) return true;
  if (strangers.has(pid)) return false;
  const stat = orElse(() => fs.readFileSync(`/proc/${pid}/stat`, 'latin1'), '');
  const parent = stat.slice(stat.lastIndexOf(')')).split(' ')[2];
  return parent !== undefined && isDescendant(parent, ancestor);
}

function showOnlyDescendants(ancestor) {
  intercept('readlinkSync', /^\/proc\/self\/ns\/pid$/, () => HOST_NAMESPACE);
  for (const name of ['statSync', 'lstatSync'])
    intercept(name, /^\/proc\/1$/, (real, _, rest) => real('/', ...rest));
  intercept('readdirSync', /^\/proc$/, (real, path, rest) => {
    // The listing can fail if any process exits meanwhile. The caller must see that error and list
    // again: an empty result would hide the process that has a file open. Only a system
    // without /proc gets an empty list.
    const entries = fs.existsSync(path) ? real(path, ...rest) : [];
    const pidOf = (entry) => String(entry.name ?? entry);
    const processes = entries.filter((entry) => /^\d+$/.test(pidOf(entry)));
    const own = processes.filter(
      (entry) => pidOf(entry) === KTHREADD || isDescendant(pidOf(entry), ancestor),
    );
    // Forget the processes that have ended, because their PIDs are used again.
    strangers.clear();
    for (const entry of processes) if (!own.includes(entry)) strangers.add(pidOf(entry));
    return own;
  });
}

if (process.env.TEST_PLATFORM) simulatePlatform(process.env.TEST_PLATFORM);
const namespace = orElse(() => fs.readlinkSync(NAMESPACE_LINK), 'none');
process.env.TEST_PROCESS ??= `${process.pid} ${namespace}`;
const [testPid, testNamespace] = process.env.TEST_PROCESS.split(' ');
// A test that gives a command another /proc wants it to see that one.
if (namespace === testNamespace) showOnlyDescendants(testPid);
require('node:module').syncBuiltinESMExports();
