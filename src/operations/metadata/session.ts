import { objectIn } from '../../control-plane/node-api/lenient-json.js';
import {
  apiRefusalOf,
  isTransient,
  type ApiRefusal,
  type RouteKind,
} from '../../control-plane/node-api/refusal.js';
import { hasCode, isStorageError, type MalachiError } from '../../errors.js';
import {
  RETRYABLE_CODES,
  TLS_REQUIRED_CODE,
  type HttpRequest,
  type HttpResponse,
  type Network,
} from '../../network/network.js';
import type { Credentials } from './access.js';
import type { LoginLimiter } from './login-limiter.js';
import type { NodeUrl } from './node-url.js';
import { notNodeError, refusalError } from './refusal-errors.js';

export interface SessionOptions {
  readonly url: NodeUrl;
  readonly network: Network;
  readonly access: Credentials;
  readonly loginLimiter: LoginLimiter;
  /** Injectable so that tests do not wait. */
  readonly sleep: (ms: number) => Promise<void>;
}

interface Refused {
  readonly kind: 'refused';
  readonly url: string;
  readonly refusal: ApiRefusal;
}

export type Reply =
  { readonly kind: 'answer'; readonly url: string; readonly body: Uint8Array } | Refused;

type RequestParts = Partial<Pick<HttpRequest, 'headers' | 'body' | 'isComplete'>>;

/** Maximum response size, within the file size limit of `--metadata`. */
const MAX_RESPONSE_BYTES = 400_000_000;
const MAX_LOGIN_BYTES = 1_000_000;
/** Maximum attempts when the node reports that it is busy. */
const MAX_BUSY_ATTEMPTS = 5;
/** Maximum attempts when no response arrives. Lower, because each can cost a full timeout. */
const MAX_NETWORK_ATTEMPTS = 3;
const FIRST_PAUSE_MS = 500;

/** How a release before 0.29.2 refuses `POST /token`, with and without authentication. */
const WITHOUT_TOKEN_ROUTE: readonly ApiRefusal['kind'][] = ['unauthenticated', 'not_found'];

