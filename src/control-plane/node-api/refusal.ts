import { isObject } from '../../json/json-node.js';
import { parseJsonText } from '../../json/json-text.js';

/**
 * Why a node rejected a request.
 *
 * - `login`: wrong credentials, or the node cannot read its user store
 * - `token`: a valid token is required
 * - `role`: the user lacks permission
 * - `not_found`: the topic does not exist, or this release lacks the route
 * - `busy`: rate limited; retry after `waitMs`
 * - `unavailable`: temporarily unavailable
 * - `other`: an unexpected HTTP status
 */
export type ApiRefusal =
  | { readonly kind: 'login' | 'token' | 'not_found' | 'unavailable' }
  | { readonly kind: 'role'; readonly role: string | null }
  | { readonly kind: 'busy'; readonly waitMs: number }
  | { readonly kind: 'other'; readonly status: number };

export interface ErrorResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Uint8Array;
}

/** Releases that send no retry delay allow ten requests per minute. */
const DEFAULT_WAIT_MS = 6000;
const MAX_WAIT_MS = 60_000;

/**
 * Classifies a non-200 response from any Malachi release.
 * @param isLogin whether the request contained a password.
 */
export function apiRefusalOf(response: ErrorResponse, isLogin = false): ApiRefusal {
  const { status } = response;
  const problem = problemIn(response.body);
  // Up to release 0.20 a wrong password or token is a 403, and there are no roles.
  const isOld = problem['s'] === 'err';
  if (isLogin && (status === 401 || status === 403)) return { kind: 'login' };
  if (status === 401 || (status === 403 && isOld)) return { kind: 'token' };
  if (status === 403) return { kind: 'role', role: wordOrNull(problem['role']) };
  if (status === 404) return { kind: 'not_found' };
  if (status === 429) return { kind: 'busy', waitMs: waitOf(problem, response.headers) };
  if (status === 502 || status === 503 || status === 504) return { kind: 'unavailable' };
  return { kind: 'other', status };
}

function waitOf(
  problem: Readonly<Record<string, unknown>>,
  headers: ErrorResponse['headers'],
): number {
  const inMs = Number(problem['retry_after_ms'] ?? NaN);
  const inSeconds = Number(headers['retry-after'] ?? NaN);
  const delayMs = [inMs, inSeconds * 1000].find((ms) => ms >= 0) ?? DEFAULT_WAIT_MS;
  return Math.min(delayMs, MAX_WAIT_MS);
}

/** Parses an error body. Returns `{}` if it is not a JSON object, such as a proxy's error page. */
function problemIn(body: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const value = parseJsonText('', Buffer.from(body).toString('utf8'));
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}

/** Accepts only short identifiers. Other text could echo credentials and must not be printed. */
function wordOrNull(value: unknown): string | null {
  return typeof value === 'string' && /^[a-z_]{1,20}$/.test(value) ? value : null;
}
