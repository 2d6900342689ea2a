import { apiRefusalOf, type ApiRefusal } from '../../control-plane/node-api/refusal.js';
import { MalachiError, StorageError, InvalidInputError } from '../../errors.js';
import { RETRYABLE_CODES, type HttpResponse, type Network } from '../../network/network.js';
import type { Credentials } from './access.js';
import type { LoginLimiter } from './login-limiter.js';

export interface LoginOptions {
  readonly network: Network;
  readonly access: Credentials;
  readonly loginLimiter: LoginLimiter;
  /** Injectable so that tests do not wait. */
  readonly sleep: (ms: number) => Promise<void>;
}

export type Reply =
  | { readonly kind: 'answer'; readonly body: Uint8Array }
  | { readonly kind: 'refused'; readonly refusal: ApiRefusal };

/** Maximum response size, within the file size limit of `--metadata`. */
const MAX_RESPONSE_BYTES = 400_000_000;
const MAX_LOGIN_BYTES = 1_000_000;
/** Maximum attempts when the node reports that it is busy. */
const MAX_BUSY_ATTEMPTS = 5;
/** Maximum attempts when no response arrives. Lower, because each can cost a full timeout. */
const MAX_NETWORK_ATTEMPTS = 3;
const FIRST_PAUSE_MS = 500;

/** An authenticated HTTP session with one node. The caller must call `close`. */
export class Session {
  readonly #options: LoginOptions;
  /** Base URL for login, without a trailing slash. */
  readonly #loginUrl: string;
  #token: string | null;
  /**
   * Pins the first address that responded. A host name can resolve to several nodes, but a token is
   * valid only on the node that issued it.
   */
  #address: string | undefined;
  #failedLogin: MalachiError | null = null;

  constructor(loginUrl: string, options: LoginOptions) {
    this.#loginUrl = loginUrl;
    this.#options = options;
    this.#token = options.access.kind === 'token' ? options.access.token : null;
  }

  /**
   * Sends a GET request, logging in first unless `isPublic`. Retries transient failures.
   *
   * @throws StorageError if the node does not respond or remains busy.
   * @throws InvalidInputError if the login is refused.
   */
  async get(url: string, isPublic = false): Promise<Reply> {
    let isRenewed = false;
    for (let tries = 1; ; tries++) {
      if (!isPublic && this.#token === null) await this.#logIn();
      const response = await this.#tryGet(url, isPublic, tries);
      if (response === null) continue;
      if (response.status === 200) return { kind: 'answer', body: response.body };
      const refusal = apiRefusalOf(response);
      if (refusal.kind === 'token' && this.#options.access.kind === 'login' && !isRenewed) {
        // The token expired or the node restarted.
        isRenewed = true;
        this.#token = null;
      } else if (
        (refusal.kind === 'busy' || refusal.kind === 'unavailable') &&
        tries < MAX_BUSY_ATTEMPTS
      ) {
        await this.#pause(refusal, tries);
      } else {
        return { kind: 'refused', refusal };
      }
    }
  }

  refused(url: string, refusal: ApiRefusal): MalachiError {
    return refusedError(url, refusal, this.#options.access);
  }

  /** Logs out on a best-effort basis. */
  async close(): Promise<void> {
    const token = this.#token;
    if (token === null || this.#options.access.kind !== 'login') return;
    this.#token = null;
    try {
      // Older releases read the token only from the cookie. The redirect response is ignored.
      const headers = { ...bearer(token), Cookie: `malachi_token=${token}` };
      await this.#send(`${this.#loginUrl}/logout`, headers);
    } catch (error) {
      // The token will expire anyway.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  /** @returns `null` if no response arrived and the request should be retried. */
  async #tryGet(url: string, isPublic: boolean, tries: number): Promise<HttpResponse | null> {
    try {
      const headers = isPublic || this.#token === null ? {} : bearer(this.#token);
      return await this.#send(url, headers);
    } catch (error) {
      const isLost = error instanceof StorageError && RETRYABLE_CODES.includes(error.code);
      if (!isLost || tries >= MAX_NETWORK_ATTEMPTS) throw error;
      await this.#pause(null, tries);
      return null;
    }
  }

  async #send(url: string, headers: Readonly<Record<string, string>>, body?: string) {
    const response = await this.#options.network.send({
      url,
      headers: { Accept: 'application/json', ...headers },
      maxBytes: body === undefined ? MAX_RESPONSE_BYTES : MAX_LOGIN_BYTES,
      ...(body !== undefined && { body }),
      ...(this.#address !== undefined && { address: this.#address }),
    });
    this.#address ??= response.address;
    return response;
  }

  /** A failed login is cached and rethrown, so that the fallback to the console does not repeat it. */
  async #logIn(): Promise<void> {
    const { access } = this.#options;
    if (access.kind !== 'login') return;
    if (this.#failedLogin) throw this.#failedLogin;
    const body = JSON.stringify({ username: access.user, password: access.password });
    try {
      this.#token = await this.#newToken(`${this.#loginUrl}/login`, body);
    } catch (error) {
      if (error instanceof MalachiError) this.#failedLogin = error;
      throw error;
    }
  }

  async #newToken(url: string, body: string): Promise<string> {
    for (let tries = 1; ; tries++) {
      await this.#options.loginLimiter.admit();
      const response = await this.#send(url, { 'Content-Type': 'application/json' }, body);
      if (response.status === 200) return tokenIn(url, response.body);
      const refusal = apiRefusalOf(response, true);
      const isTransient = refusal.kind === 'busy' || refusal.kind === 'unavailable';
      if (!isTransient || tries >= MAX_BUSY_ATTEMPTS) throw this.refused(url, refusal);
      await this.#pause(refusal, tries);
    }
  }

  async #pause(refusal: ApiRefusal | null, tries: number): Promise<void> {
    const backoffMs = FIRST_PAUSE_MS * 2 ** (tries - 1);
    await this.#options.sleep(refusal?.kind === 'busy' ? refusal.waitMs : backoffMs);
  }
}

