import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { commandArgv } from '../../../../src/policy/commands/command-call.js';
import {
  adviseAfterInterruption,
  type InterruptionFacts,
} from '../../../../src/policy/advice/next/after-interruption.js';
import {
  abandonPlan,
  absentNodes,
  isHalfApplied,
  type PlanMarker,
  type RaftEntry,
  type TracedVolume,
} from '../../../../src/policy/advice/plan/interrupted-plan.js';

const NODES = ['m@1', 'm@2', 'm@3'];
const RENAMES = NODES.map((from) => ({ from, to: `new-${from}` }));

/** `old` is unchanged, `ran` has changed since the plan, `new` is the result, `part` is an incomplete one, and `fresh` is from a start without state. */
type Contents = 'old' | 'ran' | 'new' | 'part' | 'fresh';
type Layout = Readonly<Record<string, Contents>>;

const ROLES: Readonly<Record<string, RaftEntry['role']>> = {
  OLD: 'superseded',
  NEW: 'staged',
  SIBLING: 'sibling',
};

function markerOf(node: string, fields: Partial<PlanMarker>): PlanMarker {
  const run = {
    plan: 'p',
    goal: 'apply',
    file: 'f',
    host: 'h',
    command: null,
    quarantine: 'q',
  } as const;
  return { ...run, node, nodes: NODES, renames: [], before: 'old', uids: ['new'], ...fields };
}

/** @param fields `null` for a plan of an earlier release. */
function volumesOf(layouts: readonly Layout[], fields: Partial<PlanMarker> | null): TracedVolume[] {
  return layouts.map((layout, at) => {
    const node = String(NODES[at]);
    const entries = Object.entries(layout).map(([name, contents]) => ({
      path: `/ra/${name}`,
      role: ROLES[name] ?? 'node',
      owner: contents === 'fresh' ? null : node,
      digest: contents,
      uids: [contents === 'ran' ? 'old' : contents],
    }));
    const hasBackup = !Object.values(layout).some(
      (contents) => contents === 'old' || contents === 'ran',
    );
    const marker = fields && markerOf(node, fields);
    return { node, marker, markerPath: marker && '/marker', entries, hasBackup, isRunning: false };
  });
}

const DONE = { 'm@1': 'new' } as const;
const RENAMED = { 'new-m@1': 'new' } as const;

