// The case one-node of recovery.mjs: `diagnose`, the `settle` that it prints, and `diagnose` again,
// while the peers of a failed node keep serving. It also measures one batch of `settle`.
//
// Each of four ranges has four sealed segments and an active one. The stopped node failed halfway through
// the third segment, so it has two overruns, two short copies and no later segments. Its peers hold their
// Raft WALs open, and append 20 records a second to each range. Each peer has 1,280 MiB of log files, of
// which 192 MiB are blank tails. The benchmark fails unless the verdicts are `settle` and then `start`.
//
// Results on the EPYC machine, from the same run as those in docs/performance.md. Memory is the peak of
// a diagnosis. The figures in parentheses are for the same cluster with every node stopped.
//
//   Access           CPU time  Ratio to cat  Controller, MiB  Agent, MiB
//   agents           7.8 s     23             78 (78)         93 (90)
//   agents, --quick  7.0 s     21             78 (76)         92 (89)
//   local            5.7 s     17            146 (139)
//   local, --quick   5.7 s     17            147 (134)
//
// With local volumes, 3.4 s elapse, and a diagnosis reads 1.01 times each peer's log files.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import * as fs from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { NODES as HOSTS } from './cluster.mjs';
import { MIB } from './files.mjs';
import {
  FAILED,
  FRAME_BYTES,
  PEERS,
  logOf,
  nodeOf,
  planSegments,
  writeFailedCopies,
  writeVolumes,
} from './one-node-cluster.mjs';
import { bin, timed } from './processes.mjs';
import { IS_TINY } from './size.mjs';

/** The bytes that one diagnosis may read on a peer, relative to the peer's log files. */
const READ_TARGET = 1.1;
/** The bytes that one batch may read of a peer's blank-tailed copy outside the batch. */
const PAGE_BYTES = 4096;
const MODES = {
  'through agents': 'malachi diagnose --cluster cluster.json',
  'through agents, --quick': 'malachi diagnose --cluster cluster.json --quick',
  'local volumes': `malachi diagnose ${HOSTS.join(' ')}`,
  'local volumes, --quick': `malachi diagnose ${HOSTS.join(' ')} --quick`,
};
const STEPS = ['first diagnose', 'settle', 'second diagnose'];

const beside = (name) => fileURLToPath(new URL(name, import.meta.url));
const sum = (values) => values.reduce((total, value) => total + value, 0);
const inMib = (bytes) => `${(bytes / MIB).toFixed(1)} MiB`;
const timeOf = ({ elapsed, cpu }) => `${elapsed.toFixed(1)} s, CPU ${cpu.toFixed(1)} s`;
const sizeOf = (host, segments) => sum(segments.map((one) => fs.statSync(logOf(host, one)).size));
const readUnder = ({ events }, prefix) =>
  sum(events.filter(({ path }) => path?.startsWith(resolve(prefix))).map(({ bytes }) => bytes));

/** Runs a command line as the CLI prints it. Returns its times, its JSON result and the probe's events. */
function run(line, { countsReads = false } = {}) {
  fs.writeFileSync('probe', '');
  const env = {
    NODE_OPTIONS: `--require ${JSON.stringify(beside('probe.cjs'))}`,
    BENCH_PROBE: resolve('probe'),
    BENCH_READS: countsReads ? '1' : undefined,
  };
  const script = `${line.replace(/^malachi /, '"$@" ')} --json`;
  const times = timed(['bash', '-c', script, 'bash', process.execPath, bin], 1, {
    toFile: 'result',
    env,
  });
  const events = fs
    .readFileSync('probe', 'utf8')
    .trim()
    .split('\n')
    .map((event) => JSON.parse(event));
  return { ...times, events, result: JSON.parse(fs.readFileSync('result', 'utf8')) };
}

/** Runs the three commands. Throws if they take another route. */
function recover(line, segments, options) {
  const diagnose = (verdict) => {
    const diagnosis = run(line, options);
    const { stopped_nodes: stopped, errors } = diagnosis.result;
    assert.deepEqual(
      { stopped, errors },
      { stopped: [{ node: nodeOf(FAILED), verdict }], errors: [] },
    );
    return diagnosis;
  };
  writeFailedCopies(segments);
  execFileSync('sync');
  const first = diagnose('settle');
  const [{ command }] = first.result.next;
  assert.match(command, /^malachi settle .*--apply/);
  const settle = run(command, options);
  const overruns = segments.filter(({ failedOver }) => failedOver);
  assert.equal(sizeOf(FAILED, overruns), sum(overruns.map(({ count }) => count * FRAME_BYTES)));
  return [first, settle, diagnose('start')];
}

function whileServing(work) {
  const peers = spawn(process.execPath, [beside('one-node-peers.mjs')], {
    stdio: ['pipe', 'inherit', 'inherit'],
  });
  try {
    execFileSync('sh', ['-c', 'until [ -e serving ]; do sleep 0.05; done'], { timeout: 60_000 });
    work();
  } finally {
    peers.kill();
  }
}

