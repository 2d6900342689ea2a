import { expect, test } from 'vitest';
import { fetchMetadata } from '../../../src/operations/metadata/fetch-metadata.js';
import { sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { send, startFakeNode } from '../../helpers/network/played-node.js';
import { recordedJson } from '../../helpers/network/recordings.js';
import { requestOf } from '../../helpers/network/taking.js';

const split = recordedJson('0.30.0', 'topic-split');
const MAX_U64 = 18_446_744_073_709_551_615n;

test('copies the purge points of every page to their ranges, and changes nothing else', async () => {
  const node = await startFakeNode([split]);
  node.purgePoints.set('split', [4, 0, 7]);
  node.pageSize = 2;
  const [topic] = (await fetchMetadata(requestOf(node))).topics;
  const [first, second, third] = split['ranges'] as object[];
  expect(JSON.parse(String(topic?.text))).toEqual({
    name: 'split',
    taken_at: topic?.takenAt,
    ranges: [{ ...first, logical_start: 4 }, second, { ...third, logical_start: 7 }],
  });
});

test.each([0n, MAX_U64])('preserves 64-bit integers with the purge point %i', async (start) => {
  const node = await startFakeNode([topicJson('big', [sealedJson(0, { byte_size: MAX_U64 })])]);
  node.purgePoints.set('big', [start]);
  const [topic] = (await fetchMetadata(requestOf(node))).topics;
  expect(topic?.text).toContain(`"byte_size":${MAX_U64}`);
  expect(topic?.text.includes(`"logical_start":${start}`)).toBe(start > 0n);
});

test('asks again for a topic that the console has not sampled yet', async () => {
  const node = await startFakeNode([split]);
  node.purgePoints.set('split', [4]);
  node.interfere = (path, answer) => {
    if (!path.includes('/ranges') || node.count('GET /api/v1/topics') > 1) return false;
    node.replay(answer, 'api-unknown-topic');
    return true;
  };
  const { topics } = await fetchMetadata(requestOf(node));
  expect(topics[0]?.text).toContain('"logical_start":4');
});

test('stops at a page that leads back to itself', async () => {
  const node = await startFakeNode([split]);
  node.interfere = (path, answer) => {
    if (!path.includes('/ranges')) return false;
    send(answer, 200, { ranges: [{ range: null, logical_start: 1 }], next_page_token: 'same' });
    return true;
  };
  await expect(fetchMetadata(requestOf(node))).rejects.toThrow(/a page that repeats/);
});
