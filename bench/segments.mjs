// Measures each command's CPU time and peak memory on one thread, on many small segments with three replicas.
// 300,000 segments take 7 GiB of disk and 2.7 million inodes.
//
// npm run bench -- segments [SEGMENTS…]   (10000 30000 100000 300000)
//
// The segments are healthy and sealed, and each copy has four small records. The results were measured on tmpfs.
// docs/performance.md has those for 100,000 segments. For 10,000 segments on the Xeon machine:
//
//   inspect       4.1 s, 102 MiB
//   plan-overrun  2.6 s, 109 MiB
//   diagnose      9.1 s, 128 MiB
//
// At 100,000 segments on the EPYC machine, the slowest command is a `scrub` of all three nodes (100 s),
// and the largest is `report` (283 MiB).
import { commandsOn, writeCluster } from './cluster.mjs';
import { recordFrames, withDirectory } from './files.mjs';
import { MACHINE, usageOf } from './processes.mjs';

const RECORDS = 4;
const WITHOUT_JOBS = new Set(['plan-overrun', 'scrub']);
const given = process.argv.slice(2).map(Number);
const sizes = given.length > 0 ? given.sort((a, b) => a - b) : [10_000, 30_000, 100_000, 300_000];
const framesFrom = (offset) => recordFrames(offset, RECORDS, 64);
const usages = {};

withDirectory((directory) => {
  for (const [at, to] of sizes.entries()) {
    writeCluster(directory, { from: sizes[at - 1], to, records: RECORDS, framesFrom });
    withDirectory((out) => {
      for (const [name, args] of Object.entries(commandsOn(directory, out))) {
        const usage = usageOf(...args, ...(WITHOUT_JOBS.has(name) ? [] : ['--jobs', '1']));
        (usages[name] ??= []).push(usage);
        console.error(`${to} segments, ${name}: ${cell(usage)}`);
      }
    });
  }
});

function cell({ cpuSeconds, peakMib }) {
  return `${cpuSeconds.toFixed(1)} s, ${peakMib.toFixed(0)} MiB`;
}

const line = (cells) => console.log(`| ${cells.map((text) => text.padEnd(16)).join(' | ')} |`);
console.log(`${MACHINE}; growth: time per segment, last column divided by first`);
line(['segments', ...sizes.map((size) => size.toLocaleString('en')), 'growth']);
for (const [name, row] of Object.entries(usages)) {
  const growth = row.at(-1).cpuSeconds / sizes.at(-1) / (row[0].cpuSeconds / sizes[0]);
  line([name, ...row.map(cell), growth.toFixed(2)]);
}
