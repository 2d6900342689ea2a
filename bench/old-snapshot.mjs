// Compares plan-overrun and a dry settle with an old snapshot and with a current one, on a healthy cluster.
//
// Arguments: [SEGMENTS [RECORDS [RUNS]]] (1000 16 5). The old snapshot lists only the first segment, as active.
//
// The old snapshot starts the search for hidden overruns. The commands run locally and through three agents,
// whose CPU time and reads are included. The copies are equal record files, record files with blank tails
// on the followers, or batch files that each node has divided differently. With blank tails, the current
// snapshot also has copies to settle, so its `settle` does more work.
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packBatches } from '../dist/format/batch/pack.js';
import { upgradeFormatMarker } from '../dist/format/layout/markers.js';
import { NODES, logOf, writeCluster } from './cluster.mjs';
import { MIB, median, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, bin, timed } from './processes.mjs';
import { sized } from './size.mjs';

const [segments = 1000, records = 16, runs = 5] = process.argv.slice(2).map(Number);
const framesFrom = (offset) => recordFrames(offset, records, 1024);
const [, ...FOLLOWERS] = NODES;

function forEachLog(directory, nodes, change) {
  for (const node of nodes)
    for (let seq = 0; seq < segments; seq++) change(logOf(directory, node, seq, records), node);
}

/** A roll fences and trims only the primary's copy. */
function preallocateFollowers(directory) {
  const size = 4 * framesFrom(0n).length;
  forEachLog(directory, FOLLOWERS, (log) => {
    rmSync(join(log, '../SEALED'));
    truncateSync(log, size);
  });
}

/** Each node cuts its batches differently. No file has a manifest. */
function convertToBatches(directory) {
  forEachLog(directory, NODES, (log, node) => {
    const options = { codec: 'none', batchRecords: 4 + NODES.indexOf(node) };
    writeFileSync(log, Buffer.concat([...packBatches([readFileSync(log)], options)]));
  });
  for (const node of NODES)
    writeFileSync(join(directory, node, 'malachi.format'), upgradeFormatMarker(undefined));
}

const LAYOUTS = {
  'equal files': [],
  'blank tails': [preallocateFollowers],
  batches: [convertToBatches, preallocateFollowers],
};

function writeInputs(directory) {
  const write = (name, value) => writeFileSync(join(directory, name), JSON.stringify(value));
  const byNode = (valueOf) =>
    Object.fromEntries(NODES.map((node) => [`malachi@${node}`, valueOf(node)]));
  const nodes = byNode((node) => join(directory, node));
  const hosts = byNode((node) => ({
    exec: ['env', `HOST=${node}`, process.execPath],
    program: bin,
  }));
  write('local.json', { nodes });
  write('agents.json', { nodes, hosts });
  const topic = JSON.parse(readFileSync(join(directory, 'metadata.json'), 'utf8'));
  const [range] = topic.ranges;
  const active = { state: 'active', length: null, byte_size: null, sealed_at: null };
  range.segments = [{ ...range.segments[0], ...active }];
  write('old.json', topic);
}

/** Once the shell has waited for the command, its counter includes the reads of the command and its agents. */
const COUNT_READS = '"$@"; code=$?; grep rchar /proc/$$/io >&2; exit $code';

function report(directory, title, command, access) {
  const run = (snapshot) => {
    const args = [
      '--cluster',
      join(directory, `${access}.json`),
      '--metadata',
      join(directory, snapshot),
    ];
    const { cpu, stderr } = timed([
      'sh',
      '-c',
      COUNT_READS,
      'sh',
      process.execPath,
      bin,
      command,
      ...args,
    ]);
    return { cpu, mib: parseInt(stderr.split('rchar:')[1]) / MIB };
  };
  const samples = Array.from({ length: runs }, () => [run('old.json'), run('metadata.json')]);
  const pairOf = (key) => [0, 1].map((at) => median(samples.map((sample) => sample[at][key])));
  const [old, current] = pairOf('cpu');
  const reads = pairOf('mib').map((mib) => mib.toFixed(1));
  console.log(
    `${title}, ${command}, ${access}: ${old.toFixed(2)} s over ${current.toFixed(2)} s = ${(old / current).toFixed(2)}, reads ${reads.join(' over ')} MiB`,
  );
}

const CASES = ['plan-overrun', 'settle'].flatMap((command) => [
  [command, 'local'],
  [command, 'agents'],
]);

console.log(`${MACHINE}; ${3 * segments} copies of ${records} records, runs: ${runs}`);
console.log('An old snapshot over a current one. The target is at most 4 KiB more for each copy.');
for (const [at, [title, changes]] of Object.entries(LAYOUTS).entries()) {
  withDirectory((directory) => {
    writeCluster(directory, { to: segments, records, framesFrom });
    for (const change of changes) change(directory);
    writeInputs(directory);
    for (const [command, access] of sized(CASES, [CASES[at]]))
      report(directory, title, command, access);
  });
}
