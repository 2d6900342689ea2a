import { expect, test } from 'vitest';
import { parse } from 'lossless-json';
import { fetchMetadata } from '../../../src/operations/metadata/fetch-metadata.js';
import { activeJson, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { playNode, type PlayedNode } from '../../helpers/network/played-node.js';
import { requestOf } from '../../helpers/network/taking.js';

/** Sealed segments of three records each, and the one behind them that is written to. */
function growing(sealed: number) {
  const segments = Array.from({ length: sealed }, (_, seq) =>
    sealedJson(seq, { start_offset: seq * 3 }),
  );
  return topicJson('events', [...segments, activeJson(sealed, { start_offset: sealed * 3 })]);
}

/** A node that tells of its topics by its console alone, two segments a page. */
async function playConsole(): Promise<PlayedNode> {
  const node = await playNode([growing(4)]);
  node.hasDashboard = false;
  node.pageSize = 2;
  return node;
}

interface Told {
  ranges: { seq: unknown; segments: Record<string, unknown>[] }[];
}

/** What a node told of its first topic, and what both routes tell. */
async function takenFrom(node: PlayedNode): Promise<Told> {
  const { topics, errors } = await fetchMetadata(requestOf(node));
  expect(errors).toEqual([]);
  return parse(topics[0]?.text ?? '', null, Number) as Told;
}

function shared({ ranges }: Told) {
  const keys = ['seq', 'state', 'start_offset', 'length', 'byte_size', 'primary', 'replica_set'];
  return ranges.map(({ seq, segments }) => [
    seq,
    segments.map((segment) => keys.map((key) => segment[key])),
  ]);
}

test('without a dashboard the console tells the same, page by page', async () => {
  const node = await playConsole();
  const paged = await takenFrom(node);
  expect(paged.ranges[0]?.segments).toHaveLength(5);
  node.hasDashboard = true;
  expect(shared(paged)).toEqual(shared(await takenFrom(node)));
});

test('pages between which a segment rolled are read anew', async () => {
  const node = await playConsole();
  let pages = 0;
  node.sampledAt = () => `2026-12-01T08:00:0${pages}.000Z`;
  node.interfere = (path) => {
    if (!path.includes('/segments')) return false;
    pages++;
    // The active one, of the third page, stands sealed on the next reading; so does its successor once more.
    if (pages === 3 || pages === 4) node.topics.set('events', growing(4 + pages - 2));
    return false;
  };
  expect((await takenFrom(node)).ranges[0]?.segments).toHaveLength(7);
  // Two readings that tell the same; one would do if it was of one moment.
  expect(pages).toBeGreaterThan(7);
  node.sampledAt = () => '2026-12-01T08:01:00.000Z';
  pages = 10;
  await takenFrom(node);
  expect(pages).toBe(14);
});

test('a topic that changes under every reading is named', async () => {
  const node = await playConsole();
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

test('a console that has not seen the control plane lists nothing that can be believed', async () => {
  const node = await playConsole();
  node.sampledAt = () => null;
  node.topics.clear();
  // Nothing but the console answers here.
  node.interfere = (path, answer) => {
    if (path !== '/ready') return false;
    answer.end('<html>');
    return true;
  };
  await expect(fetchMetadata(requestOf(node))).rejects.toMatchObject({ exitCode: 3 });
});

test('a page that fails where it ends at a segment of a foreign name: others end elsewhere', async () => {
  const node = await playConsole();
  node.pageSize = 1000;
  node.interfere = (path, answer) => {
    if (!path.includes('/segments?page_size=1000')) return false;
    node.refuse(answer, 500, 'internal');
    return true;
  };
  expect((await takenFrom(node)).ranges[0]?.segments).toHaveLength(5);
});
