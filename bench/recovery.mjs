// Measures `diagnose --plan-out` and `apply` together, through three agents, beside `cat` and `cp`.
//
// npm run bench -- recovery [CASE...] [SEALED [SEALED_MIB [ACTIVE [ACTIVE_MIB]]]]   (16 64 4 32)
//
// CASE is power-cut, quick, replaced-disk, many-segments or one-node (default: all). The sizes do not
// apply to many-segments. one-node measures other commands: see one-node.mjs.
//
// Each of three hosts has 16 sealed segments of 64 MiB and 4 active ones of 32 MiB, with 1 KiB values.
// Two hosts lack the last 5 and 10 records of each active segment. In replaced-disk, one host is empty.
// many-segments has only 300 active segments of 200 records. Each host is an agent behind a pipe. The
// bytes read include all processes and pipes.
//
// Medians of 4 runs on the EPYC machine, besides those in docs/performance.md:
//
//   Case           Time           Baseline                 Ratio  Controller
//   power-cut      5.5 s CPU      cat of the cluster        17.9   81 MiB
//   quick          3.7 s CPU      cat of the cluster        12.0   78 MiB
//   replaced-disk  15 s CPU       cp and sync of one host    9.5  105 MiB
//   many-segments  6.7 s elapsed  a local diagnose           6.6  113 MiB
//
// Each of the first three cases backs up 0.1 MiB. The plan takes 4 MiB for the replaced disk, and less
// than 0.1 MiB for the power cut. The main costs are starting the agents, hashing each changed copy four
// times, passing a replaced disk's data through two pipes, and the ten fsync calls that order each append.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { logName } from './cluster.mjs';
import { MIB, noise, withDirectory } from './files.mjs';
import { oneNodeReturns } from './one-node.mjs';
import { MACHINE, bin, reporter, timed } from './processes.mjs';
import { sized } from './size.mjs';

const CASES = ['power-cut', 'quick', 'replaced-disk', 'many-segments', 'one-node'];
const args = process.argv.slice(2);
const named = args.filter((word) => CASES.includes(word));
const sizes = args.filter((word) => !CASES.includes(word)).map(Number);
if (sizes.some(Number.isNaN)) throw new Error(`expected sizes or one of: ${CASES.join(', ')}`);
const isSelected = (name) => named.length === 0 || named.includes(name);
const [SEALED = 16, SEALED_MIB = 64, ACTIVE = 4, ACTIVE_MIB = 32] = sizes;
const TARGETS = { connections: 6, quick: 12, replacedDisk: 5, manySegments: 4 };
const HOSTS = ['n1', 'n2', 'n3'];
const NODES = HOSTS.map((host) => `malachi@${host}`);
const VALUE_BYTES = 1024;
/** The records that each host lacks at the end of every active segment. */
const LAG = [0, 5, 10];
const YESTERDAY = Date.now() / 1000 - 86_400;
/** Makes the controller report the bytes that pass through the pipes of each agent. */
const COUNTER = `
  import processes from 'node:child_process';
  import { appendFileSync } from 'node:fs';
  const { spawn } = processes;
  processes.spawn = (...call) => {
    const child = spawn(...call);
    return child.on('close', () => appendFileSync('traffic', child.stdin.bytesWritten + child.stdout.bytesRead + ' '));
  };`;
const counter = `--import=data:text/javascript,${encodeURIComponent(COUNTER)}`;

