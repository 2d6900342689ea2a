/* Checks the invariants of the advice for every combination of node states, options and faults. */
import { describe, expect, test } from 'vitest';
import { withStop } from '../../../../src/policy/advice/plan/plan-steps.js';
import {
  NO_FAULTS,
  situationOf,
  mayBeServing,
  type RunningFaults,
  type Situation,
  type SituationFacts,
} from '../../../../src/policy/nodes/rejoin/situation.js';
import { renumbered } from '../../../../src/policy/advice/steps/step-list.js';
import { does } from '../../../../src/policy/advice/steps/step.js';

/**
 * - `shared`: looks stopped, but its volume is on a shared file system
 * - `hidden`, `invisible`: unobserved for lack of privileges, or for another reason
 * - `lost`: named in `--without`
 */
const STATES = ['running', 'stopped', 'shared', 'hidden', 'invisible', 'unread', 'lost'] as const;
type State = (typeof STATES)[number];

const ACTIVITIES = {
  running: 'running',
  stopped: 'stopped',
  shared: 'stopped',
  hidden: 'unknown',
  invisible: 'unknown',
  unread: null,
  lost: null,
} as const;

const nameOf = (at: number): string => 'abcde'.charAt(at);

function nodesIn(states: readonly State[], ...wanted: State[]): string[] {
  return states.flatMap((state, at) => (wanted.includes(state) ? nameOf(at) : []));
}

function factsOf(states: readonly State[], assumesRunning = false): SituationFacts {
  const nodes = states.map((_, at) => nameOf(at));
  const activities = new Map(
    states.flatMap((state, at) => {
      const activity = ACTIVITIES[state];
      return activity ? [[nameOf(at), activity]] : [];
    }),
  );
  return {
    activities,
    writers: [],
    behind: [],
    activeSets: [],
    withLocalWal: nodesIn(states, 'running', 'stopped', 'hidden'),
    unprivileged: nodesIn(states, 'hidden'),
    replicas: nodes,
    groups: [nodes],
    evidence: 2 * activities.size > nodes.length ? 'majority' : 'minority',
    hasFailedHost: false,
    assumesRunning,
    without: nodesIn(states, 'lost'),
  };
}

/** Only a and b get faults, so the order of the other nodes makes no difference. */
function combinations(size: number): State[][] {
  if (size === 0) return [[]];
  return combinations(size - 1).flatMap((states) => {
    const first = size > 3 ? STATES.findIndex((state) => state === states.at(-1)) : 0;
    return STATES.slice(first).map((state) => [...states, state]);
  });
}

const FAULTS: readonly RunningFaults['segments'][] = [
  [],
  ['a', 'a'],
  ['a', 'b'],
  [null],
  ['a', null],
];
const CHECK = renumbered([{ action: 'check' }]);

class Case {
  readonly states: readonly State[];
  readonly facts: SituationFacts;
  readonly faults: RunningFaults;
  readonly situation: Situation;

  constructor(
    states: readonly State[],
    facts: SituationFacts,
    segments: RunningFaults['segments'],
  ) {
    this.states = states;
    this.facts = facts;
    this.faults = { ...NO_FAULTS, segments };
    this.situation = situationOf(facts, this.faults);
  }

  count(...wanted: State[]): number {
    return this.states.filter((state) => wanted.includes(state)).length;
  }

  isMajority(nodes: number): boolean {
    return 2 * nodes > this.states.length;
  }

  get isAllSeen(): boolean {
    return this.count('running', 'stopped', 'lost') === this.states.length;
  }

  get mayServe(): boolean {
    return this.isMajority(this.count('running', 'hidden', 'invisible', 'unread'));
  }

  get hasFault(): boolean {
    return this.faults.segments.length > 0;
  }

  get isOnlyAFaulty(): boolean {
    return this.hasFault && this.faults.segments.every((node) => node === 'a');
  }

  get stops(): readonly string[] {
    if (this.situation.kind === 'stop_one') return [this.situation.node];
    return this.situation.kind === 'stop_all' ? this.situation.running : [];
  }

  get stopsWithPlan(): readonly string[] {
    return withStop(CHECK, this.situation).find(does('stop'))?.nodes ?? this.stops;
  }

  /** The situation once the operator has stopped the nodes. */
  get afterStop(): Situation {
    const states = this.states.map((state, at) =>
      this.stops.includes(nameOf(at)) ? 'stopped' : state,
    );
    return situationOf(factsOf(states));
  }
}

