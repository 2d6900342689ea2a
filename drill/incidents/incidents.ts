/* What goes wrong. No incident says how to repair it. */
import { globSync } from 'node:fs';
import { setExpiry } from '../client/requests.ts';
import { keysOf, setFate } from '../ledger.ts';
import { N1, N2, N3 } from '../server/settings.ts';
import {
  addEmptySealedFile,
  fenceCopy,
  flipBit,
  loseWritesFrom,
  overwriteValue,
  removeRaftState,
  replaceDisk,
  stores,
} from '../server/volumes.ts';
import { waitFor } from '../waiting.ts';
import { TOPICS, type Scene } from './scene.ts';
import {
  AFTER_REPLACED_DISK,
  ONE_NODE,
  SHARDED,
  THREE,
  type StartingPoint,
} from './starting-points.ts';

export interface Incident {
  readonly name: string;
  readonly story: string;
  readonly from: StartingPoint;
  /** What no volume has any more. Only with this or an `answer` may the operator follow advice marked `DATA LOSS`. */
  readonly destroys?: 'records' | 'raft_state';
  /** The option that the operator chooses if the advice asks which records to keep. The ledger checks that choice. */
  readonly answer?: string;
  /** Gets the stopped cluster. The nodes that it leaves running still run during the diagnosis. */
  cause(scene: Scene): Promise<void> | void;
  /** An ordinary later event that reveals hidden damage. The cluster is then verified again. */
  aftermath?(scene: Scene): Promise<unknown>;
}

/** Cuts off the primary of `orders` while it takes a batch, and kills it after the failover. */
async function overrunPrimary(scene: Scene): Promise<void> {
  const { cluster, client, history } = scene;
  const { primary } = await scene.activeSegment('orders');
  const write = client.writeBatch('orders', (keys) => {
    cluster.cutOff(primary);
    history.overrun.push(...keys);
  });
  const isAcknowledged = await write.then(() => true).catch(() => false);
  if (isAcknowledged || history.overrun.length === 0) throw new Error('no write was interrupted');
  await scene.awaitStored([primary], history.overrun);
  await scene.awaitFailover(primary);
  await cluster.stop([primary], 'SIGKILL');
}

/** Lets all of `orders` expire on the running nodes. The topic must have no active segment. */
async function expireOrders({ cluster, client, history }: Scene): Promise<void> {
  await client.administer('a policy', (connection) => setExpiry(connection, 'orders', true));
  await waitFor('the expiry', () =>
    cluster.running.every(
      (node) => globSync('log/orders-*', { cwd: cluster.volumeOf(node) }).length === 0,
    ),
  );
  await client.administer('a policy', (connection) => setExpiry(connection, 'orders', false));
  setFate(history.ledger, keysOf(history.ledger, 'orders'), 'expired');
}

const CRASHES: Incident[] = [
  {
    name: 'overrun',
    story: 'A cut-off primary stored a batch, and was killed after the failover. Its peers serve.',
    from: THREE,
    async cause(scene) {
      await scene.boot();
      await scene.writeToAll(1);
      await overrunPrimary(scene);
      await scene.writeToAll(1);
    },
  },
  {
    name: 'overrun-former-replica',
    story: 'An overrun in a segment with two replicas. Healing has replaced the former primary.',
    from: THREE,
    async cause(scene) {
      const { client } = scene;
      await scene.boot();
      const absent = await scene.failOver('orders');
      await client.write('orders', 1);
      await scene.boot([absent]);
      await overrunPrimary(scene);
      await scene.awaitStored([absent], [scene.key('orders', -1)]);
    },
  },
  {
    name: 'kill-all',
    story: 'All nodes were killed with SIGKILL while every topic took writes.',
    from: THREE,
    async cause(scene) {
      const { cluster, client, history } = scene;
      await scene.boot();
      const enough = history.ledger.size + 300;
      const producers = TOPICS.map(async (topic) => {
        while (cluster.running.length > 0) await client.writeBatch(topic).catch(() => {});
      });
      try {
        await waitFor('the load', () => history.ledger.size >= enough);
      } finally {
        await cluster.stop(cluster.members, 'SIGKILL');
        await Promise.all(producers);
      }
    },
  },
  {
    name: 'short-primary',
    story: 'The disk of a primary lost its last three records, which the followers have.',
    from: THREE,
    cause: (scene) => loseWritesFrom(scene.volumesOf('orders').primary, scene.key('orders', -3)),
  },
  {
    name: 'empty-sealed-file',
    story: 'The active copies of both followers end in an empty sealed file.',
    from: THREE,
    cause(scene) {
      for (const volume of scene.volumesOf('orders').followers)
        addEmptySealedFile(volume, scene.key('orders', -1));
    },
  },
  {
    name: 'fenced-followers',
    story: 'All nodes stopped after a failover had fenced the followers, and before its seal.',
    from: THREE,
    cause(scene) {
      for (const volume of scene.volumesOf('orders').followers)
        fenceCopy(volume, scene.key('orders', -1));
    },
  },
];

