// Preload with `node --require` to kill the process after file change number KILL_AFTER.
// If KILL_AT names a function of `fs`, only the calls of that function count.
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');

const CHANGES = [
  ...['writeSync', 'ftruncateSync', 'fsyncSync', 'fchownSync', 'fchmodSync', 'renameSync'],
  ...['unlinkSync', 'mkdirSync', 'rmdirSync', 'symlinkSync'],
];
let left = Number(process.env.KILL_AFTER);
for (const name of process.env.KILL_AT ? [process.env.KILL_AT] : CHANGES) {
  const call = fs[name];
  fs[name] = (...args) => {
    const answer = call(...args);
    if (--left === 0) process.kill(process.pid, 'SIGKILL');
    return answer;
  };
}
syncBuiltinESMExports();