/** An authenticated HTTP session with one node. Call `requireReady` first, and `close` last. */
export class Session {
  readonly #options: SessionOptions;
  #token: string | null;
  /**
   * Pins the first address that responded. A host name can resolve to several nodes, but a session is
   * valid only on the node that issued it.
   */
  #address: string | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#token = options.access.kind === 'token' ? options.access.token : null;
  }

  urlOf(path: string): string {
    return this.#options.url.base + path;
  }

  /**
   * Settles the scheme, with a request that has no credentials. Only a node's own answer passes,
   * because a proxy's redirect or error page can mean that it expects HTTPS.
   *
   * @throws StorageError if the node does not respond or is not ready.
   * @throws InvalidInputError if the server is not a node.
   */
  async requireReady(): Promise<void> {
    const ask = () => this.#withRetries(() => this.#ask('/ready', 'required'));
    const reply = await ask().catch((error: unknown) => {
      if (!hasCode(TLS_REQUIRED_CODE)(error)) throw error;
      this.#options.url.switchToHttps();
      return ask();
    });
    // A node asks for no credentials here. Before 0.30.0, it does for any unknown path.
    if (reply.kind === 'refused' && reply.refusal.kind === 'unauthenticated')
      throw notNodeError(reply.url, 'a request for a login');
    if (reply.kind === 'refused') throw this.errorOf(reply);
    // The console answers any unknown path with its page, and with status 200.
    if (objectIn(reply.body) === null) throw notNodeError(reply.url);
  }

  /**
   * Sends a GET request, after a login if necessary. Retries transient failures.
   *
   * @param isComplete ends a response that the node never ends.
   * @throws StorageError if the node does not respond.
   * @throws MalachiError if the login fails.
   */
  async get(
    path: string,
    route: RouteKind = 'required',
    isComplete?: HttpRequest['isComplete'],
  ): Promise<Reply> {
    const ask = async (): Promise<Reply> => {
      this.#token ??= await this.#logIn();
      const parts = { headers: bearer(this.#token), ...(isComplete && { isComplete }) };
      return this.#withRetries(() => this.#ask(path, route, parts));
    };
    const reply = await ask();
    const isSessionLost = reply.kind === 'refused' && reply.refusal.kind === 'invalid_session';
    if (!isSessionLost || this.#options.access.kind !== 'login') return reply;
    // The session expired, or the node restarted.
    this.#token = null;
    return ask();
  }

  errorOf({ url, refusal }: Refused): MalachiError {
    return refusalError(url, refusal, this.#options.access);
  }

  /** Logs out on a best-effort basis. A token that the operator supplied stays valid. */
  async close(): Promise<void> {
    const token = this.#token;
    if (token === null || this.#options.access.kind !== 'login') return;
    this.#token = null;
    try {
      const { status } = await this.#send('/logout', { headers: bearer(token), body: '{}' });
      if (status === 200) return;
      // Before 0.30.0, the logout is a GET. Older releases read the token only from the cookie.
      const headers = { ...bearer(token), Cookie: `malachi_token=${token}` };
      await this.#send('/logout', { headers });
    } catch (error) {
      // The session will expire anyway.
      if (!isStorageError(error)) throw error;
    }
  }

  /** @returns `null` without a user name. */
  async #logIn(): Promise<string | null> {
    const { access, loginLimiter } = this.#options;
    if (access.kind !== 'login') return null;
    const body = JSON.stringify({ username: access.user, password: access.password });

    const reply = await this.#withRetries(async () => {
      await loginLimiter.admit();
      const first = await this.#ask('/token', 'login', { body });
      const lacksRoute =
        first.kind === 'refused' && WITHOUT_TOKEN_ROUTE.includes(first.refusal.kind);
      return lacksRoute ? this.#ask('/login', 'login', { body }) : first;
    });
    if (reply.kind === 'refused') throw this.errorOf(reply);

    const token = objectIn(reply.body)?.['token'];
    if (typeof token !== 'string' || !/^[\w-]+=*$/.test(token)) throw notNodeError(reply.url);
    return token;
  }

  async #withRetries(attempt: () => Promise<Reply>): Promise<Reply> {
    for (let tries = 1; ; tries++) {
      let pauseMs = FIRST_PAUSE_MS * 2 ** (tries - 1);
      try {
        const reply = await attempt();
        if (reply.kind === 'answer') return reply;
        if (!isTransient(reply.refusal) || tries >= MAX_BUSY_ATTEMPTS) return reply;
        if (reply.refusal.kind === 'rate_limited') pauseMs = reply.refusal.waitMs;
      } catch (error) {
        if (!hasCode(...RETRYABLE_CODES)(error) || tries >= MAX_NETWORK_ATTEMPTS) throw error;
      }
      await this.#options.sleep(pauseMs);
    }
  }

  async #ask(path: string, route: RouteKind, parts: RequestParts = {}): Promise<Reply> {
    const url = this.urlOf(path);
    const response = await this.#send(path, parts);
    return response.status === 200
      ? { kind: 'answer', url, body: response.body }
      : { kind: 'refused', url, refusal: apiRefusalOf(response, route) };
  }

  async #send(path: string, parts: RequestParts): Promise<HttpResponse> {
    const isPost = parts.body !== undefined;
    const response = await this.#options.network.send({
      ...parts,
      url: this.urlOf(path),
      headers: {
        Accept: parts.isComplete ? 'text/event-stream' : 'application/json',
        ...(isPost && { 'Content-Type': 'application/json' }),
        ...parts.headers,
      },
      maxBytes: isPost ? MAX_LOGIN_BYTES : MAX_RESPONSE_BYTES,
      ...(this.#address !== undefined && { address: this.#address }),
    });
    this.#address ??= response.address;
    return response;
  }
}

function bearer(token: string | null): Record<string, string> {
  return token === null ? {} : { Authorization: `Bearer ${token}` };
}