function writeSegment(directory, topic, seq, count, state) {
  const start = seq * count;
  const values = noise(count * VALUE_BYTES, start + topic.length);
  const frames = Array.from({ length: count }, (_, at) => {
    const value = values.subarray(at * VALUE_BYTES, (at + 1) * VALUE_BYTES);
    const key = Buffer.from(topic);
    return encodeFrame({
      offset: BigInt(start + at),
      timestamp: 1_700_000_000_000n,
      key,
      value,
      headers: [],
    });
  });
  const bytes = Buffer.concat(frames);
  for (const [at, host] of HOSTS.entries()) {
    const copy = join(directory, host, 'log', `${topic}-r0-s${seq}`);
    const lag = state === 'sealed' ? 0 : LAG[at];
    fs.mkdirSync(copy, { recursive: true });
    fs.writeFileSync(
      join(copy, logName(start)),
      bytes.subarray(0, (count - lag) * frames[0].length),
    );
    if (state !== 'sealed') continue;
    fs.writeFileSync(join(copy, 'SEALED'), '');
    for (const name of fs.readdirSync(copy)) fs.utimesSync(join(copy, name), YESTERDAY, YESTERDAY);
  }
  const seal = state === 'sealed' && {
    length: count,
    byte_size: bytes.length,
    sealed_at: 1_700_000_000_000,
  };
  return { seq, start_offset: start, state, ...seal, primary: NODES[0], replica_set: NODES };
}

function writeCluster(directory, { sealed = 0, sealedRecords, active, activeRecords }) {
  const topic = (name, segments) => ({ name, ranges: [{ seq: 0, segments }] });
  const times = (length, make) => Array.from({ length }, (_, at) => make(at));
  const old = times(sealed, (seq) => writeSegment(directory, 'old', seq, sealedRecords, 'sealed'));
  const topics = [
    ...(old.length > 0 ? [topic('old', old)] : []),
    ...times(active, (at) =>
      topic(`new${at}`, [writeSegment(directory, `new${at}`, 0, activeRecords, 'active')]),
    ),
  ];
  const byNode = (value) => Object.fromEntries(HOSTS.map((host, at) => [NODES[at], value(host)]));
  const cluster = {
    nodes: byNode((host) => join(directory, host, 'log')),
    // Nodes with the same prefix would be one host, and would share an agent.
    hosts: byNode((host) => ({ exec: ['env', `HOST=${host}`, process.execPath], program: bin })),
    metadata: ['metadata.json'],
  };
  fs.writeFileSync(join(directory, 'metadata.json'), JSON.stringify({ topics }));
  fs.writeFileSync(join(directory, 'cluster.json'), JSON.stringify(cluster));
  fs.writeFileSync(join(directory, 'local.json'), JSON.stringify({ ...cluster, hosts: undefined }));
}

const bytesOf = (pattern) =>
  parseInt(
    execFileSync('bash', ['-c', `du -scb ${pattern} 2>/dev/null | tail -1`], { encoding: 'utf8' }),
  );
/** Includes the children that have ended. */
const bytesRead = () => parseInt(fs.readFileSync('/proc/self/io', 'utf8').split('rchar:')[1]);
const inMib = (bytes) => `${(bytes / MIB).toFixed(1)} MiB`;

function recover({ planning = [], applying = [] } = {}) {
  const run = (...words) =>
    timed([
      process.execPath,
      reporter,
      counter,
      bin,
      ...words,
      '--cluster',
      'cluster.json',
      '--timeout',
      '600s',
    ]);
  fs.writeFileSync('traffic', '');
  const before = bytesRead();
  const runs = [
    run('diagnose', '--plan-out', 'plan.json', ...planning),
    run('apply', 'plan.json', '--apply', '--yes', ...applying),
  ];
  const traffic = fs.readFileSync('traffic', 'utf8').trim().split(' ').map(Number);
  const result = {
    read: bytesRead() - before,
    sent: traffic.reduce((sum, bytes) => sum + bytes),
    connections: traffic.length,
    cpu: runs[0].cpu + runs[1].cpu,
    elapsed: runs[0].elapsed + runs[1].elapsed,
    peakMib: Math.max(...runs.map(({ stderr }) => JSON.parse(stderr.split('\n').at(-1)).peakMib)),
    backups: bytesOf('n?/malachi-quarantine'),
    plan: bytesOf('plan.json*'),
  };
  timed([process.execPath, bin, 'diagnose', '--cluster', 'cluster.json'], 0);
  return result;
}

