import { describe, expect, test } from 'vitest';
import { ACLS_GROUP, USERS_GROUP } from '../../../../src/format/raft/groups.js';
import { compareGroups, nodesBehind } from '../../../../src/policy/nodes/start/raft-groups.js';
import { raftNodes, type ClusterSpec, type MemberSpec } from '../../../helpers/raft/node-states.js';

const compare = (specs: ClusterSpec) => compareGroups(raftNodes(specs));
/** One member on each node. */
const compareMembers = (members: readonly MemberSpec[]) => compare(members.map((one) => [one]));

/** Matches a fault by its path below `ra/`, and some words of its reason. */
const fault = (path: string, words: string) => ({
  node: path.slice(0, 2),
  path: `ra/${path}`,
  message: expect.stringContaining(words) as string,
});

const PAIR = ['n1', 'n2'];
const UNUSED = { isRegistered: false, directory: 'ra/n1/old' };

describe('config files', () => {
  test.each<[string, MemberSpec, string | null]>([
    ['another machine', { machine: 'x' }, 'machine differs'],
    ['other members', { voters: ['n2', 'n3'] }, 'initial_members differs'],
    ['members without itself', { voters: PAIR }, 'initial_members lacks the member itself'],
    ["another node's name", { node: 'n1' }, 'belongs to another node'],
    ['the members in another order', { voters: ['n3', 'n1', 'n2'] }, null],
    ['other members after a membership change', { voters: PAIR, hasChangedVoters: true }, null],
  ])('are compared with the peers: %s', (_, third, reason) => {
    expect(compareMembers([{}, {}, third]).faults).toEqual(
      reason === null ? [] : [fault('n3/log/config', reason)],
    );
  });

  const CHANGED = { voters: PAIR, hasChangedVoters: true };

  test.each<[string, ClusterSpec, string[]]>([
    ['the longest log', [{}, [{ ...CHANGED, log: 'Aaa' }], {}], PAIR],
    ['the highest term', [[{ ...CHANGED, log: 'AB' }], [{ log: 'Aaa' }], {}], PAIR],
    ['the first of equal logs', [[CHANGED], {}, {}], PAIR],
    ['no misconfigured member', [{}, {}, [{ voters: PAIR, log: 'Aaa' }]], [...PAIR, 'n3']],
    ['no unused member', [[{ ...UNUSED, voters: PAIR, log: 'Aaa' }, {}]], ['n1']],
    ['an unused member, if there is no other', [[{ ...UNUSED, voters: PAIR }]], PAIR],
  ])('give the voters from %s', (_, specs, voters) => {
    expect(compare(specs).groups).toEqual([{ name: 'log', voters, lacking: [] }]);
  });
});

const USERS = { group: USERS_GROUP };

test.each<[string, ClusterSpec, object[]]>([
  [
    'is a fault',
    [{}, [USERS]],
    [
      fault('n2/names.dets', 'no member of log'),
      fault('n1/names.dets', `no member of ${USERS_GROUP}`),
    ],
  ],
  ['is no fault of a node that does not vote', [[{ voters: ['n1'] }, USERS], [USERS]], []],
  ['is no fault of an empty directory', [{}, []], []],
  ['is not added to a fault of the node', [[{}, USERS], { damaged: ['names.dets'] }], []],
  [
    'is not added to its missing directory',
    [[{}, USERS], { members: [USERS], absent: ['log'] }],
    [fault('n2/log', 'member of log, but it is missing')],
  ],
])('a group that a node does not list %s', (_, specs, faults) => {
  expect(compare(specs).faults).toEqual(faults);
});

test('an empty group that every node has is not new', () => {
  const { groups, newGroups } = compareMembers([{ ...USERS, log: 'A' }]);
  expect([groups.length, newGroups]).toEqual([1, []]);
});

