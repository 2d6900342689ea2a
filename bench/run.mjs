// npm run bench -- NAME [ARGUMENT...]   runs one benchmark. The top of its file describes the arguments.
// npm run bench -- --tiny [NAME...]     checks that the benchmarks still run, and ignores their speed.
//
// docs/performance.md has the headline results, and describes the EPYC and Xeon machines. The top of each
// script has its method and its other results. Times are CPU time (user and system, all threads) with a
// warm cache, unless noted. A benchmark prints its targets beside its results.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** What each benchmark measures, and the arguments of its tiny runs. */
const BENCHMARKS = {
  against: ['inspect, plan-overrun and settle, beside another build', 'self 2 2 1'],
  archives: ['Repairing from a backup archive, beside tar', '0.015625'],
  'blank-tails': ['Planning the blank tails of a crash, beside settle', '1 1 1'],
  core: ['inspect, plan-overrun and settle on many small copies, beside find', '10 1'],
  healing: ['The error rates of bit correction and splicing', '100 10 10'],
  memory: ['Peak memory on very large files', ''],
  merge: ['compare and plan-overrun on the inventories of 200 hosts', ''],
  'old-snapshot': ['plan-overrun and settle with an old snapshot, beside a current one', '3 16 1'],
  'plan-overrun': ['plan-overrun on large inventories', ''],
  raft: ['Reading, rebuilding and salvaging Raft state', '', 'rebuild', 'salvage', 'holes'],
  ratios: ['Startup, scans and commands, beside minimal programs', ''],
  reading: ['The bytes that each command reads', '0.1'],
  recovery: [
    'diagnose and apply through agents, beside cat and cp',
    'quick replaced-disk many-segments 1 0.1 1 0.1',
    'one-node 6 0.2 2 0.1',
  ],
  remote: ['Traffic, calls and memory of a repair of 12 hosts', '80 40'],
  repair: ['repair of large copies, beside compare', '1'],
  report: ['The HTML report in Chromium', ''],
  scrub: ['False positives of scrub beside a writer', '0'],
  segments: ['Time and memory of each command on many segments', '10'],
  speed: ['diagnose and inspect with a warm and a cold cache, beside cat', '0.1 1'],
  stamps: ['inspect on manifests of version 3, beside version 1', '0.1'],
  undo: ['The growth of restore, its put-back and the quarantine commands', '1 2'],
};

function run(name, args, options) {
  const file = fileURLToPath(new URL(`${name}.mjs`, import.meta.url));
  // Node parses extra certificates at every start.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined, ...options.env };
  const result = spawnSync(process.execPath, [file, ...args], { ...options, env });
  if (result.status !== 0) process.exitCode = 1;
  return result;
}

function runTiny(name) {
  const [, ...lines] = BENCHMARKS[name];
  for (const line of lines) {
    const args = line.split(' ').filter(Boolean);
    const { status, stdout, stderr } = run(name, args, { env: { BENCH_TINY: '1' } });
    const outcome = status === 0 ? 'ok' : `FAILED\n${stdout}${stderr}`;
    console.log(`${[name, ...args].join(' ')}: ${outcome}`);
  }
}

const isKnown = (name) => Object.hasOwn(BENCHMARKS, name);
const [first, ...rest] = process.argv.slice(2);
if (isKnown(first)) {
  run(first, rest, { stdio: 'inherit' });
} else if (first === '--tiny' && rest.every(isKnown)) {
  (rest.length > 0 ? rest : Object.keys(BENCHMARKS)).forEach(runTiny);
} else {
  console.log('Usage: npm run bench -- NAME [ARGUMENT...] | --tiny [NAME...]');
  console.log('The top of bench/NAME.mjs describes the arguments.\n');
  for (const [name, [subject]] of Object.entries(BENCHMARKS))
    console.log(`${name.padEnd(13)} ${subject}`);
  if (first !== undefined) process.exitCode = 2;
}
