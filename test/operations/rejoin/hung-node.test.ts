/* Every node has its Raft WAL open. Only the Raft logs show which of them still work. */
import { describe, expect, test } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { headlineOf } from '../../../src/output/diagnosis/headline.js';
import { remarkTexts } from '../../helpers/advice/remarks.js';
import { does } from '../../../src/policy/advice/steps/step.js';
import { FRAME_BYTES, corrupt, frames } from '../../helpers/gate/metadata.js';
import { HOSTS } from '../../helpers/gate/site.js';
import { actionsOf, adviceOf } from '../../helpers/operations/advice.js';
import { skipPauses } from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { noop } from '../../helpers/raft/encoder.js';
import { seal } from '../../helpers/raft/volumes.js';

function runningCluster(): ServingCluster {
  skipPauses();
  const cluster = new ServingCluster();
  cluster.running = HOSTS;
  return cluster;
}

const rot = (cluster: ServingCluster, host: string): void =>
  cluster.store([host], SEALED, corrupt(frames(10, 20)));

/** Calls `onRead` before the Raft state of a host is read. */
function beforeEachReading(cluster: ServingCluster, onRead: (host: string) => void): void {
  const { disk } = cluster;
  cluster.disk = overlay(disk, {
    open: (path, ...rest) => {
      const host = /@(\w+)\/names\.dets$/.exec(path)?.[1];
      if (host) onRead(host);
      return disk.open(path, ...rest);
    },
  });
}

/** The running nodes commit an entry between any two readings, so the host that is read first always trails. */
function keepBusy(cluster: ServingCluster): void {
  beforeEachReading(cluster, () => cluster.commit([noop(12)], cluster.running));
}

function withMetadataFile(cluster: ServingCluster, segments = [OLDEST, SEALED, ACTIVE]) {
  cluster.writeMetadata(segments);
  return { metadata: [cluster.at('metadata.json')] };
}

