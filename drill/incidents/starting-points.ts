/* The stopped, healthy clusters from which the incidents start. Each is built once, and then copied. */
import { createTopic, createUser } from '../client/requests.ts';
import { keysOf } from '../ledger.ts';
import { N1, N3, THREE_NODES, type Settings } from '../server/settings.ts';
import { replaceDisk } from '../server/volumes.ts';
import { READER, TOPICS, type Scene } from './scene.ts';

export interface StartingPoint {
  readonly name: string;
  readonly members: readonly string[];
  /** For every start of every node. */
  readonly settings?: Settings;
  /** Gets empty volumes, and leaves the nodes stopped. */
  build(scene: Scene): Promise<void>;
}

/** Gives each topic two sealed segments, and an active one that is half full. */
async function fill(scene: Scene): Promise<void> {
  const { client } = scene;
  await scene.boot();
  await client.administer('a new user', (connection) => createUser(connection, READER));
  for (const topic of TOPICS)
    await client.administer('a new topic', (connection) => createTopic(connection, topic));
  await scene.writeToAll(12);
}

async function stopInSync(scene: Scene): Promise<void> {
  const { cluster, history } = scene;
  for (const topic of TOPICS) {
    await scene.awaitStored(cluster.members, keysOf(history.ledger, topic, 'acknowledged'));
    history.primaries.set(topic, (await scene.activeSegment(topic)).primary);
  }
  await cluster.stop();
}

async function fillAndStop(scene: Scene): Promise<void> {
  await fill(scene);
  await stopInSync(scene);
}

export const ONE_NODE: StartingPoint = { name: 'one-node', members: [N1], build: fillAndStop };

export const THREE: StartingPoint = { name: 'three', members: THREE_NODES, build: fillAndStop };

export const SHARDED: StartingPoint = {
  ...THREE,
  name: 'sharded',
  settings: { MALACHI_LOG_VNODES: '2' },
};

/** The third node has rejoined with an empty disk. From 0.30.0, that changes the Raft membership. */
export const AFTER_REPLACED_DISK: StartingPoint = {
  name: 'after-replaced-disk',
  members: THREE_NODES,
  async build(scene) {
    await fill(scene);
    await scene.killAndFailOver(N3);
    replaceDisk(scene.cluster.volumeOf(N3));
    await scene.boot([N3]);
    await scene.writeToAll(1);
    await stopInSync(scene);
  },
};
