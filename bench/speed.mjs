// Compares a diagnosis with a scan, and a scan with `cat`, on healthy segments. Linux only.
//
// Usage: npm run bench -- speed [MIB_PER_COPY [RUNS [CASE...]]]. Defaults: 64, 5 and all cases.
// `warm` and `cold` read 3 x 8 copies of that size. `cold-small` reads 30,000 copies of 4 records.
//
// The large copies have 1 KiB values, and GB/s counts all copies. A warm result is the time of one job,
// minus that on segments of one record. The remote diagnosis includes three local agents and the controller.
// A cold result includes start-up, with one job or `cat` per core. Only the contents of files are evicted:
// directories and inodes stay cached. bare-scan.mjs shows the least time that Node needs for a cold scan.
//
// Results on the EPYC machine, besides those in docs/performance.md. All are medians of 31 runs, or of 5
// for the small copies.
//
//   cold        cat 0.60 s, bare Node 0.70 s
//   cold-small  cat 1.6 s, bare Node 1.3 s
//   warm        compare 5.0 GB/s, compare --json 1.3 GB/s, unequal diagnose 1.5 GB/s
//
// With unequal files, every copy is verified and hashed.
import { execFileSync } from 'node:child_process';
import { statSync, truncateSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { NODES, commandsOn, logName, logOf, writeCluster } from './cluster.mjs';
import { MIB, median, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, bin, timed } from './processes.mjs';
import { sized } from './size.mjs';

const SEGMENTS = 8;
const VALUE_BYTES = 1024;
const CORES = availableParallelism();
const [copyMib = 64, runs = 5] = process.argv.slice(2, 4).map(Number);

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

/** Writes a cluster, and returns its layout and log files. */
function writeCopies(directory, segments, records, valueBytes) {
  const framesFrom = (offset) => recordFrames(offset, records, valueBytes);
  const layout = { to: segments, records, framesFrom };
  writeCluster(directory, layout);
  // Dirty pages cannot be dropped, and writeback would disturb the measurement.
  execFileSync('sync', ['--file-system', directory]);
  const files = NODES.flatMap((node) =>
    Array.from({ length: segments }, (_, seq) => logOf(directory, node, seq, records)),
  );
  return { layout, files };
}

/** Writes a cluster, and returns its log files and the warm command lines by name. */
function createCluster(directory, records) {
  const { layout, files } = writeCopies(directory, SEGMENTS, records, VALUE_BYTES);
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

/** Prints each row's time, throughput and ratio to its baseline. */
function printRows(rows, files, secondsOf) {
  const bytes = files.length * statSync(files[0]).size;
  for (const [name, baseline, atMost] of rows) {
    const seconds = secondsOf(name);
    const ratio = baseline && seconds / secondsOf(baseline);
    const cells = [
      name.padEnd(16),
      `${seconds.toFixed(2).padStart(5)} s`,
      `${(bytes / seconds / 1e9).toFixed(2).padStart(5)} GB/s`,
      baseline && `${ratio.toFixed(2).padStart(5)} x ${baseline.padEnd(7)}`,
      atMost && `target <= ${atMost}${ratio > atMost ? '  MISSED' : ''}`,
    ];
    console.log(`  ${cells.filter(Boolean).join('  ')}`);
  }
}

/** Measures the rows in turn, and returns each row's samples by name. */
function sample(rows, measure) {
  const samples = Object.fromEntries(rows.map(([name]) => [name, []]));
  for (let run = 0; run < runs; run++) for (const [name] of rows) samples[name].push(measure(name));
  return samples;
}

function measureWarm(directory, records) {
  const full = createCluster(join(directory, 'full'), records);
  const tiny = createCluster(join(directory, 'tiny'), 1);
  console.log(`Warm cache, ${full.files.length} copies, CPU time of one job without start-up:`);
  const samples = sample(WARM_ROWS, (name) =>
    [tiny, full].map(({ commands }) => timed(commands[name], 0).cpu),
  );
  const medianOf = (name, at) => median(samples[name].map((pair) => pair[at]));
  printRows(WARM_ROWS, full.files, (name) => medianOf(name, 1) - medianOf(name, 0));
}

/** Runs the commands with their default options, and one `cat` per core as the baseline. */
function measureCold(directory, { files }, atMost) {
  const list = join(directory, 'files');
  writeFileSync(list, files.join('\0'));
  const inParallel = ['-0', '-a', list, '-P', String(CORES)];
  const { inspect, diagnose } = commandsOn(directory, directory);
  const commands = {
    cat: ['xargs', ...inParallel, '-n', String(Math.ceil(files.length / CORES)), 'cat'],
    'bare Node': [process.execPath, join(import.meta.dirname, 'bare-scan.mjs'), list],
    inspect: [process.execPath, bin, ...inspect],
    diagnose: [process.execPath, bin, ...diagnose],
  };
  // Evicts only these files from the page cache. Has no effect on tmpfs.
  const evict = [...inParallel, '-I{}', 'dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none'];
  const rows = [
    ['cat'],
    ['bare Node', 'cat'],
    ['inspect', 'cat', atMost],
    ['diagnose', 'cat', atMost],
  ];
  // The first read of a file also updates its access time.
  timed(commands.cat, 0);
  console.log(`Cold cache, ${files.length} copies, elapsed time of ${CORES} jobs with start-up:`);
  const samples = sample(rows, (name) => {
    execFileSync('xargs', evict, { env: { PATH: process.env.PATH } });
    return timed(commands[name], 0).elapsed;
  });
  printRows(rows, files, (name) => median(samples[name]));
  for (const [name] of rows) console.log(`  all runs of ${name}: ${samples[name].join(' ')}`);
}

const records = Math.ceil((copyMib * MIB) / (VALUE_BYTES + 39));
const CASES = {
  warm: (directory) => measureWarm(directory, records),
  cold: (directory) =>
    measureCold(directory, writeCopies(directory, SEGMENTS, records, VALUE_BYTES), 1.25),
  'cold-small': (directory) =>
    measureCold(directory, writeCopies(directory, sized(10_000, 2), 4, 64), 3),
};
const names = process.argv.length > 4 ? process.argv.slice(4) : Object.keys(CASES);
if (!names.every((name) => Object.hasOwn(CASES, name)))
  throw new Error(`expected cases among: ${Object.keys(CASES).join(', ')}`);
console.log(`${MACHINE}; large copies of ${copyMib} MiB, medians of ${runs}`);
for (const name of names) withDirectory(CASES[name]);
