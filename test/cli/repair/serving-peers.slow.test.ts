/* The repair of the stopped node n3, while the primary n1 and its follower n2 serve. */
import { expect, test } from 'vitest';
import { FRAME_BYTES, corrupt, frames, nameOf } from '../../helpers/gate/metadata.js';
import { logPath } from '../../helpers/gate/site.js';
import { start } from '../../helpers/operations/running-nodes.js';
import { ACTIVE, PEERS, SEALED, ServingCluster } from '../../helpers/operations/serving-cluster.js';

interface Result {
  segments: { segment: string; copies: { outcome: string }[] }[];
}

/** Returns the exit code and the outcomes of the active copies. The sealed copy on n3 must be completed in any case. */
function repair(arrange: (cluster: ServingCluster) => void, running = PEERS): unknown[] {
  const cluster = new ServingCluster();
  cluster.store(['n3'], SEALED, frames(10, 12));
  arrange(cluster);
  start(cluster, running);

  const { status, stdout } = cluster.run('repair v --apply --yes --json');
  expect(cluster.read(logPath('n3', SEALED))).toEqual(frames(10, 20));
  const { segments } = JSON.parse(stdout) as Result;
  const active = segments.find(({ segment }) => segment === nameOf(ACTIVE));
  return [status, ...(active?.copies.map(({ outcome }) => outcome) ?? [])];
}

function writeOnPeers(cluster: ServingCluster, after: 'closeSync' | 'readSync'): void {
  cluster.append(PEERS, ACTIVE, frames(30, 33));
  cluster.keepWriting(PEERS, 33, after);
}

test.each(['closeSync', 'readSync'] as const)(
  'exits 0 if the peers write after each %s',
  (call) => {
    const [status, , , stopped] = repair((cluster) => writeOnPeers(cluster, call));
    expect([status, stopped]).toEqual([0, 'skipped']);
  },
);

test('exits 0 if the stopped node has a torn write', () => {
  const [status, , , stopped] = repair((cluster) => {
    cluster.append(['n3'], ACTIVE, frames(30, 31).subarray(0, FRAME_BYTES - 3));
    writeOnPeers(cluster, 'closeSync');
  });
  expect([status, stopped]).toEqual([0, 'skipped']);
});

test('skips a running follower that lags, and extends the stopped one', () => {
  const result = repair((cluster) => cluster.append(['n1'], ACTIVE, frames(30, 31)));
  expect(result).toEqual([0, 'whole', 'skipped', 'mended']);
});

test('exits 0 if the primary is read before a write, and its follower after it', () => {
  const result = repair((cluster) => {
    cluster.append(['n2'], ACTIVE, frames(30, 31));
    cluster.keepWriting(['n1'], 30, 'closeSync');
  });
  expect(result).toEqual([0, 'skipped', 'whole', 'mended']);
});

test('reports a corrupt copy that cannot be repaired', () => {
  const [status, , , stopped] = repair((cluster) => {
    cluster.store(['n3'], ACTIVE, corrupt(frames(20, 30)));
    writeOnPeers(cluster, 'closeSync');
  });
  expect([status, stopped]).toEqual([4, 'stale']);
});

test.each(['n2', 'n3'])('reports that %s is ahead of its idle primary', (host) => {
  const [status, primary] = repair((cluster) => cluster.append([host], ACTIVE, frames(30, 32)));
  expect([status, primary]).toEqual([4, 'refused']);
});

test.each([
  ['n2', ['n1']],
  ['n3', PEERS],
])('reports that %s is far ahead of its busy primary', (host, writers) => {
  const [status, primary] = repair((cluster) => {
    cluster.append([host], ACTIVE, frames(30, 90));
    cluster.keepWriting(writers, 30, 'closeSync');
  });
  expect([status, primary]).toEqual([4, 'refused']);
});

test('reports a follower that is ahead, if the primary then writes other records', () => {
  const [status, primary] = repair((cluster) => {
    cluster.append(['n2'], ACTIVE, frames(30, 31, 'excess'));
    cluster.keepWriting(['n1'], 30, 'closeSync');
  });
  expect([status, primary]).toEqual([4, 'refused']);
});

test('reports a running follower that lags behind a fenced primary', () => {
  const [status, , follower] = repair((cluster) => {
    cluster.append(['n1'], ACTIVE, frames(30, 32));
    cluster.fence(['n1'], ACTIVE);
  });
  expect([status, follower]).toEqual([4, 'refused']);
});

test('reports a running follower that lags behind a stopped primary', () => {
  const result = repair((cluster) => cluster.append(['n1'], ACTIVE, frames(30, 31)), ['n2']);
  expect(result).toEqual([4, 'whole', 'refused', 'mended']);
});
