import { expect, test } from 'vitest';
import {
  commandArgv,
  metadataCall,
  type CommandCall,
  type GivenOption,
} from '../../../src/policy/common/command-call.js';
import {
  adviseAfterDiagnosis,
  adviseAfterRefusal,
  type NextFacts,
} from '../../../src/policy/next/after-diagnosis.js';
import type { PlanCommands } from '../../../src/policy/plan/plan-steps.js';
import { DATA_LOSS, type Choice, type Step } from '../../../src/policy/runbook/step.js';

const planOptions = [{ flag: '--plan-out', value: 'p' }];
const diagnose = (options: readonly GivenOption[]): CommandCall => ({
  name: 'diagnose',
  options: [...planOptions, ...options],
});
const commands: PlanCommands = { planOptions, diagnose, check: { name: 'diagnose' }, apply: [] };

const PLAN = 'malachi diagnose --plan-out p';
const FETCH = 'malachi metadata --url http://n1:4041 --out metadata.json; malachi diagnose';

type Draft = Partial<Step> & Pick<Step, 'kind'>;

const offer = (flag: string, label = ''): Choice => ({
  when: `${label}plan it`,
  host: null,
  commands: [diagnose([{ flag }])],
  rebuildsRaft: true,
});
const REBUILD = offer('--rebuild-raft');
const SALVAGE = offer('--salvage-raft', DATA_LOSS);
const MOVE: Choice = { when: 'Only if obsolete', host: 'n2', commands: [['mv', 'a', 'b']] };

const CREATE: Draft = { kind: 'diagnose', viaPlan: 'create', commands: [diagnose([])] };
const AGAIN: Draft = { kind: 'diagnose', commands: [diagnose([])] };
const START: Draft = { kind: 'start' };
const CHECK: Draft = { kind: 'check' };
const STOP: Draft = { kind: 'stop' };
const ADD_N2: Draft = { kind: 'look', viaPlan: 'add_nodes', nodes: ['n2'] };
const CHOWN: Draft = { kind: 'volume', layout: 'wrong_owner', commands: [['chown', 'x']] };
const REFRESH: Draft = { kind: 'retake', commands: [metadataCall(['malachi@n1'])] };
const backup = (...choices: Choice[]): Draft => ({ kind: 'keep', raftAction: 'backup', choices });
const ban = (...choices: Choice[]): Draft => ({
  kind: 'look',
  raftAction: 'keep_stopped',
  withoutRaftMajority: ['log'],
  choices,
});

const apply = (dataLoss: boolean) => ({ commands: [{ name: 'apply' }], dataLoss, reason: '' });
const FILL = { options: [{ flag: '--fill-lost', value: 's' }], dataLoss: true, reason: '' };

function advise(drafts: readonly Draft[], facts: Partial<NextFacts> = {}) {
  const empty = { host: null, commands: [], nodes: [], segments: [], after: [] };
  return adviseAfterDiagnosis({
    steps: drafts.map((draft, at) => ({ ...empty, number: at + 1, ...draft })),
    commands,
    after: 'diagnose',
    planned: [],
    decisions: [],
    running: [],
    without: [],
    inventoried: [],
    targetsOf: (nodes) => ({ local: null, remote: nodes.map((node) => `${node}:/v`) }),
    onHost: (node, command) => ['ssh', node, ...commandArgv(command)],
    ...facts,
  });
}

/** A lossy command starts with `!`. */
const linesOf = (next: ReturnType<typeof advise>['next']): string[] =>
  next.map(({ command, dataLoss }) => (dataLoss ? '!' : '') + command);

