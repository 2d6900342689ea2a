import { beforeEach, describe, expect, test } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import type { Cause } from '../../../src/policy/nodes/rejoin/verdicts.js';
import { FRAME_BYTES, corrupt, frames } from '../../helpers/gate/metadata.js';
import { HOSTS, copyPath, logPath } from '../../helpers/gate/site.js';
import { skipPauses } from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { flip, seal } from '../../helpers/raft/volumes.js';
import { actionsOf, expectVerdict } from '../../helpers/operations/advice.js';

beforeEach(() => skipPauses());

type Change = (cluster: ServingCluster) => void;

const N3 = ['n3'];
const BLANK = Buffer.alloc(4096);
const UNLISTED = { seq: 3, start: 30, length: null };
const RESTARTED = { ...OLDEST, length: null };
const torn = (log: Buffer): Buffer => log.subarray(0, -9);
const corruptFirst = (log: Buffer): Buffer => log.fill(0xff, FRAME_BYTES - 6, FRAME_BYTES - 5);
const sealed =
  (...parts: Buffer[]): Change =>
  (cluster) =>
    cluster.store(N3, SEALED, ...parts);
const active =
  (...parts: Buffer[]): Change =>
  (cluster) =>
    cluster.store(N3, ACTIVE, ...parts);
const healed: Change = (cluster) => cluster.assign(SEALED, PEERS);
const primary: Change = (cluster) => cluster.assign(ACTIVE, ['n3', ...PEERS]);
const expired: Change = (cluster) => cluster.expireRange();
const rottenPeers: Change = (cluster) =>
  cluster.store(PEERS, SEALED, frames(10, 15), corrupt(frames(15, 20)));

/** Calls `onOpen` before a file is opened. */
function watch(cluster: ServingCluster, onOpen: (path: string) => void): void {
  const { disk } = cluster;
  cluster.disk = overlay(disk, {
    open: (path, ...rest) => {
      onOpen(path);
      return disk.open(path, ...rest);
    },
  });
}

/** Makes a change once the diagnosis has reached the last copy of n3. */
const duringScan =
  (change: Change): Change =>
  (cluster) => {
    const pending = [change];
    watch(cluster, (path) => path.endsWith(logPath('n3', ACTIVE)) && pending.pop()?.(cluster));
  };

const unreadable: Change = (cluster) =>
  watch(cluster, (path) => {
    if (path.endsWith(logPath('n3', SEALED))) throw new StorageError('EACCES', path, 'denied');
  });

function clusterWith(...changes: Change[]): ServingCluster {
  const cluster = new ServingCluster();
  for (const change of changes) change(cluster);
  return cluster;
}

const START = 'start check';
const ASIDE = 'set_aside diagnose';
const STOP = 'stop diagnose';

