import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import { jsonText } from '../clusters/snapshots.js';

type Json = Record<string, unknown>;

/** Releases up to 0.20 use a different error format and have no roles. */
export type Release = 'new' | 'old';

export const USER = 'kit';
export const PASSWORD = 'Zebra-crossing-93';

/** Intercepts a request. Returns whether it replaced the normal response. */
export type Interference = (
  path: string,
  answer: ServerResponse,
  request: IncomingMessage,
) => boolean;

/** A mock of a running node's HTTP endpoints. Listens only on 127.0.0.1. */
export class FakeNode {
  /** The `/topic` responses by topic name, as JSON or raw text. */
  readonly topics = new Map<string, Json | string>();
  /** Every request, such as `GET /topic?name=events`, in order. */
  readonly requests: string[] = [];
  readonly tokens = new Set<string>();
  release: Release = 'new';
  wantsLogin = true;
  role = 'viewer';
  isReady = true;
  hasDashboard = true;
  /** Maximum page size of the console API. */
  pageSize = 1000;
  interfere: Interference = () => false;
  /** When the console sampled the control plane. May change between pages. */
  sampledAt: () => string | null = () => '2026-12-01T08:00:00.000Z';
  #given = 0;
  readonly #server: Server;

  constructor(server: Server) {
    this.#server = server;
    server.on('request', (request, answer) => void this.#answer(request, answer));
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Counts the requests that start with the given prefix. */
  count(start: string): number {
    return this.requests.filter((request) => request.startsWith(start)).length;
  }

  async #answer(request: IncomingMessage, answer: ServerResponse): Promise<void> {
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
    if (path === '/login') return this.#login(request, answer, body);
    if (path === '/logout') return this.#logout(request, answer);
    if (path === '/ready') return send(answer, this.isReady ? 200 : 503, '');
    const refusal = this.#refusal(request);
    if (refusal !== null) return this.refuse(answer, ...refusal);
    const parameters = new URLSearchParams(query);
    if (path.startsWith('/api/v1/')) return this.#console(answer, path, parameters);
    if (!this.hasDashboard) return this.refuse(answer, 403, 'auth.missing_role');
    if (path === '/metrics') {
      if (/text\/plain|openmetrics/.test(request.headers.accept ?? '')) {
        return send(answer, 200, '# TYPE malachi_topics gauge\nmalachi_topics 1\n');
      }
      return send(answer, 200, { system: { memory: 1 }, topics: this.#list() });
    }
    const topic = this.topics.get(parameters.get('name') ?? '');
    if (path !== '/topic') return this.refuse(answer, 403, 'auth.missing_role');
    if (topic === undefined) return this.refuse(answer, 404, 'http.not_found');
    return send(answer, 200, topic);
  }

  /** Sends an error in the format of the configured release. */
  refuse(answer: ServerResponse, status: number, type: string, more: Json = {}): void {
    const body =
      this.release === 'old'
        ? { s: 'err', reason: `no: ${type}` }
        : { type: `errors.${type}`, status, ...more };
    answer.setHeader('Content-Type', 'application/problem+json');
    send(answer, status, body);
  }

  #login({ headers }: IncomingMessage, answer: ServerResponse, body: string): void {
    const isCounted = headers['content-length'] === String(Buffer.byteLength(body));
    if (!isCounted || headers['transfer-encoding'] !== undefined) {
      return this.refuse(answer, 400, 'http.invalid_request');
    }
    const { username, password } = JSON.parse(body) as Json;
    if (username !== USER || password !== PASSWORD) {
      return this.refuse(answer, this.release === 'old' ? 403 : 401, 'auth.invalid_credentials');
    }
    const token = `${'t0k3n-'.repeat(6)}_${++this.#given}`;
    this.tokens.add(token);
    answer.setHeader('Set-Cookie', `malachi_token=${token}`);
    send(answer, 200, { s: 'ok', token });
  }

  #logout({ headers }: IncomingMessage, answer: ServerResponse): void {
    const token = /malachi_token=(.*)/.exec(headers.cookie ?? '')?.[1];
    if (token !== undefined) this.tokens.delete(token);
    answer.setHeader('Location', '/login');
    send(answer, 302, '');
  }

  #refusal({ headers }: IncomingMessage): [number, string, Json?] | null {
    if (!this.wantsLogin) return null;
    const [, token] = /^Bearer (.+)$/.exec(headers.authorization ?? '') ?? [];
    if (token === undefined) return [401, 'auth.unauthenticated'];
    if (!this.tokens.has(token)) return [this.release === 'old' ? 403 : 401, 'auth.invalid_token'];
    if (this.role === 'viewer') return null;
    return [403, 'auth.missing_role', { required_role: 'viewer', role: this.role }];
  }

  #list(): Json[] {
    return [...this.topics.keys()]
      .sort()
      .map((name) => ({ name, state: 'active', range_count: 1 }));
  }

  #console(answer: ServerResponse, path: string, parameters: URLSearchParams): void {
    if (this.release === 'old') return this.refuse(answer, 404, 'http.not_found');
    const name = /^\/api\/v1\/topics\/([^/]+)\/segments$/.exec(path)?.[1];
    if (name === undefined) return this.#page(answer, parameters, 'topics', this.#list());
    const topic = this.topics.get(name);
    if (topic === undefined) return this.refuse(answer, 404, 'topics.not_found', { topic: name });
    const { ranges } = topic as { ranges: { seq: number; segments: Json[] }[] };
    const segments = ranges.flatMap(({ seq: range, segments: of }) =>
      of.map(({ seq: segment, ...rest }) => ({
        range,
        segment,
        ...rest,
        opened_at: dateOf(rest['opened_at']),
        sealed_at: dateOf(rest['sealed_at']),
        copies: [],
      })),
    );
    this.#page(answer, parameters, 'segments', segments);
  }

  #page(answer: ServerResponse, parameters: URLSearchParams, key: string, all: Json[]): void {
    const size = Math.min(Number(parameters.get('page_size') ?? 100), this.pageSize);
    const from = Number(parameters.get('page_token') ?? 0);
    const next = from + size < all.length ? String(from + size) : '';
    const page = { [key]: all.slice(from, from + size), next_page_token: next, complete: true };
    send(answer, 200, { ...page, sampled_at: this.sampledAt(), stale: false });
  }
}

/** The console has dates where the dashboard has milliseconds. */
function dateOf(time: unknown): string | null {
  return time === undefined || time === null ? null : new Date(Number(time)).toISOString();
}

export function send(answer: ServerResponse, status: number, body: Json | string): void {
  answer.statusCode = status;
  answer.end(typeof body === 'string' ? body : jsonText(body));
}

/** Starts a mock node that serves these topics until the test ends. */
export async function startFakeNode(topics: readonly Json[] = []): Promise<FakeNode> {
  const server = createServer();
  const node = new FakeNode(server);
  for (const topic of topics) node.topics.set(String(topic['name']), topic);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return node;
}
