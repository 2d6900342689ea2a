import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodesToKeepUp } from '../../../../src/policy/advice/steps/keep-up.js';
import {
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../../helpers/clusters/snapshots.js';

const on = (...nodes: string[]) => ({ primary: nodes[0], replica_set: nodes });

test('lists nodes that share a sealed, active or foreign segment with a stopped node', () => {
  const snapshot = snapshotOf(
    topicJson('events', [
      sealedJson(0, on('a', 'b')),
      sealedJson(1, { start_offset: 3, ...on('d', 'e') }),
      activeJson(2, { start_offset: 6, ...on('c', 'a') }),
    ]),
    topicJson('büro', [sealedJson(0, on('f', 'a'))]),
  );
  expect(nodesToKeepUp(snapshot, new Set(['a']))).toEqual(['b', 'c', 'f']);
  expect(nodesToKeepUp(snapshot, new Set(['d', 'a']))).toEqual(['b', 'c', 'e', 'f']);
  expect(nodesToKeepUp(snapshot, new Set())).toEqual([]);
});

test('lists exactly the nodes whose shutdown would take a second replica offline', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  const replicaSets = fc.array(fc.subarray(names, { minLength: 1, maxLength: 3 }), {
    minLength: 1,
    maxLength: 8,
  });
  await fc.assert(
    fc.property(replicaSets, fc.subarray(names), (sets, down) => {
      const segments = sets.map((nodes, at) =>
        sealedJson(at, { start_offset: at * 3, ...on(...nodes) }),
      );
      const keepUp = nodesToKeepUp(snapshotOf(topicJson('t', segments)), new Set(down));
      const sharing = (node: string): boolean =>
        sets.some((set) => set.includes(node) && set.some((other) => down.includes(other)));
      expect(keepUp).toEqual(names.filter((node) => !down.includes(node) && sharing(node)));
    }),
  );
});