function casesOf(size: number): Case[] {
  return combinations(size).flatMap((states) =>
    [false, true].flatMap((assumesRunning) => {
      const facts = factsOf(states, assumesRunning);
      const { running } = situationOf(facts);
      const possible = FAULTS.filter((nodes) =>
        nodes.every((node) => running.includes(node ?? 'a')),
      );
      return facts.activities.size === 0
        ? []
        : possible.map((nodes) => new Case(states, facts, nodes));
    }),
  );
}

const same = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);
type Rule = (one: Case) => boolean;

/** The name, the cases to which it applies, and what must hold for them. */
const INVARIANTS: readonly (readonly [string, Rule, Rule])[] = [
  ['no node stops without a fault', (c) => !c.hasFault, (c) => c.stops.length === 0],
  [
    'a single stop takes the only faulty node, and leaves a majority that is then seen to serve',
    (c) => c.situation.kind === 'stop_one',
    (c) =>
      c.isOnlyAFaulty &&
      same(c.stops, ['a']) &&
      c.count('running', 'lost') === c.states.length &&
      c.afterStop.kind === 'serving',
  ],
  [
    'one faulty node stops alone if the others are a majority',
    (c) =>
      c.isOnlyAFaulty &&
      c.count('running', 'lost') === c.states.length &&
      c.isMajority(c.count('running') - 1),
    (c) => same(c.stopsWithPlan, ['a']),
  ],
  [
    'no further node stops while one is down or unread, and a majority may serve',
    (c) => c.count('running') > 0 && c.count('stopped', 'unread') > 0 && c.mayServe,
    (c) => c.stopsWithPlan.length === 0,
  ],
  [
    'a fault is never left on a cluster whose nodes all run',
    (c) => c.hasFault && c.situation.running.length + c.count('lost') === c.states.length,
    (c) => c.stops.includes('a') || (c.count('hidden') > 0 && c.situation.kind === 'unobserved'),
  ],
  [
    'a running minority stops for a fault and for a plan',
    (c) => c.isAllSeen && c.count('running') > 0 && !c.mayServe,
    (c) => same(c.hasFault ? c.stops : c.stopsWithPlan, nodesIn(c.states, 'running')),
  ],
  [
    'a full stop leads to the rules for a stopped cluster',
    (c) => c.situation.kind === 'stop_all' && c.isAllSeen,
    (c) =>
      !mayBeServing(c.situation) &&
      c.afterStop.kind === 'offline' &&
      c.afterStop.running.length === 0,
  ],
  [
    'a verdict needs every node read and observed, and a majority seen running',
    (c) => c.situation.kind === 'serving',
    (c) =>
      c.count('unread', 'hidden', 'invisible') === 0 &&
      c.isMajority(c.count('running')) &&
      same(c.situation.running, nodesIn(c.states, 'running')) &&
      c.situation.stopped.length > 0,
  ],
  [
    'every stopped node beside a serving majority gets a verdict',
    (c) => c.isAllSeen && c.count('stopped') > 0 && c.mayServe,
    (c) =>
      c.situation.kind === 'serving' && same(c.situation.stopped, nodesIn(c.states, 'stopped')),
  ],
  [
    'the unread nodes are requested first',
    (c) => c.count('running') > 0 && c.count('unread') > 0 && c.mayServe,
    ({ situation, states }) =>
      situation.kind === 'unread' && same(situation.nodes, nodesIn(states, 'unread')),
  ],
  [
    'an unobserved node is never taken for stopped',
    (c) => !c.facts.assumesRunning,
    (c) => same(c.situation.unobserved, nodesIn(c.states, 'hidden', 'invisible')),
  ],
  [
    'a stopped node is a finding exactly if its unobserved peers may serve',
    (c) => !c.facts.assumesRunning,
    (c) =>
      same(
        c.situation.down,
        c.count('hidden', 'invisible') > 0 && c.mayServe ? nodesIn(c.states, 'stopped') : [],
      ),
  ],
  [
    'with no node seen running, a repair waits only for what privileges can show',
    (c) => c.situation.running.length === 0,
    (c) =>
      c.situation.kind ===
      (c.count('hidden') > 0 && c.situation.down.length > 0 ? 'unobserved' : 'offline'),
  ],
  [
    '--running loses only to a closed local WAL beside a running peer',
    (c) => c.facts.assumesRunning,
    ({ situation: { down, running, unobserved }, states, facts }) =>
      same(down, states.includes('running') ? nodesIn(states, 'stopped') : []) &&
      running.length + down.length === facts.activities.size &&
      unobserved.length === 0,
  ],
  [
    '--running changes nothing if every node is seen running',
    (c) => c.count('running') === c.facts.activities.size,
    (c) => same(c.situation, situationOf(factsOf(c.states), c.faults)),
  ],
  [
    '--plan-out adds no stop while a majority serves',
    (c) => c.isMajority(c.count('running')),
    (c) => same(c.stopsWithPlan, c.stops),
  ],
];