describe('registered members without a directory', () => {
  const BOTH = [ACLS_GROUP, USERS_GROUP];
  const COPY = { absent: [USERS_GROUP, ACLS_GROUP] };
  const NO_USERS = { absent: [USERS_GROUP] };
  const USERS_OF = (node: string) => `ra/${node}/${USERS_GROUP}`;

  test.each<[string, ClusterSpec, string[], string[]]>([
    ['a partial copy', [COPY, { absent: BOTH }], BOTH, []],
    ['a partial copy beside an empty directory', [COPY, []], BOTH, []],
    ['a partial copy beside a damaged one', [COPY, { damaged: ['names.dets'] }], BOTH, []],
    [
      'a partial copy that lacks topics',
      [{ absent: [USERS_GROUP, 'x'] }],
      [USERS_GROUP],
      ['ra/n1/x'],
    ],
    ['a node that differs from the other copies', [COPY, COPY, NO_USERS], BOTH, [USERS_OF('n3')]],
    ['no member at all', [{ ...NO_USERS, members: [] }], [], [USERS_OF('n1')]],
    [
      'another group without topics',
      [{ ...NO_USERS, members: [{}, { group: ACLS_GROUP }] }],
      [],
      [USERS_OF('n1')],
    ],
    ['no registration of the users', [{ absent: [ACLS_GROUP] }], [], [`ra/n1/${ACLS_GROUP}`]],
  ])('are faults unless a copy omits them: %s', (_, specs, omitted, paths) => {
    const { omittedGroups, faults } = compare(specs);
    expect([omittedGroups, faults.map(({ path }) => path)]).toEqual([omitted, paths]);
  });
});

describe('unrelated logs', () => {
  const [EMPTY, OTHER] = [{ log: 'A' }, { origin: 1 }];
  const OTHER_EMPTY = { ...EMPTY, ...OTHER };

  test.each<[string, MemberSpec[], string[], string[]]>([
    ['both have commands', [{}, OTHER], [], PAIR],
    ['neither has applied an entry', [{ applied: 0 }, { ...OTHER, applied: 0 }], [], PAIR],
    ['they applied different first entries', [{}, { log: 'Bb' }], [], PAIR],
    ['one first entry can still be replaced', [{ applied: 0 }, { log: 'Bb' }], [], []],
    ['a snapshot hides the first entry', [{}, { log: '__' }], [], []],
    ['only one has commands', [{}, OTHER_EMPTY], ['n2'], []],
    ['only a minority has commands', [EMPTY, EMPTY, OTHER], PAIR, []],
    ['one empty log is outvoted', [EMPTY, EMPTY, OTHER_EMPTY], ['n3'], []],
    ['two empty logs tie', [EMPTY, OTHER_EMPTY], PAIR, []],
  ])('are a conflict only between commands: %s', (_, members, faulty, conflicting) => {
    const { faults, conflicts } = compareMembers(members);
    expect([faults, conflicts].map((list) => list.map(({ node }) => node))).toEqual([
      faulty,
      conflicting,
    ]);
  });

  test('are reported with their rivals', () => {
    expect(compareMembers([OTHER, {}, {}]).conflicts[0]).toEqual({
      ...fault('n1/log', 'this log of log is unrelated to that on n2 and n3'),
      kind: 'unrelated',
      group: 'log',
      segments: 0,
    });
  });
});

describe('an unused member', () => {
  const OLD = { ...UNUSED, log: 'AaBb', applied: 4 };
  const NEW = { log: 'Aaaaa', origin: 1 };

  test.each<[string, ClusterSpec, boolean]>([
    ['its successor is unrelated', [[OLD, NEW]], true],
    ['its successor lacks an applied entry', [[OLD, { log: 'AaB' }]], true],
    ['its successor has an unrelated snapshot', [[OLD, { log: '__Bb', origin: 1 }]], true],
    [
      'its successor is empty',
      [
        [
          { ...OLD, applied: 0 },
          { log: '', applied: 0 },
        ],
      ],
      true,
    ],
    ['its successor has all applied entries', [[OLD, { log: 'AaBb' }]], false],
    ['its successor has them in a snapshot', [[OLD, { log: '____' }]], false],
    ['a peer has them', [[OLD, { log: 'A' }], [{ log: 'AaBb' }]], false],
    ['it has no commands', [[{ ...UNUSED, log: 'A' }, NEW]], false],
    ['it has no successor', [[OLD], [NEW]], false],
  ])('is a conflict only if its commands are lost: %s', (_, specs, isConflict) => {
    expect(compare(specs).conflicts.map(({ kind }) => kind)).toEqual(
      isConflict ? ['replaced'] : [],
    );
  });

  test.each<[string, MemberSpec, number]>([
    ['lists 2 segments, but was replaced by log', { unusedSegments: 2 }, 2],
    ['has 4 entries', {}, 0],
    ['has 1 entry', { log: '_', applied: 1 }, 0],
  ])('is reported with its contents: %s', (words, old, segments) => {
    expect(compare([[{ ...OLD, ...old }, NEW]]).conflicts).toEqual([
      { ...fault('n1/old', words), kind: 'replaced', group: 'log', segments },
    ]);
  });
});