const CASES: readonly [name: string, cause: Cause | null, actions: string, ...Change[]][] = [
  ['identical copies', null, ''],
  ['a blank tail on a peer', null, '', (cluster) => cluster.append(['n2'], SEALED, BLANK)],
  ['a lagging peer', null, '', (cluster) => cluster.store(['n2'], ACTIVE, frames(20, 22))],
  ['an expired segment', null, '', (cluster) => cluster.expire(OLDEST)],
  ['a stray copy without an overrun', null, '', healed, sealed(frames(10, 20))],

  ['a short copy with blank space', null, START, sealed(frames(10, 15), BLANK)],
  ['a torn copy', null, START, sealed(torn(frames(10, 20)))],
  ['a missing copy', null, START, (cluster) => cluster.remove(copyPath('n3', SEALED))],
  ['a torn follower', null, START, active(torn(frames(20, 25)))],
  [
    'a short sealed copy on a peer',
    null,
    START,
    (cluster) => cluster.store(['n2'], SEALED, frames(10, 12)),
  ],
  [
    'an unlisted segment on the peers',
    null,
    START,
    (cluster) => cluster.store(PEERS, UNLISTED, frames(30, 32)),
  ],
  [
    'a corrupt WAL',
    null,
    'back_up_raft move_raft_aside rejoin check',
    (cluster) => cluster.roll(),
    (cluster) => flip(cluster.walOf('n3'), 300),
  ],
  ['a missed roll', null, START, (cluster) => cluster.roll()],
  ['the only intact copy', null, START, rottenPeers],

  [
    'a torn sealed file',
    'corrupt',
    ASIDE,
    sealed(torn(frames(10, 20))),
    (cluster) => cluster.write(logPath('n3', SEALED, '.sealed'), ''),
  ],

  ['a corrupt stray copy', 'corrupt', ASIDE, healed, sealed(corrupt(frames(10, 20)))],
  [
    'a fenced follower',
    'fenced',
    ASIDE,
    active(frames(20, 25)),
    (cluster) => cluster.fence(N3, ACTIVE),
  ],
  ['other records', 'diverged', ASIDE, sealed(frames(10, 20, 'excess'))],

  [
    'other records before an overrun',
    'diverged',
    ASIDE,
    sealed(frames(10, 19), frames(19, 23, 'excess')),
  ],
  [
    'a stray copy that diverges late',
    'diverged',
    ASIDE,
    healed,
    sealed(frames(10, 14), frames(14, 15, 'excess')),
  ],
  ['a longer follower with other records', 'diverged', ASIDE, active(frames(20, 40, 'excess'))],
  ['the copies of an empty range', 'expired', ASIDE, expired],
  ['a range that expires during the scan', 'expired', ASIDE, duringScan(expired)],
  [
    'a range that has begun again',
    'expired',
    ASIDE,
    expired,
    (cluster) => cluster.fence(N3, OLDEST),
    (cluster) => cluster.open(RESTARTED),
  ],
  ['a primary with identical copies', 'failover', 'await_seal diagnose', primary],
  [
    'a primary whose followers are fenced',
    'failover',
    'await_seal diagnose',
    primary,
    (cluster) => cluster.fence(PEERS, ACTIVE),
  ],
  [
    'a failover whose seal is not committed',
    'changing',
    'diagnose',
    primary,
    (cluster) => cluster.propose(seal(ACTIVE.seq, 10, 10 * FRAME_BYTES)),
  ],

  ['a corrupt follower that is ahead', 'ahead', STOP, active(corrupt(frames(20, 31)))],
  ['the last source of a record', 'no_source', STOP, rottenPeers, sealed(corrupt(frames(10, 20)))],
  [
    'peers that disagree',
    'disagreement',
    STOP,
    (cluster) => cluster.store(['n2'], SEALED, frames(10, 20, 'excess')),
  ],
  [
    'a segment that was never listed',
    'unlisted',
    'review_unlisted diagnose',
    (cluster) => cluster.store(N3, UNLISTED, frames(30, 32)),
  ],
  [
    'a copy that was renamed with a suffix',
    null,
    'start check',
    (cluster) => cluster.move(copyPath('n3', ACTIVE), `${copyPath('n3', ACTIVE)}.bak`),
  ],
  [
    'a copy with an unrelated name',
    'unlisted',
    'review_unlisted diagnose',
    (cluster) => cluster.move(copyPath('n3', ACTIVE), 'v/n3/log/broken'),
  ],
  [
    'an unknown topic',
    'unlisted',
    'review_unlisted diagnose',
    (cluster) => cluster.move(copyPath('n3', OLDEST), 'v/n3/log/bills-r0-s0'),
  ],
  ['a corrupt first record', 'corrupt', ASIDE, sealed(corruptFirst(frames(10, 20)))],
  [
    'other records after a corrupt first record',
    'diverged',
    ASIDE,
    sealed(corruptFirst(frames(10, 20, 'excess'))),
  ],
  [
    'a fork after corruption',
    'diverged',
    ASIDE,
    sealed(corrupt(frames(10, 15)), frames(15, 20, 'excess')),
  ],
  ['a stray copy with an overrun', 'overrun', 'settle diagnose', healed, sealed(frames(10, 23))],
  [
    'corruption in an overrun',
    'lasting_overrun',
    'settle diagnose',
    sealed(frames(10, 20), corrupt(frames(20, 24))),
  ],
  [
    'a fence without a log file',
    'fenced',
    ASIDE,
    (cluster) => cluster.remove(logPath('n3', ACTIVE)),
    (cluster) => cluster.fence(N3, ACTIVE),
  ],
  [
    'an empty file after the end',
    'corrupt',
    ASIDE,
    (cluster) => cluster.store(N3, { ...ACTIVE, start: 500 }),
  ],
  [
    'an overrun that no segment continues',
    'doubted_seal',
    STOP,
    active(frames(20, 33)),
    (cluster) => {
      cluster.commit([seal(ACTIVE.seq, 10, 10 * FRAME_BYTES)]);
      cluster.open({ ...UNLISTED, start: 33 });
      cluster.store(PEERS, { ...UNLISTED, start: 33 }, frames(33, 34));
    },
  ],
  [
    'an overrun on every replica that no segment continues',
    'exceeded_seal',
    STOP,
    active(frames(20, 33)),
    (cluster) => {
      cluster.commit([seal(ACTIVE.seq, 10, 10 * FRAME_BYTES)]);
      cluster.append(PEERS, ACTIVE, frames(30, 33));
      cluster.open({ ...UNLISTED, start: 33 });
    },
  ],
  ['an unreadable copy', 'unreadable', 'fix_errors diagnose', unreadable],
  [
    'a node that starts during the scan',
    'changing',
    'diagnose',
    sealed(corrupt(frames(10, 20))),
    duringScan((cluster) => (cluster.running = [...HOSTS])),
  ],
  [
    'a missing log directory',
    'volume',
    'create_log_directory diagnose',
    (cluster) => cluster.remove('v/n3/log'),
  ],
  ['lost Raft state', null, 'rejoin check', (cluster) => cluster.remove(cluster.raftPath('n3'))],
  [
    'corrupt Raft state',
    null,
    'back_up_raft move_raft_aside rejoin check',
    (cluster) => cluster.write(cluster.raftPath('n3', 'names.dets'), ''),
  ],
];

