import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../../src/basics/lists.js';
import { commandEntry, electionEntry } from '../../../../src/format/raft/new-files.js';
import type { Survivor } from '../../../../src/policy/raft/merge/histories.js';
import {
  groupObstacle,
  hasEdits,
  keptGroup,
  admittedCommands,
  provenVersions,
  remainsOf,
  rewrittenGroup,
  type InferredMetadata,
  type Remains,
  type RaftSalvageRequest,
} from '../../../../src/policy/raft/salvage/salvage-groups.js';
import { salvageMetadata } from '../../../../src/policy/raft/salvage/salvage-metadata.js';
import { withVersions } from '../../../helpers/raft/salvage-members.js';
import { NOW, inputsOf, survivorsOf } from '../../../helpers/raft/salvage-notation.js';
import {
  configOf,
  snapshotAt,
  survivor,
  type SurvivorSpec,
} from '../../../helpers/raft/survivors.js';

const NODES = ['n1@h', 'n2@h', 'n3@h'];
const PREFIX = 'Elixir.Malachi.Log';
const [USERS, RING] = [`${PREFIX}Users`, `${PREFIX}Ring`];

type Spec = SurvivorSpec & { readonly versions?: number[] };
type More = Partial<RaftSalvageRequest>;

/** One group's members, on the first nodes. */
function members(...specs: (Spec | string)[]): Survivor[] {
  return specs.map((given, at) => {
    const spec = typeof given === 'string' ? { log: given } : given;
    const member = survivor({ node: `n${at + 1}@h`, config: configOf(NODES), ...spec }, at);
    return withVersions(member, spec.versions ?? []);
  });
}
const everywhere = (spec: Spec): Survivor[] => members(spec, spec, spec);
const intact = (group = 'log'): Survivor[] => everywhere({ log: 'Aa', group });

function cluster(survivors: Survivor[], more: More = {}) {
  const usual = { without: [], choices: [], markers: [], groupName: null, hasDataShards: false };
  return remainsOf({ members: survivors, nodes: NODES, ...usual, ...more });
}

function remains(survivors: Survivor[], more: More = {}, name = 'log'): Remains {
  return itemAt(
    cluster(survivors, more).groups.filter(({ group }) => group === name),
    0,
  );
}

describe('the groups of a salvaged cluster', () => {
  const FIRST = 'Acls Lockouts Users';
  const ALL = 'Acls ClusterFlags Lockouts Policies Ring Users';
  const MARKED = { markers: ['log'] };

  test.each<[string, string[], More, string]>([
    ['nothing survives', [], {}, `${ALL} malachi_log`],
    ['a marker names the metadata group', [], MARKED, `${ALL} log`],
    ['the operator names it', [], { groupName: 'Chosen' }, `Chosen ${ALL}`],
    ['it can boot', ['log', USERS], {}, 'Users log'],
    ['it has a marker and a ring', ['log', RING], MARKED, 'Ring log'],
    ['it has a marker but no ring', ['log'], MARKED, `${ALL} log`],
    ['it lacks the metadata group', [USERS], {}, `${FIRST} malachi_log`],
  ])('if %s', (_, names, more, expected) => {
    const { groups, obstacle } = cluster(names.flatMap(intact), more);
    expect(groups.map(({ group }) => group.replace(PREFIX, '')).join(' ')).toBe(expected);
    expect(obstacle).toBeNull();
  });

  test('if one surviving group does not merge', () => {
    const { groups } = cluster([...intact(), ...everywhere({ log: 'A.a', group: USERS })]);
    expect(groups.map(({ group }) => group.replace(PREFIX, '')).join(' ')).toBe(`${FIRST} log`);
  });
});

test.each<[RegExp, string[], More]>([
  [/the cluster is sharded/, ['log'], { hasDataShards: true }],
  [/the cluster is sharded/, ['log_vn_0'], {}],
  [/the cluster is sharded/, [RING], {}],
  [/several names: log and other\. Check .*--raft-group/, ['log'], { markers: ['other'] }],
  [/several names: log and other/, ['log'], { groupName: 'other' }],
  [
    /n4@h cannot be a member of a cluster of n1@h, .*--node/,
    ['log'],
    { nodes: [...NODES, 'n4@h'] },
  ],
  [/: n2 cannot be a member/, [], { nodes: ['n1@h', 'n2'] }],
  [
    /n3 cannot be the name of a member.*--without/,
    [],
    { nodes: ['n1@h', 'n2@h'], without: ['n3'] },
  ],
])('no log can be rewritten: %s', (reason, names, more) => {
  expect(cluster(names.flatMap(intact), more).obstacle?.message).toMatch(reason);
});

