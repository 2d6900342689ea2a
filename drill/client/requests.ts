/* The requests that the drill makes. Its topics have one range each. */
import { Refusal, type Account, type Connection } from './connection.ts';
import {
  decodeBatch,
  encodeBatch,
  POSITION_BYTES,
  text,
  token,
  u16,
  u32,
  u64,
  u8,
  type LogRecord,
  type Reader,
} from './wire.ts';

const OPERATION = {
  createTopic: 1,
  createUser: 8,
  definePolicy: 17,
  bindPolicy: 20,
  clusterState: 24,
  routes: 25,
  openStream: 26,
  append: 27,
  fetchBeforeStoredBatches: 31,
  joinGroup: 32,
  commit: 34,
  fetch: 40,
};
const APPEND_ACK = 0;
const ALIVE = 0;
const MAX_BYTES = 1 << 20;

export async function createTopic(connection: Connection, topic: string): Promise<void> {
  await connection.request(OPERATION.createTopic, text(topic), u8(8));
}

export async function createUser(connection: Connection, account: Account): Promise<void> {
  const login = [text(account.user), text(account.password)];
  await connection.request(OPERATION.createUser, ...login, u32(1), text('consume'));
}

/** Makes the topic's sealed segments expire at once, or restores its default retention. */
export async function setExpiry(connection: Connection, topic: string, isOn: boolean) {
  const policy = 'expire-at-once';
  const maxAge = [text('retention.max_age_ms'), u8(1), u64(1n)];
  if (isOn) await connection.request(OPERATION.definePolicy, text(policy), u16(1), ...maxAge);
  await connection.request(OPERATION.bindPolicy, text(topic), text(isOn ? policy : null));
}

/** The nodes on which this node would place a new segment. */
export async function liveNodes(connection: Connection): Promise<string[]> {
  const reader = await connection.request(OPERATION.clusterState);
  reader.bytes(9); // Version and features
  const brokers = reader.list(() => {
    const node = String(reader.text());
    reader.text(); // Host
    reader.u16(); // Port
    return reader.u8() === ALIVE ? [node] : [];
  });
  return brokers.flat();
}

export interface Route {
  readonly topic: string;
  readonly range: number;
  readonly version: bigint;
  /** The active segment. The next write opens one if there is none. */
  readonly active: { readonly segment: number; readonly primary: string } | null;
}

export async function routeOf(connection: Connection, topic: string): Promise<Route> {
  const reader = await connection.request(OPERATION.routes, text(topic));
  reader.text();
  const version = reader.u64();
  reader.u8(); // Size of the key space
  if (reader.u16() !== 1) throw new Error('the topic does not have exactly one range');
  const range = reader.u32();
  reader.bytes(17); // Keys and state
  const active = reader.u8() ? { segment: reader.u32(), primary: String(reader.text()) } : null;
  return { topic, range, version, active };
}

const address = ({ topic, range, version }: Route) => [text(topic), u32(range), u64(version)];

/** Opens a producer stream, and returns its id. */
export async function openStream(connection: Connection, route: Route): Promise<number> {
  const window = [u32(1), u32(MAX_BYTES)];
  const fields = [...address(route), u8(0), ...window, text(null), text('drill')];
  return (await connection.request(OPERATION.openStream, ...fields)).u32();
}

/** Sends the first and only batch of a stream. Resolves once the batch is acknowledged. */
export async function append(connection: Connection, stream: number, records: LogRecord[]) {
  connection.send(OPERATION.append, u32(stream), u64(0n), encodeBatch(records));
  for (;;) {
    const push = await connection.receive();
    if (push.u8() !== APPEND_ACK) continue;
    push.u32(); // Stream
    const answered = push.u64();
    push.bytes(8); // Window
    const [error] = push.list(() => ({ sequence: push.u64(), reason: push.text() }));
    if (error) throw new Refusal(String(error.reason));
    if (answered > 0n) return;
  }
}

export const START = {
  earliest: u8(0),
  at: (position: Buffer) => Buffer.concat([u8(2), token(position)]),
  committedBy: (group: string) => Buffer.concat([u8(3), text(group)]),
};

interface Page {
  readonly records: LogRecord[];
  /** The position at which the next page starts. */
  readonly next: Buffer;
}

export async function fetchPage(connection: Connection, route: Route, start: Buffer) {
  const uncompressedOnly = u8(1);
  const fields = [...address(route), start, u32(1000), u32(MAX_BYTES), u32(0), uncompressedOnly];
  try {
    return decodePage(await connection.request(OPERATION.fetch, ...fields), decodeBatches);
  } catch (error) {
    if (!(error instanceof Refusal && error.message === 'unknown_api_key')) throw error;
    // The server is 0.28, whose pages have exactly one batch.
    const reader = await connection.request(OPERATION.fetchBeforeStoredBatches, ...fields);
    return decodePage(reader, () => decodeBatch(reader, true));
  }
}

function decodePage(reader: Reader, decodeRecords: (reader: Reader) => LogRecord[]): Page {
  const next = reader.token();
  reader.bytes(POSITION_BYTES);
  const skipped = reader.u32();
  reader.bytes(17); // Backlog and expired records
  return { next, records: decodeRecords(reader).slice(skipped) };
}

function decodeBatches(reader: Reader): LogRecord[] {
  reader.u16(); // Source
  const isPositioned = reader.u8() === 1;
  const batches = reader.list(() => {
    if (!isPositioned) reader.u64(); // Base offset
    return decodeBatch(reader, isPositioned);
  });
  return batches.flat();
}

/** Joins the group as its only member, and commits the position. */
export async function commit(connection: Connection, route: Route, group: string, at: Buffer) {
  const member = [text(route.topic), text(group), text('drill')];
  const generation = (await connection.request(OPERATION.joinGroup, ...member)).u64();
  const positions = [u16(1), u32(route.range), token(at)];
  await connection.request(OPERATION.commit, ...member, u64(generation), ...positions);
}