function memoryOf({ events }) {
  const peaks = (hosts) =>
    events.filter(({ host }) => hosts.includes(host)).map(({ peakMib }) => peakMib);
  return Object.entries({ controller: peaks(['controller']), 'largest agent': peaks(HOSTS) })
    .filter(([, values]) => values.length > 0)
    .map(([name, values]) => `${name} ${Math.max(...values).toFixed(0)} MiB`)
    .join(', ');
}

function reportReads(step, counted, segments) {
  const groups = {
    'before the failure': segments.filter(({ phase }) => phase === 'before'),
    overrun: segments.filter(({ failedOver }) => failedOver),
    short: segments.filter(({ phase, failedOver }) => phase === 'during' && !failedOver),
    'sealed later': segments.filter(({ phase, isSealed }) => phase === 'after' && isSealed),
    active: segments.filter(({ isSealed }) => !isSealed),
  };
  for (const host of PEERS) {
    const bytes = readUnder(counted, host);
    const ratio = bytes / sizeOf(host, segments);
    const isDiagnosis = step !== 'settle';
    // Every diagnosis reads the active copies.
    assert.ok(!isDiagnosis || bytes >= sizeOf(host, groups.active), 'the probe missed reads');
    const target =
      isDiagnosis && STEPS.includes(step)
        ? `, target ${READ_TARGET}${ratio > READ_TARGET ? ' MISSED' : ''}`
        : '';
    const passes = Object.entries(groups).flatMap(([name, group]) => {
      const read = sum(group.map((segment) => readUnder(counted, logOf(host, segment))));
      return read > 0 ? `${name} ${(read / sizeOf(host, group)).toFixed(2)}` : [];
    });
    console.log(
      `    read ${inMib(bytes)} on ${host}, ${ratio.toFixed(2)} times its log files${target} (${passes.join(', ')})`,
    );
  }
}

/** Without `--segment`, a batch has to classify every blank tail on the peers. */
function reportBatch(mode, diagnoseLine, segments) {
  writeFailedCopies(segments);
  const line = `${diagnoseLine.replace('diagnose', 'settle')} --batch-size 1 --apply --yes`;
  const batch = run(line, { countsReads: true });
  const { results, blank_tails: blankTails } = batch.result;
  assert.deepEqual(
    results.map(({ replica, outcome }) => [replica, outcome]),
    [[nodeOf(FAILED), 'trimmed']],
  );
  const reads = blankTails
    .filter(({ segment }) => segment !== results[0].segment)
    .map(({ replica, segment }) => {
      const host = PEERS.find((peer) => nodeOf(peer) === replica);
      return readUnder(
        batch,
        logOf(
          host,
          segments.find(({ name }) => name === segment),
        ),
      );
    });
  const most = Math.max(...reads);
  assert.ok(most > 0, 'the probe missed reads');
  console.log(`One batch of settle, ${mode}: ${timeOf(batch)}, ${memoryOf(batch)}`);
  console.log(
    `  read at most ${most} bytes of each of ${reads.length} blank-tailed copies on the peers, target ${PAGE_BYTES}${most > PAGE_BYTES ? ' MISSED' : ''}`,
  );
}

export function oneNodeReturns(directory, size) {
  process.chdir(directory);
  const segments = planSegments(size);
  writeVolumes(segments);
  const records = inMib(sum(segments.map(({ count }) => count * FRAME_BYTES)));
  console.log(
    `Each peer has ${records} of records in ${inMib(sizeOf(PEERS[0], segments))} of log files`,
  );
  // The first run fills the page cache.
  const catAll = () => timed(['bash', '-c', 'sync; find n?/log -name "*.log" -exec cat {} +']).cpu;
  const cat = Math.min(catAll(), catAll());
  const modes = Object.entries(MODES).map(([mode, line]) => ({
    mode,
    line,
    stoppedReads: run(line, { countsReads: true }),
    stopped: run(line),
  }));
  for (const { stopped } of modes) assert.equal(stopped.result.stopped_nodes, undefined);
  whileServing(() => {
    for (const { mode, line, stopped, stoppedReads } of modes) {
      // Counting slows the reads, so it has its own pass.
      const counted = recover(line, segments, { countsReads: true });
      const runs = IS_TINY ? counted : recover(line, segments);
      const [elapsed, cpu] = ['elapsed', 'cpu'].map((clock) => sum(runs.map((one) => one[clock])));
      console.log(`One node returns, ${mode}: ${timeOf({ elapsed, cpu })}`);
      console.log(`  CPU time ${(cpu / cat).toFixed(1)} times cat (${cat.toFixed(2)} s)`);
      console.log(`  diagnose of the stopped cluster: ${timeOf(stopped)}, ${memoryOf(stopped)}`);
      reportReads('diagnose', stoppedReads, segments);
      for (const [at, step] of STEPS.entries()) {
        const ratio = `${(runs[at].cpu / cat).toFixed(1)} times cat`;
        console.log(`  ${step}: ${timeOf(runs[at])} (${ratio}), ${memoryOf(runs[at])}`);
        reportReads(step, counted[at], segments);
      }
      if (!line.includes('--quick')) reportBatch(mode, line, segments);
    }
  });
}
