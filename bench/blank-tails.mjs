// Compares planning the blank tails that a crash leaves with settling them directly.
//
// Arguments: [SEGMENTS [MIB [RUNS]]] (8 64 5). Each open copy is preallocated to MIB.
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