test.each<[string, Layout[], Partial<PlanMarker> | null, boolean, string[]]>([
  ['before the first swap', [{ 'm@1': 'old', NEW: 'new' }], {}, false, ['NEW aside']],
  ['between the renames', [{ OLD: 'old', NEW: 'new' }], {}, false, ['NEW aside', 'OLD to m@1']],
  [
    'the same without a marker',
    [{ OLD: 'old', NEW: 'new' }],
    null,
    false,
    ['NEW aside', 'OLD to m@1'],
  ],
  [
    'a start between the renames',
    [{ OLD: 'old', 'm@1': 'fresh' }],
    {},
    false,
    ['m@1 aside', 'OLD to m@1'],
  ],
  [
    'the same start without a marker',
    [{ OLD: 'old', NEW: 'new', 'm@1': 'ran' }],
    null,
    false,
    ['NEW aside', 'm@1 aside', 'OLD to m@1'],
  ],
  ['after the swap', [{ OLD: 'old', ...DONE }], {}, true, ['OLD aside']],
  ['after the swap without a marker', [{ OLD: 'old', ...DONE }], null, true, ['OLD aside']],
  [
    'a directory of another name',
    [{ 'm@1': 'old', SIBLING: 'fresh' }],
    {},
    false,
    ['SIBLING aside'],
  ],
  ['an unchanged node beside a result', [DONE, { 'm@2': 'old' }], {}, true, ['m@2 aside']],
  ['a node that has run beside a result', [DONE, { 'm@2': 'ran' }], {}, true, []],
  ['a swap that has run beside a result', [DONE, { OLD: 'ran' }], {}, true, ['OLD to m@2']],
  [
    'an unknown swap beside a result',
    [{ OLD: 'old', ...DONE }, { OLD: 'old' }],
    null,
    true,
    ['OLD aside', 'OLD to m@2'],
  ],
  [
    'a start with the same members',
    [{ 'm@1': 'ran' }, { 'm@2': 'old' }],
    { uids: ['old'] },
    false,
    [],
  ],
  [
    'one old name that has run',
    [RENAMED, { 'm@2': 'ran' }, { 'm@3': 'old' }],
    { renames: RENAMES },
    true,
    ['m@2 aside', 'm@3 aside'],
  ],
  [
    'a majority of old names that has run',
    [RENAMED, { 'm@2': 'ran' }, { 'm@3': 'ran' }],
    { renames: RENAMES },
    false,
    ['new-m@1 aside'],
  ],
  [
    'a complete staged directory beside all of its sources',
    [{ 'm@1': 'old', NEW: 'new' }, { 'm@2': 'old' }, { 'm@3': 'old' }],
    { after: 'new' },
    false,
    ['NEW aside'],
  ],
  [
    'a complete staged directory after the loss of a source',
    [{ 'm@1': 'old', NEW: 'new' }, { 'm@2': 'old', NEW: 'part' }, {}],
    { after: 'new' },
    true,
    ['m@1 aside', 'NEW to m@1', 'm@2 aside', 'NEW aside'],
  ],
  [
    'the same once the first moves are made',
    [DONE, { 'm@2': 'old', NEW: 'part' }, {}],
    { after: 'new' },
    true,
    ['m@2 aside', 'NEW aside'],
  ],
  [
    'an incomplete staged directory after the loss of a source',
    [{ 'm@1': 'old', NEW: 'part' }, { 'm@2': 'old' }, {}],
    { after: 'new' },
    false,
    ['NEW aside'],
  ],
  [
    'a staged directory on a node that has run',
    [{ 'm@1': 'ran', NEW: 'new' }, {}],
    { after: 'new' },
    false,
    ['NEW aside'],
  ],
  ['an incomplete directory as the only state', [{ NEW: 'part' }, {}], {}, true, ['NEW to m@1']],
  [
    'the only state without a marker, beside a failed start',
    [{ NEW: 'new', 'm@1': 'fresh' }, {}],
    null,
    true,
    ['m@1 aside', 'NEW to m@1'],
  ],
])('abandons a plan: %s', (_, layouts, fields, keepsResult, moves) => {
  const abandonment = abandonPlan(volumesOf(layouts, fields), 'run');
  const lines = abandonment.steps
    .flatMap(({ commands }) => commands)
    .map((command) => {
      if (!('sources' in command)) return commandArgv(command)[0];
      const { sources, destination: to } = command;
      return `${basename(sources.join())} ${to.includes('abandoned') ? 'aside' : `to ${basename(to)}`}`;
    });
  expect(abandonment.keepsResult).toBe(keepsResult);
  expect(lines).toEqual([...moves, ...(fields ? layouts.map(() => 'rm') : [])]);
});

test('keeps the Raft directory of a node for which the plan has none', () => {
  const [done] = volumesOf([DONE], {});
  const [, sound] = volumesOf([{}, { 'm@2': 'old' }], { uids: [] });
  const { steps } = abandonPlan(
    [done, sound].flatMap((volume) => volume ?? []),
    'run',
  );
  expect(steps.flatMap(({ commands }) => commands)).toEqual([
    ['rm', '/marker'],
    ['rm', '/marker'],
  ]);
});

test('recognizes a volume under its new name once its marker is gone', () => {
  const volumes = volumesOf([{}, {}], null).map((one, at) =>
    at === 0 ? { ...one, node: 'new-m@1' } : one,
  );
  expect(absentNodes(markerOf('m@2', { renames: RENAMES }), volumes)).toEqual(['m@3']);
});

