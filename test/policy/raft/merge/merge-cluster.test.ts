import { expect, test } from 'vitest';
import { USERS_GROUP } from '../../../../src/format/raft/groups.js';
import { SALVAGE, nodesOf } from '../../../../src/policy/raft/merge/histories.js';
import {
  mergeCluster,
  type MergeRequest,
} from '../../../../src/policy/raft/merge/merge-cluster.js';
import { refusalOf } from '../../../helpers/raft/refusals.js';
import {
  VOTERS,
  snapshotAt,
  survivor,
  survivors,
  type SurvivorSpec,
} from '../../../helpers/raft/survivors.js';

type Spec = SurvivorSpec | string;

const merge = (specs: readonly Spec[], request: Partial<MergeRequest> = {}) =>
  mergeCluster({ members: survivors(specs), nodes: VOTERS, without: [], choices: [], ...request });
const refusal = (...args: Parameters<typeof merge>) => refusalOf(() => merge(...args));

const OTHER = { log: 'Aaa', origin: 1 };

test('merges each group, in the order of their names', () => {
  const groups = ['b', 'd', 'a', 'c'].map((group) => ({ group, log: 'Aa', node: 'n1' }));
  expect(merge(groups).map(({ group }) => group)).toEqual(['a', 'b', 'c', 'd']);
});

test('summarizes the entries, their sources and the survivors', () => {
  expect(merge(['Aaa..', { log: 'A.aaa', applied: 2 }, 'A'])[0]?.summary).toEqual({
    group: 'log',
    entries: 5,
    uncommitted: 2,
    sources: ['n1', 'n2'],
    voters: VOTERS,
    survivors: ['n2', 'n3'],
    dropped: [],
  });
});

test.each<[string, Spec[], string[]]>([
  ['a lagging member', ['Aa', 'Aaa'], ['n2']],
  [
    'an older snapshot',
    ['Aaa', { snapshot: snapshotAt(2) }, { snapshot: snapshotAt(1) }],
    ['n1', 'n2'],
  ],
])('the sources do not include %s', (_, specs, sources) => {
  expect(merge(specs)[0]?.summary.sources).toEqual(sources);
});

test('derives a lost config file from the other groups', () => {
  const [users] = merge([{ group: USERS_GROUP, log: 'A', config: null }, 'Aa']);
  expect(users).toMatchObject({ group: USERS_GROUP, voters: VOTERS });
});

test('offers a salvage if no node has a member', () => {
  const { message, waysOn } = refusal([]);
  expect(message).toContain('no node has a Raft member. Check the mounts');
  expect(waysOn.remedies).toEqual([SALVAGE]);
});

test('offers no salvage for a gap if another group shows sharding', () => {
  expect(refusal(['A.a', { group: 'log_vn_0', log: 'A' }]).waysOn.remedies).toEqual([]);
});

test('asks about all groups with unrelated histories at once', () => {
  const users = [{ log: 'Aa' }, OTHER].map((one) => ({ ...one, group: USERS_GROUP, node: 'n1' }));
  const empty = { log: 'A', origin: 2 };
  const { message, waysOn } = refusal(['Aa', OTHER, empty, ...users, { group: 'x', log: 'Aa' }]);
  expect(message).toContain(
    'n1/U4. Also, group log has 2 unrelated histories. DATA LOSS: keep only one, with --raft-history n2/U2 or --raft-history n1/U1',
  );
  expect(waysOn.undecided?.map((group) => group.flatMap(nodesOf))).toEqual([
    ['n1', 'n1'],
    ['n2', 'n1'],
  ]);
});

test('keeps the chosen history, and reports the dropped commands', () => {
  const [group] = merge(['Aa', OTHER, { log: 'A', origin: 2 }], { choices: ['n1'] });
  expect(group?.summary).toMatchObject({ entries: 2, dropped: [{ nodes: ['n2'], commands: 2 }] });
});

test.each(['n9', 'n1/U2', 'U1', ''])('rejects the choice %j, which names no member', (choice) => {
  expect(() => merge(['Aa', 'Aa'], { choices: ['n1', choice] })).toThrow(
    `--raft-history ${choice}: expected NODE or NODE/UID`,
  );
});

test('needs the volume of every voter that is not declared lost', () => {
  const { message, waysOn } = refusal(['Aa', { group: 'x', log: 'A' }], { nodes: ['n1'] });
  expect(message).toMatch(/volume of n2 and n3 was not given.*--without NODE/);
  expect(waysOn).toEqual({ absent: ['n2', 'n3'] });
  expect(merge(['Aa'], { nodes: ['n1', 'n2'], without: ['n3'] })).toHaveLength(1);
});

function withUnknownGroup(spec: Spec): Partial<MergeRequest> {
  const named = survivors(['Aa', { ...OTHER, group: 'x' }]);
  return { members: [...named, { ...survivor(spec, 2), group: undefined }] };
}

test.each<[string, Spec]>([
  ['has no commands', { log: 'A', origin: 2 }],
  ['shares the history of a named member', 'Aa'],
])('leaves out a member of an unknown group that %s', (_, spec) => {
  expect(merge([], withUnknownGroup(spec)).map(({ group }) => group)).toEqual(['log', 'x']);
});

test.each<Spec>([{ log: 'Aa', origin: 2 }, '....a'])(
  'refuses to drop the commands of an unknown group: %j',
  (spec) => {
    expect(refusal([], withUnknownGroup(spec)).message).toMatch(
      /n3\/U3 has entries.*Restore either file.*DATA LOSS: otherwise move its directory/,
    );
  },
);

const [NO_TERM, TORN] = [
  { log: 'Aa', term: 0 },
  { log: 'Aa', isTorn: true },
];
const NEITHER = { ...NO_TERM, ...TORN };

test.each<[string, Spec[]]>([
  ['a lone survivor with both signs', ['Aa']],
  ['all voters, one with a term', [NEITHER, TORN, NEITHER]],
  ['all voters, one with an intact end', [NEITHER, NO_TERM, NEITHER]],
])('knows the end of the log from %s', (_, specs) => {
  expect(merge(specs)[0]?.lastIndex).toBe(2);
});

test.each<[string, Spec[]]>([
  ['a lone survivor without a term', [NO_TERM]],
  ['a lone survivor with a torn end', [TORN]],
  ['a lone survivor with a corrupt end', ['Aa.']],
  ['two survivors with one sign each', [NO_TERM, TORN]],
  ['all voters without a sign', [NEITHER, NEITHER, NEITHER]],
])('needs the operator to accept the log of %s', (_, specs) => {
  const other = { group: 'x', log: 'A', node: 'n3', uid: 'X' };
  const { message, waysOn } = refusal([...specs, other], { choices: ['n3/X'] });
  expect(message).toMatch(
    /group log may have lost its newest entries.*DATA LOSS: .*--salvage-raft.*--raft-history n1$/,
  );
  expect(waysOn.remedies).toMatchObject([
    SALVAGE,
    { options: [{ flag: '--raft-history', value: 'n1' }], dataLoss: true },
  ]);
  expect(waysOn.remedies?.[1]?.reason).toContain('Accept the log of n1');
  expect(merge([...specs, other], { choices: ['n3/X', 'n1'] })[0]?.lastIndex).toBe(2);
});
