import { refusalOf, type Refusal } from '../../control-plane/node-api/refusal.js';
import { MalachiError, StorageError } from '../../errors.js';
import { LOST_CODES, type HttpAnswer, type Network } from '../../network/network.js';
import type { Credentials } from './access.js';
import { notNodeError, refusedError } from './refused-error.js';

export interface Asking {
  readonly network: Network;
  readonly access: Credentials;
  /** Waits; a test does not. */
  readonly sleep: (ms: number) => Promise<void>;
}

export type Reply =
  | { readonly kind: 'answer'; readonly body: Uint8Array }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** Of what `--metadata` reads, so much may be in one file. */
const MOST_BYTES = 400_000_000;
const MOST_LOGIN_BYTES = 1_000_000;
/** A node that says that it is busy is asked so often. */
const MOST_TRIES = 5;
/** One that does not even say that costs its whole silence each time. */
const MOST_LOST = 3;
const FIRST_PAUSE_MS = 500;

/** What is asked of one node, with one login. Whoever opens one calls `close`. */
export class Session {
  readonly #asking: Asking;
  /** Where it logs in, without a slash at the end. */
  readonly #loginUrl: string;
  #token: string | null;
  /** The address that answered first: a token holds on its node alone, and a name may stand for several. */
  #address: string | undefined;
  #failedLogin: MalachiError | null = null;

  constructor(loginUrl: string, asking: Asking) {
    this.#loginUrl = loginUrl;
    this.#asking = asking;
    this.#token = asking.access.kind === 'token' ? asking.access.token : null;
  }

  /**
   * Asks for what anybody may read, or what needs a login; again where that may help.
   *
   * @throws StorageError where no answer comes, or the node stays busy.
   * @throws InvalidInputError if it refuses the login.
   */
  async get(url: string, isPublic = false): Promise<Reply> {
    let isRenewed = false;
    for (let tries = 1; ; tries++) {
      if (!isPublic && this.#token === null) await this.#logIn();
      const answer = await this.#answer(url, isPublic, tries);
      if (answer === null) continue;
      if (answer.status === 200) return { kind: 'answer', body: answer.body };
      const refusal = refusalOf(answer);
      if (refusal.kind === 'token' && this.#asking.access.kind === 'login' && !isRenewed) {
        // It ran out, or the node was started anew.
        isRenewed = true;
        this.#token = null;
      } else if (
        (refusal.kind === 'busy' || refusal.kind === 'unavailable') &&
        tries < MOST_TRIES
      ) {
        await this.#pause(refusal, tries);
      } else {
        return { kind: 'refused', refusal };
      }
    }
  }

  /** What to tell of a refusal. */
  refused(url: string, refusal: Refusal): MalachiError {
    return refusedError(url, refusal, this.#asking.access);
  }

  /** Gives the token back, as far as the node takes it. */
  async close(): Promise<void> {
    const token = this.#token;
    if (token === null || this.#asking.access.kind !== 'login') return;
    this.#token = null;
    try {
      // Older releases look for it in the cookie alone. The answer is a redirect, which leads nowhere of use.
      const headers = { ...bearer(token), Cookie: `malachi_token=${token}` };
      await this.#send(`${this.#loginUrl}/logout`, headers);
    } catch (error) {
      // It runs out by itself.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  /** @returns `null` if the answer was lost on the way, and is worth another try. */
  async #answer(url: string, isPublic: boolean, tries: number): Promise<HttpAnswer | null> {
    try {
      const headers = isPublic || this.#token === null ? {} : bearer(this.#token);
      return await this.#send(url, headers);
    } catch (error) {
      const isLost = error instanceof StorageError && LOST_CODES.includes(error.code);
      if (!isLost || tries >= MOST_LOST) throw error;
      await this.#pause(null, tries);
      return null;
    }
  }

  async #send(url: string, headers: Readonly<Record<string, string>>, body?: string) {
    const answer = await this.#asking.network.ask({
      url,
      headers: { Accept: 'application/json', ...headers },
      mostBytes: body === undefined ? MOST_BYTES : MOST_LOGIN_BYTES,
      ...(body !== undefined && { body }),
      ...(this.#address !== undefined && { address: this.#address }),
    });
    this.#address ??= answer.address;
    return answer;
  }

  /** @throws MalachiError the same one ever after: a wrong password is sent once, for after five a node locks the user. */
  async #logIn(): Promise<void> {
    const { access } = this.#asking;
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
      const answer = await this.#send(url, { 'Content-Type': 'application/json' }, body);
      if (answer.status === 200) return tokenIn(url, answer.body);
      const refusal = refusalOf(answer, true);
      const mayPass = refusal.kind === 'busy' || refusal.kind === 'unavailable';
      if (!mayPass || tries >= MOST_TRIES) throw this.refused(url, refusal);
      await this.#pause(refusal, tries);
    }
  }

  async #pause(refusal: Refusal | null, tries: number): Promise<void> {
    const backoffMs = FIRST_PAUSE_MS * 2 ** (tries - 1);
    await this.#asking.sleep(refusal?.kind === 'busy' ? refusal.waitMs : backoffMs);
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
