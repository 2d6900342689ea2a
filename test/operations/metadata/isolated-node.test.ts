import type { ServerResponse } from 'node:http';
import { expect, test } from 'vitest';
import { fetchMetadata } from '../../../src/operations/metadata/fetch-metadata.js';
import { activeJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { startFakeNode, type FakeNode } from '../../helpers/network/played-node.js';
import { nodeNetwork } from '../../../src/network/node-network.js';
import { requestOf } from '../../helpers/network/taking.js';

const events = topicJson('events', [activeJson(0)]);
const NO_VERDICT = 'data: {"serving":null}\n\n';

/** Replaces the first answers of the event stream. */
function replaceStream(node: FakeNode, times: number, write: (answer: ServerResponse) => void) {
  node.interfere = (path, answer) => {
    if (path !== '/api/v1/stream' || node.count('GET /api/v1/stream') > times) return false;
    write(answer);
    return true;
  };
}

test('refuses a node that is cut off, even if it lacks the requested topic, and logs out', async () => {
  const node = await startFakeNode([events]);
  node.isCutOff = true;
  const asked = fetchMetadata(requestOf(node, { topics: ['newer'] }));
  await expect(asked).rejects.toMatchObject({ code: 'EISOLATED', exitCode: 3 });
  await expect(asked).rejects.toThrow(/Ask another node/);
  expect([node.count('GET /topic'), node.tokens.size]).toEqual([0, 0]);
});

test('refuses a node that is cut off during the fetch', async () => {
  const node = await startFakeNode([events]);
  node.interfere = (path) => {
    node.isCutOff ||= path.startsWith('/topic');
    return false;
  };
  await expect(fetchMetadata(requestOf(node))).rejects.toMatchObject({ code: 'EISOLATED' });
});

test('does not call a node cut off whose broker missed the check', async () => {
  const node = await startFakeNode([events]);
  replaceStream(node, Infinity, (answer) =>
    answer.write('data: {"serving":{"failing":["metadata_read","control_plane"]}}\n\n'),
  );
  await expect(fetchMetadata(requestOf(node))).rejects.toMatchObject({ code: 'EBUSY' });
});

test('names the route that a proxy blocks', async () => {
  const node = await startFakeNode([events]);
  replaceStream(node, Infinity, (answer) => answer.writeHead(403).end('Forbidden'));
  await expect(fetchMetadata(requestOf(node))).rejects.toThrow('A proxy must pass /api/v1/');
});

test('accepts a node without the console, and says that it was not checked', async () => {
  const node = await startFakeNode([events]);
  node.hasConsole = false;
  expect(await fetchMetadata(requestOf(node))).toMatchObject({
    topics: [{ name: 'events' }],
    checkedForIsolation: false,
  });
  expect(node.count('GET /api/v1')).toBe(1);
});

test.each<[string, (answer: ServerResponse) => void]>([
  ['ends', (answer) => answer.end(NO_VERDICT)],
  ['breaks', (answer) => answer.write(NO_VERDICT, () => answer.socket?.destroy())],
])('retries a stream that %s before its verdict, and then refuses', async (_, write) => {
  const node = await startFakeNode([events]);
  replaceStream(node, 1, write);
  expect(await fetchMetadata(requestOf(node))).toMatchObject({ checkedForIsolation: true });
  replaceStream(node, Infinity, write);
  const asked = fetchMetadata(requestOf(node));
  await expect(asked).rejects.toMatchObject({ exitCode: 3 });
  await expect(asked).rejects.toThrow(/did not report whether its metadata is current/);
});

test('gives up on a stream that keeps sending events without a verdict', async () => {
  const node = await startFakeNode([events]);
  replaceStream(node, Infinity, (answer) => {
    const timer = setInterval(() => answer.write(NO_VERDICT), 10);
    answer.on('close', () => clearInterval(timer));
  });
  const { network: patient } = requestOf(node);
  const impatient = nodeNetwork({ idleMs: 50, totalMs: 3_600_000 });
  const network: typeof patient = {
    send: (request) => (request.isComplete ? impatient : patient).send(request),
  };
  const asked = fetchMetadata(requestOf(node, { network }));
  await expect(asked).rejects.toMatchObject({ exitCode: 3 });
  await expect(asked).rejects.toThrow(/did not report whether its metadata is current/);
});

test('refuses a node that has no stream left for the check', async () => {
  const node = await startFakeNode([events]);
  replaceStream(node, Infinity, (answer) => node.refuse(answer, 429, 'streams.limit_reached'));
  await expect(fetchMetadata(requestOf(node))).rejects.toThrow(/Close some console tabs/);
});
