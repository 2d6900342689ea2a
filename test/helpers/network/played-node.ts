import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { createServer as createListener, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { jsonText } from '../clusters/snapshots.js';
import {
  CERTIFICATE_FILE,
  NODE_API,
  recorded,
  recordedHttp,
  recordedJson,
  type Release,
} from './recordings.js';

type Json = Record<string, unknown>;

export const USER = 'kit';
export const PASSWORD = 'Zebra-crossing-93';
export const API_TOKEN = `mlc_${'t0k3n-'.repeat(7)}A`;
export const EXPIRED_API_TOKEN = `mlc_${'t0k3n-'.repeat(7)}B`;

const TLS_HANDSHAKE = 22;

/** Intercepts a request. Returns whether it replaced the normal response. */
export type Interference = (
  path: string,
  answer: ServerResponse,
  request: IncomingMessage,
) => boolean;

/** A mock of a node's dashboard port. It serves the test's topics, and otherwise replays a real node. */
export class FakeNode {
  /** The `/topic` responses by topic name, as JSON or raw text. */
  readonly topics = new Map<string, Json | string>();
  /** The purge point of each range of a topic, in the order of the ranges. */
  readonly purgePoints = new Map<string, readonly (number | bigint)[]>();
  /** Every request, such as `GET /topic?name=events`, in order. */
  readonly requests: string[] = [];
  /** The first bytes of each connection without TLS. */
  readonly plainTexts: string[] = [];
  /** The valid sessions. */
  readonly tokens = new Set<string>();
  release: Release = '0.30.0';
  hasTls = false;
  hasConsole = true;
  wantsLogin = true;
  hasRole = true;
  isReady = true;
  isCutOff = false;
  /** Maximum page size below `/api/v1`. */
  pageSize = 1000;
  interfere: Interference = () => false;
  #given = 0;
  readonly #port: number;

  constructor(port: number) {
    this.#port = port;
  }

  get url(): string {
    return `${this.hasTls ? 'https' : 'http'}://127.0.0.1:${this.#port}`;
  }

  /** Counts the requests that start with the given prefix. */
  count(start: string): number {
    return this.requests.filter((request) => request.startsWith(start)).length;
  }

  /** Sends a recorded answer of the node's release. */
  replay(answer: ServerResponse, name: string): void {
    const recording = recorded(this.release, name);
    if ('bytes' in recording) answer.socket?.end(Buffer.from(recording.bytes, 'hex'));
    else answer.writeHead(recording.status, recording.headers).end(recording.body);
  }

  /** Sends a refusal of which there is no recording. */
  refuse(answer: ServerResponse, status: number, type: string, more: Json = {}): void {
    answer.setHeader('Content-Type', 'application/problem+json');
    send(answer, status, { type: `errors.${type}`, status, ...more });
  }

  async answer(request: IncomingMessage, answer: ServerResponse): Promise<void> {
    const { method = '', url = '' } = request;
    this.requests.push(`${method} ${url}`);
    let body = '';
    for await (const piece of request) body += String(piece);
    // Close the connection after the response without announcing it in a header.
    answer.shouldKeepAlive = false;
    answer.removeHeader('connection');
    answer.on('finish', () => request.socket.end());
    if (this.interfere(url, answer, request)) return;

    const [path = '', query = ''] = url.split('?');
    if (path === '/token' || path === '/login') return this.#logIn(request, answer, body);
    if (path === '/logout') return this.#logOut(request, answer);
    if (path === '/ready') return this.replay(answer, this.isReady ? 'ready' : 'not-ready');
    const refusal = this.#refusal(request);
    if (refusal !== null) return this.replay(answer, refusal);

    const parameters = new URLSearchParams(query);
    if (path.startsWith('/api/v1/')) return this.#console(answer, path, parameters);
    if (path === '/metrics') return this.#metrics(request, answer);
    if (path !== '/topic') return this.replay(answer, 'unknown-route');
    const topic = this.topics.get(parameters.get('name') ?? '');
    return topic === undefined ? this.replay(answer, 'topic-unknown') : send(answer, 200, topic);
  }

  #logIn({ url = '', headers }: IncomingMessage, answer: ServerResponse, body: string): void {
    const route = url.slice(1);
    const isOldest = this.release === '0.28.4';
    if (!isOldest && !isJson(headers)) return this.replay(answer, 'login-as-form');
    if (route !== (isOldest ? 'login' : 'token')) return this.replay(answer, route);
    if (headers['content-length'] !== String(Buffer.byteLength(body)))
      return this.replay(answer, 'login-not-json');

    const { username, password } = JSON.parse(body) as Json;
    if (username !== USER || password !== PASSWORD)
      return this.replay(answer, `${route}-wrong-password`);
    const token = `${'t0k3n-'.repeat(6)}_${++this.#given}`;
    this.tokens.add(token);
    send(answer, 200, { ...recordedJson(this.release, route), token });
  }

  #logOut({ method = '', headers }: IncomingMessage, answer: ServerResponse): void {
    if (method === 'POST' && !isJson(headers)) return this.replay(answer, 'logout-post-no-type');
    if (method === (this.release === '0.30.0' ? 'POST' : 'GET'))
      this.tokens.delete(String(tokenIn(headers)));
    this.replay(answer, `logout-${method.toLowerCase()}`);
  }

  /** @returns the name of a recording. */
  #refusal({ headers }: IncomingMessage): string | null {
    if (!this.wantsLogin) return null;
    const token = tokenIn(headers);
    if (token === undefined) return 'metrics-no-token';
    if (this.release === '0.30.0' && token === API_TOKEN) return null;
    if (this.release === '0.30.0' && token === EXPIRED_API_TOKEN) return 'api-token-expired';
    if (token.startsWith('mlc_')) return 'metrics-bad-api-token';
    if (!this.tokens.has(token)) return 'metrics-bad-token';
    return this.hasRole ? null : 'metrics-no-role';
  }

  #metrics({ headers }: IncomingMessage, answer: ServerResponse): void {
    if (/text\/plain|openmetrics/.test(headers.accept ?? ''))
      return send(answer, 200, '# TYPE malachi_topics gauge\nmalachi_topics 1\n');
    const topics = [...this.topics.keys()].sort().map((name) => ({ name, state: 'active' }));
    send(answer, 200, { system: { memory: 1 }, topics });
  }

  #console(answer: ServerResponse, path: string, parameters: URLSearchParams): void {
    if (this.release !== '0.30.0') return this.replay(answer, 'api-on-4041');
    if (!this.hasConsole) return this.replay(answer, 'console-off-ranges');
    if (path === '/api/v1/stream') {
      const name = this.isCutOff ? 'cut-api-stream' : 'majority-api-stream';
      const { status, headers, body } = recordedHttp(this.release, name);
      // The stream never ends.
      return void answer.writeHead(status, headers).write(body);
    }

    const name = decodeURIComponent(/^\/api\/v1\/topics\/(.+)\/ranges$/.exec(path)?.[1] ?? '');
    if (!this.topics.has(name)) return this.replay(answer, 'api-unknown-topic');
    const page = recordedJson(this.release, 'api-ranges-purged');
    const [template] = page['ranges'] as Json[];
    const all = (this.purgePoints.get(name) ?? [0]).map((start, range) => ({
      ...template,
      range,
      logical_start: start,
    }));
    const from = Number(parameters.get('page_token') ?? 0);
    const end = from + Math.min(Number(parameters.get('page_size') ?? 100), this.pageSize);
    const next = end < all.length ? String(end) : '';
    send(answer, 200, {
      ...page,
      topic: name,
      ranges: all.slice(from, end),
      next_page_token: next,
    });
  }
}