test('a registered member that lost applied entries was not replaced', () => {
  expect(compareMembers([{ applied: 5 }]).conflicts).toEqual([]);
});

describe('the last applied entry', () => {
  const AHEAD = { log: 'Aaa', applied: 3 };

  test.each<[string, MemberSpec[], string[]]>([
    ['shorter logs', [AHEAD, {}, {}], ['n2', 'n3']],
    ['a log with another term there', [AHEAD, { log: 'AaB' }], ['n2']],
    ['an older snapshot', [AHEAD, { log: '__' }], ['n2']],
    ['no equal log', [AHEAD, { log: 'Aaa' }], []],
    ['no snapshot that covers it', [{ ...AHEAD, log: 'Aaaa' }, { log: '____' }], []],
    ['no unrelated log', [AHEAD, { origin: 1 }], []],
    ['no peer, if the member has lost it too', [{ applied: 3 }, { log: 'Aaa' }], []],
  ])('is missing on %s', (_, members, nodes) => {
    const member = fault(
      'n1/log',
      `entry 3 of log was applied here, but is missing on ${nodes.join(' and ')}`,
    );
    expect(compareMembers(members).groups[0]?.lacking).toEqual(
      nodes.length > 0 ? [{ member, nodes }] : [],
    );
  });

  test('is missing on the log, not the snapshot, if their terms contradict', () => {
    const { groups } = compareMembers([{ ...AHEAD, log: 'AaB' }, { log: '___' }]);
    expect(groups[0]?.lacking).toMatchObject([{ member: { node: 'n2' }, nodes: ['n1'] }]);
  });
});

describe('a node that is behind', () => {
  /** A member that has applied its whole log. */
  const at = (index: number): MemberSpec[] => [{ log: 'A'.padEnd(index, 'a'), applied: index }];
  const FIRST = [at(2), at(3), at(4)];

  test.each<[string, ClusterSpec, ClusterSpec, string[]]>([
    ['still lacks the entry', FIRST, [at(2), at(6), at(6)], ['n1']],
    ['has advanced, but not to the entry', FIRST, [at(3), at(3), at(4)], ['n1', 'n2']],
    ['is listed once, in order', FIRST, [at(3), at(2), at(4)], ['n1', 'n2']],
    ['is not one that trails in both readings', FIRST, [at(4), at(5), at(6)], []],
    ['lacks more than an uncommitted entry', [{}, [{ log: 'Aaa' }]], [{}, [{ log: 'Aaa' }]], []],
    ['has no damaged log', FIRST, [{ members: at(2), damaged: ['1.wal'] }, at(4), at(4)], []],
    [
      'is a voter',
      FIRST,
      [at(2), ...[4, 4].map((index) => at(index).map((one) => ({ ...one, voters: ['n2', 'n3'] })))],
      [],
    ],
    [
      'is not judged by an unused member',
      [at(4), at(4)],
      [[...at(4), { ...UNUSED, log: 'Aa' }], at(4)],
      [],
    ],
    ['is not judged by another group', [at(4), at(4)], [[...at(4), USERS], at(4)], []],
  ])('%s', (_, earlier, later, nodes) => {
    expect(nodesBehind(raftNodes(earlier), raftNodes(later))).toEqual(nodes);
  });
});

test.each<[string, MemberSpec, MemberSpec, boolean]>([
  ['no log has its uid', {}, {}, true],
  ['its own log has its uid', { admittedUids: ['log'] }, {}, false],
  ['it is catching up to its admission', {}, { log: 'Aaa', admittedUids: ['log'] }, false],
  ['its peer lags', { log: 'Aaa' }, {}, false],
  ['it has no entry yet', { log: '', applied: 0 }, {}, false],
  ['its peer does not count it', {}, { voters: ['n2'], hasChangedVoters: true }, false],
])('decides whether an admitted member never votes if %s', (_, own, peer, isReported) => {
  const { faults } = compareGroups(raftNodes([[{ ...own, isAdmitted: true }], [peer]]));
  expect(faults.some(({ message }) => message.includes('never votes'))).toBe(isReported);
});