function bearer(token: string): Record<string, string> {
  return { Authorization: `Bearer ${token}` };
}

function tokenIn(url: string, body: Uint8Array): string {
  const text = Buffer.from(body).toString('utf8');
  const token = /^\s*\{[^]*"token"\s*:\s*"([\w-]+=*)"/.exec(text)?.[1];
  if (token === undefined) throw notNodeError(url);
  return token;
}

/** Builds the error for a final rejection. Never includes a password, token or response body. */
function refusedError(url: string, refusal: ApiRefusal, access: Credentials): MalachiError {
  switch (refusal.kind) {
    case 'login':
      return new InvalidInputError(
        `${url}: the login was refused. Check the user name and password. If they are right, the node may be unable to read its user store: retry later or use another node`,
        'ELOGIN',
      );
    case 'token':
      return new InvalidInputError(`${url}: ${TOKEN_TEXTS[access.kind]}`, 'ELOGIN');
    case 'role': {
      const has = refusal.role === null ? '' : `, but has ${refusal.role}`;
      return new InvalidInputError(`${url}: the user needs the role viewer${has}`, 'EROLE');
    }
    case 'busy':
      return new StorageError(
        'EBUSY',
        url,
        `${url}: too many requests, even after several retries. Try again later`,
      );
    case 'unavailable':
      return new StorageError(
        'EBUSY',
        url,
        `${url}: the node is not ready, so its topic list may be incomplete. Retry later or use another node`,
      );
    case 'not_found':
    case 'other':
      return notNodeError(url, refusal.kind === 'other' ? refusal.status : 404);
  }
}

const TOKEN_TEXTS: Readonly<Record<Credentials['kind'], string>> = {
  none: 'the node requires a login: add --user NAME',
  token:
    'the token was refused: a token is valid for one hour, only on the node that issued it and only from the host that logged in',
  login: 'the node refused a newly issued token: use the URL of a single node, not a load balancer',
};

/** The server responded, but is not a Malachi dashboard. */
function notNodeError(url: string, status: number | null = null): InvalidInputError {
  const response = status === null ? 'an unrecognized response' : `status ${status}`;
  return new InvalidInputError(
    `${url}: expected a node's dashboard, found ${response}: its port is 4041 by default`,
    'ENOTNODE',
  );
}
