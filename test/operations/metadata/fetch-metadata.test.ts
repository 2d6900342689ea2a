import { describe, expect, test } from 'vitest';
import { StorageError } from '../../../src/errors.js';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import { metadataPieces } from '../../../src/control-plane/node-api/topic-text.js';
import {
  fetchMetadata,
  type FetchedMetadata,
} from '../../../src/operations/metadata/fetch-metadata.js';
import { activeJson, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import {
  API_TOKEN,
  EXPIRED_API_TOKEN,
  startFakeNode,
  type FakeNode,
} from '../../helpers/network/played-node.js';
import { recordedJson, RELEASES } from '../../helpers/network/recordings.js';
import { apiToken, requestOf } from '../../helpers/network/taking.js';

const bills = topicJson('bills', [sealedJson(0), activeJson(1, { start_offset: 3 })]);
const events = topicJson('events', [activeJson(0)]);

function segmentsIn({ topics }: FetchedMetadata): string[] {
  const text = [...metadataPieces(topics)].join('');
  return readSnapshot([{ name: 'taken', text }]).segments.map(
    ({ name, state }) => `${name} ${state}`,
  );
}
const ALL = ['bills-r0-s0 sealed', 'bills-r0-s1 active', 'events-r0-s0 active'];

/** Rejects the first requests for a path. */
function refuseFirst(
  node: FakeNode,
  start: string,
  times: number,
  refusal: [number, string, Record<string, unknown>?],
): void {
  let left = times;
  node.interfere = (path, answer) => {
    if (!path.startsWith(start) || left-- <= 0) return false;
    node.refuse(answer, ...refusal);
    return true;
  };
}

describe.each(RELEASES)('a node of %s', (release) => {
  const LOGIN = release === '0.28.4' ? 'POST /login' : 'POST /token';

  test('saves the real answers unchanged, with empty and retired ranges', async () => {
    const real = ['empty', 'orders', 'split'].map((name) => recordedJson(release, `topic-${name}`));
    const node = await startFakeNode(real);
    node.release = release;
    const { topics, checkedForIsolation } = await fetchMetadata(requestOf(node));
    expect(topics.map(({ text }): unknown => JSON.parse(text))).toEqual(
      real.map((topic) => ({ ...topic, taken_at: 1_790_000_000_000 })),
    );
    expect(checkedForIsolation).toBe(release === '0.30.0');
  });

  test('fetches every topic with one login, then logs out', async () => {
    const node = await startFakeNode([bills, events]);
    node.release = release;
    const taken = await fetchMetadata(requestOf(node));
    expect([segmentsIn(taken), taken.errors]).toEqual([ALL, []]);
    expect([node.count(LOGIN), node.tokens.size]).toEqual([1, 0]);
    expect(taken.topics[0]?.text).toContain('{"taken_at":1790000000000,"name":"bills"');
  });

  test('fails at once on a rejected login', async () => {
    const node = await startFakeNode([bills]);
    node.release = release;
    const access = { kind: 'login', user: 'kit', password: 'Tangerine-wrong' } as const;
    const error: unknown = await fetchMetadata(requestOf(node, { access })).catch(
      (e: unknown) => e,
    );
    expect(error).toMatchObject({ code: 'ELOGIN', exitCode: 2 });
    expect(String(error)).not.toContain('Tangerine');
    expect(node.count(LOGIN)).toBe(1);
  });

  test('renews a token once after expiry or a node restart', async () => {
    const node = await startFakeNode([bills, events]);
    node.release = release;
    let isGone = false;
    node.interfere = (path) => {
      if (path.includes('events') && !isGone) {
        node.tokens.clear();
        isGone = true;
      }
      return false;
    };
    expect(segmentsIn(await fetchMetadata(requestOf(node)))).toEqual(ALL);
    expect(node.count(LOGIN)).toBe(2);
    // Behind a load balancer, every request may reach a node that rejects the token.
    node.interfere = () => {
      node.tokens.clear();
      return false;
    };
    const asked = fetchMetadata(requestOf(node));
    await expect(asked).rejects.toThrow(/a single node, not a load balancer/);
    expect(node.count(LOGIN)).toBe(4);
  });

  test('reports a missing login and an invalid token', async () => {
    const node = await startFakeNode([bills]);
    node.release = release;
    const none = fetchMetadata(requestOf(node, { access: { kind: 'none' } }));
    await expect(none).rejects.toMatchObject({ code: 'ELOGIN', exitCode: 2 });
    await expect(none).rejects.toThrow(/add --token-file or --user$/);
    const old = requestOf(node, { access: { kind: 'token', token: 'of-yesterday' } });
    await expect(fetchMetadata(old)).rejects.toThrow(
      /token was refused.* A session token is valid for one hour/,
    );
    expect(node.count('POST')).toBe(0);
  });

  test('reports the required role to a user who lacks it', async () => {
    const node = await startFakeNode([bills]);
    node.release = release;
    node.hasRole = false;
    const asked = fetchMetadata(requestOf(node));
    await expect(asked).rejects.toThrow(
      /\/metrics: the user needs the role viewer\. Ask an administrator/,
    );
    expect(node.tokens.size).toBe(0);
  });

  test.each(['/token', '/metrics', '/topic'])(
    'retries %s while the broker is busy, and then exits 3',
    async (route) => {
      const node = await startFakeNode([bills, events]);
      node.release = release;
      let left = 2;
      node.interfere = (path, answer) => {
        if (!path.startsWith(route) || left-- <= 0) return false;
        node.replay(answer, 'busy-topic');
        return true;
      };
      expect(segmentsIn(await fetchMetadata(requestOf(node)))).toEqual(ALL);
      left = Infinity;
      const asked = fetchMetadata(requestOf(node));
      await expect(asked).rejects.toMatchObject({ exitCode: 3 });
      await expect(asked).rejects.toThrow(/busy/);
    },
  );
});

test.each([
  ['0.30.0', EXPIRED_API_TOKEN, /the API token has expired/],
  ['0.30.0', API_TOKEN.replace(/A$/, 'C'), /does not know this API token/],
  ['0.29.3', API_TOKEN, /Before Malachi 0.30.0, log in with --user/],
] as const)('says why %s refuses the API token %s', async (release, token, message) => {
  const node = await startFakeNode([bills]);
  node.release = release;
  const asked = fetchMetadata(requestOf(node, { access: { kind: 'token', token } }));
  await expect(asked).rejects.toMatchObject({ code: 'ELOGIN', exitCode: 2 });
  await expect(asked).rejects.toThrow(message);
  await expect(asked).rejects.not.toThrow(/hour|t0k3n/);
  expect(node.requests).toEqual(['GET /ready', 'GET /metrics']);
});

test.each<[string, [number, string, Record<string, unknown>?], string, RegExp]>([
  ['/token', [403, 'auth.csrf_rejected'], 'EREQUEST', /form of the request \(errors.auth.csrf/],
  ['/token', [503, 'auth.unavailable'], 'EBUSY', /cannot read its user store/],
  ['/metrics', [401, 'auth.unauthenticated'], 'ELOGIN', /proxy removes the Authorization/],
  ['/metrics', [403, 'auth.missing_role', { role: 'produce' }], 'EROLE', /but has produce\. Ask/],
  ['/topic', [429, 'http.rate_limited'], 'EBUSY', /too many requests/],
])('reports the cause if %s answers %j', async (path, refusal, code, message) => {
  const node = await startFakeNode([bills]);
  refuseFirst(node, path, Infinity, refusal);
  const asked = fetchMetadata(requestOf(node));
  await expect(asked).rejects.toMatchObject({ code });
  await expect(asked).rejects.toThrow(message);
});

test('works without authentication or with a supplied token', async () => {
  const node = await startFakeNode([bills, events]);
  node.tokens.add('given');
  const token = { kind: 'token', token: 'given' } as const;
  expect(segmentsIn(await fetchMetadata(requestOf(node, { access: token })))).toEqual(ALL);
  expect(segmentsIn(await fetchMetadata(requestOf(node, { access: apiToken })))).toEqual(ALL);
  // A supplied token belongs to the caller and must not be revoked.
  expect(node.requests.join()).not.toContain('/logout');
  node.wantsLogin = false;
  const none = requestOf(node, { access: { kind: 'none' } });
  expect(segmentsIn(await fetchMetadata(none))).toEqual(ALL);
});

test.each<[string, [number, string, Record<string, unknown>?], number[]]>([
  ['429', [429, 'http.rate_limited', { retry_after_ms: 230 }], [230, 230]],
  ['429 without a retry delay', [429, 'http.rate_limited'], [6000, 6000]],
  ['503', [503, 'http.unavailable'], [500, 1000]],
])('%s: retries after a suitable delay', async (_, refusal, waited) => {
  for (const path of ['/token', '/metrics', '/topic?name=bills', '/api/v1/topics']) {
    const node = await startFakeNode([bills, events]);
    refuseFirst(node, path, 2, refusal);
    const request = requestOf(node);
    expect(segmentsIn(await fetchMetadata(request))).toEqual(ALL);
    expect(request.waits).toEqual(waited);
  }
});

test('fetches nothing from a node that is not ready', async () => {
  const node = await startFakeNode([bills]);
  node.isReady = false;
  const asked = fetchMetadata(requestOf(node));
  await expect(asked).rejects.toMatchObject({ exitCode: 3 });
  await expect(asked).rejects.toThrow(/not ready/);
  expect(node.count('GET /metrics')).toBe(0);
});

test('retries a dropped, truncated or timed-out response', async () => {
  for (const corrupt of ['lose', 'cut', 'silence']) {
    const node = await startFakeNode([bills, events]);
    let isCorrupted = false;
    node.interfere = (path, answer) => {
      if (isCorrupted || !path.includes('bills')) return false;
      isCorrupted = true;
      if (corrupt === 'lose') answer.socket?.destroy();
      if (corrupt === 'cut') answer.end('{"name":"bills","ranges":[{"seq":0,"segm');
      return true;
    };
    expect(segmentsIn(await fetchMetadata(requestOf(node))), corrupt).toEqual(ALL);
  }
});

test('handles topics that are created and deleted during the fetch', async () => {
  const node = await startFakeNode([bills, events]);
  node.interfere = (path) => {
    if (path.includes('bills')) {
      node.topics.delete('bills');
      node.topics.set('later', topicJson('later', [activeJson(0)]));
    }
    return false;
  };
  const { topics, errors } = await fetchMetadata(requestOf(node));
  expect([topics.map(({ name }) => name), errors]).toEqual([['events', 'later'], []]);
});

test('reports an unreadable topic and fetches the others', async () => {
  const node = await startFakeNode([bills, events]);
  refuseFirst(node, '/topic?name=bills', Infinity, [404, 'http.not_found']);
  const { topics, errors } = await fetchMetadata(requestOf(node));
  expect(topics.map(({ name }) => name)).toEqual(['events']);
  expect(errors).toMatchObject([{ path: 'bills', code: 'ENOTOPIC', exitCode: 1 }]);
  // The same applies to a topic from an unsupported old release.
  node.interfere = () => false;
  node.topics.set('bills', topicJson('bills', [{ seq: 0, state: 'active', start_offset: 0 }]));
  const old = await fetchMetadata(requestOf(node));
  expect(old.errors[0]?.message).toMatch(
    /\/topic\?name=bills: \/ranges\/0\/segments\/0: expected a "replica_set", found none: .* too old/,
  );
});

test('fetches only the requested topics and reports unknown names', async () => {
  const node = await startFakeNode([bills, events]);
  const { topics } = await fetchMetadata(requestOf(node, { topics: ['events', 'events'] }));
  expect(topics.map(({ name }) => name)).toEqual(['events']);
  const wrong = fetchMetadata(requestOf(node, { topics: ['event'] }));
  await expect(wrong).rejects.toThrow(/found "event": did you mean events\?$/);
});

test('replaces the process ID of a standalone node with the given node name', async () => {
  const lone = { primary: '#PID<0.807.0>', replica_set: ['#PID<0.807.0>'] };
  const node = await startFakeNode([topicJson('bills', [sealedJson(0, lone)])]);
  const [as] = (await fetchMetadata(requestOf(node))).topics;
  expect(as?.processNames).toEqual(['#PID<0.807.0>']);
  const [named] = (await fetchMetadata(requestOf(node, { nodeName: 'malachi@n1' }))).topics;
  expect(named?.processNames).toEqual([]);
  expect(named?.text).toContain('"replica_set":["malachi@n1"]');
});

test('reports a login whose answer has no token, and sends the password only once', async () => {
  const node = await startFakeNode();
  node.interfere = (path, answer) => path !== '/ready' && Boolean(answer.end('<html>Welcome'));
  const asked = fetchMetadata(requestOf(node));
  await expect(asked).rejects.toMatchObject({ code: 'ENOTNODE', exitCode: 2 });
  expect(node.count('POST')).toBe(1);
});

test('fails without a partial result whenever the node stops responding', async () => {
  const node = await startFakeNode([bills, events]);
  const whole = requestOf(node);
  await fetchMetadata(whole);
  // Exclude the logout, which does not affect the result.
  const requests = node.requests.length - 1;
  for (let answered = 0; answered < requests; answered++) {
    let left = answered;
    const network = {
      send: (request: Parameters<typeof whole.network.send>[0]) =>
        left-- > 0
          ? whole.network.send(request)
          : Promise.reject(new StorageError('EHOSTUNREACH', request.url, 'gone')),
    };
    await expect(fetchMetadata({ ...whole, network })).rejects.toMatchObject({
      code: 'EHOSTUNREACH',
    });
  }
});
