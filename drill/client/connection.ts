/* One logged-in TCP connection to a node. */
import { connect, type Socket } from 'node:net';
import { Reader, text, u16, u32 } from './wire.ts';

const LOGIN = 0;
const RESPONSE_TIMEOUT_MS = 8000;

export interface Account {
  readonly user: string;
  readonly password: string;
}

/** The server answered with an error. The message is its reason, such as `no_quorum`. */
export class Refusal extends Error {}

export class Connection {
  readonly #socket: Socket;
  readonly #frames: AsyncGenerator<Buffer>;
  #lastId = 0;

  private constructor(port: number) {
    this.#socket = connect({ host: '127.0.0.1', port, noDelay: true });
    this.#frames = framesOf(this.#socket);
  }

  static async open(port: number, { user, password }: Account): Promise<Connection> {
    const connection = new Connection(port);
    try {
      await connection.request(LOGIN, text(user), text(password));
      return connection;
    } catch (error) {
      connection[Symbol.dispose]();
      throw error;
    }
  }

  send(operation: number, ...fields: Buffer[]): void {
    const body = Buffer.concat([u16(operation), u32(++this.#lastId), ...fields]);
    this.#socket.write(Buffer.concat([u32(body.length), body]));
  }

  /** The next response or push. Only one request may be pending. */
  async receive(): Promise<Reader> {
    const timer = setTimeout(() => this.#socket.destroy(new Error('timeout')), RESPONSE_TIMEOUT_MS);
    const frame = await this.#frames.next().finally(() => clearTimeout(timer));
    if (frame.done) throw new Error('connection closed');
    const reader = new Reader(frame.value);
    reader.u32(); // The request's id
    if (reader.u16() !== 0) throw new Refusal(String(reader.text()));
    return reader;
  }

  request(operation: number, ...fields: Buffer[]): Promise<Reader> {
    this.send(operation, ...fields);
    return this.receive();
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}

async function* framesOf(socket: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0);
  for await (const chunk of socket) {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= 4 && pending.length >= 4 + pending.readUInt32BE()) {
      const end = 4 + pending.readUInt32BE();
      yield pending.subarray(4, end);
      pending = pending.subarray(end);
    }
  }
}