describe.each(ACCESSES)('through %s', (access) => {
  test.each(CASES)('judges %s', (_, cause, actions, ...changes) =>
    expectVerdict(clusterWith(...changes), access, cause, actions),
  );

  test.each<[string, string, Change]>([
    [
      'corruption',
      'malachi@n2',
      (cluster) => cluster.store(['n2'], SEALED, corrupt(frames(10, 20))),
    ],
    ['an overrun', 'malachi@n2', (cluster) => cluster.append(['n2'], SEALED, frames(20, 21))],
    [
      'a primary that is behind',
      'malachi@n1',
      (cluster) => cluster.append(['n2'], ACTIVE, frames(30, 31)),
    ],
  ])('reports %s on a peer, and still clears the node', async (_, peer, change) => {
    const diagnosis = await clusterWith(change).diagnose(access);
    const copies = diagnosis.segments.flatMap((one) => one.copies);
    expect(copies.filter(({ need }) => need === 'repair' || need === 'settle')).toMatchObject([
      { node: peer },
    ]);
    expect(actionsOf(diagnosis)).toBe(START);
  });

  test('does not clear other records if the only running copy has a corrupt first record', async () => {
    const cluster = clusterWith(active(frames(20, 30, 'excess')));
    cluster.store(['n1'], ACTIVE, corruptFirst(frames(20, 30)));
    cluster.remove(copyPath('n2', ACTIVE));
    expect(actionsOf(await cluster.diagnose(access))).toBe(STOP);
  });

  test('reports peers that diverge after the end of the stopped copy', async () => {
    const cluster = clusterWith(sealed(frames(10, 13)));
    cluster.store(['n2'], SEALED, frames(10, 15), frames(15, 18, 'excess'));
    expect((await cluster.diagnose(access)).segments).toMatchObject([{ conflictRecords: 3n }]);
  });

  test('counts the records from the first difference as lost', async () => {
    const cluster = clusterWith(active(frames(20, 23), frames(23, 25, 'excess')));
    expect((await cluster.diagnose(access)).steps[0]).toMatchObject({ lostRecords: 2n });
  });

  test('clears no node whose open files cannot be seen', async () => {
    const cluster = clusterWith(sealed(frames(10, 23)));
    const { disk } = cluster;
    cluster.disk = overlay(disk, {
      whoHolds: (paths, by) =>
        paths.includes(cluster.walOf('n3'))
          ? { kind: 'unknown', reason: 'no lease' }
          : disk.whoHolds(paths, by),
    });
    const diagnosis = await cluster.diagnose(access);
    expect(diagnosis.unobservedNodes).toEqual(['malachi@n3']);
    expect(actionsOf(diagnosis)).toBe('observe_nodes diagnose');
  });

  test.each<[string, string, Change]>([
    ['a blank tail', '', (cluster) => cluster.append(['n2'], SEALED, BLANK)],
    ['fewer other records', 'stop diagnose', sealed(frames(10, 17, 'excess'))],
    ['lag after a roll', 'check', (cluster) => cluster.roll()],
    ['corruption', 'stop diagnose', sealed(corrupt(frames(10, 20)))],
    [
      'a corrupt tail that only the primary has',
      'refresh_metadata stop diagnose',
      (cluster) => cluster.append(['n1'], ACTIVE, frames(30, 31).fill(1, FRAME_BYTES - 1)),
    ],
    ['a follower that is ahead', 'refresh_metadata stop diagnose', active(frames(20, 31))],
  ])('checks the running cluster for %s', async (_, actions, change) => {
    const cluster = clusterWith(change);
    cluster.running = [...HOSTS];
    expect(actionsOf(await cluster.diagnose(access, { running: true }))).toBe(actions);
  });
});
