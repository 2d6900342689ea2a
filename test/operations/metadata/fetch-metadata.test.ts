import { describe, expect, test } from 'vitest';
import { StorageError } from '../../../src/errors.js';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import { metadataPieces } from '../../../src/control-plane/node-api/topic-text.js';
import {
  fetchMetadata,
  type FetchedMetadata,
} from '../../../src/operations/metadata/fetch-metadata.js';
import { activeJson, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { startFakeNode, type FakeNode, type Release } from '../../helpers/network/played-node.js';
import { requestOf } from '../../helpers/network/taking.js';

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

describe.each<Release>(['new', 'old'])('a node whose release is %s', (release) => {
  test('fetches every topic with one login, then logs out', async () => {
    const node = await startFakeNode([bills, events]);
    node.release = release;
    const taken = await fetchMetadata(requestOf(node));
    expect([segmentsIn(taken), taken.errors]).toEqual([ALL, []]);
    expect([node.count('POST /login'), node.count('GET /logout')]).toEqual([1, 1]);
    expect(node.tokens.size).toBe(0);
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
    expect(node.count('POST /login')).toBe(1);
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
    expect(node.count('POST /login')).toBe(2);
    // Behind a load balancer, every request may reach a node that rejects the token.
    node.interfere = () => {
      node.tokens.clear();
      return false;
    };
    const asked = fetchMetadata(requestOf(node));
    await expect(asked).rejects.toThrow(/a single node, not a load balancer/);
    expect(node.count('POST /login')).toBe(4);
  });

  test('reports a missing login and an invalid token', async () => {
    const node = await startFakeNode([bills]);
    node.release = release;
    const none = fetchMetadata(requestOf(node, { access: { kind: 'none' } }));
    await expect(none).rejects.toMatchObject({ code: 'ELOGIN', exitCode: 2 });
    await expect(none).rejects.toThrow(/add --user NAME$/);
    const old = requestOf(node, { access: { kind: 'token', token: 'of-yesterday' } });
    await expect(fetchMetadata(old)).rejects.toThrow(
      /token was refused: a token is valid for one hour/,
    );
    expect(node.count('POST /login')).toBe(0);
  });
});

test('works without authentication or with a supplied token', async () => {
  const node = await startFakeNode([bills, events]);
  node.tokens.add('given');
  const token = { kind: 'token', token: 'given' } as const;
  expect(segmentsIn(await fetchMetadata(requestOf(node, { access: token })))).toEqual(ALL);
  // A supplied token belongs to the caller and must not be revoked.
  expect(node.count('GET /logout')).toBe(0);
  node.wantsLogin = false;
  const none = requestOf(node, { access: { kind: 'none' } });
  expect(segmentsIn(await fetchMetadata(none))).toEqual(ALL);
});

test('reports the required role to a user who lacks it', async () => {
  const node = await startFakeNode([bills]);
  node.role = 'produce';
  const asked = fetchMetadata(requestOf(node));
  await expect(asked).rejects.toThrow(
    /\/metrics: the user needs the role viewer, but has produce$/,
  );
});

test.each<[string, [number, string, Record<string, unknown>?], number[]]>([
  ['429', [429, 'http.rate_limited', { retry_after_ms: 230 }], [230, 230]],
  ['429 without a retry delay', [429, 'http.rate_limited'], [6000, 6000]],
  ['503', [503, 'http.unavailable'], [500, 1000]],
])('%s: retries after a suitable delay', async (_, refusal, waited) => {
  for (const path of ['/login', '/metrics', '/topic?name=bills']) {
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

test('preserves 64-bit integers through both APIs', async () => {
  const byte_size = 18_446_744_073_709_551_615n;
  const node = await startFakeNode([topicJson('big', [sealedJson(0, { byte_size })])]);
  for (const hasDashboard of [true, false]) {
    node.hasDashboard = hasDashboard;
    const { topics } = await fetchMetadata(requestOf(node));
    expect(topics[0]?.text).toContain(`"byte_size":${byte_size}`);
  }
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

test('reports a server that is not a dashboard and sends the password only once', async () => {
  const node = await startFakeNode();
  node.interfere = (_, answer) => {
    answer.end('<html>Welcome</html>');
    return true;
  };
  const asked = fetchMetadata(requestOf(node));
  await expect(asked).rejects.toMatchObject({ code: 'ENOTNODE', exitCode: 2 });
  expect(node.count('POST /login')).toBe(1);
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
