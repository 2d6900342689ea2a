import { describe, expect, test } from 'vitest';
import type { MemberState, RaftNode } from '../../../src/control-plane/raft/node-state.js';
import { METADATA_MACHINE } from '../../../src/format/raft/config.js';
import { RING_GROUP, USERS_GROUP } from '../../../src/format/raft/groups.js';
import {
  decideStart,
  isRaftHealthy,
  type StartFacts,
} from '../../../src/policy/start/decide-start.js';

const NEW_GROUP = 'Elixir.Malachi.LogNew';
const names = (count: number): string[] => Array.from({ length: count }, (_, n) => `n${n + 1}`);

interface Group {
  readonly group: string;
  readonly hasCommands?: boolean;
  readonly voters?: readonly string[];
  readonly isRegistered?: boolean;
}

const [METADATA, USERS]: [Group, Group] = [{ group: 'log' }, { group: USERS_GROUP }];
const RING: Group = { group: RING_GROUP, hasCommands: false };
const SHARDED_RING: Group = { group: RING_GROUP };
const VNODE: Group = { group: 'log_vn_0' };

function directory(node: string, all: readonly string[], groups: readonly Group[]): RaftNode {
  const members = groups.map(
    ({ group, hasCommands = true, voters = all, isRegistered = true }): MemberState => ({
      group,
      node,
      voters,
      machine: group.startsWith('Elixir.') ? group : METADATA_MACHINE,
      directory: `ra/${node}/${group}`,
      isRegistered,
      hasChangedVoters: false,
      applied: 1,
      readUntil: 'end',
      hasTerm: true,
      unusedSegments: null,
      log: {
        lastIndex: 2,
        terms: [0, 1].map((n) => ({ index: n, term: n })),
        electedAt: [[1, 1000n]],
        hasCommands,
      },
    }),
  );
  const none = { faults: [], absentMembers: [], strayFiles: [], copies: [], otherNames: [] };
  return { node, directory: `ra/${node}`, isReadable: true, members, ...none };
}

/** @param groups by node; `null` for a replaced disk. */
function decide(groups: readonly (readonly Group[] | null)[], facts: Partial<StartFacts> = {}) {
  const nodes = names(groups.length);
  return decideStart({
    nodes,
    absent: [],
    without: [],
    running: [],
    seenRunning: new Set(),
    directories: nodes.flatMap((node, at) =>
      groups[at] ? directory(node, nodes, groups[at]) : [],
    ),
    replacedDisks: nodes.filter((_, at) => !groups[at]),
    emptyLogs: [],
    outdatedGroups: [],
    clusterName: null,
    hasSegments: true,
    ...facts,
  });
}

test.each([
  [1, 1, 'together'],
  [1, 0, 'forbidden'],
  [2, 2, 'together'],
  [2, 1, 'forbidden'],
  [3, 2, 'staged'],
  [3, 1, 'forbidden'],
  [4, 3, 'staged'],
  [4, 2, 'forbidden'],
  [5, 3, 'staged'],
  [5, 2, 'forbidden'],
])('of %i voters, %i with intact state start %s', (voters, intact, kind) => {
  const groups = names(voters).map((_, at) => (at < intact ? [METADATA, USERS] : null));
  expect(decide(groups).order.kind).toBe(kind);
});

describe('boot checks', () => {
  const MARKER = { clusterName: 'log' };
  const RUNNING = { running: names(3) };

  test.each<[string, Group[], Partial<StartFacts>, string | null]>([
    ['an old release needs no ring', [USERS, METADATA], {}, null],
    ['a current release with every group', [USERS, RING, METADATA], MARKER, null],
    ['a sharded cluster', [USERS, SHARDED_RING, VNODE], MARKER, null],
    ['a cluster without segments', [USERS], { ...MARKER, hasSegments: false }, null],
    ['a running old release without a metadata group', [USERS], RUNNING, null],
    ['an old release without a metadata group', [USERS], {}, 'no metadata group'],
    ['a refused start', [USERS, RING], MARKER, 'no metadata group'],
    ['a running node without metadata', [USERS, RING], { ...MARKER, ...RUNNING }, 'no metadata'],
    ['a sharded ring without vnodes', [USERS, SHARDED_RING], MARKER, 'no metadata group'],
    ['no ring', [USERS, METADATA], MARKER, 'no ring group'],
    ['another name', [RING, METADATA], { clusterName: 'other' }, 'does not list the group other'],
    ['vnodes with an empty ring', [RING, VNODE], MARKER, 'the ring is not sharded'],
    ['an unsharded group beside vnodes', [SHARDED_RING, VNODE, METADATA], MARKER, 'is sharded'],
  ])('%s', (_, groups, facts, reason) => {
    const { order, findings } = decide([groups, groups, groups], facts);
    expect(order).toMatchObject(
      reason === null ? { kind: 'together' } : { kind: 'forbidden', refusing: names(3) },
    );
    expect(findings.map(({ message }) => message.includes(String(reason)))).toEqual(
      reason === null ? [] : [true, true, true],
    );
  });

  test('a ring of one member is refused only beside groups with peers', () => {
    const alone = { ...RING, voters: ['n1'] };
    expect(decide([[alone, METADATA]], MARKER).order.kind).toBe('together');
    const withPeers = [alone, { ...METADATA, voters: names(3) }];
    expect(decide([withPeers], { ...MARKER, absent: ['n2', 'n3'] }).order).toMatchObject({
      refusing: ['n1'],
    });
  });

  test('one node of a sharded cluster need not have a vnode', () => {
    const groups = [{ ...SHARDED_RING, voters: names(3) }];
    expect(decide([groups], { ...MARKER, absent: ['n2', 'n3'] }).order.kind).toBe('together');
  });
});

test.each<[string, Group, string[]]>([
  ['an unsharded group', METADATA, []],
  ['a vnode', VNODE, ['n3']],
  ['a vnode from a reshard', { group: 'vn_2147483648' }, ['n3']],
  ['a vnode on the other nodes', { ...VNODE, voters: ['n1', 'n2'] }, []],
])('a replaced disk is stranded only if its node is in a vnode: %s', (_, group, stranded) => {
  expect(decide([[group], [group], null]).order).toEqual({
    kind: 'staged',
    first: ['n1', 'n2'],
    later: ['n3'],
    stranded,
  });
});

describe('a group that only some nodes have', () => {
  const empty = { group: NEW_GROUP, hasCommands: false };
  const withGroup = (...extras: Group[][]) => decide(extras.map((extra) => [METADATA, ...extra]));

  test.each([[[[empty], [], []]], [[[empty], [empty], []]]])(
    'is only a note if it is empty',
    (extras) => {
      const decision = withGroup(...extras);
      expect([isRaftHealthy(decision), decision.newGroups]).toEqual([true, [NEW_GROUP]]);
    },
  );

  test.each<[string, Group[][], string]>([
    ['has commands', [[{ group: NEW_GROUP }], [], []], 'forbidden'],
    ['stores topics', [[{ ...VNODE, hasCommands: false }], [], []], 'forbidden'],
    ['was unregistered', [[empty], [empty], [{ ...empty, isRegistered: false }]], 'staged'],
  ])('is a fault if it %s', (_, extras, kind) => {
    expect(withGroup(...extras)).toMatchObject({ order: { kind }, newGroups: [] });
  });
});