test('requires the volume of every member, even if no group merges', () => {
  const nodes = NODES.slice(0, 2);
  expect(() => cluster(members('A.a'), { nodes })).toThrow('the volume of n3@h was not given');
  expect(cluster(members('A.a'), { nodes, without: ['n3@h'] }).obstacle).toBeNull();
});

test('requires the volume of a member that joined a group later', () => {
  const grown = everywhere({ log: 'Aa', changes: { 2: [...NODES, 'n4@h'] } });
  expect(() => cluster(grown)).toThrow('the volume of n4@h was not given');
});

test('without any configuration, assumes the name, and takes the given nodes for the members', () => {
  const more = { nodes: ['n3@h', 'n1@h'], without: ['n2@h'] };
  expect(remains([], more, 'malachi_log')).toMatchObject({
    merged: null,
    model: { config: { voters: NODES } },
    gaps: [1],
    report: {
      assumed: ['name', 'members'],
      machineVersion: null,
      gaps: [{ first: 1, last: null }],
    },
  });
  expect(remains([], more, USERS).report.assumed).toEqual(['members']);
  expect(remains(intact()).report.assumed).toEqual([]);
});

describe('the losses of a group', () => {
  const thrice = (spec: Spec) => [spec, spec, spec];
  const torn = { log: 'Aa', isTorn: true };
  const sure = { isMinority: false, lastSure: Infinity, isTailLost: false };

  test.each<[string, (Spec | string)[], Partial<Remains>, string]>([
    ['a complete log', ['Aa', 'Aa'], { ...sure, gaps: [3] }, ''],
    ['gaps', ['A.a..a', 'A'], { ...sure, merged: null, gaps: [2, 4, 7] }, '2-2 4-5'],
    ['an applied last entry', thrice({ log: 'Aa', applied: 2 }), sure, ''],
    [
      'a lost applied entry',
      thrice({ log: 'Aa', applied: 3 }),
      { ...sure, isTailLost: true },
      '3-3',
    ],
    ['only applied entries', thrice({ applied: 3 }), { gaps: [1] }, '1-'],
    ['damaged ends', [torn, torn], sure, '3-'],
    [
      'a complete log on a minority',
      [{ log: 'Aaa', applied: 2 }, ''],
      { isMinority: true, lastSure: 2, isTailLost: true },
      '',
    ],
    ['gaps on a minority', ['A.a'], { isMinority: true, lastSure: 0 }, '2-2 4-'],
    [
      'half of the members',
      [{ log: 'Aa', config: configOf(NODES.slice(1)) }],
      { isMinority: true },
      '',
    ],
    ['a snapshot', thrice({ log: '__a', snapshot: snapshotAt(2, 1, NODES) }), sure, ''],
  ])('with %s', (_, specs, expected, gaps) => {
    const group = remains(members(...specs));
    expect(group).toMatchObject(expected);
    expect(group.report.gaps.map(({ first, last }) => `${first}-${last ?? ''}`).join(' ')).toBe(
      gaps,
    );
  });

  test('do not count a member without entries as a holder', () => {
    const empty = { snapshot: snapshotAt(2, 1, NODES) };
    expect(remains(members({ ...empty, log: '__a' }, empty, empty)).isMinority).toBe(true);
  });
});

test('a group with gaps keeps its configuration only if it lists the usual members', () => {
  const modelWith = (config: Survivor['config']) => {
    const own = members('A.a').map((member) => ({ ...member, config }));
    return remains([...intact(USERS), ...own]).model;
  };
  expect(modelWith(configOf(NODES.toReversed()))?.uid).toBe('U1');
  for (const config of [null, configOf(['n1@h', 'n2@h', 'n9@h'])])
    expect(modelWith(config)).toMatchObject({ uid: 'NEW_log', config: { voters: NODES } });
});