describe.each(ACCESSES)('through %s', (access) => {
  test('names a node that is behind, although the cluster is healthy', async () => {
    const cluster = runningCluster();
    cluster.commit([noop(12)], PEERS);
    const diagnosis = await cluster.diagnose(access);
    expect([diagnosis.summary.isHealthy, diagnosis.steps]).toEqual([true, []]);
    expect(headlineOf(diagnosis).verdict).toMatch(/^Healthy: .*\. Check malachi@n3$/);
    expect(remarkTexts(diagnosis).join()).toContain('The Raft log is behind on malachi@n3.');
  });

  test.each([
    ['n1', 'revive_nodes diagnose'],
    ['n3', 'stop diagnose'],
  ])('with n3 behind and a fault on %s, the steps are: %s', async (host, actions) => {
    const cluster = runningCluster();
    cluster.commit([noop(12)], PEERS);
    rot(cluster, host);
    const diagnosis = await cluster.diagnose(access);
    expect([actionsOf(diagnosis), diagnosis.steps[0]?.nodes]).toEqual([actions, ['malachi@n3']]);
  });

  test.each([
    ['n3', [], 'stop diagnose', /^Stop only malachi@n3\./],
    ['n3', ['n2'], 'revive_nodes diagnose', /^Check malachi@n3 first\./],
    ['n3', HOSTS, 'refresh_metadata stop diagnose', /^Stop all nodes/],
  ])(
    'with an overrun on the hung %s and rot on %j, the steps are: %s',
    async (host, rotten, actions, headline) => {
      const cluster = runningCluster();
      cluster.commit([noop(12)], PEERS);
      for (const one of rotten) rot(cluster, one);
      cluster.append([host], SEALED, frames(20, 23, 'excess'));
      const diagnosis = await cluster.diagnose(access);
      expect([actionsOf(diagnosis), headlineOf(diagnosis).verdict]).toEqual([
        actions,
        expect.stringMatching(headline),
      ]);
    },
  );

  test.each([
    ['n1', 'wait', 'revive_nodes diagnose', ['malachi@n2']],
    ['n2', 'start', '', undefined],
  ])(
    'with %s down and n3 behind, the verdict stays %s',
    async (down, verdict, actions, keepRunning) => {
      const cluster = runningCluster();
      cluster.commit([noop(12)], PEERS);
      cluster.running = HOSTS.filter((host) => host !== down);
      const diagnosis = await cluster.diagnose(access);
      expect([diagnosis.rejoin?.verdict, actionsOf(diagnosis)]).toEqual([verdict, actions]);
      expect(diagnosis.steps.find(does('diagnose'))?.keepRunning).toEqual(keepRunning);
    },
  );

  test.each([
    ['a follower', 'n2', 'behind'],
    ['the primary', 'n1', 'stop_all'],
  ])('decides on rot in an active segment on the hung node and on %s', async (_, host, kind) => {
    const cluster = runningCluster();
    cluster.commit([noop(12)], PEERS);
    cluster.store([host, 'n3'], ACTIVE, corrupt(frames(20, 30)));
    expect((await cluster.diagnose(access)).situation?.kind).toBe(kind);
  });

  test.each([
    ['a short peer', frames(10, 15), /^Stop only malachi@n3\./],
    ['a corrupt peer', corrupt(frames(10, 20)), /^Check malachi@n3 first\./],
  ])(
    "handles the hung node's overrun first beside a blank tail and %s",
    async (_, log, headline) => {
      const cluster = runningCluster();
      cluster.commit([noop(12)], PEERS);
      cluster.append(['n1'], SEALED, Buffer.alloc(4096));
      cluster.store(['n2'], SEALED, log);
      cluster.append(['n3'], SEALED, frames(20, 23, 'excess'));
      expect(headlineOf(await cluster.diagnose(access)).verdict).toMatch(headline);
    },
  );

  test('asks for no metadata while a seal is in flight', async () => {
    const cluster = runningCluster();
    cluster.propose(seal(ACTIVE.seq, 10, 10 * FRAME_BYTES));
    const diagnosis = await cluster.diagnose(access);
    expect([diagnosis.summary.isHealthy, diagnosis.uncertainSegments]).toEqual([
      true,
      ['orders-r0-s2'],
    ]);
    expect(remarkTexts(diagnosis).join()).not.toMatch(/fetch/i);
  });

  test('calls no node of a busy cluster behind', async () => {
    const cluster = runningCluster();
    keepBusy(cluster);
    rot(cluster, 'n3');
    const diagnosis = await cluster.diagnose(access);
    expect([adviceOf(diagnosis), diagnosis.situation?.behind]).toEqual([
      'stop n3; s1 n3 repair',
      [],
    ]);
  });
});

test.each([
  ['every node runs', HOSTS, [OLDEST, SEALED, ACTIVE]],
  ['a node is down', PEERS, [OLDEST, SEALED, ACTIVE]],
  ['a node is down, and the file is outdated', PEERS, [OLDEST, { ...SEALED, length: null }]],
])('calls no busy node behind beside a metadata file, if %s', async (_, running, segments) => {
  const cluster = runningCluster();
  cluster.running = running;
  keepBusy(cluster);
  const { situation } = await cluster.diagnose(
    'log directories',
    withMetadataFile(cluster, segments),
  );
  expect(situation?.behind).toEqual([]);
});

test('finds a node that is behind beside a metadata file', async () => {
  const cluster = runningCluster();
  cluster.commit([noop(12)], PEERS);
  const { situation } = await cluster.diagnose('log directories', withMetadataFile(cluster));
  expect(situation?.behind).toEqual(['malachi@n3']);
});

test('calls no busy node behind because one reread has failed', async () => {
  const cluster = runningCluster();
  let rounds = 0;
  keepBusy(cluster);
  beforeEachReading(cluster, (host) => {
    if (host === 'n1') rounds++;
    if (rounds === 2) throw new StorageError('EIO', host, 'the file is being replaced');
  });
  const { situation } = await cluster.diagnose('log directories');
  expect([rounds > 2, situation?.behind]).toEqual([true, []]);
});