function report(title, result, [size, sizeName], [clock, base, baseName, target]) {
  const { read, sent, connections, cpu, elapsed, peakMib, backups, plan } = result;
  const ratio = `${(result[clock] / base).toFixed(1)} times ${baseName} (${base.toFixed(2)} s)`;
  console.log(
    `${title}: ${elapsed.toFixed(1)} s, CPU ${cpu.toFixed(1)} s, controller ${peakMib.toFixed(0)} MiB`,
  );
  console.log(
    `  ${clock === 'cpu' ? 'CPU' : clock} time ${ratio}${target ? `, target ${target}` : ''}`,
  );
  console.log(`  ${connections} connections, target ${TARGETS.connections}`);
  console.log(`  read ${(read / size).toFixed(1)} times ${sizeName}`);
  console.log(`  sent ${inMib(sent)}, backed up ${inMib(backups)}, plan ${inMib(plan)}`);
}

/** Undoes the last recovery, so that the next case starts from the same cluster. */
function restore() {
  const words = ['restore', 'plan.json', '--cluster', 'cluster.json', '--apply', '--yes'];
  timed([process.execPath, bin, ...words], 0);
}

function largeSegments(directory) {
  process.chdir(directory);
  const recordsIn = (mib) => Math.round((mib * MIB) / VALUE_BYTES);
  writeCluster(directory, {
    sealed: SEALED,
    sealedRecords: recordsIn(SEALED_MIB),
    active: ACTIVE,
    activeRecords: recordsIn(ACTIVE_MIB),
  });
  const [cluster, active, disk] = ['n?/log', 'n?/log/new*', 'n1/log'].map(bytesOf);
  console.log(`Cluster ${inMib(cluster)}, active copies ${inMib(active)}`);
  // The first run fills the page cache.
  const catAll = () => timed(['bash', '-c', 'sync; find n?/log -name "*.log" -exec cat {} +']).cpu;
  const cat = ['cpu', Math.min(catAll(), catAll()), 'cat'];
  if (isSelected('power-cut')) {
    report('Power cut', recover(), [cluster, 'the cluster'], cat);
    if (isSelected('quick')) restore();
  }
  if (isSelected('quick')) {
    const quick = recover({ planning: ['--quick'] });
    report('Power cut, --quick', quick, [active, 'the active copies'], [...cat, TARGETS.quick]);
  }
  if (!isSelected('replaced-disk')) return;
  // The surviving hosts are in sync, whichever cases ran before.
  if (!fs.existsSync('plan.json')) recover({ planning: ['--quick'] });
  execFileSync('bash', [
    '-c',
    'mv n3/log old && mkdir n3/log && rm -r n?/malachi-quarantine plan*',
  ]);
  const replaced = recover({ applying: ['--confirm-volume', 'malachi@n3'] });
  // Like the recovery, this writes to memory and disk space that were not just in use.
  const { cpu } = timed(['bash', '-c', 'cp -r n1/log copy && sync']);
  report(
    'Replaced disk',
    replaced,
    [disk, 'the disk'],
    ['cpu', cpu, 'cp and sync', TARGETS.replacedDisk],
  );
}

function manySegments(directory) {
  process.chdir(directory);
  writeCluster(directory, { active: sized(300, 3), activeRecords: 200 });
  execFileSync('sync');
  const cluster = bytesOf('n?/log');
  const local = () => timed([process.execPath, bin, 'diagnose', '--cluster', 'local.json']).elapsed;
  const base = ['elapsed', Math.min(local(), local()), 'a local diagnose', TARGETS.manySegments];
  report('300 active segments of 200 records', recover(), [cluster, 'the cluster'], base);
}

console.log(MACHINE);
if (['power-cut', 'quick', 'replaced-disk'].some(isSelected)) withDirectory(largeSegments);
if (isSelected('many-segments')) withDirectory(manySegments);
if (isSelected('one-node')) {
  const size = { sealed: SEALED, sealedMib: SEALED_MIB, active: ACTIVE, activeMib: ACTIVE_MIB };
  withDirectory((directory) => oneNodeReturns(directory, size));
}
