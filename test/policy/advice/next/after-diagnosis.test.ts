import { expect, test } from 'vitest';
import {
  commandArgv,
  metadataCall,
  type CommandCall,
  type GivenOption,
} from '../../../../src/policy/commands/command-call.js';
import {
  adviseAfterDiagnosis,
  adviseAfterRefusal,
} from '../../../../src/policy/advice/next/after-diagnosis.js';
import type { PlanCommands } from '../../../../src/policy/advice/plan/plan-steps.js';
import { renumbered } from '../../../../src/policy/advice/steps/step-list.js';
import {
  takesInventory,
  type Choice,
  type Draft,
  type Step,
} from '../../../../src/policy/advice/steps/step.js';
import type { NextFacts } from '../../../../src/policy/advice/next/next-facts.js';

const planOptions = [{ flag: '--plan-out', value: 'p' }];
const diagnose = (options: readonly GivenOption[]): CommandCall => ({
  name: 'diagnose',
  options: [...planOptions, ...options],
});
const commands: PlanCommands = { planOptions, diagnose, check: { name: 'diagnose' }, apply: [] };

const PLAN = 'malachi diagnose --plan-out p';
const FETCH = 'malachi metadata --url http://n1:4041 --out metadata.json && malachi diagnose';

const offer = (flag: string): Choice => ({
  when: 'Plan it',
  host: null,
  commands: [diagnose([{ flag }])],
  rebuildsRaft: true,
});
const REBUILD = offer('--rebuild-raft');
const SALVAGE: Choice = { ...offer('--salvage-raft'), loss: 'certain' };
const MOVE: Choice = {
  when: 'Only if obsolete',
  loss: 'possible',
  host: 'n2',
  commands: [['mv', 'a', 'b']],
};

const CREATE: Draft = { action: 'create_plan', commands: [diagnose([])] };
const AGAIN: Draft = { action: 'diagnose', commands: [diagnose([])] };
const START: Draft = { action: 'start' };
const CHECK: Draft = { action: 'check' };
const STOP: Draft = { action: 'stop' };
const ADD_N2: Draft = { action: 'add_nodes', nodes: ['n2'] };
const CHOWN: Draft = { action: 'chown_log_directory', commands: [['chown', 'x']] };
const REFRESH: Draft = { action: 'refresh_metadata', commands: [metadataCall(['malachi@n1'])] };
const STRAY: Draft = { action: 'remove_stray_files', commands: [['rm', 'x']] };
const MKDIR: Draft = { action: 'create_log_directory', commands: [['mkdir', 'x']] };
const TRANSFER: Draft = { action: 'first_inventory', fetch: { from: '', to: '' }, nodes: ['n2'] };
const UNREACHABLE: Draft = { action: 'reach_hosts', nodes: ['n2'] };
/** The closing diagnosis, which reads the saved metadata. */
const REREAD: Draft = {
  action: 'diagnose',
  commands: [['true'], diagnose([{ flag: '--metadata', value: 'm' }])],
};
const RETRY: Draft = {
  ...AGAIN,
  choices: [{ ...MOVE, commands: [diagnose([{ flag: '--without' }])] }],
};
const backup = (...choices: Choice[]): Draft => ({ action: 'back_up_raft', choices });
const ban = (...choices: Choice[]): Draft => ({
  action: 'keep_stopped',
  obstacles: [],
  withoutRaftMajority: ['log'],
  choices,
});

/** The facts of a run that had this option. */
const given = (option: GivenOption): Pick<NextFacts, 'commands'> => ({
  commands: {
    ...commands,
    planOptions: [...planOptions, option],
    diagnose: (options) => diagnose([option, ...options]),
  },
});

const apply = (dataLoss: boolean) => ({ commands: [{ name: 'apply' }], dataLoss, reason: '' });
const FILL = { options: [{ flag: '--fill-lost', value: 's' }], dataLoss: true, reason: '' };

