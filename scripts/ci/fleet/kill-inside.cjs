// Kills the process just before disk change number KILL_INSIDE.
const fs = require('node:fs');

let left = Number(process.env.KILL_INSIDE);
for (const name of ['writeSync', 'ftruncateSync', 'renameSync', 'unlinkSync']) {
  const change = fs[name];
  fs[name] = (...args) => {
    if (--left === 0) process.kill(process.pid, 'SIGKILL');
    return change(...args);
  };
}
