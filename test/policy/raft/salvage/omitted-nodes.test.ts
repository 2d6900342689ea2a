import { expect, test } from 'vitest';
import type { SegmentDirectory } from '../../../../src/policy/raft/salvage/evidence.js';
import { requireNamedNodes } from '../../../../src/policy/raft/salvage/omitted-nodes.js';
import { survivorsOf } from '../../../helpers/raft/salvage-notation.js';

interface Situation {
  readonly log?: string;
  /** The replica set of s0 in the snapshot. */
  readonly saved?: string;
  /** The given volumes that have s0, and those that are empty. */
  readonly holders: string;
  readonly empty?: string;
  readonly without?: string;
}

const S0 = 'orders-r0-s0';
const LOG = 'create, register s0 0';
const nodesIn = (text?: string): string[] => text?.split('+') ?? [];

function check({ log = '', saved, holders, empty, without }: Situation): void {
  requireNamedNodes({
    commands: survivorsOf(log).commands,
    saved: saved ? [{ name: S0, replicaSet: nodesIn(saved) }] : [],
    listings: new Map<string, readonly SegmentDirectory[]>([
      ...nodesIn(holders).map((node) => [node, [{ segment: S0, start: 0n }]] as const),
      ...nodesIn(empty).map((node) => [node, []] as const),
    ]),
    without: nodesIn(without),
  });
}

test.each<[string, Situation, string]>([
  ['a registration', { log: LOG, holders: 'n1+n2' }, 'surviving Raft entries name n3,'],
  ['a replica change', { log: 'gap, replicas s0 n1+n4', holders: 'n1' }, 'name n4,'],
  ['the snapshot', { saved: 'n1+n2+n3', holders: 'n1' }, 'saved metadata name n2 and n3,'],
  ['either source', { log: LOG, saved: 'n1+n2+n4', holders: 'n1+n2' }, 'name n3 and n4,'],
  ['a set, beside an idle node', { log: LOG, holders: 'n1+n2', empty: 'n4' }, 'name n3,'],
  ['a set, beside a guessed name', { log: LOG, holders: 'n1+n2', empty: 'n4' }, 'with --node'],
  ['a set, beside a lost node', { log: LOG, holders: 'n1', without: 'n2' }, 'name n3,'],
  ['a set, after a renaming', { log: LOG, holders: 'n7+n8' }, 'name n1, n2 and n3,'],
])('refuses to omit a node of %s', (_, situation, cause) => {
  expect(() => check(situation)).toThrow(cause);
});

test.each<[string, Situation]>([
  ['nothing names a node', { holders: 'n1' }],
  ['the node is empty', { log: LOG, holders: 'n1+n2', empty: 'n3' }],
  ['the node is declared lost', { log: LOG, saved: 'n1+n3', holders: 'n1+n2', without: 'n3' }],
  ['the node was replaced', { log: `${LOG}, replicas s0 n1+n2`, holders: 'n1+n2' }],
  ['its segment has expired', { log: `${LOG}, seal s0 5, delete s0`, holders: 'n1' }],
  ['its topic was deleted', { log: `${LOG}, drop`, holders: 'n1' }],
  ['all nodes have new names', { log: LOG, holders: 'n7+n8', empty: 'n9' }],
  ['the snapshot has the old names', { log: LOG, saved: 'n7+n8+n9', holders: 'n1+n2+n3' }],
])('accepts the given nodes if %s', (_, situation) => {
  expect(() => check(situation)).not.toThrow();
});
