// Measures the cost of repairing 12 hosts from one controller: network traffic, round trips, memory
// and staging space. Each host is a local agent behind a command prefix that records its traffic.
//
// npm run bench -- remote [SEGMENTS [DAMAGED [DIRECTORY]]]   (10000 500; DIRECTORY keeps the output)
//
// A damaged segment has one corrupt record in one copy. The benchmark fails if healthy records are
// transferred, or if the calls, memory or staging space exceed their bounds.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { logName } from './cluster.mjs';
import { MIB } from './files.mjs';
import { MACHINE, bin, reporter } from './processes.mjs';
import { IS_TINY, sized } from './size.mjs';

const [SEGMENTS = 10_000, DAMAGED = 500] = process.argv.slice(2, 4).map(Number);
const KEEP = process.argv[4];
const HOSTS = Array.from({ length: sized(12, 4) }, (_, index) => `n${index + 1}`);
const REPLICAS = 3;
const MAX_PEAK_MIB = 400;
const VALUE_BYTES = 1024;
const HEALTHY_RECORDS = 3;
const DAMAGED_RECORDS = 120;
/** The comparison run has the same damaged records in this many times fewer segments. */
const MERGED = 20;
const STAGING_BYTES = 4 * DAMAGED * DAMAGED_RECORDS * VALUE_BYTES;
const SMALL_STAGING_BYTES = STAGING_BYTES / 4;
if (!(SEGMENTS > DAMAGED && DAMAGED > 0 && DAMAGED % MERGED === 0))
  throw new Error(`expected DAMAGED to be a multiple of ${MERGED} and less than SEGMENTS`);

/** Every value repeats one of these. Their length puts them at all three Base64 alignments. */
const MARKERS = { healthy: 'healthy-segment.', damaged: 'damaged-segment.' };
/** Saves the standard input and output of each call as `$0.XXXXXX` and `$0.XXXXXX.down`. */
const RECORDER = 'call=$(mktemp "$0.XXXXXX"); tee "$call" | "$@" | tee "$call.down"';

/** Writes sealed segments. A damaged one has a corrupt record in one of its copies. */
function writeHosts(directory, { hosts: all, segments: count, damaged, records }) {
  const segments = [];
  let [start, damagedBytes] = [0, 0];
  for (let seq = 0; seq < count; seq++) {
    const ordinal = Math.floor((seq * damaged) / count);
    const isDamaged = Math.floor(((seq + 1) * damaged) / count) > ordinal;
    const length = isDamaged ? records : HEALTHY_RECORDS;
    const value = Buffer.alloc(VALUE_BYTES, isDamaged ? MARKERS.damaged : MARKERS.healthy);
    const record = { timestamp: 1_700_000_000_000n, key: null, value, headers: [] };
    const frames = Buffer.concat(
      Array.from({ length }, (_, at) => encodeFrame({ ...record, offset: BigInt(start + at) })),
    );
    const first = isDamaged ? ordinal : seq;
    const hosts = Array.from({ length: REPLICAS }, (_, at) => all[(first + at) % all.length]);
    for (const host of hosts) {
      const copy = join(directory, host, 'segments', `bench-r0-s${seq}`);
      const bytes = Buffer.from(frames);
      if (isDamaged && host === hosts[1]) bytes[(bytes.length + VALUE_BYTES) >> 1] ^= 0xff;
      mkdirSync(copy, { recursive: true });
      writeFileSync(join(copy, logName(start)), bytes);
      writeFileSync(join(copy, 'SEALED'), '');
    }
    const names = hosts.map((host) => `malachi@${host}`);
    const seal = {
      state: 'sealed',
      length,
      byte_size: frames.length,
      sealed_at: 1_700_000_000_000,
    };
    segments.push({ seq, start_offset: start, ...seal, primary: names[0], replica_set: names });
    start += length;
    if (isDamaged) damagedBytes += frames.length;
  }
  const cluster = { nodes: {}, hosts: {}, metadata: ['metadata.json'] };
  for (const host of all) {
    const root = join(directory, host, 'segments');
    mkdirSync(root, { recursive: true });
    writeFileSync(join(root, 'malachi.format'), 'format=1\nwritten_by=0.1.0\nrequires=0.1.0\n');
    const exec = ['sh', '-c', RECORDER, join(directory, 'traffic', host), process.execPath];
    cluster.nodes[`malachi@${host}`] = root;
    cluster.hosts[`malachi@${host}`] = { exec, program: bin };
  }
  const topic = { name: 'bench', ranges: [{ seq: 0, segments }] };
  writeFileSync(join(directory, 'metadata.json'), JSON.stringify(topic));
  writeFileSync(join(directory, 'cluster.json'), JSON.stringify(cluster));
  return { directory, damagedBytes };
}