const FACTS: InterruptionFacts = {
  goal: 'apply',
  apply: { name: 'apply' },
  undo: { name: 'restore' },
  losesData: false,
  hasFile: true,
  isBlocked: false,
  running: [],
  absent: [],
  targets: { local: ['v/n2'], remote: null },
  abandonment: { keepsResult: true, steps: [{ node: 'n1', commands: [['rm', 'marker']] }] },
  renames: [],
  diagnose: { name: 'diagnose' },
  replan: { name: 'diagnose', operands: ['renamed'] },
  isRemote: () => true,
  onHost: (node, command) => ['ssh', node, ...commandArgv(command)],
};
const UNDO = 'malachi restore && malachi diagnose';

test.each<[string, Partial<InterruptionFacts>, string[], string[]]>([
  ['an apply', {}, ['malachi apply', UNDO], ['finish_plan']],
  ['a lossy apply', { losesData: true }, [UNDO, '!malachi apply'], ['finish_plan']],
  ['an undo', { goal: 'undo' }, [UNDO, 'malachi apply'], ['finish_plan']],
  ['an apply whose blocks are lost', { apply: null }, [UNDO], ['finish_plan']],
  [
    'an apply beside a running node',
    { undo: null, running: ['n1'] },
    ['malachi apply'],
    ['stop', 'finish_plan'],
  ],
  [
    'a stale plan',
    { apply: null, undo: null },
    ['ssh n1 rm marker && malachi diagnose renamed'],
    ['abandon_plan', 'create_plan'],
  ],
  [
    'an apply whose dry runs fail',
    { isBlocked: true },
    ['malachi apply', UNDO, 'ssh n1 rm marker && malachi diagnose renamed'],
    ['finish_plan'],
  ],
  [
    'a part of the cluster',
    { absent: ['n2'] },
    ['malachi diagnose v/n2', '!malachi diagnose --without n2'],
    ['add_nodes'],
  ],
])('advises on the interruption of %s', (_, facts, lines, actions) => {
  const { steps, next } = adviseAfterInterruption({ ...FACTS, ...facts });
  expect(next.map(({ command, dataLoss }) => (dataLoss ? '!' : '') + command)).toEqual(lines);
  expect(steps.map(({ action }) => action)).toEqual(actions);
});

test.each([
  [true, 'start as new-m@1, new-m@2 and new-m@3.'],
  [false, 'start as m@1, m@2 and m@3.'],
])('gives the node names after an abandoned renaming (result kept: %s)', (keepsResult, names) => {
  const abandonment = { ...FACTS.abandonment, keepsResult };
  const facts = { ...FACTS, apply: null, undo: null, renames: RENAMES, abandonment };
  const reason = adviseAfterInterruption(facts).next[0]?.reason;
  expect(reason).toContain(names);
  expect(reason).toContain('password hashes');
  expect(reason?.includes('Raft rebuild')).toBe(keepsResult);
});

test.each([
  ['no swap was made', ['old-1'], false],
  ['every swap was made', ['new-1', 'new-2'], false],
  ['one node has run since', ['other', 'new-2'], false],
  ['every node has run since', ['other', 'other'], false],
  ['a directory is yet to be replaced', ['old-1', 'new-2'], true],
  ['a directory is yet to be created', ['new-1'], true],
  ['a renamed node still has its old directory', ['old-1', 'new-1', 'new-2'], true],
])('recognizes a half-applied plan by its digests: %s', (_, digests, expected) => {
  const swaps = [
    { before: 'old-1', after: 'new-1' },
    { before: null, after: 'new-2' },
  ];
  const entries = digests.map((digest): RaftEntry => ({
    path: '',
    role: 'node',
    owner: null,
    uids: [],
    digest,
  }));
  const volume = { markerPath: null, marker: null, hasBackup: false, isRunning: false, entries };
  expect(isHalfApplied(swaps, [volume])).toBe(expected);
});

test('does not take the old directory for the result if an undo has left its backup', () => {
  const volumes = volumesOf([{ 'm@1': 'old' }, { 'm@2': 'old' }], { uids: ['old'] });
  const undone = volumes.map((volume) => ({ ...volume, hasBackup: true }));
  expect(abandonPlan(undone, 'run')).toEqual(abandonPlan(volumes, 'run'));
});
