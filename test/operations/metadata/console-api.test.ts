import { expect, test } from 'vitest';
import { parse } from 'lossless-json';
import { fetchMetadata } from '../../../src/operations/metadata/fetch-metadata.js';
import { activeJson, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { startFakeNode, type FakeNode } from '../../helpers/network/played-node.js';
import { requestOf } from '../../helpers/network/taking.js';

/** Sealed segments of three records each, followed by the active segment. */
function growing(sealed: number) {
  const segments = Array.from({ length: sealed }, (_, seq) =>
    sealedJson(seq, { start_offset: seq * 3 }),
  );
  return topicJson('events', [...segments, activeJson(sealed, { start_offset: sealed * 3 })]);
}

/** A mock node that serves topics only through the console API, two segments per page. */
async function startConsoleNode(): Promise<FakeNode> {
  const node = await startFakeNode([growing(4)]);
  node.hasDashboard = false;
  node.pageSize = 2;
  return node;
}

interface FetchedTopic {
  ranges: { seq: unknown; segments: Record<string, unknown>[] }[];
}

/** Fetches the first topic of a node. */
async function fetchFirstTopic(node: FakeNode): Promise<FetchedTopic> {
  const { topics, errors } = await fetchMetadata(requestOf(node));
  expect(errors).toEqual([]);
  return parse(topics[0]?.text ?? '', null, Number) as FetchedTopic;
}

function shared({ ranges }: FetchedTopic) {
  const keys = ['seq', 'state', 'start_offset', 'length', 'byte_size', 'primary', 'replica_set'];
  return ranges.map(({ seq, segments }) => [
    seq,
    segments.map((segment) => keys.map((key) => segment[key])),
  ]);
}

test('fetches the same metadata from the paged console API if there is no dashboard', async () => {
  const node = await startConsoleNode();
  const paged = await fetchFirstTopic(node);
  expect(paged.ranges[0]?.segments).toHaveLength(5);
  node.hasDashboard = true;
  expect(shared(paged)).toEqual(shared(await fetchFirstTopic(node)));
});

test('rereads the pages if a segment rolls between them', async () => {
  const node = await startConsoleNode();
  let pages = 0;
  node.sampledAt = () => `2026-12-01T08:00:0${pages}.000Z`;
  node.interfere = (path) => {
    if (!path.includes('/segments')) return false;
    pages++;
    // The active segment on page 3 is sealed by the next read, and then so is its successor.
    if (pages === 3 || pages === 4) node.topics.set('events', growing(4 + pages - 2));
    return false;
  };
  expect((await fetchFirstTopic(node)).ranges[0]?.segments).toHaveLength(7);
  // Two passes must agree unless all pages come from the same sample.
  expect(pages).toBeGreaterThan(7);
  node.sampledAt = () => '2026-12-01T08:01:00.000Z';
  pages = 10;
  await fetchFirstTopic(node);
  expect(pages).toBe(14);
});

test('reports a topic that changes during every pass', async () => {
  const node = await startConsoleNode();
  let pages = 0;
  node.sampledAt = () => new Date(++pages * 1000).toISOString();
  node.interfere = (path) => {
    if (path.includes('/segments')) node.topics.set('events', growing(4 + pages));
    return false;
  };
  const { topics, errors } = await fetchMetadata(requestOf(node));
  expect(topics).toEqual([]);
  expect(errors[0]?.message).toMatch(/changed during every read attempt/);
});

test('distrusts a console that has not sampled the control plane', async () => {
  const node = await startConsoleNode();
  node.sampledAt = () => null;
  node.topics.clear();
  // Only the console responds.
  node.interfere = (path, answer) => {
    if (path !== '/ready') return false;
    answer.end('<html>');
    return true;
  };
  await expect(fetchMetadata(requestOf(node))).rejects.toMatchObject({ exitCode: 3 });
});

test('changes page boundaries if a page fails on a segment with a foreign name', async () => {
  const node = await startConsoleNode();
  node.pageSize = 1000;
  node.interfere = (path, answer) => {
    if (!path.includes('/segments?page_size=1000')) return false;
    node.refuse(answer, 500, 'internal');
    return true;
  };
  expect((await fetchFirstTopic(node)).ranges[0]?.segments).toHaveLength(5);
});
