// Compares the CPU time of the core commands on many small copies with that of GNU find.
//
// Arguments: [SEGMENTS [RUNS]] (10000 5). Each segment has three copies, and every tenth has one overrun.
//
// The copies are on disk. The helper process for leases and ACLs is not counted. As medians of 5 runs on
// the Xeon machine, `inspect` takes 2.2 times as long as `find -exec cat`, and `plan-overrun` 2.9 times as
// long as a `find` that prints sizes. docs/performance.md has the ratio of `settle`. The last two miss their targets.
//
// The main costs of `plan-overrun` are listing each copy, compiling its code and validating the metadata.
// Those of `settle` are 15 fsync calls for each copy, and the checks for open files.
import { appendFileSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { NODES, commandsOn, logOf, writeCluster } from './cluster.mjs';
import { median, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, bin, timed } from './processes.mjs';

const [segments = 10_000, runs = 5] = process.argv.slice(2).map(Number);
const RECORDS = 4;
const framesFrom = (offset) => recordFrames(offset, RECORDS, 64);

function addOverruns(directory) {
  for (let seq = 0; seq < segments; seq += 10) {
    const log = logOf(directory, 'n3', seq, RECORDS);
    for (const name of readdirSync(dirname(log)))
      if (!name.endsWith('.log')) rmSync(join(dirname(log), name));
    appendFileSync(log, framesFrom(BigInt((seq + 1) * RECORDS)));
  }
}

function report(name, target, { args, baseline, prepare }) {
  const samples = Array.from({ length: runs }, () => {
    prepare?.();
    timed(['sync']);
    return { base: timed(baseline).cpu, own: timed([process.execPath, bin, ...args], 0).cpu };
  });
  const own = median(samples.map((sample) => sample.own));
  const base = median(samples.map((sample) => sample.base));
  console.log(
    `${name}: ${own.toFixed(2)} s over ${base.toFixed(2)} s = ${(own / base).toFixed(1)}, target ${target}`,
  );
}

console.log(`${MACHINE}; ${3 * segments} copies, runs: ${runs}. The targets are for 30000 copies.`);
withDirectory((directory) => {
  writeCluster(directory, { to: segments, records: RECORDS, framesFrom });
  const commands = commandsOn(directory, directory);
  const find = ['find', ...NODES.map((node) => join(directory, node)), '-name', '*.log'];
  const sizes = [...find, '-printf', '%s %p\\n'];
  const writing = ['--all', '--apply', '--yes', '--quarantine', join(directory, 'quarantine')];
  report('inspect over find -exec cat', 2.5, {
    args: commands.inspect,
    baseline: [...find, '-exec', 'cat', '{}', '+'],
  });
  report('plan-overrun over find', 2, { args: commands['plan-overrun'], baseline: sizes });
  report('settle --all over find', 10, {
    args: [...commands.settle, ...writing],
    baseline: sizes,
    prepare: () => addOverruns(directory),
  });
});
