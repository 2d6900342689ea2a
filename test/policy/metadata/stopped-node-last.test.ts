import { expect, test } from 'vitest';
import { stoppedNodeLast } from '../../../src/policy/metadata/remedies.js';

test.each([
  ['no node', [], ['n1', 'n2', 'n3']],
  ['only the first node', ['n1'], ['n2', 'n3', 'n1']],
  ['only the last node', ['n3'], ['n1', 'n2', 'n3']],
  ['only a node without a replica', ['n4'], ['n1', 'n2', 'n3']],
  ['two nodes', ['n1', 'n2'], ['n1', 'n2', 'n3']],
])('orders the nodes to ask for a snapshot, given %s', (_, given, expected) => {
  expect(stoppedNodeLast(['n1', 'n2', 'n3'], given)).toEqual(expected);
});
