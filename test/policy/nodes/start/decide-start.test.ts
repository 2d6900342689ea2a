import { describe, expect, test } from 'vitest';
import { RING_GROUP, USERS_GROUP } from '../../../../src/format/raft/groups.js';
import {
  NOT_EXAMINED,
  decideStart,
  forbidStart,
  isRaftHealthy,
  raftFindingsOf,
  strandedNodes,
  type RaftCondition,
  type StartFacts,
} from '../../../../src/policy/nodes/start/decide-start.js';
import {
  nodeNames as names,
  raftNodes,
  startFacts,
  type ClusterSpec,
  type MemberSpec as Group,
} from '../../../helpers/raft/node-states.js';
import { rulesOf } from '../../../../src/format/server-rules.js';

const NEW_GROUP = 'Elixir.Malachi.LogNew';
const [METADATA, USERS]: [Group, Group] = [{ group: 'log' }, { group: USERS_GROUP }];
const RING: Group = { group: RING_GROUP, log: 'A' };
const SHARDED_RING: Group = { group: RING_GROUP };
const VNODE: Group = { group: 'log_vn_0' };

const decide = (specs: ClusterSpec, facts?: Partial<StartFacts>) =>
  decideStart(startFacts(specs, facts));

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

test.each([
  ['0.29', 2, { kind: 'staged', later: ['n3'], stranded: ['n3'] }],
  ['0.30', 3, { kind: 'together' }],
  ['0.30', 2, { kind: 'readmit', first: ['n1', 'n2'], later: ['n3'] }],
  ['0.30', 1, { kind: 'forbidden' }],
])('on %s, a sharded cluster with %i of 3 intact nodes starts as %j', (release, intact, order) => {
  const groups = names(3).map((_, at) => (at < intact ? [USERS, SHARDED_RING, VNODE] : null));
  const decision = decide(groups, { rules: rulesOf(release) });
  expect(decision.order).toMatchObject(order);
  expect(strandedNodes(decision)).toEqual(release === '0.29' ? ['n3'] : []);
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
  const decision = decide([[group], [group], null]);
  expect(strandedNodes(decision)).toEqual(stranded);
  expect(decision.order).toEqual({
    kind: 'staged',
    first: ['n1', 'n2'],
    later: ['n3'],
    stranded,
  });
});

describe('a group that only some nodes have', () => {
  const empty = { group: NEW_GROUP, log: 'A' };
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
    ['stores topics', [[{ ...VNODE, log: 'A' }], [], []], 'forbidden'],
    ['has commands on one node', [[empty], [{ group: NEW_GROUP }], []], 'staged'],
    ['was unregistered', [[empty], [empty], [{ ...empty, isRegistered: false }]], 'staged'],
  ])('is a fault if it %s', (_, extras, kind) => {
    expect(withGroup(...extras)).toMatchObject({ order: { kind }, newGroups: [] });
  });
});

const NO_CAUSE = {
  unreadable: [],
  withoutMajority: [],
  conflicts: [],
  refusing: [],
  forgotten: [],
};
const UNREADABLE = { isReadable: false, damaged: ['names.dets'] };
const RUNS = { running: ['n3'], seenRunning: new Set(['n3']) };

test.each<[string, ClusterSpec[number], Partial<StartFacts>, RaftCondition, string[]]>([
  ['undamaged files', {}, {}, 'intact', []],
  ['a damaged file', { damaged: ['1.wal'] }, {}, 'damaged', ['ra/n3/1.wal']],
  ['a fault that only its peers reveal', [{ machine: 'x' }], {}, 'damaged', ['ra/n3/log/config']],
  ['an empty directory', [], {}, 'missing', []],
  ['a replaced disk', null, {}, 'missing', []],
  ['an empty log directory', null, { replacedDisks: [], emptyLogs: ['n3'] }, 'missing', []],
  ['a directory that was not supplied', null, { replacedDisks: [] }, 'unchecked', []],
  ['state that is not on its volume', {}, { replacedDisks: ['n3'] }, 'unchecked', []],
  ['no directory, although it runs', null, RUNS, 'unchecked', []],
  ['an empty directory, although it runs', [], RUNS, 'unchecked', []],
  ['no directory, if it is only assumed to run', null, { running: ['n3'] }, 'missing', []],
  ['an unreadable directory', UNREADABLE, {}, 'unchecked', ['ra/n3/names.dets']],
  ['an unreadable directory, while it runs', UNREADABLE, RUNS, 'unchecked', []],
])('classifies a node with %s', (_, spec, facts, state, paths) => {
  const { nodes, order, findings } = decide([{}, {}, spec], facts);
  const faults = paths.map((path) => ({ path, message: expect.any(String) as string }));
  expect(nodes.map((node) => node.state)).toEqual(['intact', 'intact', state]);
  expect(nodes[2]).toEqual({ node: 'n3', state, directory: spec && 'ra/n3', faults });
  expect(findings).toEqual(faults);
  expect(order.kind === 'staged').toBe(state === 'damaged' || state === 'missing');
});

test('a partial copy is intact, and lists the groups that were not checked', () => {
  expect(decide([{ absent: [USERS_GROUP] }])).toMatchObject({
    nodes: [{ state: 'intact' }],
    omittedGroups: [USERS_GROUP],
  });
});

test('an unreadable directory of a stopped node forbids a start, and is not compared', () => {
  const { order } = decide([{}, {}, { ...UNREADABLE, members: [{ origin: 1 }] }]);
  expect(order).toEqual({ kind: 'forbidden', ...NO_CAUSE, unreadable: ['n3'] });
});

test('unrelated logs forbid a start', () => {
  const { order, findings } = decide([{}, [{ origin: 1 }]]);
  expect(order).toMatchObject({ kind: 'forbidden', conflicts: [{ node: 'n1' }, { node: 'n2' }] });
  expect(findings.map(({ path }) => path)).toEqual(['ra/n1/log', 'ra/n2/log']);
});

