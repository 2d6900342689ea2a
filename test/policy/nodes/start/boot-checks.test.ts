import { expect, test } from 'vitest';
import { RING_GROUP } from '../../../../src/format/raft/groups.js';
import { bootRefusals, combineLogFacts } from '../../../../src/policy/nodes/start/boot-checks.js';
import { raftNodes, type ClusterSpec } from '../../../helpers/raft/node-states.js';

const MARKED = { clusterName: 'log', hasSegments: true };
const [RING, SHARDED_RING] = [{ group: RING_GROUP, log: 'A' }, { group: RING_GROUP }];
const VNODE = { group: 'log_vn_0' };
const ALONE = { voters: ['n1'] };

test("one node's marker and segments count for all", () => {
  const blank = { clusterName: null, hasSegments: false };
  expect(combineLogFacts([blank, MARKED])).toEqual(MARKED);
  expect(combineLogFacts([blank])).toEqual(blank);
});

test.each<[string, ClusterSpec, string | null]>([
  ['an unregistered ring', [[{}, { ...RING, isRegistered: false }]], 'no ring group'],
  ['a ring whose commands only a peer has', [[RING, VNODE], [SHARDED_RING]], null],
  ['a ring that was left out of a copy', [{ members: [VNODE], absent: [RING_GROUP] }], null],
  [
    'an unsharded group and a ring that was left out of a copy',
    [{ members: [{}], absent: [RING_GROUP] }],
    null,
  ],
  ['a sharded ring, and a node that was not read', [[SHARDED_RING], null], null],
  [
    'a sharded ring, and no vnode on any node',
    [[SHARDED_RING], [SHARDED_RING]],
    'no metadata group',
  ],
  ['an unsharded ring, and a node that was not read', [[RING], null], 'no metadata group'],
  ['an unregistered metadata group', [[RING, { isRegistered: false }]], 'no metadata group'],
  ['a metadata group that only a peer lists', [[RING], [RING, {}]], 'does not list the group log'],
  [
    'a vnode on a node that only one ring lists',
    [[{ ...SHARDED_RING, voters: ['n1', 'n2', 'n3'] }], [RING]],
    null,
  ],
  [
    'a lone ring after a group with peers',
    [[{}, { ...RING, ...ALONE }], null],
    'refuses its peers',
  ],
  [
    'a lone ring after a group that has admitted a peer',
    [[{ hasChangedVoters: true }, { ...RING, ...ALONE }], null],
    null,
  ],
  [
    'no ring, which has yet to admit it',
    [[{ hasChangedVoters: true }], [{}, { ...RING, voters: ['n2'] }]],
    null,
  ],
  ['no ring, which counts it', [[{ hasChangedVoters: true }], [{}, RING]], 'no ring group'],
  [
    'a lone ring beside an unused member with peers',
    [[ALONE, { ...RING, ...ALONE }, { isRegistered: false }], null],
    null,
  ],
])('checks the registrations of a node with %s', (_, specs, reason) => {
  const all = raftNodes(specs);
  const message = expect.stringContaining(String(reason)) as string;
  expect(bootRefusals(all.slice(0, 1), all, MARKED)).toEqual(
    reason === null ? [] : [{ node: 'n1', path: 'ra/n1/names.dets', message }],
  );
});