test.each([1, 2, 3, 5])('keeps every invariant with %i nodes', (size) => {
  const cases = casesOf(size);
  for (const [name, applies, holds] of INVARIANTS) {
    const relevant = cases.filter(applies);
    expect(
      relevant.find((one) => !holds(one)),
      name,
    ).toBeUndefined();
    // A smaller cluster has no majority without one of its nodes.
    expect(relevant.length > 0 || size < 3, name).toBe(true);
  }
});

const ALL: State[] = ['running', 'running', 'running'];
const FIVE: State[] = [...ALL, 'running', 'running'];
const ONE_DOWN: State[] = ['running', 'running', 'stopped'];
const ON_A = { ...NO_FAULTS, segments: ['a'] };

describe.each([
  ['partial', 'partial'],
  ['absent', 'no_raft_state'],
  ['minority', 'no_raft_state'],
  ['unknown_rules', 'unknown_rules'],
] as const)('if the evidence is %s', (evidence, reason) => {
  test('gives no verdict, and stops no single node', () => {
    expect(situationOf({ ...factsOf(ONE_DOWN), evidence })).toMatchObject({
      kind: 'offline',
      reason,
    });
    expect(situationOf({ ...factsOf(ALL), evidence }, ON_A)).toMatchObject({
      kind: 'stop_all',
      reason,
    });
  });
});

