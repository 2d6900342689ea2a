/* Produces and consumes through the running nodes, and enters every record in the ledger. */
import { newRecords, setFate, type Ledger } from '../ledger.ts';
import type { Cluster } from '../server/cluster.ts';
import { ADMIN, portsOf } from '../server/settings.ts';
import { retry } from '../waiting.ts';
import { Connection, type Account } from './connection.ts';
import { append, commit, fetchPage, openStream, routeOf, START, type Route } from './requests.ts';
import type { LogRecord } from './wire.ts';

const BATCH_RECORDS = 5;

export class Client {
  readonly ledger: Ledger;
  readonly #cluster: Cluster;
  #turn = 0;

  constructor(cluster: Cluster, ledger: Ledger) {
    this.#cluster = cluster;
    this.ledger = ledger;
  }

  /** Without a node, successive calls take turns among the reachable nodes. */
  connect(node?: string, account: Account = ADMIN): Promise<Connection> {
    const { reachable } = this.#cluster;
    const target = node ?? reachable[this.#turn++ % reachable.length];
    if (target === undefined) throw new Error('no node runs');
    return Connection.open(portsOf(target).wire, account);
  }

  /** Repeats an administrative request until a node accepts it. */
  administer<T>(what: string, request: (connection: Connection) => Promise<T>): Promise<T> {
    return retry(what, async () => {
      using connection = await this.connect();
      return await request(connection);
    });
  }

  async route(topic: string): Promise<Route> {
    using connection = await this.connect();
    return await routeOf(connection, topic);
  }

  /**
   * Makes one attempt to write a batch. A failed batch is never sent again.
   * @param beforeAppend runs once the stream is open, and gets the keys of the batch.
   */
  async writeBatch(topic: string, beforeAppend?: (keys: string[]) => void): Promise<void> {
    const route = await this.route(topic);
    using connection = await this.connect(route.active?.primary);
    const stream = await openStream(connection, route);
    const records = newRecords(this.ledger, topic, BATCH_RECORDS);
    const keys = records.map(({ key }) => key);
    beforeAppend?.(keys);
    await append(connection, stream, records);
    setFate(this.ledger, keys, 'acknowledged');
  }

  /** Writes until that many batches are acknowledged. */
  async write(topic: string, batches: number): Promise<void> {
    for (let batch = 0; batch < batches; batch++)
      await retry(`a write to ${topic}`, () => this.writeBatch(topic));
  }

  /** Sets the group's position to the present end of the topic. */
  commitEnd(topic: string, group: string): Promise<void> {
    return this.administer(`a commit of ${group}`, async (connection) => {
      const { route, end } = await this.read(topic);
      await commit(connection, route, group, end);
    });
  }

  /** Reads to the end of the topic, and returns the position there. */
  async read(topic: string, start = START.earliest) {
    const route = await this.route(topic);
    using connection = await this.connect(route.active?.primary);
    const records: LogRecord[] = [];
    let page = await fetchPage(connection, route, start);
    for (let previous = start; !previous.equals(START.at(page.next));) {
      records.push(...page.records);
      previous = START.at(page.next);
      page = await fetchPage(connection, route, previous);
    }
    return { records, route, end: page.next };
  }
}