test('a configuration that lists other members is outvoted', () => {
  const odd = { log: 'A.a', config: configOf(['n1@h', 'n2@h', 'n9@h']) };
  expect(remains(members(odd, 'A', 'A')).model?.uid).toBe('U2');
});

describe('the machine version after a gap', () => {
  const survivors = () => [
    ...everywhere({ log: '.a' }),
    ...everywhere({ log: 'ABC', group: USERS, versions: [1, 3, 2] }),
  ];

  test('is the highest of any group', () => {
    expect(remains(survivors())).toMatchObject({
      versions: [{ index: 1, version: 3 }],
      report: { machineVersion: 3 },
    });
    expect(remains(everywhere({ log: '.a' })).report.machineVersion).toBeNull();
  });

  test('is never above that of a surviving election', () => {
    const { commands } = survivorsOf('hold, purge, open');
    expect(provenVersions(remains(survivors()), commands)).toEqual([{ index: 1, version: 3 }]);
  });

  test.each([
    ['create, define_policy short nil', []],
    ['open', [8]],
    ['hold, purge', [11]],
    ['register s0 0 n1 record nil, seal21 s0 5', []],
  ])('without any election, is the one that %s suggests', (log, versions) => {
    const { commands } = survivorsOf(log);
    const steps = provenVersions(remains(everywhere({ log: '.a' })), commands);
    expect(steps).toEqual(versions.map((version) => ({ index: 1, version })));
  });
});

test.each([
  [0, [2, 4, 5]],
  [17, [2, 4, 5]],
  [18, [1, 2, 4, 5]],
  [21, [1, 2, 3, 4, 5]],
])('at machine version %i, only the admitted segment commands are evidence', (version, indexes) => {
  const log = 'register s0 0 n1 record nil, register s0 0, seal21 s0 5, seal s0 5, hold';
  const versions = [
    { index: 1, version },
    { index: 6, version: 21 },
  ];
  expect(admittedCommands(survivorsOf(log).commands, versions).map(({ index }) => index)).toEqual(
    indexes,
  );
});

test.each<[string, Spec]>([
  ['group log has a snapshot', { log: 'AaB', snapshot: snapshotAt(1, 1, NODES) }],
  ['group log was deleted', { log: 'AaB', changes: { 2: 'deleted' } }],
])('a group cannot be rewritten: %s', (reason, spec) => {
  const group = remains(members(spec, 'A'));
  expect(groupObstacle(group)?.message).toContain(reason);
  expect(() => rewrittenGroup(group, null, NOW)).toThrow(reason);
});

test('a rewritten log has no membership change, and lists the last members as its original ones', () => {
  const founder = { log: 'Aaa.a', config: configOf(['n1@h']), changes: { 2: NODES } };
  const { voters, model, rewrite } = rewrittenGroup(remains(members(founder)), null, NOW);
  expect([voters, model.config.voters]).toEqual([NODES, NODES]);
  expect(rewrite?.omitted).toEqual(new Set([1, 2]));
});

test('a complete log is rewritten if another group shows that it lacks a member', () => {
  const founder = { log: 'Aa', config: configOf(['n1@h']) };
  const survivors = [
    ...members(founder),
    ...members({ ...founder, group: USERS, changes: { 2: NODES } }),
  ];
  expect(remains(survivors).lacksMembers).toBe(true);
  expect(remains(survivors, {}, USERS).lacksMembers).toBe(false);
});

test('an unknown group cannot be rewritten without a configuration', () => {
  const group = 'Elixir.Other';
  const survivors = members({ log: 'A.a', group }).map((member) => ({ ...member, config: null }));
  expect(() => rewrittenGroup(remains(survivors, {}, group), null, NOW)).toThrow(
    'group Elixir.Other is unknown, and has no usable config file',
  );
});

test('a kept group is reported as salvaged only if its end may be lost', () => {
  const summaryOf = (group: Remains) => group.merged && keptGroup(group, group.merged).summary;
  expect(summaryOf(remains(intact()))).not.toHaveProperty('salvage');
  expect(summaryOf(remains(members({ log: 'Aa', isTorn: true })))).toMatchObject({
    entries: 2,
    salvage: { gaps: [{ first: 3, last: null }], inserted: [], omitted: [], omittedCommits: [] },
  });
});