test.each<[string, State[], Partial<SituationFacts>, Partial<RunningFaults>, Partial<Situation>]>([
  ['a stopped cluster', ['stopped'], {}, {}, { reason: 'none_running' }],
  [
    'hidden peers that write',
    ['hidden', 'hidden', 'stopped'],
    { writers: ['a', 'b'] },
    ON_A,
    { kind: 'unobserved', nodes: ['a', 'b'], down: ['c'] },
  ],
  [
    'a writer on another machine',
    ['shared', 'shared', 'running'],
    { writers: ['a'], withLocalWal: [] },
    {},
    { running: ['a', 'c'], unobserved: ['b'] },
  ],
  [
    'a fault beside such a writer',
    ['running', 'running', 'shared'],
    { writers: ['c'] },
    ON_A,
    { reason: 'assumed' },
  ],
  ['a node that starts during the scan', ONE_DOWN, { writers: ['c'] }, ON_A, { node: 'a' }],
  [
    'two unread nodes',
    ['running', 'unread', 'unread'],
    { replicas: ['c', 'b'] },
    {},
    { nodes: ['b', 'c'] },
  ],
  [
    'a faulty primary with records of its own',
    ALL,
    {},
    { ...ON_A, soleHolders: ['a'] },
    { kind: 'stop_all', reason: 'sole_holder' },
  ],
  [
    'an intact primary with records of its own',
    ALL,
    {},
    { ...ON_A, soleHolders: ['b'] },
    { node: 'a' },
  ],
  [
    'a peer with a full volume',
    ALL,
    {},
    { ...ON_A, unwritable: ['a', 'b'] },
    { kind: 'unwritable', nodes: ['b'] },
  ],
  [
    'a repair beside a minority',
    ['running', 'stopped'],
    {},
    { needsRepair: true },
    { kind: 'stop_all', reason: 'no_majority' },
  ],
  [
    'a peer that privileges would show',
    ['running', 'running', 'hidden'],
    { assumesRunning: true },
    ON_A,
    { kind: 'unobserved', nodes: ['c'] },
  ],
  [
    'a full volume that the majority does not need',
    FIVE,
    {},
    { ...ON_A, unwritable: ['b'] },
    { node: 'a' },
  ],
  [
    'a peer that is behind',
    ALL,
    { behind: ['c'] },
    ON_A,
    { kind: 'behind', nodes: ['c'], behind: ['c'] },
  ],
  ['a faulty node that is behind', ALL, { behind: ['a'] }, ON_A, { node: 'a', behind: ['a'] }],
  ['lag without a fault', ALL, { behind: ['c'] }, {}, { kind: 'all_running', behind: ['c'] }],
  ['a stopped node that is behind', ONE_DOWN, { behind: ['c'] }, {}, { behind: [] }],
  [
    'a node that is behind after its start during the scan',
    ONE_DOWN,
    { behind: ['c'], writers: ['c'] },
    ON_A,
    { kind: 'behind' },
  ],
  [
    'copies that were taken at different times',
    ['stopped', 'stopped', 'stopped'],
    { assumesRunning: true, behind: ['c'] },
    { raft: ['a'] },
    { kind: 'all_running', behind: [] },
  ],
  [
    'damaged Raft state beside an unseen peer that is behind',
    ['running', 'running', 'shared'],
    { assumesRunning: true, behind: ['c'] },
    { raft: ['a'] },
    { kind: 'behind', nodes: ['c'] },
  ],
  [
    'damaged Raft state on two of five nodes, and a third that is behind',
    FIVE,
    { behind: ['c'] },
    { raft: ['a', 'b'] },
    { kind: 'behind', nodes: ['c'] },
  ],
  [
    'a hung primary with records of its own',
    ALL,
    { behind: ['a'] },
    { ...ON_A, soleHolders: ['a'] },
    { kind: 'stop_all', reason: 'sole_holder' },
  ],
  [
    'the same beside a faulty peer',
    ALL,
    { behind: ['a'] },
    { segments: ['a', 'b'], soleHolders: ['a'] },
    { kind: 'stop_all' },
  ],
  [
    'a loss beside a faulty node that hangs',
    ALL,
    { behind: ['a'] },
    { segments: ['a', null] },
    { reason: 'no_source' },
  ],
  [
    'a faulty node that hangs, and cannot return alone',
    ['running', 'running', 'lost'],
    { behind: ['a'] },
    ON_A,
    { reason: 'last_majority' },
  ],
  [
    'overruns that a hung replica keeps from being trimmed',
    ALL,
    { behind: ['c'] },
    { segments: ['a', 'b'], trimmers: ['a', 'b', 'c'] },
    { kind: 'behind', nodes: ['c'] },
  ],
  [
    'an overrun that is trimmed without the hung node',
    FIVE,
    { behind: ['e'] },
    { ...ON_A, trimmers: ['a', 'b', 'c'] },
    { node: 'a', awaited: [] },
  ],
  [
    'an overrun on the hung node',
    ALL,
    { behind: ['a'] },
    { ...ON_A, trimmers: ['a', 'b', 'c'] },
    { node: 'a', awaited: ['a'] },
  ],
  ['a healthy cluster', ALL, {}, {}, { kind: 'all_running' }],
  [
    'a group without a majority',
    ONE_DOWN,
    {
      groups: [
        ['a', 'b', 'c'],
        ['b', 'c'],
      ],
    },
    {},
    { reason: 'no_majority' },
  ],
  [
    'a group that needs the faulty node',
    ALL,
    { groups: [['a', 'b', 'c'], ['a']] },
    ON_A,
    { reason: 'last_majority' },
  ],
  ['two faulty nodes', ALL, {}, { segments: ['a', 'b'] }, { reason: 'several_nodes' }],
  ['a fault without a source', ALL, {}, { segments: ['a', null] }, { reason: 'no_source' }],
  [
    'a peer that cannot be seen',
    ['running', 'running', 'invisible'],
    { assumesRunning: true },
    ON_A,
    { reason: 'assumed' },
  ],
  [
    'an unobserved peer',
    ['running', 'running', 'invisible'],
    {},
    ON_A,
    { kind: 'unobserved', nodes: ['c'] },
  ],
  ['damaged Raft state', ALL, {}, { raft: ['b'] }, { node: 'b' }],
  [
    'damaged Raft state on two of five nodes',
    FIVE,
    {},
    { raft: ['a', 'b'] },
    { kind: 'all_running' },
  ],
  [
    'two such nodes, one with records of its own',
    FIVE,
    {},
    { raft: ['a', 'b'], soleHolders: ['c', 'b'] },
    { reason: 'sole_holder' },
  ],
  [
    'damaged Raft state beside a full volume',
    ALL,
    {},
    { raft: ['a'], unwritable: ['b'] },
    { kind: 'unwritable' },
  ],
  [
    'damaged Raft state with stale metadata',
    ALL,
    {},
    { raft: ['a'], hasStaleMetadata: true },
    { kind: 'stale_metadata' },
  ],
  [
    'damaged Raft state beside a peer that cannot be seen',
    ['running', 'running', 'invisible'],
    { assumesRunning: true },
    { raft: ['a'] },
    { kind: 'all_running' },
  ],

  ['damaged Raft state on a peer', ALL, {}, { ...ON_A, raft: ['b'] }, { kind: 'stop_all' }],
  [
    'a fault by stale metadata',
    ALL,
    {},
    { ...ON_A, hasStaleMetadata: true },
    { kind: 'stale_metadata' },
  ],
  ['stale metadata without a fault', ALL, {}, { hasStaleMetadata: true }, { kind: 'all_running' }],
  ['a failed host of an unknown node', ONE_DOWN, { hasFailedHost: true }, {}, { kind: 'unread' }],
  [
    '--running for one segment',
    ONE_DOWN,
    { assumesRunning: true, evidence: 'partial' },
    {},
    { down: [] },
  ],
  [
    'unobserved peers without Raft state',
    ['hidden', 'hidden', 'stopped'],
    { evidence: 'absent', groups: [] },
    {},
    { down: [] },
  ],
])('recognizes %s', (_, states, facts, faults, expected) => {
  expect(situationOf({ ...factsOf(states), ...facts }, { ...NO_FAULTS, ...faults })).toMatchObject(
    expected,
  );
});

