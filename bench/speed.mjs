// Compares a diagnosis with a scan, and a scan with `cat`, on 3 x 8 healthy segments. Linux only.
//
// Usage: npm run bench -- speed [MIB_PER_COPY [RUNS]]. Defaults: 64 and 5.
import { execFileSync } from 'node:child_process';
import { statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODES, commandsOn, logName, logOf, writeCluster } from './cluster.mjs';
import { MIB, median, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, bin, timed } from './processes.mjs';
import { sized } from './size.mjs';

const SEGMENTS = 8;
const VALUE_BYTES = 1024;
const COLD_RUNS = sized(3, 1);
const [copyMib = 64, runs = 5] = process.argv.slice(2).map(Number);

/** Each row is a command, its baseline and the highest acceptable ratio. */
const WARM_ROWS = [
  ['cat'],
  ['inspect', 'cat', 2.5],
  ['diagnose', 'inspect', 1.3],
  ['compare', 'inspect', 1.3],
  ['remote diagnose', 'inspect', 2.2],
  ['compare --json', 'inspect'],
  ['unequal diagnose', 'inspect'],
];
const COLD_ROWS = [['cat'], ['diagnose', 'cat']];

/** Writes a cluster, and returns its log files and the command lines by name. */
function createCluster(directory, records) {
  const framesFrom = (offset) => recordFrames(offset, records, VALUE_BYTES);
  const layout = { to: SEGMENTS, records, framesFrom };
  writeCluster(directory, layout);
  const files = NODES.flatMap((node) =>
    Array.from({ length: SEGMENTS }, (_, seq) => logOf(directory, node, seq, records)),
  );
  // Dirty pages cannot be dropped, and writeback would disturb the measurement.
  execFileSync('sync', files);
  const { inspect, diagnose, compare } = commandsOn(directory, directory);
  const malachi = (...args) => [process.execPath, bin, ...args, '--jobs', '1'];
  const clusterFile = writeClusterFile(directory);
  const commands = {
    cat: ['cat', ...files],
    inspect: malachi(...inspect),
    diagnose: malachi(...diagnose),
    compare: malachi(...compare),
    // Hosts do not share a CPU cache, so the local agents take turns.
    'remote diagnose': malachi('diagnose', '--cluster', clusterFile, '--parallel', '1'),
    'compare --json': malachi(...compare, '--json'),
    'unequal diagnose': malachi(...createUnequalCluster(`${directory}-unequal`, layout).diagnose),
  };
  return { files, commands };
}

/** The same records, but each node rolls to a second file at a different offset. */
function createUnequalCluster(directory, layout) {
  const { records, framesFrom } = layout;
  writeCluster(directory, layout);
  for (let seq = 0; seq < SEGMENTS; seq++) {
    const frames = framesFrom(BigInt(seq * records));
    for (const [at, node] of NODES.entries()) {
      const count = Math.floor((records * (at + 1)) / (NODES.length + 1));
      if (count === 0) continue;
      const path = logOf(directory, node, seq, records);
      const bytes = (frames.length / records) * count;
      truncateSync(path, bytes);
      writeFileSync(join(path, '..', logName(seq * records + count)), frames.subarray(bytes));
    }
  }
  execFileSync('sync', ['--file-system', directory]);
  return commandsOn(directory, directory);
}

/** Every node gets a local agent. An agent uses all available cores, so each is limited to one. */
function writeClusterFile(directory) {
  const [core] = /\d+/.exec(
    execFileSync('grep', ['Cpus_allowed_list', '/proc/self/status'], { encoding: 'utf8' }),
  );
  const host = { exec: ['taskset', '-c', core, process.execPath], program: bin };
  const byNode = (valueOf) =>
    Object.fromEntries(NODES.map((node) => [`malachi@${node}`, valueOf(node)]));
  const nodes = byNode((node) => join(directory, node));
  const path = join(directory, 'cluster.json');
  writeFileSync(
    path,
    JSON.stringify({ nodes, hosts: byNode(() => host), metadata: ['metadata.json'] }),
  );
  return path;
}

/** Evicts only these files from the page cache. Has no effect on tmpfs. */
function dropFromCache(files) {
  for (const file of files)
    execFileSync('dd', [`if=${file}`, 'iflag=nocache', 'count=0', 'status=none']);
}

/** Runs the rows in turn, and prints each median minus the median on the tiny cluster. */
function printRows(rows, { full, tiny }, { clock, count, prepare = () => undefined }) {
  const samples = rows.map(() => ({ full: [], tiny: [] }));
  for (let run = 0; run < count; run++) {
    for (const [at, [name]] of rows.entries()) {
      samples[at].tiny.push(timed(tiny.commands[name], 0)[clock]);
      prepare();
      samples[at].full.push(timed(full.commands[name], 0)[clock]);
    }
  }
  const seconds = Object.fromEntries(
    rows.map(([name], at) => [name, median(samples[at].full) - median(samples[at].tiny)]),
  );
  const bytes = full.files.length * statSync(full.files[0]).size;
  for (const [name, baseline, atMost] of rows) {
    const ratio = seconds[name] / seconds[baseline];
    const cells = [
      name.padEnd(16),
      `${seconds[name].toFixed(2).padStart(5)} s`,
      `${(bytes / seconds[name] / 1e9).toFixed(2).padStart(5)} GB/s`,
      baseline && `${ratio.toFixed(2).padStart(5)} x ${baseline.padEnd(7)}`,
      atMost && `target <= ${atMost}${ratio > atMost ? '  MISSED' : ''}`,
    ];
    console.log(`  ${cells.filter(Boolean).join('  ')}`);
  }
}

withDirectory((directory) => {
  const records = Math.ceil((copyMib * MIB) / (VALUE_BYTES + 39));
  const clusters = {
    full: createCluster(join(directory, 'full'), records),
    tiny: createCluster(join(directory, 'tiny'), 1),
  };
  console.log(MACHINE);
  console.log(`3 x ${SEGMENTS} copies of ${copyMib} MiB, one job, start-up subtracted`);
  console.log(`Warm cache, CPU time, median of ${runs}:`);
  printRows(WARM_ROWS, clusters, { clock: 'cpu', count: runs });
  console.log(`Cold cache, elapsed time, median of ${COLD_RUNS}:`);
  const prepare = () => dropFromCache(clusters.full.files);
  printRows(COLD_ROWS, clusters, { clock: 'elapsed', count: COLD_RUNS, prepare });
});
