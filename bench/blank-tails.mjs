// Compares planning the blank tails that a crash leaves with settling them directly.
//
// Arguments: [SEGMENTS [MIB [RUNS]]] (8 64 5). Each open copy is preallocated to MIB.
//
// The segments are sealed and local, and each copy on a crashed node has 100 records. The target for
// `diagnose --plan-out` is at most twice the CPU time of `settle --all --apply`, with no more memory.
// The largest cost is one pass of SHA-256 over each distinct file.
//
// Medians of 3 runs on the EPYC machine. The last column is the ratio with OPENSSL_ia32cap=:~0x20000000.
//
//   Crashed nodes  Zeros    Plan           settle          Ratio  Without SHA instructions
//   1              written  1.9 s, 91 MiB  1.5 s, 151 MiB  1.3    1.8
//   1              sparse   2.0 s, 92 MiB  1.5 s, 149 MiB  1.4    2.0
//   3              written  2.7 s, 92 MiB  4.1 s, 152 MiB  0.7    0.7
//   3              sparse   2.6 s, 97 MiB  4.3 s, 153 MiB  0.6    1.0
import { appendFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { NODES, commandsOn, logOf, writeCluster } from './cluster.mjs';
import { MIB, median, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, usageOf } from './processes.mjs';

const [segments = 8, mib = 64, runs = 5] = process.argv.slice(2).map(Number);
const RECORDS = 100;
const framesFrom = (offset) => recordFrames(offset, RECORDS, 1024);
const sealedBytes = framesFrom(0n).length;

const PREALLOCATIONS = {
  written: (log) => appendFileSync(log, Buffer.alloc(mib * MIB - sealedBytes)),
  sparse: (log) => truncateSync(log, mib * MIB),
};

function measure(directory, crashedNodes, preallocate) {
  writeCluster(directory, { to: segments, records: RECORDS, framesFrom });
  const logs = crashedNodes.flatMap((node) =>
    Array.from({ length: segments }, (_, seq) => logOf(directory, node, seq, RECORDS)),
  );
  for (const log of logs) {
    rmSync(join(log, '../SEALED'));
    preallocate(log);
  }
  const commands = commandsOn(directory, directory);
  // Warms the page cache, so that the first command does not pay for both.
  usageOf(...commands.inspect);
  const plan = usageOf(...commands.diagnose, '--plan-out', join(directory, 'plan.json'));
  const writing = ['--all', '--apply', '--yes', '--quarantine', join(directory, 'quarantine')];
  const settle = usageOf(...commands.settle, ...writing);
  if (logs.some((log) => statSync(log).size !== sealedBytes))
    throw new Error('settle left a blank tail');
  return { plan, settle };
}

function formatRatio(samples, key, unit, digits) {
  const plan = median(samples.map((sample) => sample.plan[key]));
  const settle = median(samples.map((sample) => sample.settle[key]));
  return `${plan.toFixed(digits)} over ${settle.toFixed(digits)} ${unit} = ${(plan / settle).toFixed(2)}`;
}

console.log(`${MACHINE}; ${segments} segments, ${mib} MiB per open copy, runs: ${runs}`);
console.log('diagnose --plan-out over settle --all --apply. The target for CPU time is 2.');
for (const crashedNodes of [NODES.slice(0, 1), NODES]) {
  for (const [kind, preallocate] of Object.entries(PREALLOCATIONS)) {
    const samples = Array.from({ length: runs }, () =>
      withDirectory((directory) => measure(directory, crashedNodes, preallocate)),
    );
    const cpu = formatRatio(samples, 'cpuSeconds', 's', 2);
    const memory = formatRatio(samples, 'peakMib', 'MiB', 0);
    console.log(`${kind} zeros on ${crashedNodes.join(', ')}: CPU ${cpu}, peak memory ${memory}`);
  }
}
