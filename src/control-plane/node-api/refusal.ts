import { isObject } from '../json-node.js';
import { parseJsonText } from '../json-text.js';

/**
 * Why a node did not answer what it was asked.
 *
 * - `login`: a wrong name or password, or too many of them before: never to be repeated
 * - `token`: it needs one that holds
 * - `role`: the user may not read this
 * - `not_found`: there is no such topic, or no such route in this release
 * - `busy`: it can be asked again after a while
 * - `unavailable`: it cannot answer now
 * - `other`: an answer that no node gives to this
 */
export type Refusal =
  | { readonly kind: 'login' | 'token' | 'not_found' | 'unavailable' }
  | { readonly kind: 'role'; readonly role: string | null }
  | { readonly kind: 'busy'; readonly waitMs: number }
  | { readonly kind: 'other'; readonly status: number };

export interface RefusingAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Uint8Array;
}

/** Releases that tell no time let ten requests a minute pass. */
const UNTOLD_WAIT_MS = 6000;
const MOST_WAIT_MS = 60_000;

/** Reads an answer whose status is not 200, of any release. @param isLogin whether a password was sent. */
export function refusalOf(answer: RefusingAnswer, isLogin = false): Refusal {
  const { status } = answer;
  const problem = problemIn(answer.body);
  // Up to release 0.20 a wrong password or token is a 403, and there are no roles.
  const isOld = problem['s'] === 'err';
  if (isLogin && (status === 401 || status === 403)) return { kind: 'login' };
  if (status === 401 || (status === 403 && isOld)) return { kind: 'token' };
  if (status === 403) return { kind: 'role', role: wordOrNull(problem['role']) };
  if (status === 404) return { kind: 'not_found' };
  if (status === 429) return { kind: 'busy', waitMs: waitOf(problem, answer.headers) };
  if (status === 502 || status === 503 || status === 504) return { kind: 'unavailable' };
  return { kind: 'other', status };
}

function waitOf(
  problem: Readonly<Record<string, unknown>>,
  headers: RefusingAnswer['headers'],
): number {
  const inMs = Number(problem['retry_after_ms'] ?? NaN);
  const inSeconds = Number(headers['retry-after'] ?? NaN);
  const delayMs = [inMs, inSeconds * 1000].find((ms) => ms >= 0) ?? UNTOLD_WAIT_MS;
  return Math.min(delayMs, MOST_WAIT_MS);
}

/** The keys of a refusal; none for a page of a proxy, say. */
function problemIn(body: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const value = parseJsonText('', Buffer.from(body).toString('utf8'));
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}

/** A name that may be shown; anything else could hold what was sent. */
function wordOrNull(value: unknown): string | null {
  return typeof value === 'string' && /^[a-z_]{1,20}$/.test(value) ? value : null;
}
