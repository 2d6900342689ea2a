import { expect, test } from 'vitest';
import { nodeOf } from '../../../../src/format/raft/term-access.js';
import { Copies } from '../../../../src/policy/raft/salvage/copies.js';
import { Traces } from '../../../../src/policy/raft/salvage/traces.js';
import { evidenceOf, inputsOf, segmentIn } from '../../../helpers/raft/salvage-notation.js';

/** The copies, and their segment s0. */
function examine(text: string, evidence = evidenceOf(text)) {
  return [new Copies(evidence), segmentIn(new Traces([], evidence), 's0')] as const;
}

test('a segment without a directory has no end, records or keys', () => {
  const [copies, s0] = examine('s1 5-8 time=1 keys=1-2 batch');
  expect([copies.longestEnd(s0), copies.hasRecords(s0), copies.isBatch(s0)]).toEqual([
    null,
    false,
    false,
  ]);
  expect(examine('')[0].keysOf(s0.range)).toBeNull();
});

test('combines the copies of all nodes', () => {
  const [copies, s0] = examine('s0 0-4 n1 time=7, s0 0-6 n2 time=3, s0 0-5 n3 batch');
  expect([copies.longestEnd(s0), copies.hasRecords(s0), copies.isBatch(s0)]).toEqual([
    6n,
    true,
    true,
  ]);
  expect([3n, 4n, 6n].map((end) => copies.countLonger(s0, end))).toEqual([3, 2, 0]);
});

test('the keys of a range span those of all its copies', () => {
  const [copies, s0] = examine('s0 0-5 keys=3-20, s1 5-8 keys=9-40, s2 8-9 keys=10-11, s3 9-9');
  expect(copies.keysOf(s0.range)).toEqual({ lowest: 3, highest: 40 });
});

test('a volume without any copy counts as lost', () => {
  const [copies] = examine('s0 0-5 n1, s1 5-8 n2');
  expect(copies.haveVolumes(['n1', 'n2'])).toBe(true);
  expect(copies.haveVolumes(['n1', 'n3'])).toBe(false);
});

test.each([
  ['s0 0-5', 4n, 40n, true],
  ['s0 0-5', 4n, 50n, false],
  ['s0 0-5', 6n, 77n, true],
  // The size of a copy that lacks its first file says nothing about the segment.
  ['s0 0-3 n1, s0 2-5 n2', 5n, 50n, true],
])('with %s, whether a seal at %i of %i bytes fits', (text, end, bytes, expected) => {
  const [copies, s0] = examine(text);
  expect(copies.sizeFits(s0, { end, bytes })).toBe(expected);
});

test.each([
  ['s0 0-5', 4n, { end: 4n, bytes: 40n }],
  ['s0 0-5 n1, s0 0-3 n2', 9n, { end: 5n, bytes: 50n }],
  ['s0 0-3 n1, s0 2-5 n2', 9n, { end: 3n, bytes: 30n }],
  ['', 9n, { end: 0n, bytes: 0n }],
])('with %s, finds the furthest extent up to %i', (text, end, extent) => {
  const [copies, s0] = examine(text);
  expect(copies.extentBelow(s0, 0n, end)).toEqual(extent);
});

test('if the sizes of copies differ, any fits a seal, and the largest at the furthest end is inferred', () => {
  const evidence = evidenceOf('s0 0-5');
  const withExtent = (node: string, end: bigint, bytes: bigint) =>
    evidence.set(
      node,
      (evidence.get('n1') ?? []).map((copy) => ({ ...copy, extents: [{ end, bytes }] })),
    );
  withExtent('n2', 5n, 60n);
  withExtent('n4', 4n, 90n);
  const [copies, s0] = examine('', evidence);
  expect(copies.sizeFits(s0, { end: 5n, bytes: 60n })).toBe(true);
  expect(copies.extentBelow(s0, 0n, 5n)).toEqual({ end: 5n, bytes: 60n });
});

test.each<[string, string, number | null, string]>([
  ['the fullest holder first', 's0 0-3 n1, s0 0-5 n2, s0 0-4 n3', 3, 'n2 n3 n1'],
  ['the fullest first, although it starts later', 's0 0-3 n1 time=1, s0 2-9 n2 time=2', 2, 'n2 n1'],
  [
    'a copy that continues the majority first',
    's0 0-3 n1+n2 time=1, s0 3-9 n3 time=2',
    3,
    'n3 n1 n2',
  ],
  ['a copy beyond the majority last', 's0 0-3 n1+n2 time=1, s0 4-9 n3 time=2', 3, 'n1 n2 n3'],
  ['every holder, even beyond the size', 's0 0-5', 1, 'n1 n2 n3'],
  ['other nodes by name, up to the size', 's0 0-5 n3, s1 5-8 n0', 3, 'n3 n0 n1'],
  ['without a size, as many as any segment has', 's0 0-5 n3, s1 5-8 n1+n2', null, 'n3 n1'],
  ['without a size, at most 3', 's0 0-5 n4, s1 5-8 n1+n2+n3+n4', null, 'n4 n1 n2'],
  ['without a size or any copy, 3', '', null, 'n1 n2 n3'],
])('a replica set has %s', (_, text, size, nodes) => {
  const [copies, s0] = examine(text);
  expect(copies.replicasOf(s0, size)).toEqual(
    nodes.split(' ').map((node) => ({ tuple: ['Elixir.Malachi.LogReplication', node] })),
  );
});

