/* The states in `fixtures/golden-current/drills`, with the nodes running that ran at the time. */
import { readFileSync, rmSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { expectCopiesInSync, expectLedgerKept } from '../helpers/advice/acceptance.js';
import { currentVolumesIn } from '../helpers/advice/current-volumes.js';
import { UnpackedCluster } from '../helpers/advice/unpacked-cluster.js';

const PEERS = ['n2', 'n3'];
const ALL = ['n1', ...PEERS];

const CANNOT_START = 'malachi@malachi1 cannot start yet.';
const STOP_ONE = 'Stop only malachi@malachi1.';

const VERDICTS: [state: string, running: string[], status: number, verdict: string][] = [
  ['failover/failed', PEERS, 1, CANNOT_START],
  ['failover/started', ALL, 1, 'Wait for malachi@malachi1 and malachi@malachi3 to catch up.'],
  ['failover/healed', ALL, 0, 'Healthy: 22 segments'],
  ['failover-unpreallocated/failed', PEERS, 1, CANNOT_START],
  ['failover-unpreallocated/healed', ALL, 0, 'Healthy: 22 segments'],
  ['fences/orphan', ALL, 1, 'Wait for the server to finish a seal.'],
  ['fences/fenced-down', PEERS, 1, `Wait: ${CANNOT_START}`],
  ['fences/fenced-running', ALL, 0, 'Healthy: 5 segments'],
  ['fences/fenced-stopped', [], 1, '4 of 5 segments need attention.'],
  ['fences/fenced-healed', ALL, 0, 'Healthy: 8 segments'],
  ['fences/backfill', ALL, 1, 'Nothing to do: malachi@malachi1 will catch up'],
  // Healing has replaced n1, which keeps two overruns.
  ['four-nodes/failed', [...PEERS, 'n4'], 1, CANNOT_START],
  ['four-nodes/healed', [...ALL, 'n4'], 0, 'Healthy: 9 segments'],
  ['refill/damaged', PEERS, 1, CANNOT_START],
  ['refill/healed', ALL, 1, STOP_ONE],
  ['unattended/failed', PEERS, 1, CANNOT_START],
  ['unattended/started', ALL, 1, STOP_ONE],
  ['unattended/healed', ALL, 1, STOP_ONE],
];

function diagnose(state: string, running: readonly string[]) {
  const cluster = new UnpackedCluster(`drills/${state}`);
  cluster.start(running);
  return cluster.diagnose(running);
}

test.each(VERDICTS)(
  '%s with %j running exits %i and says "%s"',
  (state, running, code, verdict) => {
    const { status, text } = diagnose(state, running);
    expect([status, text.slice(0, verdict.length)]).toEqual([code, verdict]);
  },
);

test('every state of these drills has a verdict', () => {
  const states = VERDICTS.map(([state]) => `drills/${state}`);
  const drills = new Set(states.map((state) => state.replace(/\/[^/]+$/, '')));
  expect([...drills].flatMap(currentVolumesIn).sort()).toEqual(states.sort());
});

test('after healing, reports only the overruns that the server failed for their rot', () => {
  const { text } = diagnose('unattended/healed', ALL);
  expect(new Set(text.match(/\w+-r0-s\d/g))).toEqual(new Set(['rotfirst-r0-s0', 'rotlater-r0-s0']));
});

test('after a refill, reports only the files of zeros as short', () => {
  const { text } = diagnose('refill/healed', ALL);
  expect(text.match(/\S+(?= \S+ \d+\/\d+ short)/g)).toEqual([
    'Mlastzero.f.r-r0-s0',
    'allzero.f.b-r0-s0',
    'allzero.f.r-r0-s0',
  ]);
});

test('mentions fenced followers on a running cluster', () => {
  const { text } = diagnose('fences/fenced-running', ALL);
  expect(text).toContain('The followers of ff-r0-s0, ffb-r0-s0 and ffzero-r0-s0 are fenced');
});

test('a plan fences the primary of fenced followers, and gives them the writes that they refused', () => {
  const cluster = new UnpackedCluster('drills/fences/fenced-stopped');
  const segments = ['ff-r0-s0', 'ffb-r0-s0', 'ffzero-r0-s0'];
  const fencedOnPrimary = () => segments.filter((name) => cluster.has(`v/n1/log/${name}/SEALED`));
  const lengthsOnFollower = () =>
    segments.map((name) => cluster.records().get(`n2/${name}`)?.length);
  const before = cluster.records();
  expect([fencedOnPrimary(), lengthsOnFollower()]).toEqual([[], [12, 12, 0]]);

  cluster.run('diagnose v --plan-out plan.json');
  cluster.run('apply plan.json v --apply --yes');

  expect([fencedOnPrimary(), lengthsOnFollower()]).toEqual([segments, [16, 16, 4]]);
  expectLedgerKept(cluster, before);
  expectCopiesInSync(cluster.records());
});

test('does not stop a running node whose short copies end in a file that may be preallocated', () => {
  const cluster = new UnpackedCluster('drills/damaged-overruns/failed');
  for (const topic of ['plain', 'rotfirst', 'rotlater', 'tornfirst', 'tornlater'])
    rmSync(cluster.at(`v/n1/log/${topic}-r0-s0`), { recursive: true });
  cluster.start(ALL);
  const { text } = cluster.diagnose(ALL);
  // n1 was really down, so its Raft log is behind.
  expect(text).toMatch(/^Check malachi@malachi1\. No copy needs a repair\./);
  expect(text).toContain('malachi@malachi1 will fetch the records that 7 copies lack');
});

test('reports a wrong record count in the manifest of a file that kept its blank tail', () => {
  const cluster = new UnpackedCluster('drills/preallocation-off/unpreallocated');
  const path = 'v/n1/log/a-r0-s0/00000000000000000000.manifest';
  const [countAt, checksumAt] = [6, 34];
  const manifest = readFileSync(cluster.at(path));
  manifest.writeBigUInt64BE(manifest.readBigUInt64BE(countAt) + 1n, countAt);
  manifest.writeUInt32BE(crc32(manifest.subarray(0, checksumAt)), checksumAt);
  cluster.write(path, manifest);
  expect(cluster.run('inspect v/n1/log/a-r0-s0').stdout).toContain('bad manifest');
});