function isJson(headers: IncomingMessage['headers']): boolean {
  return headers['content-type'] === 'application/json';
}

function tokenIn(headers: IncomingMessage['headers']): string | undefined {
  return /^Bearer (.+)$/.exec(headers.authorization ?? '')?.[1];
}

export function send(answer: ServerResponse, status: number, body: Json | string): void {
  answer.statusCode = status;
  answer.end(typeof body === 'string' ? body : jsonText(body));
}

/** Starts a mock node on 127.0.0.1 that serves these topics until the test ends. */
export async function startFakeNode(topics: readonly Json[] = []): Promise<FakeNode> {
  const listener = createListener();
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const node = new FakeNode((listener.address() as AddressInfo).port);
  for (const topic of topics) node.topics.set(String(topic['name']), topic);

  const onRequest = (request: IncomingMessage, answer: ServerResponse) =>
    void node.answer(request, answer);
  const plain = createServer(onRequest);
  const secure = createSecureServer(
    { cert: readFileSync(CERTIFICATE_FILE), key: readFileSync(join(NODE_API, 'tls-key.pem')) },
    onRequest,
  );

  const route = (socket: Socket, start: Buffer): void => {
    const isHandshake = start[0] === TLS_HANDSHAKE;
    if (!isHandshake) node.plainTexts.push(String(start));
    if (node.hasTls && !isHandshake) {
      const { bytes } = recorded('0.30.0', 'tls-plain-request') as { bytes: string };
      return void socket.end(Buffer.from(bytes, 'hex'));
    }
    if (!node.hasTls && isHandshake) return void socket.end();
    socket.unshift(start);
    (node.hasTls ? secure : plain).emit('connection', socket);
  };

  const sockets = new Set<Socket>();
  listener.on('connection', (socket) => {
    sockets.add(socket);
    // A client may close its connection at any time.
    socket.on('error', () => undefined);
    socket.once('readable', () => {
      const start = socket.read() as Buffer | null;
      if (start !== null) route(socket, start);
    });
  });
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    listener.close();
  });
  return node;
}