test.each([
  ['s0 0-5 n1', 5n, undefined],
  ['s0 0-5 n1+n4', 5n, undefined],
  ['s0 0-3 n1, s0 3-5 n2, s0 0-5 n4', 5n, undefined],
  ['s0 0-4 n1, s0 0-5 n4', 4n, undefined],
  ['s0 0-4 n1, s0 0-5 n4', 5n, ['n4', 'n1']],
  ['s0 0-5 n4', 5n, ['n4', 'n1']],
])('with %s, replaces n1 and n2 only if they lack a record below %i', (text, end, nodes) => {
  const [copies, s0] = examine(text);
  expect(copies.betterReplicas(s0, ['n1', 'n2'], end)?.map(nodeOf)).toEqual(nodes);
});

test.each([
  ['no node has it', 's1 5-8 n1', true],
  ['one of three has it', 's0 0-5 n1, s1 5-8', true],
  ['two of three have it', 's0 0-5 n1+n2, s1 5-8', false],
  ['one of two has it', 's0 0-5 n1, s1 5-8 n2+n3', false],
  ['a lost volume may have had it', 's0 0-5 n1, s1 5-8 n1+n2+n4', false],
  ['it is empty, so that only its primary ever had it', 's0 0-0 n1, s1 0-3', false],
])('whether the files confirm the deletion of a segment if %s', (_, text, expected) => {
  const [copies, s0] = examine(text);
  expect(copies.isMostlyGone(s0)).toBe(expected);
});

test.each([
  ['s0 0-8 n1+n2, s0 0-5 n3', true],
  ['s0 0-8 n1, s0 0-5 n2', false],
])('with %s, most copies pass offset 5: %s', (text, expected) => {
  const [copies, s0] = examine(text);
  expect(copies.mostlyExceed(s0, 5n)).toBe(expected);
});

test('only the copies on nodes are compared with saved metadata', () => {
  const files = examine('s0 0-5 n1, s0 0-9 donor, s1 5-8 n1+n2, s2 8-9 donor')[0].asFiles();
  const extentsOf = (name: string) =>
    files.copiesOf(name).map((copy) => [copy.node, copy.baseOffset(), copy.endOffset()]);
  expect(files.segments).toEqual(['orders-r0-s0', 'orders-r0-s1']);
  expect(['orders-r0-s0', 'orders-r0-s7'].map(extentsOf)).toEqual([[['n1', 0n, 5n]], []]);
  expect(files.segments.map(files.missingOn)).toEqual([['n2'], []]);
  expect(files.emptyNodes).toEqual(['n3']);
});

test('a donor gives its first timestamp, but never joins a replica set', () => {
  const [copies, s0] = examine('s0 0-3 n1 time=7, s0 0-5 donor time=4');
  expect(copies.earliestDonatedOf(s0)).toBe(4n);
  expect(copies.betterReplicas(s0, ['n1', 'n2'], 5n)).toBeNull();
  expect(copies.replicasOf(s0, 4).map(nodeOf)).toEqual(['n1', 'n2', 'n3']);
});

test('a saved replica set is replaced if one of its nodes is unknown', () => {
  const { evidence, traces } = inputsOf('', 's0 0-5 n2', { saved: 's0 0-5 n1+n9' });
  const replicas = new Copies(evidence).replicasOf(segmentIn(traces, 's0'), 2);
  expect(replicas.map(nodeOf)).toEqual(['n2', 'n1']);
});

test.each([
  ['yields to a majority', 's0 0-3 n1+n2 time=1', '', 30n, 'n1'],
  ['yields to one identified copy', 's0 0-3 n1 time=1, s0 0-0 n2', '', 30n, 'n1'],
  ['counts if most copies are unidentified', 's0 0-3 n1 time=1, s0 0-3 n2', '', 33n, 'n3'],
  ['gives the size if no other copy is as long', 's0 0-2 n1+n2 time=1', '', 33n, 'n1'],
  ['does not yield to a copy that starts later', 's0 2-3 n1 time=1', '', 33n, 'n3'],
  ['counts if it is preferred', 's0 0-3 n1+n2 time=1 size=12', 'n3', 33n, 'n3'],
  ['yields to a preferred copy', 's0 0-3 n1 time=1, s0 0-3 n2', 'n1', 30n, 'n1'],
])('a copy without an intact first record %s', (_, others, node, bytes, primary) => {
  const text = `${others}, s0 0-6 n3 size=11`;
  const [, s0] = examine(text);
  const copies = new Copies(evidenceOf(text), node ? [{ segment: s0.name, node }] : []);
  expect(copies.sizeOf(s0, 0n, 3n)).toBe(bytes);
  expect(copies.replicasOf(s0, 3).map(nodeOf)[0]).toBe(primary);
});

test.each([
  ['an unidentified copy', 's0 0-3 n1 time=1, s0 0-3 n3 size=11'],
  ['a smaller copy of its history', 's0 0-3 n1 time=1 size=11, s0 0-3 n3 time=1'],
])('the larger size counts if a copy with a missing record meets %s', (_, text) => {
  const evidence = evidenceOf(text);
  const offsets = [0n, 2n].map((offset) => ({ first: offset, last: offset }));
  evidence.set(
    'n1',
    (evidence.get('n1') ?? []).map((copy) => ({ ...copy, offsets })),
  );
  const [copies, s0] = examine('', evidence);
  expect(copies.sizeOf(s0, 0n, 3n)).toBe(33n);
});
