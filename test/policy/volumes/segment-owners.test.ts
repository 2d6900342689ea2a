import { expect, test } from 'vitest';
import type { ListedSegment } from '../../../src/control-plane/listed-segment.js';
import {
  canTellApart,
  exchangedVolumes,
  swappedNames,
} from '../../../src/policy/volumes/segment-owners.js';

/** Each word is a segment: its replica set, a colon, and the volumes that have a copy. Nodes are digits. */
function clusterOf(text: string, withoutRaft = '') {
  const segments = text.split(' ').map((word, index) => {
    const [replicas = '', holders = ''] = word.split(':');
    return { name: `s${index}`, replicaSet: replicas.split(''), holders };
  });
  const volumes = [...new Set(text.match(/\d/g))].sort().map((node) => ({
    node,
    owner: withoutRaft.includes(node) ? null : node,
    segments: new Set(
      segments.flatMap(({ name, holders }) => (holders.includes(node) ? name : [])),
    ),
  }));
  return [volumes, segments] as const;
}

function exchanges(text: string, withoutRaft?: string): string {
  const volumes = exchangedVolumes(...clusterOf(text, withoutRaft));
  return volumes.map(({ node, likelyNode }) => `${node}>${likelyNode}`).join(' ');
}

test.each([
  ['a swap', '13:23 23:13 12:12', '1>2 2>1'],
  ['a swap with a node that has no segment of its own', '123:123 23:13', '1>2 2>1'],
  ['a swap with a node that has no segment at all', '2:1', '1>2 2>1'],
  ['a swap with a node that healing has replaced', '23:123 23:13', '1>2 2>1'],
  ['a swap beside a lost copy of a shared segment', '123:13 23:13 123:123', '1>2 2>1'],
  ['a swap beside a segment that is lost everywhere', '123:123 23:13 23:', '1>2 2>1'],
  ['a rotation of three', '12:31 23:12 13:32', '1>2 2>3 3>1'],
  ['a rotation of single replicas', '1:3 2:1 3:2', '1>2 2>3 3>1'],
  ['two swaps', '1:2 2:1 3:4 4:3', '1>2 2>1 3>4 4>3'],
])('the replica sets reveal %s', (_, text, expected) => {
  expect(exchanges(text)).toBe(expected);
});

test.each([
  ['complete replicas', '12:12 23:23 13:13'],
  ['missing copies without a stray', '12:1 23:3 13:13'],
  ['the strays of a node that healing has replaced', '23:123 23:123'],
  ['a missing copy and a stray of different segments', '123:13 23:123'],
  ['a lost copy of a healed segment, if the node has a later one', '23:13 23:23'],
  ['a lost copy of a healed segment, if the former replica has its own', '23:13 13:13 123:123'],
  ['an emptied log directory that lacks more than the strays', '23:13 23:3'],
])('finds no swap in %s', (_, text) => {
  expect(exchanges(text)).toBe('');
});

test('a replaced disk is no swap, even if a former replica has all its segments', () => {
  expect(exchanges('23:13 23:13', '2')).toBe('');
});

test('a backup that has a missing copy is no swap', () => {
  expect(exchanges('12:129 12:19', '9')).toBe('');
});

test('a volume with segments but without Raft state can be part of a swap', () => {
  expect(exchanges('13:23 23:13', '2')).toBe('1>2 2>1');
});

test.each([
  ['123:123 123:12', false],
  ['123:123 23:23', true],
])('the volumes of %s can be told apart: %s', (text, expected) => {
  expect(canTellApart(...clusterOf(text))).toBe(expected);
});

test.each([
  ['two names that nothing confirms', '123:123 13:23', '', 3n, '1>2 2>1'],
  ['correct names', '123:123 13:13', '', 3n, ''],
  ['a confirmed name of a third volume', '123:123 13:23', '3', 3n, '1>2 2>1'],
  ['a name that Raft state or a running node confirms', '123:123 13:23', '2', 3n, ''],
  ['the overrun of an empty seal on a former replica', '123:123 13:23', '', 0n, ''],
  ['a new disk', '13:23 13:23', '', 3n, ''],
])('swappedNames: %s', (_, text, confirmed, length, expected) => {
  const [volumes, assignments] = clusterOf(text);
  const named = volumes.map((one) => ({ ...one, isConfirmed: confirmed.includes(one.node) }));
  const segments = assignments.map((one) => ({ ...one, state: 'sealed', length }));

  const swapped = swappedNames(named, segments as unknown as ListedSegment[]);

  expect(swapped.map(({ node, likelyNode }) => `${node}>${likelyNode}`).join(' ')).toBe(expected);
});