test('lists each group without a majority once, sorted', () => {
  const { order } = decide([[METADATA, USERS], null, null], { outdatedGroups: ['log', 'a'] });
  expect(order).toEqual({
    kind: 'forbidden',
    ...NO_CAUSE,
    withoutMajority: [USERS_GROUP, 'a', 'log'],
  });
});

test('forbids a start that would delete a segment', () => {
  const { order } = decide([[METADATA, USERS]], { forgottenSegments: ['t-r0-s1'] });
  expect(order).toEqual({ kind: 'forbidden', ...NO_CAUSE, forgotten: ['t-r0-s1'] });
});

test('only the voters of a group count towards its majority', () => {
  const pair = [{ voters: ['n1', 'n2'] }];
  expect(decide([pair, pair, null, null]).order.kind).toBe('staged');
});

test('only a node that starts last in a staged start is stranded', () => {
  expect(strandedNodes(decide([[USERS, VNODE], [USERS, VNODE], null]))).toEqual(['n3']);
  expect(strandedNodes(decide([[VNODE], null, null]))).toEqual([]);
});

describe('an applied entry', () => {
  const AHEAD = [{ log: 'Aaa', applied: 3 }];

  test('that a majority lacks forbids a start', () => {
    const { order, findings } = decide([AHEAD, {}, {}]);
    expect(order).toEqual({ kind: 'forbidden', ...NO_CAUSE, withoutMajority: ['log'] });
    expect(findings.map(({ path }) => path)).toEqual(['ra/n1/log']);
  });

  test.each<[string, ClusterSpec, Partial<StartFacts>, string]>([
    ['only a minority lacks it', [AHEAD, AHEAD, {}], {}, 'together'],
    ['a node that lacks it starts last', [AHEAD, {}, { damaged: ['1.wal'] }], {}, 'staged'],
    ['a node is running', [AHEAD, {}, {}], RUNS, 'together'],
  ])('is safe if %s', (_, specs, facts, kind) => {
    expect(decide(specs, facts)).toMatchObject({ order: { kind } });
  });
});

describe('without any Raft directory', () => {
  test.each<[number, Partial<StartFacts>, string, string[]]>([
    [3, {}, 'together', []],
    [1, { without: ['n2', 'n3'] }, 'together', []],
    [3, { replacedDisks: ['n3'] }, 'staged', []],
    [3, { replacedDisks: ['n2', 'n3'] }, 'forbidden', []],
    [2, { replacedDisks: ['n2'], absent: ['n3'] }, 'staged', []],
    [3, { replacedDisks: ['n3'], without: ['n4'] }, 'forbidden', []],
    [3, { emptyLogs: ['n3'] }, 'staged', []],
    [3, { emptyLogs: ['n2', 'n3'] }, 'together', ['n2', 'n3']],
    [3, { emptyLogs: ['n2', 'n3'], replacedDisks: ['n3'] }, 'staged', ['n2']],
  ])('%i nodes with %j start %s', (count, facts, kind, suspects) => {
    const decision = decide(Array<null>(count).fill(null), { replacedDisks: [], ...facts });
    expect(decision).toMatchObject({ order: { kind }, suspects });
  });
});

test('empty log directories can forbid a start if a Raft directory was read', () => {
  const decision = decide([{}, null, null], { replacedDisks: [], emptyLogs: ['n2', 'n3'] });
  expect(decision).toMatchObject({ order: { kind: 'forbidden' }, suspects: [] });
});

test('the boot checks skip a node that starts without its state', () => {
  const groups = [RING, METADATA];
  const { order } = decide([groups, groups, { damaged: ['1.wal'] }], { clusterName: 'log' });
  expect(order.kind).toBe('staged');
});

describe('leftovers in ra/', () => {
  const LEFTOVERS = {
    strayFiles: ['ra/n1/._1.wal'],
    otherNames: ['ra/old'],
    copies: ['ra/n1.bak'],
  };

  test('are findings that do not change the order, except for copies', () => {
    const decision = decide([LEFTOVERS]);
    expect([decision.order.kind, isRaftHealthy(decision)]).toEqual(['together', false]);
    expect(decision.leftovers).toEqual([{ node: 'n1', directory: 'ra/n1', ...LEFTOVERS }]);
    expect(decision.findings.map(({ message }) => message)).toEqual([
      expect.stringMatching(/^ra\/n1\/._1.wal: .*macOS/),
      expect.stringMatching(/^ra\/old: .*only n1 has the metadata/),
    ]);
  });

  test('are reported with the faults of directories that no node boots from', () => {
    const findings = raftFindingsOf(
      raftNodes([{ ...LEFTOVERS, damaged: ['1.wal'] }, {}, [{ machine: 'x' }]]),
    );
    expect(findings.map(({ path }) => path)).toEqual([
      'ra/n1/1.wal',
      'ra/n3/log/config',
      'ra/n1/._1.wal',
      'ra/old',
    ]);
  });
});

test('a staged start is not healthy, even without findings', () => {
  expect(isRaftHealthy(decide([{}, {}, null]))).toBe(false);
});

test('a diagnosis that skips the Raft state equals one of no nodes', () => {
  expect(NOT_EXAMINED).toEqual(decide([]));
});

test('forbidding a start keeps the findings and any earlier causes', () => {
  const [staged, forbidden] = [decide([{}, {}, { damaged: ['1.wal'] }]), decide([{}, null])];
  expect(forbidStart(staged)).toEqual({ ...staged, order: { kind: 'forbidden', ...NO_CAUSE } });
  expect(forbidStart(forbidden)).toEqual(forbidden);
});