function advise(drafts: readonly Draft[], facts: Partial<NextFacts> = {}) {
  return adviseAfterDiagnosis({
    steps: renumbered(drafts),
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
  [
    'a stray file and a wrong owner before a salvage',
    [CHOWN, { action: 'remove_stray_files', commands: [['rm', 'y']] }, ban(SALVAGE)],
    {},
    [`chown x && rm y && ${PLAN}`, `!chown x && ${PLAN} --salvage-raft`],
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
  ['a host that did not answer', [UNREACHABLE, RETRY], { after: 'plan' }, [`!${PLAN} --without`]],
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
  ['a blocked resume', [{ action: 'resume', commands: [['rm']], obstacles: [''] }], {}, []],
  ['missing metadata', [REFRESH, AGAIN], {}, [FETCH]],
  ['doubtful metadata, with a repair to plan', [REFRESH, CREATE], {}, [FETCH, PLAN]],
  [
    'no metadata, with a repair to plan',
    [{ ...REFRESH, action: 'fetch_metadata' }, CREATE],
    {},
    [PLAN],
  ],
  [
    'doubtful metadata, with a loss to accept',
    [REFRESH],
    { decisions: [FILL] },
    [FETCH, `!${PLAN} --fill-lost s`],
  ],
  [
    'doubtful metadata of unknown hosts',
    [{ ...REFRESH, commands: [metadataCall()] }],
    { decisions: [FILL] },
    [],
  ],
  [
    'doubtful metadata that a rebuild replaces',
    [backup(REBUILD), REFRESH],
    {},
    [`${PLAN} --rebuild-raft`],
  ],
  [
    'segments that newer metadata may list',
    [{ ...REFRESH, action: 'fetch_metadata', choices: [MOVE] }],
    {},
    [FETCH, `!ssh n2 mv a b && ${PLAN}`],
  ],
  ['doubtful Raft state of stopped nodes', [{ ...REFRESH, raftState: 'used' }], {}, []],
  ['the same of running nodes', [{ ...REFRESH, raftState: 'used' }], { running: ['n1'] }, [FETCH]],
  ['missing metadata, if no node may start', [ban(), REFRESH, AGAIN], {}, []],
  ['missing metadata of unknown hosts', [{ ...REFRESH, commands: [metadataCall()] }], {}, []],
  ['a fetch whose result the diagnosis reads', [REFRESH, REREAD], {}, [`${FETCH} --metadata m`]],
  [
    'a plan beside stale metadata',
    [REFRESH],
    { planned: [apply(false)] },
    [FETCH, 'malachi apply'],
  ],
  [
    'such a plan that prevents a loss at the start',
    [REFRESH],
    { planned: [apply(false)], preventsLoss: true },
    ['malachi apply', FETCH],
  ],
  ['a repair beside running nodes', [REFRESH, CREATE], { running: ['n1'] }, [FETCH, PLAN]],
  [
    'metadata that no node serves',
    [{ action: 'fetch_metadata', commands: [{ name: 'metadata' }] }],
    {},
    [],
  ],
  ['a node that must be stopped first', [STOP, backup(REBUILD)], {}, [PLAN]],
  [
    'an unreadable copy',
    [{ action: 'fix_errors', obstacles: [], nodes: ['n2'] }, CREATE],
    {},
    [PLAN],
  ],
  ['an unreachable host beside a repair', [UNREACHABLE, CREATE], {}, [PLAN]],
  ['a transfer that adds no node', [{ ...TRANSFER, action: 'inventory' }, CREATE], {}, [PLAN]],
  [
    'inventories that lack a node',
    [TRANSFER, START],
    { ...given({ flag: '--inventory', value: 'i' }), inventoried: ['n1'] },
    ['malachi diagnose n1:/v n2:/v --plan-out p'],
  ],
  [
    'an offer whose finding forbids a start',
    [backup({ ...REBUILD, finding: 'x' }), CREATE],
    {},
    [`${PLAN} --rebuild-raft`],
  ],
  ['a salvage and a repair', [backup(SALVAGE), CREATE], {}, [`!${PLAN} --salvage-raft`]],
  [
    'a rebuild, a salvage and a repair',
    [backup(REBUILD, SALVAGE), CREATE],
    {},
    [`${PLAN} --rebuild-raft`, PLAN, `!${PLAN} --salvage-raft`],
  ],
  [
    'a missing log directory, which a rebuild creates',
    [MKDIR, ban(REBUILD)],
    {},
    [`${PLAN} --rebuild-raft`],
  ],
  [
    'stray files, which prevent no rebuild',
    [STRAY, ban(REBUILD)],
    {},
    [`${PLAN} --rebuild-raft`, `rm x && ${PLAN}`],
  ],
  ['a correction without a command', [{ ...CHOWN, commands: [] }], {}, []],
  ['a correction that saves no metadata', [CHOWN, REREAD], {}, [`chown x && ${PLAN}`]],
  [
    'unlisted segments',
    [{ action: 'fetch_metadata', choices: [MOVE] }],
    {},
    [`!ssh n2 mv a b && ${PLAN}`],
  ],
  [
    'segments of stale metadata',
    [{ action: 'refresh_metadata', choices: [MOVE] }],
    {},
    [`!ssh n2 mv a b && ${PLAN}`],
  ],
  [
    'a choice that only the operator can make',
    [{ action: 'check_mount', choices: [MOVE] }],
    {},
    [],
  ],
  ['a lone survivor that is running', [ban()], { without: ['n2'], running: ['n1'] }, []],
  [
    'a lone survivor, without excluding the lost node again',
    [ban()],
    { ...given({ flag: '--without', value: 'n2' }), without: ['n2'] },
    ['malachi diagnose n2:/v --plan-out p --rebuild-raft'],
  ],
  [
    'a lone survivor of a salvage',
    [ban()],
    { ...given({ flag: '--salvage-raft' }), without: ['n2'] },
    ['malachi diagnose n2:/v --plan-out p --salvage-raft'],
  ],
])('chooses the next commands for %s', (_, steps, facts, lines) => {
  expect(linesOf(advise(steps, facts).next)).toEqual(lines);
});

test.each<[string, Draft]>([
  ['resume the interrupted command', { action: 'resume' }],
  ['remove the stray files', STRAY],
  [
    'set the node name back, move the Raft state of the other name aside',
    { action: 'restore_name' },
  ],
  ['move the misplaced copies', { action: 'move_copies' }],
  ["give the files to the node's user", CHOWN],
  ['create the log directory on the correct volume', MKDIR],
])('says once to %s, and runs the command on each host before the plan', (action, draft) => {
  const steps = ['n1', 'n2'].map((host) => ({ ...draft, host, commands: [['fix']] }));
  expect(advise(steps).next).toEqual([
    {
      command: `ssh n1 fix && ssh n2 fix && ${PLAN}`,
      dataLoss: false,
      reason: `First ${action}, and then plan the repair.`,
    },
  ]);
});

test.each<[RegExp, Draft[], Partial<NextFacts>]>([
  [/Once every host answers/, [UNREACHABLE], {}],
  [/through SSH/, [CREATE], { inventoried: ['n1'] }],
  [/Once all nodes are stopped/, [STOP, CREATE], {}],
  [/changes no log directory/, [CREATE], {}],
  [/leave the Raft state as it is/, [backup(REBUILD), CREATE], {}],
  [/^Plan it\.$/, [{ ...CHOWN, commands: [] }, ban(SALVAGE)], {}],
  [/^First give the files .*\. Plan it\.$/, [CHOWN, ban(SALVAGE)], {}],
  [/empty volume for n2/, [ban()], { without: ['n2'] }],
  [/^Only if obsolete\. This moves the files aside/, [ban(MOVE)], {}],
  [/Fetch the metadata from a running node/, [REFRESH], {}],
])('gives a reason that matches %s', (reason, steps, facts) => {
  expect(advise(steps, facts).next.at(-1)?.reason).toMatch(reason);
});

test.each<[string, Draft[], Partial<NextFacts>, string[]]>([
  ['every step, without a next command', [START, CHECK], {}, ['start', 'check']],
  ['nothing beside the plan', [CREATE], {}, []],
  ['the check of a mount', [{ action: 'check_mount' }, CREATE], {}, ['volume']],
  ['no staged start beside a rebuild', [backup(REBUILD), START, CHECK], {}, []],
  [
    'the staged start that an applied plan has chosen',
    [backup(REBUILD), START, CHECK],
    { after: 'apply' },
    ['keep', 'start', 'check'],
  ],
  ['only the ban beside a salvage', [backup(SALVAGE), ban(), REFRESH, AGAIN], {}, ['look']],
  ['no transfer', [TRANSFER, REFRESH], {}, ['look']],
  ['every step of inventories', [CREATE, CHECK], { inventoried: ['n1'] }, ['diagnose', 'check']],
  ['no step for the plan', [{ ...CREATE, choices: [MOVE] }], {}, []],
  ['no step for apply', [{ action: 'apply_plan' }], { planned: [apply(false)] }, []],
  ['the start after a correction', [CHOWN, AGAIN, START, CHECK], {}, ['volume', 'start']],
  ['a diagnosis with choices', [CHOWN, RETRY], {}, ['volume', 'diagnose']],
  ['no retry that is the next command', [UNREACHABLE, RETRY], {}, ['look']],
  ['the retry that was just run', [UNREACHABLE, RETRY], { after: 'plan' }, ['look', 'diagnose']],
  [
    'nothing that a rebuild replaces',
    [backup(REBUILD), { action: 'move_raft_aside' }, RETRY, { action: 'seal' }],
    { after: 'apply' },
    [],
  ],
  [
    'the metadata beside a rebuild',
    [backup(REBUILD), { action: 'fetch_metadata' }],
    {},
    ['metadata'],
  ],
  ['no metadata if no node may start', [ban(REBUILD), { action: 'fetch_metadata' }], {}, ['look']],
])('leaves %s to the operator', (_, steps, facts, kinds) => {
  const { operatorSteps } = advise(steps, facts);
  expect(operatorSteps.map(({ kind }) => kind)).toEqual(kinds);
  expect(operatorSteps.map(({ number }) => number)).toEqual(kinds.map((_, at) => at + 1));
  expect(operatorSteps.filter(takesInventory)).toEqual([]);
});

test.each<[string, Draft[], Partial<NextFacts>, Partial<Step>]>([
  ['drops the commands of a correction', [CHOWN], {}, { commands: [] }],
  [
    'keeps other commands',
    [CREATE, { ...REFRESH, action: 'fetch_metadata' }],
    {},
    { commands: [metadataCall(['malachi@n1'])] },
  ],
  ['drops a fetch that is a next command', [CREATE, REFRESH], {}, { commands: [] }],
  [
    'drops the commands that a fetch and its diagnosis repeat',
    [REFRESH, { ...AGAIN, choices: [MOVE, { ...MOVE, commands: [metadataCall()] }] }],
    {},
    { commands: [], choices: [MOVE, { ...MOVE, commands: [] }] },
  ],
  [
    'drops choices that are next commands',
    [{ action: 'fetch_metadata', choices: [MOVE] }],
    {},
    { choices: [] },
  ],
  ['keeps the choices of a ban', [ban(REBUILD, MOVE)], {}, { choices: [REBUILD, MOVE] }],
  [
    'keeps the choices of a diagnosis',
    [CHOWN, { ...AGAIN, choices: [MOVE] }],
    {},
    { choices: [MOVE] },
  ],
  ['drops the choices of a retry', [UNREACHABLE, RETRY], { after: 'plan' }, { choices: [] }],
])('a step for the operator %s', (_, steps, facts, step) => {
  expect(advise(steps, facts).operatorSteps.at(-1)).toMatchObject(step);
});

test('asks for all missing nodes in one step, after any ban on starting', () => {
  const { operatorSteps } = advise([
    STOP,
    ban(),
    { ...TRANSFER, host: 'n2' },
    { ...ADD_N2, nodes: ['n3'] },
  ]);
  expect(operatorSteps).toMatchObject([
    { action: 'keep_stopped' },
    { action: 'add_nodes', nodes: ['n2', 'n3'], host: null, commands: [] },
  ]);
});

test('a salvage replaces the rebuild that was refused', () => {
  const rebuild = given({ flag: '--rebuild-raft' }).commands;
  const salvage = { ...FILL, options: [{ flag: '--salvage-raft' }] };
  const next = adviseAfterRefusal(rebuild, [salvage, FILL], {
    absent: [],
    targets: { local: [], remote: [] },
  });
  expect(linesOf(next)).toEqual([
    `!${PLAN} --salvage-raft`,
    `!${PLAN} --rebuild-raft --fill-lost s`,
  ]);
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

test.each([
  [{}, "Plan the repair with the nodes' own Raft state."],
  [{ clusterFile: 'c.json' }, 'Once c.json names no metadata, plan the repair.'],
])('omits the supplied metadata with %j', (origin, reason) => {
  const step: Draft = { action: 'omit_metadata', ...origin };
  const { next } = advise([CHECK, step], given({ flag: '--metadata', value: 'm' }));
  expect(next).toEqual([{ command: PLAN, dataLoss: false, reason }]);
});

const FETCH_ALL: Draft = { ...REFRESH, action: 'fetch_metadata' };
const WITH_FILE = `${PLAN} --metadata FILE`;
const PREFER = { ...FILL, options: [{ flag: '--prefer', value: 's=n1' }] };
const PLANNED = { planned: [apply(false)] };

test.each<[string, Draft[], Partial<NextFacts>, Record<string, string>]>([
  ['a plan without metadata', [FETCH_ALL], PLANNED, { metadata: WITH_FILE }],
  ['such a plan among other steps', [START, FETCH_ALL], PLANNED, { metadata: WITH_FILE }],
  [
    'an unusable snapshot',
    [FETCH_ALL],
    { ...PLANNED, ...given({ flag: '--metadata', value: 'm' }) },
    { metadata: WITH_FILE },
  ],
  [
    'a decision without metadata',
    [FETCH_ALL],
    { ...PLANNED, decisions: [PREFER] },
    { metadata: WITH_FILE },
  ],
  ['no plan', [FETCH_ALL, CREATE], {}, {}],
  ['a fetch for some segments', [{ ...FETCH_ALL, segments: ['s'] }], PLANNED, {}],
  ['a fetch without a command', [{ action: 'fetch_metadata' }], PLANNED, {}],
  ['a refresh', [REFRESH], PLANNED, {}],
  ['a loss', [START], { decisions: [PREFER, FILL] }, { donor: `${PLAN} --donor BACKUP` }],
  [
    'a loss and a conflict',
    [START],
    { decisions: [{ ...FILL, options: [...PREFER.options, ...FILL.options] }] },
    { donor: `${PLAN} --donor BACKUP` },
  ],
  ['a conflict', [START], { decisions: [PREFER] }, {}],
  ['placeholders that lose nothing', [START], { decisions: [{ ...FILL, dataLoss: false }] }, {}],
  ['a loss while a node is missing', [ADD_N2], { decisions: [FILL] }, {}],
])('the commands with a placeholder after %s', (_, drafts, facts, expected) => {
  const { metadata, donor } = advise(drafts, facts).templates ?? {};
  const lineOf = (call: CommandCall | undefined) => call && commandArgv(call).join(' ');
  expect({ metadata: lineOf(metadata), donor: lineOf(donor) }).toEqual(expected);
});

const FROM_FILE = given({ flag: '--node', value: 'n1=v/n1/log', cluster: 'c.json' });

test('offers to complete a cluster file before it offers to give up a node', () => {
  const plan = 'malachi diagnose --cluster c.json --plan-out p';
  const expected = [plan, `!${plan} --without n2`];
  const refused = { absent: ['n2'], targets: { local: ['v/n2'], remote: null } };

  expect(linesOf(advise([ADD_N2], FROM_FILE).next)).toEqual(expected);
  expect(linesOf(advise([ADD_N2], { ...FROM_FILE, after: 'plan' }).next)).toEqual(expected);
  expect(linesOf(adviseAfterRefusal(FROM_FILE.commands, [], refused))).toEqual(expected);
});

test('keeps the steps with inventories if a cluster file names the other nodes', () => {
  const { next, operatorSteps } = advise([TRANSFER], { ...FROM_FILE, inventoried: ['n3'] });
  expect(next).toEqual([]);
  expect(operatorSteps).toEqual(renumbered([TRANSFER]));
});