test.each<[State[], RunningFaults, Situation['kind']]>([
  [['running', 'unread', 'unread'], NO_FAULTS, 'all_running'],
  [['running', 'running', 'unread'], ON_A, 'unread'],
  [['running', 'stopped', 'unread'], NO_FAULTS, 'unread'],
  [['running', 'stopped', 'unread'], ON_A, 'unread'],
  [[...ALL, 'running', 'unread'], ON_A, 'stop_one'],
  [[...ALL, 'stopped', 'unread'], ON_A, 'serving'],
])(
  'asks for a voter without replicas only if the majority depends on it: %j',
  (states, faults, kind) => {
    const facts = { ...factsOf(states), replicas: ['a'], evidence: 'majority' } as const;
    expect(situationOf(facts, faults).kind).toBe(kind);
  },
);

const CONDITIONS = ['current', 'behind', 'unwritable', 'stopped'] as const;
type Condition = (typeof CONDITIONS)[number];

function mixesOf(size: number): Condition[][] {
  if (size === 0) return [[]];
  return mixesOf(size - 1).flatMap((mix) => CONDITIONS.map((condition) => [...mix, condition]));
}

describe.each([3, 4, 5])('with %i nodes, of which the first is faulty', (size) => {
  const cases = mixesOf(size)
    .filter(([first]) => first !== 'stopped')
    .flatMap((mix) => {
      const having = (wanted: Condition): string[] =>
        mix.flatMap((condition, at) => (condition === wanted ? nameOf(at) : []));
      const states = mix.map((condition): State =>
        condition === 'stopped' ? condition : 'running',
      );
      const facts = { ...factsOf(states), behind: having('behind') };
      const hasMajority = 2 * having('current').filter((node) => node !== 'a').length > size;
      return [{ segments: ['a'] }, { raft: ['a'] }].map((fault) => {
        const faults = { ...NO_FAULTS, ...fault, unwritable: having('unwritable') };
        const situation = situationOf(facts, faults);
        const ifCurrent = situationOf({ ...facts, behind: [] }, faults);
        return { mix, hasMajority, situation, ifCurrent, having };
      });
    });

  test('stops a single node exactly if no node is stopped, and a working majority remains', () => {
    for (const { mix, hasMajority, situation } of cases)
      expect(situation.kind === 'stop_one', mix.join()).toBe(
        hasMajority && !mix.includes('stopped'),
      );
  });

  test('only postpones that stop for the peers that are behind, and names them', () => {
    for (const { mix, hasMajority, situation, ifCurrent, having } of cases) {
      const behind = having('behind');
      const isStalled = ifCurrent.kind === 'serving' && 2 * having('current').length <= size;
      const postponed = { kind: 'behind', nodes: behind.filter((node) => node !== 'a') };
      expect(situation, mix.join()).toMatchObject(
        ifCurrent.kind === 'stop_one' && !hasMajority
          ? { ...postponed, behind }
          : { ...ifCurrent, behind, awaited: isStalled ? behind : [] },
      );
    }
  });
});