/** Whether the bytes contain the marker as text, hexadecimal or Base64. */
function contains(bytes, marker) {
  const whole = Buffer.from(marker.slice(0, -1));
  return ['latin1', 'hex', 'base64'].some((encoding) => bytes.includes(whole.toString(encoding)));
}

/** The frames that follow the greeting line. The type `J` is a request or a response. */
function* framesIn(bytes) {
  for (let at = bytes.indexOf('\n', 1) + 1; at < bytes.length;) {
    const end = at + 9 + bytes.readUInt32BE(at + 1);
    yield {
      type: String.fromCharCode(bytes[at]),
      call: bytes.readUInt32BE(at + 5),
      payload: bytes.subarray(at + 9, end),
    };
    at = end;
  }
}

function trafficIn(directory) {
  const traffic = { sent: 0, received: 0, fetched: 0, healthy: false, damaged: false };
  const calls = new Map(HOSTS.map((host) => [host, 0]));
  for (const name of readdirSync(directory).filter((one) => !one.endsWith('.down'))) {
    const [up, down] = [name, `${name}.down`].map((one) => readFileSync(join(directory, one)));
    const [host] = name.split('.');
    const requests = [...framesIn(up)].filter(({ type, call }) => type === 'J' && call > 0);
    const reads = requests.filter(({ payload }) => payload.includes('"kind":"read"'));
    calls.set(host, calls.get(host) + requests.length);
    traffic.sent += up.length;
    traffic.received += down.length;
    for (const { call, payload } of framesIn(down))
      if (reads.some((read) => read.call === call)) traffic.fetched += payload.length;
    for (const [kind, marker] of Object.entries(MARKERS))
      traffic[kind] ||= contains(up, marker) || contains(down, marker);
  }
  return { ...traffic, roundTrips: Math.max(...calls.values()) };
}

/** The allocated bytes in the staging directory, without the plan's data. */
function stagedBytes(directory) {
  return new Promise((resolve) => {
    // du reports the files that vanish while it runs, and still prints the total.
    execFile('du', ['-sk', '--exclude=blocks', directory], (_, stdout) =>
      resolve(1024 * (parseInt(stdout) || 0)),
    );
  });
}