function inferred(log: string, copies = ''): InferredMetadata {
  const inputs = inputsOf(log, copies);
  return { ...salvageMetadata(inputs), commits: inputs.commits, versions: [] };
}

test.each([
  ['create', '', false],
  ['create, split r7', '', false],
  ['create', 's0 0-5', true],
  ['create, register s0 0, gap, seal s0 5 77', 's0 0-5', true],
  ['create, gap, commit r0 0 5', '', true],
])('whether the inference changes the effect of %s with copies %j', (log, copies, expected) => {
  expect(hasEdits(inferred(log, copies))).toBe(expected);
});

describe('a rewritten group', () => {
  const election = (index: number, version: number) => ({
    index,
    bytes: electionEntry(version, NOW),
    isElection: true,
  });

  test('keeps its survivors, and only the elections that raise the machine version', () => {
    const spec = { log: 'Aa.aBbCc', versions: [0, 0, 2], config: configOf(NODES.toReversed()) };
    expect(rewrittenGroup(remains(everywhere(spec)), null, NOW)).toMatchObject({
      lastIndex: 6,
      applied: 6,
      committed: 6,
      term: 6,
      voters: NODES,
      survivors: ['n1@h'],
      rewrite: {
        firstTerm: 4,
        insertions: [election(0, 0), election(7, 2)],
        omitted: new Set([1, 5, 7]),
      },
      summary: {
        entries: 6,
        salvage: { gaps: [{ first: 3, last: 3 }], inserted: [], omitted: [], omittedCommits: [] },
      },
    });
  });

  test('starts above every recorded term, even of a dropped history', () => {
    const survivors = members('A.a', { log: 'A', origin: 1, term: 7 });
    expect(rewrittenGroup(remains(survivors), null, NOW).rewrite?.firstTerm).toBe(8);
  });

  test('starts above the term of the last entry if meta.dets is lost', () => {
    const survivors = members({ log: '.c', term: 0 });
    expect(rewrittenGroup(remains(survivors), null, NOW).rewrite?.firstTerm).toBe(4);
  });

  test('has only an election if nothing survives', () => {
    expect(rewrittenGroup(remains([], {}, USERS), null, NOW)).toMatchObject({
      lastIndex: 1,
      rewrite: { firstTerm: 1, insertions: [election(0, 0)] },
    });
  });

  test('applies and reports the edits of the inference', () => {
    const log =
      'gap, register s0 0, gap, seal s0 5 77, split r7, commit r1 0 1, commit r2 0 1, commit r2 0 2';
    const edits = { ...inferred(log, 's0 0-5'), versions: [{ index: 3, version: 4 }] };
    const audit = { group: 'audit', topic: 'orders', positions: [] };
    edits.commits.set(audit, [9]);
    const ambiguousCommits = new Set([...edits.ambiguousCommits, audit]);
    const group = remains(everywhere({ log: '.a.aaaaaa' }));
    const { rewrite, summary } = rewrittenGroup(group, { ...edits, ambiguousCommits }, NOW);
    const creation = commandEntry(['create_topic', { text: 'orders' }, 8n], 2n);
    expect(rewrite).toEqual({
      firstTerm: 2,
      insertions: [
        election(0, 0),
        { index: 2, bytes: creation, isElection: false },
        election(3, 4),
      ],
      omitted: new Set([4, 5, 6, 7, 8, 9]),
    });
    expect(summary.entries).toBe(4);
    expect(summary.salvage).toMatchObject({
      gaps: [{ first: 1 }, { first: 3 }],
      inserted: [{ command: 'create_topic', subject: 'orders', topic: 'orders' }],
      omitted: [{ index: 4, command: 'seal_segment', topic: 'orders' }],
      omittedCommits: [
        { group: 'billing', topic: 'orders', commits: 3 },
        { group: 'audit', topic: 'orders', commits: 1 },
      ],
    });
  });

  test.each<[string, Spec, string, (number | null)[][]]>([
    ['a complete log', { log: 'Aa' }, 'gap, create', [[3, null]]],
    [
      'gaps',
      { log: '.a.a' },
      'gap, commit, gap, hold',
      [
        [1, 1],
        [3, 3],
        [5, null],
      ],
    ],
    ['a lost applied entry', { log: 'Aa', applied: 3 }, 'gap, create', [[3, 3]]],
    [
      'a known lost tail',
      { log: '.a', applied: 4 },
      'gap, create',
      [
        [1, 1],
        [3, 4],
      ],
    ],
  ])('reports a lost tail once if an insertion follows %s', (_, spec, log, gaps) => {
    const { summary } = rewrittenGroup(remains(everywhere(spec)), inferred(log, 's0 0-5'), NOW);
    expect(summary.salvage?.gaps.map(({ first, last }) => [first, last])).toEqual(gaps);
  });
});

