// Preloaded into the CLI, its agents and their threads. Appends JSON lines to the file BENCH_PROBE:
// the peak memory of each process and, if BENCH_READS is set, every read. Needs Linux.
const fs = require('node:fs');
const { isMainThread } = require('node:worker_threads');

const { BENCH_PROBE, BENCH_READS, BENCH_HOST = 'controller' } = process.env;
const note = (event) => fs.appendFileSync(BENCH_PROBE, `${JSON.stringify(event)}\n`);

if (BENCH_READS) {
  const { readSync } = fs;
  fs.readSync = (file, ...rest) => {
    const bytes = readSync(file, ...rest);
    note({ path: fs.readlinkSync(`/proc/self/fd/${file}`), bytes });
    return bytes;
  };
  require('node:module').syncBuiltinESMExports();
}
if (isMainThread)
  process.on('exit', () => {
    const peakKib = parseInt(fs.readFileSync('/proc/self/status', 'utf8').split('VmHWM:')[1]);
    note({ host: BENCH_HOST, peakMib: peakKib / 1024 });
  });
