/* Classifies a node's refusals. One status has several causes, so the `type` in the body decides. */
import { objectIn } from './lenient-json.js';

/** The refusals that have no details. */
type Cause =
  /** A wrong user or password, or the node cannot read its user store. */
  | 'wrong_password'
  /** The request had no token. Before 0.30.0, this also answers a `POST` to an unknown route. */
  | 'unauthenticated'
  /** Before 0.30.0, this also answers an API token. */
  | 'invalid_session'
  | 'unknown_api_token'
  | 'expired_api_token'
  /** The release lacks the route, or the console is disabled. `/topic` also says so of an unknown topic. */
  | 'not_found'
  | 'unknown_topic'
  | 'too_many_streams'
  | 'unreadable_user_store'
  | 'busy_broker'
  | 'not_ready'
  /** A proxy without its node, or a node without the console that is asked for an unknown path. */
  | 'unavailable'
  | 'redirect';

export type ApiRefusal =
  | { readonly kind: Cause }
  | { readonly kind: 'missing_role'; readonly role: string | null }
  | { readonly kind: 'rate_limited'; readonly waitMs: number }
  | { readonly kind: 'bad_request'; readonly type: string }
  | { readonly kind: 'other'; readonly status: number };

export interface ErrorResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Uint8Array;
}

/** `optional`: only some releases have the route. */
export type RouteKind = 'login' | 'required' | 'optional';

const CAUSES = new Map<string, Cause>([
  ['errors.auth.invalid_credentials', 'wrong_password'],
  ['errors.auth.unauthenticated', 'unauthenticated'],
  ['errors.auth.session_invalid', 'invalid_session'],
  ['errors.auth.session_expired', 'invalid_session'],
  ['errors.auth.session_rejected', 'invalid_session'],
  ['errors.auth.token_invalid', 'unknown_api_token'],
  ['errors.auth.token_expired', 'expired_api_token'],
  ['errors.auth.unavailable', 'unreadable_user_store'],
  ['errors.http.not_found', 'not_found'],
  ['errors.http.unavailable', 'not_ready'],
  ['errors.topics.not_found', 'unknown_topic'],
  ['errors.streams.limit_reached', 'too_many_streams'],
]);

const BAD_REQUESTS = [
  'errors.auth.csrf_rejected',
  'errors.http.invalid_request',
  'errors.http.length_required',
  'errors.http.unsupported_media_type',
];

/** Releases that send no retry delay allow ten requests per minute. */
const DEFAULT_WAIT_MS = 6000;
const MAX_WAIT_MS = 60_000;

/** Classifies a response whose status is not 200. */
export function apiRefusalOf(response: ErrorResponse, route: RouteKind): ApiRefusal {
  const { status, headers, body } = response;
  const problem = objectIn(body) ?? {};
  const type = typeof problem['type'] === 'string' ? problem['type'] : '';

  const cause = CAUSES.get(type);
  if (cause !== undefined) return { kind: cause };
  if (BAD_REQUESTS.includes(type)) return { kind: 'bad_request', type };
  if (type === 'errors.auth.missing_role') {
    // Before 0.30.0, an unknown route requires an administrator. No route that we use does.
    if (problem['required_role'] === 'admin') return { kind: 'not_found' };
    return { kind: 'missing_role', role: wordOrNull(problem['role']) };
  }
  if (problem['status'] === 'not_ready') return { kind: 'not_ready' };
  if (status === 429) return { kind: 'rate_limited', waitMs: waitOf(problem, headers) };
  // Up to release 0.20, a refusal has no type, and every denial of access is a 403.
  if (status === 403 && problem['s'] === 'err') return { kind: UNTYPED_DENIALS[route] };
  return refusalOfStatus(status);
}

const UNTYPED_DENIALS: Readonly<Record<RouteKind, Cause>> = {
  login: 'wrong_password',
  required: 'invalid_session',
  optional: 'not_found',
};

/** For a response without a known type, such as a proxy's error page. */
function refusalOfStatus(status: number): ApiRefusal {
  if (status >= 300 && status < 400) return { kind: 'redirect' };
  if (status === 401) return { kind: 'unauthenticated' };
  if (status === 404) return { kind: 'not_found' };
  if (status === 500) return { kind: 'busy_broker' };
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

/** Accepts only short identifiers. Other text could echo credentials and must not be printed. */
function wordOrNull(value: unknown): string | null {
  return typeof value === 'string' && /^[a-z_]{1,20}$/.test(value) ? value : null;
}

/** Whether the same request can succeed a moment later. */
export function isTransient({ kind }: ApiRefusal): boolean {
  return TRANSIENT.includes(kind);
}

const TRANSIENT: readonly ApiRefusal['kind'][] = [
  'rate_limited',
  'too_many_streams',
  'unreadable_user_store',
  'busy_broker',
  'not_ready',
  'unavailable',
];