test.each<[string, Draft[], Partial<NextFacts>, string[]]>([
  ['a healthy cluster', [], {}, []],
  ['a cluster that only needs its start', [START, CHECK], {}, []],
  ['a pending repair', [CREATE], {}, [PLAN]],
  ['a plan', [], { after: 'plan', planned: [apply(false)] }, ['malachi apply']],
  ['a staged start', [backup(REBUILD), START], {}, [`${PLAN} --rebuild-raft`]],
  ['a staged start and a repair', [backup(REBUILD), CREATE], {}, [`${PLAN} --rebuild-raft`, PLAN]],
  ['a forbidden start and a repair', [ban(REBUILD), CREATE], {}, [`${PLAN} --rebuild-raft`]],
  [
    'a wrong owner before a salvage',
    [CHOWN, ban(SALVAGE)],
    {},
    [`!chown x && ${PLAN} --salvage-raft`],
  ],
  [
    'a wrong owner before a staged start',
    [CHOWN, backup(REBUILD), START],
    {},
    [`chown x && ${PLAN} --rebuild-raft`, `chown x && ${PLAN}`],
  ],
  ['an offer beside lossy moves', [ban(REBUILD, MOVE)], {}, [`${PLAN} --rebuild-raft`]],
  ['a conflict without an offer', [ban(MOVE), AGAIN], {}, [`!ssh n2 mv a b && ${PLAN}`]],
  [
    'a salvage beside a lossless plan',
    [ban(SALVAGE)],
    { after: 'plan', planned: [apply(false)] },
    ['malachi apply', `!${PLAN} --salvage-raft`],
  ],
  [
    'a lossy plan with an open decision',
    [],
    { after: 'plan', planned: [apply(true)], decisions: [FILL] },
    [`!${PLAN} --fill-lost s`, '!malachi apply'],
  ],
  [
    'an applied plan that left a decision',
    [CREATE],
    { after: 'apply', decisions: [FILL] },
    [`!${PLAN} --fill-lost s`],
  ],
  ['running nodes', [STOP, CREATE], { running: ['n1'] }, [PLAN]],
  ['running nodes, when a plan was requested', [STOP, AGAIN], { after: 'plan' }, []],
  [
    'a node that was not given',
    [ADD_N2, CREATE],
    {},
    ['malachi diagnose n2:/v --plan-out p', `!${PLAN} --without n2`],
  ],
  [
    'a node that was not given, beside a running one',
    [ADD_N2, AGAIN],
    { running: ['n1'] },
    ['malachi diagnose n2:/v', '!malachi diagnose --without n2'],
  ],
  [
    'a node whose host cannot be guessed',
    [ADD_N2, AGAIN],
    { targetsOf: () => ({ local: null, remote: null }) },
    [`!${PLAN} --without n2`],
  ],
  [
    'a node whose volume is mounted here',
    [ADD_N2, AGAIN],
    { targetsOf: () => ({ local: ['v/n2'], remote: ['n2:/v'] }) },
    ['malachi diagnose v/n2 --plan-out p', `!${PLAN} --without n2`],
  ],
  [
    'a host that did not answer',
    [
      { ...ADD_N2, unreachable: true },
      { ...AGAIN, choices: [{ ...MOVE, commands: [diagnose([{ flag: '--without' }])] }] },
    ],
    { after: 'plan' },
    [`!${PLAN} --without`],
  ],
  [
    'a lone survivor',
    [ban(), AGAIN],
    { after: 'plan', without: ['n2'] },
    ['malachi diagnose n2:/v --plan-out p --rebuild-raft'],
  ],
  ['inventories', [CREATE], { inventoried: ['n1'] }, ['malachi diagnose n1:/v --plan-out p']],
  ['inventories that need no repair', [START], { inventoried: ['n1'] }, []],
  ['a wrong owner', [CHOWN, AGAIN], { after: 'plan' }, [`chown x && ${PLAN}`]],
  ['a wrong owner on a host', [{ ...CHOWN, host: 'n2' }], {}, [`ssh n2 chown x && ${PLAN}`]],
  ['a blocked resume', [{ kind: 'finish', commands: [['rm']], obstacles: [''] }], {}, []],
  ['missing metadata', [REFRESH, AGAIN], {}, [FETCH]],
  ['doubtful metadata, with a repair to plan', [REFRESH, CREATE], {}, [PLAN]],
  ['doubtful Raft state of stopped nodes', [{ ...REFRESH, raftState: 'used' }], {}, []],
  ['the same of running nodes', [{ ...REFRESH, raftState: 'used' }], { running: ['n1'] }, [FETCH]],
  ['missing metadata, if no node may start', [ban(), REFRESH, AGAIN], {}, []],
  ['missing metadata of unknown hosts', [{ ...REFRESH, commands: [metadataCall()] }], {}, []],
])('chooses the next commands for %s', (_, steps, facts, lines) => {
  expect(linesOf(advise(steps, facts).next)).toEqual(lines);
});

test.each<[string, Draft[], Partial<NextFacts>, string[]]>([
  ['every step, without a next command', [START, CHECK], {}, ['start', 'check']],
  ['nothing beside the plan', [CREATE], {}, []],
  ['the check of a mount', [{ kind: 'volume' }, CREATE], {}, ['volume']],
  ['no staged start beside a rebuild', [backup(REBUILD), START, CHECK], {}, []],
  [
    'the staged start that an applied plan has chosen',
    [backup(REBUILD), START, CHECK],
    { after: 'apply' },
    ['keep', 'start', 'check'],
  ],
  ['only the ban beside a salvage', [backup(SALVAGE), ban(), REFRESH, AGAIN], {}, ['look']],
  [
    'no transfer',
    [{ kind: 'look', fetch: { from: '', to: '' }, nodes: ['n2'] }, REFRESH],
    {},
    ['look'],
  ],
])('leaves %s to the operator', (_, steps, facts, kinds) => {
  const { operatorSteps } = advise(steps, facts);
  expect(operatorSteps.map(({ kind }) => kind)).toEqual(kinds);
  expect(operatorSteps.map(({ number }) => number)).toEqual(kinds.map((_, at) => at + 1));
  expect(operatorSteps.filter(({ fetch }) => fetch)).toEqual([]);
});

test('a refusal never repeats the refused command', () => {
  const same = { ...FILL, options: planOptions };
  const targets = { local: null, remote: ['n2:/v'] };
  expect(linesOf(adviseAfterRefusal(commands, [same, FILL], { absent: ['n2'], targets }))).toEqual([
    'malachi diagnose n2:/v --plan-out p',
    `!${PLAN} --without n2`,
    `!${PLAN} --fill-lost s`,
  ]);
});
