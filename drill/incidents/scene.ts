/* A cluster with its client, and the moves that incidents are made of. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../client/client.ts';
import { liveNodes } from '../client/requests.ts';
import { keysOf, type Ledger } from '../ledger.ts';
import type { Cluster } from '../server/cluster.ts';
import { stores } from '../server/volumes.ts';
import { retry, waitFor } from '../waiting.ts';

/** A node places new segments by a list of peers that it refreshes every second, without any sign. */
const PLACEMENT_REFRESH_MS = 1200;

export const TOPICS = ['orders', 'bills', 'events'];

/** An account that only the Raft state has. The server recreates `admin` from its settings. */
export const READER = { user: 'alice', password: 'drill-alice-password' };

export interface History {
  readonly ledger: Ledger;
  /** The primary of each topic when the starting point was stopped. */
  readonly primaries: Map<string, string>;
  /** The consumer group of a topic, which has committed everything before the incident. */
  readonly groups: Map<string, string>;
  /** The keys beyond a seal. They must have a backup before the server can truncate them. */
  readonly overrun: string[];
}

export const emptyHistory = (): History => ({
  ledger: new Map(),
  primaries: new Map(),
  groups: new Map(),
  overrun: [],
});

export class Scene {
  readonly cluster: Cluster;
  readonly history: History;
  readonly client: Client;

  constructor(cluster: Cluster, history: History) {
    this.cluster = cluster;
    this.history = history;
    this.client = new Client(cluster, history.ledger);
  }

  /** Starts the nodes together, and waits until all running nodes are ready and know each other. */
  async boot(nodes = this.cluster.members): Promise<void> {
    const { cluster, client } = this;
    cluster.start(nodes);
    const problems = await cluster.awaitReady(nodes);
    if (problems.length > 0) throw new Error(problems.join(', '));
    for (const node of cluster.running)
      await waitFor(`${node} to see its peers`, async () => {
        using connection = await client.connect(node);
        return (await liveNodes(connection)).length === cluster.running.length;
      });
    await sleep(PLACEMENT_REFRESH_MS);
  }

  /** An acknowledged key. A negative index counts from the newest. */
  key(topic: string, index: number): string {
    const key = keysOf(this.history.ledger, topic, 'acknowledged').at(index);
    if (key === undefined) throw new Error(`${topic} has no record ${index}`);
    return key;
  }

  /** The volumes of the stopped cluster, by their role in the topic's active segment. */
  volumesOf(topic: string): { primary: string; followers: string[] } {
    const primary = this.history.primaries.get(topic);
    if (primary === undefined) throw new Error(`${topic} has no primary`);
    const followers = this.cluster.members.filter((node) => node !== primary);
    return {
      primary: this.cluster.volumeOf(primary),
      followers: followers.map((node) => this.cluster.volumeOf(node)),
    };
  }

  activeSegment(topic: string) {
    return retry(`an active segment of ${topic}`, async () => {
      const { active } = await this.client.route(topic);
      if (!active) throw new Error('there is none');
      return active;
    });
  }

  async writeToAll(batches: number): Promise<void> {
    await Promise.all(TOPICS.map((topic) => this.client.write(topic, batches)));
  }

  awaitStored(nodes: readonly string[], keys: readonly string[]): Promise<void> {
    return waitFor(`${nodes.join(', ')} to store ${keys.at(-1)}`, () =>
      nodes.every((node) => keys.every((key) => stores(this.cluster.volumeOf(node), key))),
    );
  }

  /** Waits until the node is the primary of no topic. */
  awaitFailover(node: string): Promise<void> {
    return waitFor(`the failover from ${node}`, async () => {
      const routes = await Promise.all(TOPICS.map((topic) => this.client.route(topic)));
      return routes.every(({ active }) => active?.primary !== node);
    });
  }

  async killAndFailOver(node: string): Promise<void> {
    await this.cluster.stop([node], 'SIGKILL');
    await this.awaitFailover(node);
  }

  /** Kills the topic's primary, waits for the seal, and returns that node. */
  async failOver(topic: string): Promise<string> {
    const { primary } = await this.activeSegment(topic);
    await this.killAndFailOver(primary);
    return primary;
  }
}
