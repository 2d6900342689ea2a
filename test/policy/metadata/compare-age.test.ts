import { expect, test } from 'vitest';
import { newerSource } from '../../../src/policy/metadata/compare-age.js';
import { activeJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

test.each([
  ['the Raft log does not delete it', 't-r0-s0', 'file'],
  ['the range has expired and begun again', 't-r0-s5', 'raft'],
])('the newer source, if a file has the higher segment number and %s', (_, name, expected) => {
  const file = snapshotOf(topicJson('t', [activeJson(5)]));
  const deleted = new Map([[name, [{ name, startOffset: 0n, replicaSet: [], byteSize: 1n }]]]);
  const raft = { ...snapshotOf(topicJson('t', [activeJson(1)])), deleted };
  expect(newerSource(file, raft, { file: 1n, raft: 2n })).toBe(expected);
});
