import { expect, test } from 'vitest';
import { fetchMetadata } from '../../../src/operations/metadata/fetch-metadata.js';
import { NodeUrl } from '../../../src/operations/metadata/node-url.js';
import { activeJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { send, startFakeNode, type FakeNode } from '../../helpers/network/played-node.js';
import { apiToken, login, requestOf, trustFakeNodes } from '../../helpers/network/taking.js';

const events = topicJson('events', [activeJson(0)]);

function expectOnlyAnonymousProbe({ plainTexts }: FakeNode): void {
  expect(plainTexts).toEqual([expect.stringMatching(/^GET \/ready /)]);
  expect(plainTexts.join()).not.toMatch(/authorization|cookie/i);
}

test.each([login, apiToken])('switches to HTTPS before it sends a $kind', async (access) => {
  trustFakeNodes();
  const node = await startFakeNode([events]);
  const request = requestOf(node, { access });
  node.hasTls = true;
  expect((await fetchMetadata(request)).topics).toHaveLength(1);
  expect(request.url.base).toBe(node.url);
  expectOnlyAnonymousProbe(node);
});

test('sends no credentials to a node whose certificate is not trusted', async () => {
  const node = await startFakeNode([events]);
  const request = requestOf(node);
  node.hasTls = true;
  await expect(fetchMetadata(request)).rejects.toThrow(/^https:.*NODE_EXTRA_CA_CERTS/);
  expect(node.requests).toEqual([]);
  expectOnlyAnonymousProbe(node);
});

test('reports that a node speaks plain HTTP, and does not fall back', async () => {
  const node = await startFakeNode([events]);
  const url = new NodeUrl(node.url.replace('http:', 'https:'));
  const asked = fetchMetadata(requestOf(node, { url }));
  await expect(asked).rejects.toThrow(/speaks plain HTTP.*use an http:\/\/ URL/);
  expect(node.plainTexts).toEqual([]);
});

test.each([
  [301, '', /follows no redirect/],
  [400, 'The plain HTTP request was sent to HTTPS port', /found status 400/],
  [200, '<html>Welcome</html>', /found an unrecognized response/],
])('sends no credentials after the answer %i %s', async (status, body, message) => {
  const node = await startFakeNode([events]);
  node.interfere = (_, answer) => {
    answer.setHeader('Location', `${node.url}/elsewhere`);
    send(answer, status, body);
    return true;
  };
  const asked = fetchMetadata(requestOf(node));
  await expect(asked).rejects.toMatchObject({ code: 'ENOTNODE', exitCode: 2 });
  await expect(asked).rejects.toThrow(message);
  expectOnlyAnonymousProbe(node);
});

test('does not follow the redirect of a login', async () => {
  const node = await startFakeNode([events]);
  node.interfere = (path, answer) =>
    path === '/token' && Boolean(answer.writeHead(307, { Location: '/elsewhere' }).end());
  await expect(fetchMetadata(requestOf(node))).rejects.toThrow(/follows no redirect/);
  expect(node.requests).toEqual(['GET /ready', 'POST /token']);
});
