import { expect, test } from 'vitest';
import { apiRefusalOf, type RouteKind } from '../../src/control-plane/node-api/refusal.js';
import { recordedHttp, type Release } from '../helpers/network/recordings.js';

test.each<[Release, string, object]>([
  ['0.28.4', 'token', { kind: 'unauthenticated' }],
  ['0.28.4', 'login-wrong-password', { kind: 'wrong_password' }],
  ['0.28.4', 'metrics-bad-api-token', { kind: 'invalid_session' }],
  ['0.28.4', 'unknown-route', { kind: 'not_found' }],
  ['0.29.3', 'login', { kind: 'bad_request', type: 'errors.auth.csrf_rejected' }],
  ['0.30.0', 'login-not-json', { kind: 'bad_request', type: 'errors.http.invalid_request' }],
  ['0.30.0', 'login-chunked', { kind: 'bad_request', type: 'errors.http.length_required' }],
  ['0.30.0', 'login-as-form', { kind: 'bad_request', type: 'errors.http.unsupported_media_type' }],
  ['0.30.0', 'metrics-bad-token', { kind: 'invalid_session' }],
  ['0.30.0', 'metrics-bad-api-token', { kind: 'unknown_api_token' }],
  ['0.30.0', 'api-token-expired', { kind: 'expired_api_token' }],
  ['0.30.0', 'metrics-no-role', { kind: 'missing_role', role: null }],
  ['0.30.0', 'console-off-ranges', { kind: 'not_found' }],
  ['0.30.0', 'api-unknown-topic', { kind: 'unknown_topic' }],
  ['0.30.0', 'rate-limited', { kind: 'rate_limited', waitMs: 63 }],
  ['0.30.0', 'not-ready', { kind: 'not_ready' }],
  ['0.30.0', 'busy-topic', { kind: 'busy_broker' }],
])('classifies the answer of %s to %s', (release, name, expected) => {
  const { body, ...rest } = recordedHttp(release, name);
  expect(apiRefusalOf({ ...rest, body: Buffer.from(body) }, 'required')).toEqual(expected);
});

const typed = (type: string, more = {}) => JSON.stringify({ type: `errors.${type}`, ...more });
const UNTYPED = '{"s":"err","reason":"forbidden"}';

test.each<[number, string, RouteKind, object]>([
  [401, typed('auth.session_expired'), 'required', { kind: 'invalid_session' }],
  [401, typed('auth.session_rejected'), 'required', { kind: 'invalid_session' }],
  [403, typed('auth.missing_role', { role: 'producer' }), 'required', { role: 'producer' }],
  [403, typed('auth.missing_role', { role: 'Bearer x' }), 'required', { role: null }],
  [403, typed('auth.newer'), 'login', { kind: 'other', status: 403 }],
  [429, typed('streams.limit_reached'), 'optional', { kind: 'too_many_streams' }],
  [429, typed('http.rate_limited', { retry_after_ms: 1e9 }), 'login', { waitMs: 60_000 }],
  [503, typed('auth.unavailable'), 'required', { kind: 'unreadable_user_store' }],
  [403, UNTYPED, 'login', { kind: 'wrong_password' }],
  [403, UNTYPED, 'required', { kind: 'invalid_session' }],
  [403, UNTYPED, 'optional', { kind: 'not_found' }],
  [308, '', 'login', { kind: 'redirect' }],
  [403, '<html>', 'optional', { kind: 'other', status: 403 }],
  [502, '<html>', 'required', { kind: 'unavailable' }],
])('classifies %i %s on a route of the kind %s', (status, body, route, expected) => {
  const response = { status, headers: {}, body: Buffer.from(body) };
  expect(apiRefusalOf(response, route)).toMatchObject(expected);
});