const EXPIRIES: Incident[] = [
  {
    name: 'leftover',
    story: 'A range expired completely while a node was down. That node has the old segments.',
    from: THREE,
    async cause(scene) {
      await scene.boot();
      await scene.failOver('orders');
      await expireOrders(scene);
      await scene.cluster.stop();
    },
    // The first write has reused the name of a leftover. A failover seals at the longest copy.
    aftermath: (scene) => scene.failOver('orders'),
  },
  {
    name: 'leftover-promoted',
    story: 'A failover sealed a reused name at the end of a leftover, and healing copied from it.',
    from: THREE,
    answer: '--discard-unproven',
    async cause(scene) {
      const { cluster, client, history } = scene;
      await scene.boot();
      // The reused name gets the same primary, which would refuse writes if it had the leftover.
      const primary = await scene.failOver('orders');
      await scene.boot([primary]);
      await scene.killAndFailOver(primary === N1 ? N2 : N1);
      await expireOrders(scene);
      await cluster.stop();

      await scene.boot();
      await client.write('orders', 2);
      await scene.boot([await scene.failOver('orders')]);
      const written = keysOf(history.ledger, 'orders', 'acknowledged').length;
      const later = keysOf(history.ledger, 'orders', 'expired').slice(written);
      await scene.awaitStored(cluster.members, later.slice(0, 1));
      await cluster.stop();

      const copied = later.filter((key) => stores(cluster.volumeOf(primary), key));
      setFate(history.ledger, copied, 'resealed');
    },
  },
  {
    name: 'expired-range',
    story: 'A range expired completely, after a consumer group had committed its end.',
    from: THREE,
    async cause(scene) {
      const { cluster, client, history } = scene;
      await scene.boot();
      await client.commitEnd('orders', 'billing');
      history.groups.set('orders', 'billing');
      await scene.boot([await scene.failOver('orders')]);
      await expireOrders(scene);
      await cluster.stop();
    },
  },
];

const DISK_FAULTS: Incident[] = [
  {
    name: 'rot-two-active',
    story: 'A record is corrupt in the active copies of the primary and of one follower.',
    from: THREE,
    cause(scene) {
      const { primary, followers } = scene.volumesOf('orders');
      for (const volume of [primary, ...followers.slice(1)])
        overwriteValue(volume, scene.key('orders', -4));
    },
  },
  {
    name: 'rot-all-sealed',
    story: 'Each copy of a sealed segment has another corrupt record.',
    from: THREE,
    cause(scene) {
      for (const [at, node] of scene.cluster.members.entries())
        overwriteValue(scene.cluster.volumeOf(node), scene.key('orders', 3 + 4 * at));
    },
  },
  {
    name: 'rot-single-bit',
    story: 'A bit flipped in the only copy of an active segment.',
    from: ONE_NODE,
    cause: (scene) => flipBit(scene.cluster.volumeOf(N1), scene.key('orders', -4)),
  },
  {
    name: 'rot-single-record',
    story: 'A record was overwritten in the only copy of an active segment.',
    from: ONE_NODE,
    destroys: 'records',
    cause(scene) {
      const key = scene.key('orders', -4);
      overwriteValue(scene.cluster.volumeOf(N1), key);
      setFate(scene.history.ledger, [key], 'destroyed');
    },
  },
  {
    name: 'replaced-disk',
    story: 'The primary of an active segment got an empty disk while all nodes were stopped.',
    from: THREE,
    cause: (scene) => replaceDisk(scene.volumesOf('orders').primary),
  },
];

function raftLosses(from: StartingPoint, suffix: string, earlier: string): Incident[] {
  return Object.entries({ one: [N1], two: [N1, N2], all: [N1, N2, N3] }).map(([count, nodes]) => ({
    name: `raft-lost-${count}${suffix}`,
    story: `The Raft state was lost on ${nodes.join(', ')}.${earlier}`,
    from,
    ...(count === 'all' && { destroys: 'raft_state' }),
    cause({ cluster }) {
      for (const node of nodes) removeRaftState(cluster.volumeOf(node));
    },
  }));
}

const RUNNING_SURVIVOR: Incident = {
  name: 'raft-survivor-runs',
  story: 'Two nodes lost their Raft state. All three were started, and only the third still runs.',
  from: THREE,
  async cause({ cluster }) {
    for (const node of [N1, N2]) removeRaftState(cluster.volumeOf(node));
    cluster.start(cluster.members);
    await waitFor('both nodes to refuse the start', () => cluster.running.join() === N3);
  },
};

const VNODE_MEMBER: Incident = {
  name: 'raft-lost-sharded',
  story: 'In a cluster with two vnodes, the Raft state was lost on one node.',
  from: SHARDED,
  cause: ({ cluster }) => removeRaftState(cluster.volumeOf(N1)),
};

export const INCIDENTS: readonly Incident[] = [
  ...CRASHES,
  ...EXPIRIES,
  ...DISK_FAULTS,
  ...raftLosses(THREE, '', ''),
  RUNNING_SURVIVOR,
  VNODE_MEMBER,
  ...raftLosses(AFTER_REPLACED_DISK, '-after-disk', ` Before that, ${N3} got a new disk.`),
];