/** Runs the controller, and samples the staging directory until it exits. */
async function measure({ directory }, name, status, ...args) {
  const traffic = join(directory, 'traffic');
  mkdirSync(traffic);
  const argv = [reporter, bin, ...args, '--cluster', 'cluster.json', '--timeout', '600s'];
  const child = spawn(process.execPath, argv, {
    cwd: directory,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  let staging = 0;
  while (args[0] === 'diagnose' && child.exitCode === null && child.signalCode === null) {
    staging = Math.max(staging, await stagedBytes(join(directory, 'plan.json.malachi-staging')));
    await setTimeout(500);
  }
  const [stdout, stderr] = await ended;
  if (child.exitCode !== status)
    throw new Error(
      `${name}: expected exit code ${status}, found ${child.exitCode}\n${stdout}${stderr}`,
    );
  const result = {
    ...JSON.parse(stderr.trim().split('\n').at(-1)),
    ...trafficIn(traffic),
    staging,
  };
  rmSync(traffic, { recursive: true });
  if (KEEP) writeFileSync(join(KEEP, `${name.replaceAll(/\W+/g, '-')}.txt`), stdout);
  const { roundTrips, received, sent, peakMib, cpuSeconds } = result;
  const usage = [`${peakMib.toFixed(0)} MiB`, `${cpuSeconds.toFixed(1)} s`];
  printRow([name, roundTrips, mib(received), mib(sent), ...usage, staging ? mib(staging) : '']);
  return { ...result, name };
}

async function plan(cluster, name, limit) {
  const args = ['diagnose', '--plan-out', 'plan.json', '--staging-size', String(limit)];
  return { ...(await measure(cluster, name, 1, ...args)), limit, ...cluster };
}

const mib = (bytes) => `${(bytes / MIB).toFixed(1)} MiB`;

function printRow([name, ...cells]) {
  console.log(
    name.padEnd(24) +
      cells
        .map((cell) => String(cell).padStart(11))
        .join('')
        .trimEnd(),
  );
}

function check(passed, claim) {
  console.log(`${passed ? 'ok    ' : 'FAILED'} ${claim}`);
  if (!passed) process.exitCode = 1;
}

const scratch = mkdtempSync(join(tmpdir(), 'malachi-bench-'));
try {
  if (KEEP) mkdirSync(KEEP, { recursive: true });
  const create = (name, hosts, segments, damaged, records) =>
    writeHosts(join(scratch, name), { hosts, segments, damaged, records });
  const full = create('full', HOSTS, SEGMENTS, DAMAGED, DAMAGED_RECORDS);
  // Starting agents takes most of the time, so the comparisons use few hosts and healthy segments.
  const three = HOSTS.slice(0, REPLICAS);
  const fewer = DAMAGED / MERGED;
  const merged = create('merged', three, fewer + 1, fewer, DAMAGED_RECORDS * MERGED);
  const split = create('split', three, DAMAGED + 1, DAMAGED, DAMAGED_RECORDS);

  console.log(MACHINE);
  console.log(
    `${DAMAGED} of ${SEGMENTS} segments are damaged: ${mib(full.damagedBytes)} per replica`,
  );
  printRow(['', 'calls/host', 'received', 'sent', 'peak RSS', 'CPU', 'staging']);
  const planned = await plan(full, 'diagnose', STAGING_BYTES);
  if (KEEP) await measure(full, 'apply, review', 1, 'apply', 'plan.json');
  // Exit code 0 means that the final diagnosis found the cluster healthy.
  const applied = await measure(full, 'apply', 0, 'apply', 'plan.json', '--apply', '--yes');
  const few = await plan(merged, `diagnose, ${fewer} segments`, STAGING_BYTES);
  const small = await plan(split, 'diagnose, 1/4 staging', SMALL_STAGING_BYTES);

  const plans = [planned, few, small];
  const runs = [...plans, applied];
  check(!runs.some(({ healthy }) => healthy), 'no record of a healthy segment crossed the network');
  check(
    runs.every(({ damaged }) => damaged),
    'the same search finds the records of damaged segments',
  );
  check(
    plans.every(
      ({ fetched, damagedBytes }) => fetched >= damagedBytes && fetched <= 2.01 * damagedBytes,
    ),
    'diagnose fetched at most one intact and one corrupt copy of each damaged segment',
  );
  check(
    planned.roundTrips <= few.roundTrips + 1,
    `${MERGED} times as many damaged segments add at most one round trip`,
  );
  // The inventory and the listing take one round trip each. The others fetch one batch each.
  const [batches, smallBatches] = [planned, small].map(({ roundTrips }) => roundTrips - 2);
  check(
    smallBatches > batches && smallBatches <= 4 * batches + 1,
    'a quarter of the staging space needs more batches, at most in proportion',
  );
  check(applied.roundTrips <= 4, 'apply needs at most 4 round trips');
  for (const { name, peakMib } of [planned, applied])
    check(peakMib < MAX_PEAK_MIB, `${name}: the controller stays under ${MAX_PEAK_MIB} MiB`);
  for (const { name, staging, limit } of plans)
    // A tiny run can end between two samples.
    check(
      (staging > 0 || IS_TINY) && staging <= limit,
      `${name}: staging stays within ${mib(limit)}`,
    );
} finally {
  rmSync(scratch, { recursive: true });
}