/** `+` marks a fault. The faults of a stopped node concern only its verdict. */
const HEALTH = ['current', 'current+', 'behind', 'behind+', 'stopped'];
/** Every order of the nodes is tried, so these stand for all sets of the same shape. */
const ACTIVE_SETS = [[], ['a'], ['ab'], ['abc'], ['abc', 'bcd'], ['abc', 'cde']];

function healthOf(size: number): string[][] {
  return size === 0
    ? [[]]
    : healthOf(size - 1).flatMap((mix) => HEALTH.map((one) => [...mix, one]));
}

describe.each([3, 4, 5])('with %i nodes, of which any may hang or have a fault', (size) => {
  const cases = healthOf(size).flatMap((mix) => {
    const having = (part: string): string[] =>
      mix.flatMap((one, at) => (one.includes(part) ? nameOf(at) : []));
    const [working, behind, faulty] = [having('current'), having('behind'), having('+')];
    const base = factsOf(mix.map((one): State => (one === 'stopped' ? one : 'running')));
    const faults = { ...NO_FAULTS, segments: faulty };
    return ACTIVE_SETS.map((sets) => sets.map((set) => set.split('')))
      .filter((sets) => sets.flat().every((node) => base.replicas.includes(node)))
      .map((activeSets) => ({
        mix,
        working,
        behind,
        faulty,
        quorums: [...base.groups, ...activeSets].filter((set) => overlap(set, behind) > 0),
        situation: situationOf({ ...base, activeSets, behind }, faults),
        ifCurrent: situationOf({ ...base, activeSets }, faults),
      }));
  });
  type Check = (one: (typeof cases)[number]) => boolean;

  test.each<[string, Check, Check]>([
    [
      'no single stop ends a working majority beside a hung node',
      ({ situation, behind }) => situation.kind === 'stop_one' && behind.length > 0,
      ({ quorums, working, faulty }) =>
        quorums.every((set) => works(set, working, faulty) || !works(set, working)),
    ],
    [
      'a single stop stays if no majority needs a hung node',
      ({ ifCurrent, quorums, working, faulty }) =>
        ifCurrent.kind === 'stop_one' && quorums.every((set) => works(set, working, faulty)),
      ({ situation }) => situation.kind === 'stop_one',
    ],
    [
      'a wait for a seal is ruled out exactly if it needs a hung node',
      ({ ifCurrent }) => ifCurrent.kind === 'serving',
      ({ situation: { kind, awaited, stopped }, quorums, working }) =>
        kind === 'serving' &&
        (awaited.length === 0) ===
          quorums.every((set) => overlap(set, stopped) === 0 || works(set, working)),
    ],
    [
      "a hung node's own fault causes no full stop",
      ({ mix }) => mix.includes('behind+') && !mix.includes('stopped'),
      ({ situation }) => situation.kind === 'behind' || situation.kind === 'stop_one',
    ],
    [
      'a full stop for the faults of working nodes stays',
      ({ mix, ifCurrent }) => ifCurrent.kind === 'stop_all' && !mix.includes('behind+'),
      ({ situation }) => situation.kind === 'stop_all',
    ],
    [
      'only a hung node goes first, and only before a stop',
      ({ situation }) => situation.kind === 'behind',
      ({ situation, behind, ifCurrent }) =>
        'nodes' in situation &&
        situation.nodes.every((node) => behind.includes(node)) &&
        ifCurrent.kind.startsWith('stop_'),
    ],
  ])('%s', (_, applies, holds) => {
    const relevant = cases.filter(applies);
    expect(relevant.length).toBeGreaterThan(0);
    expect(relevant.find((one) => !holds(one))).toBeUndefined();
  });
});

function overlap(set: readonly string[], nodes: readonly string[]): number {
  return set.filter((node) => nodes.includes(node)).length;
}

function works(
  set: readonly string[],
  working: readonly string[],
  leaving: readonly string[] = [],
): boolean {
  return (
    2 *
      overlap(
        set,
        working.filter((node) => !leaving.includes(node)),
      ) >
    set.length
  );
}
