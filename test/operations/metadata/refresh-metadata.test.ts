import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MalachiError } from '../../../src/errors.js';
import type { Credentials } from '../../../src/operations/metadata/access.js';
import { LoginLimiter } from '../../../src/operations/metadata/login-limiter.js';
import { refreshMetadata } from '../../../src/operations/metadata/refresh-metadata.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { activeJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import {
  EXPIRED_API_TOKEN,
  startFakeNode,
  type FakeNode,
} from '../../helpers/network/played-node.js';
import { apiToken, login, requestOf, trustFakeNodes } from '../../helpers/network/taking.js';

const [MINUTE, HOUR, DAY] = [60, 3600, 86_400];

interface Scenario {
  /** All times are in seconds. */
  readonly every: number;
  readonly until: number;
  /** The status that replaces the node's normal reply, if any. */
  readonly statusOf?: (path: string, time: number) => number | false;
  readonly access?: Credentials;
  /** Changes the node before the first refresh, and after each pause. */
  readonly prepare?: (node: FakeNode, time: number) => void;
}

function typeOf(path: string, status: number): string {
  if (status !== 401) return 'any';
  return path === '/token' ? 'auth.invalid_credentials' : 'auth.session_invalid';
}

/** Runs the loop against a mock node, on a clock that advances only while the loop sleeps. */
async function run({ every, until, statusOf = () => false, access = login, prepare }: Scenario) {
  const node = await startFakeNode([topicJson('events', [activeJson(0)])]);
  let time = 0;
  const clock = {
    monotonicMs: () => time * 1000,
    sleep: (ms: number) => {
      time += ms / 1000;
      return Promise.resolve(prepare?.(node, time));
    },
  };
  const logins: number[] = [];
  node.interfere = (path, answer) => {
    if (path === '/token') logins.push(time);
    const status = statusOf(path, time);
    if (status) node.refuse(answer, status, typeOf(path, status), { retry_after_ms: 50 });
    return status !== false;
  };
  const request = {
    ...requestOf(node, { access, loginLimiter: new LoginLimiter(clock) }),
    ...clock,
    out: join(tempDirectory(), 'metadata.json'),
    everyMs: every * 1000,
  };

  prepare?.(node, time);

  const saves: number[] = [];
  const failures: string[] = [];
  let fatal: unknown = null;
  try {
    for await (const refresh of refreshMetadata(nodeDisk, request)) {
      if (refresh instanceof MalachiError) failures.push(refresh.code);
      else saves.push(time);
      if (time >= until) break;
    }
  } catch (error) {
    fatal = error;
  }
  return { saves, failures, fatal, logins, time, tokens: node.tokens.size, node };
}

test('refreshes every second with one login', async () => {
  const { saves, logins } = await run({ every: 1, until: 11 });
  expect([saves, logins]).toEqual([[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11], [0]]);
});

test('logs out between refreshes that are a minute apart', async () => {
  expect(await run({ every: MINUTE, until: MINUTE })).toMatchObject({ logins: [0, 60], tokens: 0 });
});

test('neither logs in nor out with an API token', async () => {
  const { saves, node } = await run({ every: HOUR, until: 2 * HOUR, access: apiToken });
  expect([saves, node.count('POST')]).toEqual([[0, HOUR, 2 * HOUR], 0]);
});

test('reports each refresh in which the node is cut off, and resumes', async () => {
  const prepare = (node: FakeNode, time: number) => (node.isCutOff = time === 1 || time === 2);
  expect(await run({ every: 1, until: 3, prepare })).toMatchObject({
    failures: ['EISOLATED', 'EISOLATED'],
    saves: [0, 3],
  });
});

test('follows a node that turns TLS on, and never returns to plain HTTP', async () => {
  trustFakeNodes();
  const prepare = (node: FakeNode, time: number) => {
    node.hasTls = time === MINUTE;
    if (time <= 2 * MINUTE) node.plainTexts.length = 0;
  };
  const { saves, failures, node } = await run({ every: MINUTE, until: 3 * MINUTE, prepare });
  expect([saves, failures.length, node.plainTexts]).toEqual([[0, MINUTE], 2, []]);
});

test.each([
  [401, '/token'],
  [403, '/token'],
  [429, '/token'],
  [500, '/token'],
  [503, '/token'],
  [401, '/topic'],
  [500, '/topic'],
])('attempts five logins a minute if the node answers %i to %s', async (status, route) => {
  const statusOf = (path: string) => path.startsWith(route) && status;
  const { logins, fatal } = await run({ every: 1, until: 2 * MINUTE, statusOf });
  const perMinute = logins.map(
    (start) => logins.filter((time) => time >= start && time < start + 59.9).length,
  );
  expect([Math.max(...perMinute), fatal]).toEqual([5, null]);
});

test('saves a snapshot a minute after a rejected first login, whatever the interval', async () => {
  const statusOf = (path: string, time: number) => path === '/token' && time === 0 && 401;
  expect(await run({ every: DAY, until: MINUTE, statusOf })).toMatchObject({
    failures: ['ELOGIN'],
    saves: [MINUTE],
  });
});

test('gives up after 10 minutes on a password that has never worked', async () => {
  const access = { kind: 'login', user: 'kit', password: 'wrong' } as const;
  const { failures, fatal, time } = await run({ every: 5 * MINUTE, until: HOUR, access });
  expect([failures, time]).toEqual([Array(10).fill('ELOGIN'), 10 * MINUTE]);
  expect(fatal).toMatchObject({ code: 'ELOGIN', exitCode: 2 });
  expect(String(fatal)).toMatch(/Check the user name and password.*Giving up after 10 minutes$/);
});

test('does not count the time in which the node was not ready', async () => {
  const statusOf = (path: string, time: number) =>
    time > 0 && time < 20 * MINUTE ? 503 : path === '/token' && time < 25 * MINUTE && 401;
  const { saves, fatal } = await run({ every: 5 * MINUTE, until: 25 * MINUTE, statusOf });
  expect([saves.length, fatal]).toEqual([1, null]);
});

test('reports each rejection of a password that has worked, and resumes', async () => {
  const statusOf = (path: string, time: number) =>
    path === '/token' && time > 0 && time < 30 * MINUTE && 401;
  expect(await run({ every: 5 * MINUTE, until: 30 * MINUTE, statusOf })).toMatchObject({
    failures: Array(25).fill('ELOGIN'),
    saves: [0, 30 * MINUTE],
  });
});

test.each<Credentials>([
  { kind: 'none' },
  { kind: 'token', token: 'expired' },
  { kind: 'token', token: EXPIRED_API_TOKEN },
])('ends at once if access of the kind $kind is rejected', async (access) => {
  expect(await run({ every: 1, until: MINUTE, access })).toMatchObject({
    failures: [],
    fatal: { code: 'ELOGIN' },
  });
});
