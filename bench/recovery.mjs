// Measures `diagnose --plan-out` and `apply` together, through three agents, beside `cat` and `cp`.
//
// node bench/recovery.mjs [SEALED [SEALED_MIB [ACTIVE [ACTIVE_MIB]]]]   (16 64 4 32)
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { logName } from './cluster.mjs';
import { MIB, noise, withDirectory } from './files.mjs';
import { MACHINE, bin, reporter, timed } from './processes.mjs';

const [SEALED = 16, SEALED_MIB = 64, ACTIVE = 4, ACTIVE_MIB = 32] = process.argv
  .slice(2)
  .map(Number);
const HOSTS = ['n1', 'n2', 'n3'];
const NODES = HOSTS.map((host) => `malachi@${host}`);
const VALUE_BYTES = 1024;
/** The records that each host lacks at the end of every active segment. */
const LAG = [0, 5, 10];
const YESTERDAY = Date.now() / 1000 - 86_400;
/** Makes the controller report the bytes that pass through the pipes of its agents. */
const COUNTER = `
  import processes from 'node:child_process';
  import { appendFileSync } from 'node:fs';
  const { spawn } = processes;
  processes.spawn = (...call) => {
    const child = spawn(...call);
    return child.on('close', () => appendFileSync('traffic', child.stdin.bytesWritten + child.stdout.bytesRead + ' '));
  };`;
const counter = `--import=data:text/javascript,${encodeURIComponent(COUNTER)}`;

function writeSegment(directory, topic, seq, mib, state) {
  const count = Math.round((mib * MIB) / VALUE_BYTES);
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

function writeCluster(directory) {
  const topic = (name, segments) => ({ name, ranges: [{ seq: 0, segments }] });
  const times = (length, make) => Array.from({ length }, (_, at) => make(at));
  const topics = [
    topic(
      'old',
      times(SEALED, (seq) => writeSegment(directory, 'old', seq, SEALED_MIB, 'sealed')),
    ),
    ...times(ACTIVE, (at) =>
      topic(`new${at}`, [writeSegment(directory, `new${at}`, 0, ACTIVE_MIB, 'active')]),
    ),
  ];
  const exec = [process.execPath];
  const byNode = (value) => Object.fromEntries(HOSTS.map((host, at) => [NODES[at], value(host)]));
  const cluster = {
    nodes: byNode((host) => join(directory, host, 'log')),
    hosts: byNode(() => ({ exec, program: bin })),
    metadata: ['metadata.json'],
  };
  fs.writeFileSync(join(directory, 'metadata.json'), JSON.stringify({ topics }));
  fs.writeFileSync(join(directory, 'cluster.json'), JSON.stringify(cluster));
}

const bytesOf = (pattern) =>
  parseInt(
    execFileSync('bash', ['-c', `du -scb ${pattern} 2>/dev/null | tail -1`], { encoding: 'utf8' }),
  );
/** Includes the children that have ended. */
const bytesRead = () => parseInt(fs.readFileSync('/proc/self/io', 'utf8').split('rchar:')[1]);
const inMib = (bytes) => `${(bytes / MIB).toFixed(1)} MiB`;

function recover(...options) {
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
    run('diagnose', '--plan-out', 'plan.json', ...options),
    run('apply', 'plan.json', '--apply', '--yes'),
  ];
  const sent = fs
    .readFileSync('traffic', 'utf8')
    .split(' ')
    .reduce((sum, line) => sum + Number(line), 0);
  const result = {
    read: bytesRead() - before,
    sent,
    cpu: runs[0].cpu + runs[1].cpu,
    elapsed: runs[0].elapsed + runs[1].elapsed,
    peakMib: Math.max(...runs.map(({ stderr }) => JSON.parse(stderr.split('\n').at(-1)).peakMib)),
    backups: bytesOf('n?/malachi-quarantine'),
    plan: bytesOf('plan.json*'),
  };
  timed([process.execPath, bin, 'diagnose', '--cluster', 'cluster.json'], 0);
  return result;
}

function report(
  title,
  { read, sent, cpu, elapsed, peakMib, backups, plan },
  [size, sizeName],
  [base, baseName],
) {
  console.log(`${title}: ${elapsed.toFixed(1)} s, controller ${peakMib.toFixed(0)} MiB`);
  console.log(
    `  read ${(read / size).toFixed(1)} times ${sizeName}, CPU ${cpu.toFixed(1)} s or ${(cpu / base).toFixed(1)} times ${baseName}`,
  );
  console.log(`  sent ${inMib(sent)}, backed up ${inMib(backups)}, plan ${inMib(plan)}`);
}

withDirectory((directory) => {
  process.chdir(directory);
  writeCluster(directory);
  const [cluster, active, disk] = ['n?/log', 'n?/log/new*', 'n1/log'].map(bytesOf);
  console.log(`${MACHINE}; cluster ${inMib(cluster)}, active copies ${inMib(active)}`);
  // The first run fills the page cache.
  const catAll = () => timed(['bash', '-c', 'sync; find n?/log -name "*.log" -exec cat {} +']).cpu;
  const cat = [Math.min(catAll(), catAll()), 'cat'];
  report('Power cut', recover(), [cluster, 'the cluster'], cat);
  timed(
    [
      process.execPath,
      bin,
      'restore',
      'plan.json',
      '--cluster',
      'cluster.json',
      '--apply',
      '--yes',
    ],
    0,
  );
  report('Power cut, --quick', recover('--quick'), [active, 'the active copies'], cat);
  execFileSync('bash', [
    '-c',
    'mv n3/log old && mkdir n3/log && rm -r n?/malachi-quarantine plan*',
  ]);
  const replaced = recover();
  // Like the recovery, this writes to memory and disk space that were not just in use.
  const cp = [timed(['bash', '-c', 'cp -r n1/log copy && sync']).cpu, 'cp and sync'];
  report('Replaced disk', replaced, [disk, 'the disk'], cp);
});