test('takes unidentified members for the metadata group only if nothing suggests shards', () => {
  const unidentified = (...logs: string[]) =>
    members(...logs).map((one) => ({ ...one, group: undefined, uid: 'LOG1', config: null }));
  const salvage = (logs: string[], others: Survivor[] = []) =>
    remains([], { markers: ['log'], members: [...unidentified(...logs), ...others] });
  expect(salvage(['Aa', 'Aa', 'Aa']).chosen).toHaveLength(3);
  expect(() => salvage(['Aa', 'Bb'])).toThrow('gives its group');
  const ring = everywhere({ log: 'Bb', group: RING });
  expect(() => salvage(['Aa', 'Aa', 'Aa'], ring)).toThrow('gives its group');
});

describe('the findings of the check', () => {
  const findings = [{ kind: 'unlisted', topic: 'orders', subject: 'orders-r0-s0' }] as const;
  const keptWith = (group: Remains, edits: Pick<InferredMetadata, 'findings'> | null) =>
    group.merged && keptGroup(group, group.merged, edits).summary.salvage;

  test('are reported for a kept group, so that the plan saves the unlisted records', () => {
    expect(keptWith(remains(intact()), { findings })?.findings).toEqual(findings);
    const torn = remains(members({ log: 'Aa', isTorn: true }));
    expect(keptWith(torn, { findings })?.findings).toEqual(findings);
    expect(keptWith(torn, null)).not.toHaveProperty('findings');
  });

  test('are reported for a rewritten group', () => {
    const salvageWith = (edits: InferredMetadata) =>
      rewrittenGroup(remains(intact()), edits, NOW).summary.salvage;
    expect(salvageWith({ ...inferred('create'), findings })?.findings).toEqual(findings);
    expect(salvageWith(inferred('create'))).not.toHaveProperty('findings');
  });
});

test('an omitted commit alone makes the log be rewritten', () => {
  expect(hasEdits(inferred('create, gap, split r0, commit r1 0 1'))).toBe(true);
});

describe('members without a group', () => {
  const unidentified = (...logs: string[]) =>
    members(...logs).map((one) => ({ ...one, group: undefined, uid: 'LOG1', config: null }));
  const groupsOf = (all: RaftSalvageRequest['members']) =>
    cluster([], { markers: ['log'], members: all }).groups;

  test('are taken for the metadata group without displacing another group', () => {
    const users = intact(USERS).map((one) => ({ ...one, uid: `LOG_${one.uid}` }));
    const groups = groupsOf([...unidentified('Aa', 'Aa', 'Aa'), ...users]);
    const sizes = groups.flatMap(({ group, chosen }) =>
      chosen.length > 0 ? [[group, chosen.length]] : [],
    );
    expect(sizes).toEqual([
      [USERS, 3],
      ['log', 3],
    ]);
  });

  test('are not taken for it if their uids have another prefix', () => {
    const others = unidentified('Aa', 'Aa', 'Aa').map((one) => ({ ...one, uid: 'OTHER1' }));
    expect(() => groupsOf(others)).toThrow('gives its group');
  });

  test('are not taken for it if it has identified members', () => {
    expect(() => groupsOf([...unidentified('Bb', 'Bb', 'Bb'), ...intact()])).toThrow(
      'gives its group',
    );
  });
});

test('a kept group is reported as salvaged if its name is assumed', () => {
  const group = remains(intact());
  const assumed = { ...group, report: { ...group.report, assumed: ['name' as const] } };
  expect(group.merged && keptGroup(assumed, group.merged).summary.salvage?.assumed).toEqual([
    'name',
  ]);
});
