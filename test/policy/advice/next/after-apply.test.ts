import { expect, test } from 'vitest';
import {
  adviseAfterRun,
  applying,
  choicesOfPlan,
  keeping,
  type RunFacts,
} from '../../../../src/policy/advice/next/after-apply.js';
import type {
  ClusterPlan,
  PlanOptions,
  PlannedGroup,
} from '../../../../src/policy/advice/plan/plan.js';

function planOf(choices: Partial<PlanOptions> = {}, more: Partial<ClusterPlan> = {}): ClusterPlan {
  const inputs = { donors: [], without: [], backfill: false, ignoreFormat: false };
  return {
    id: '',
    createdAt: '',
    metadata: { paths: [], explicit: false, sha256: null },
    options: { ...inputs, prefer: [], fillLost: [], trustMetadata: [], ...choices },
    losses: [],
    reconstructed: [],
    unresolved: [],
    nodes: [],
    ...more,
  };
}

const REBUILT: PlannedGroup = {
  group: 'log',
  entries: 1,
  uncommitted: 0,
  sources: [],
  voters: [],
  survivors: [],
  dropped: [],
};
const SALVAGED: PlannedGroup = {
  ...REBUILT,
  salvage: {
    gaps: [],
    machineVersion: null,
    assumed: [],
    inserted: [],
    omitted: [],
    omittedCommits: [],
  },
};
const LOSSY = planOf(
  { fillLost: ['s'] },
  { losses: [{ segment: 's', kind: 'placeholders', nodes: [], offsets: [], reason: null }] },
);
const stale = (plan: ClusterPlan) => ({ plan, codes: ['EINUSE', 'EOUTDATED'] });
const APPLY = { name: 'apply' };

test.each<[string, Partial<RunFacts>, string, boolean, string]>([
  ['a review', {}, 'apply', false, 'Apply the plan before any node starts.'],
  ['a review with losses', { plan: LOSSY }, 'apply', true, 'with the losses'],
  [
    'an unfinished run that made every change',
    { hasPendingChanges: false },
    'apply',
    false,
    'Complete it before any node starts',
  ],
  [
    'the same with a lossy plan',
    { hasPendingChanges: false, plan: LOSSY },
    'apply',
    false,
    'Complete it before any node starts',
  ],
  ['a stale plan', stale(planOf()), 'diagnose', false, 'Create a new plan'],
  ['a change during the run', { codes: ['EOUTDATED'], isBegun: true }, 'apply', false, 'resumes'],
  ['a running node', { codes: ['EINUSE'], plan: LOSSY }, 'apply', true, 'fix the errors'],
  ['an unconfirmed volume', { codes: ['EWANTSYES'] }, 'apply', false, 'volumes are mounted'],
  [
    'the same with another error',
    { codes: ['EWANTSYES', 'EIO'] },
    'apply',
    false,
    'fix the errors',
  ],
])('goes on after %s', (_, facts, name, dataLoss, advice) => {
  const next = advise(facts);
  expect(next).toMatchObject([{ command: `malachi ${name}`, dataLoss }]);
  expect(next[0]?.reason).toContain(advice);
});

test('offers a diagnosis, and no change, for a finished plan', () => {
  const next = advise({ hasPendingChanges: false, check: { name: 'diagnose', operands: ['v'] } });
  expect(next).toMatchObject([{ command: 'malachi diagnose v', dataLoss: false }]);
  expect(next[0]?.reason).not.toContain('--apply');
});

function advise(facts: Partial<RunFacts>) {
  return adviseAfterRun({
    plan: planOf(),
    codes: [],
    isBegun: false,
    hasPendingChanges: true,
    apply: APPLY,
    replan: { name: 'diagnose' },
    check: null,
    ...facts,
  });
}

test.each<[string, ClusterPlan, boolean]>([
  ['inserts placeholders', LOSSY, true],
  ['prefers a node', planOf({ prefer: [{ segment: 's', node: 'n1' }] }), true],
  ['discards unproven records', planOf({ discardUnproven: ['s'] }), true],
  ['trusts doubtful metadata', planOf({ trustMetadata: ['s'] }), true],
  ['salvages a group', planOf({}, { raftGroups: [REBUILT, SALVAGED] }), true],
  ['rebuilds a group', planOf({}, { raftGroups: [REBUILT] }), false],
])('says whether data is lost by replacing a stale plan that %s', (_, plan, dataLoss) => {
  expect(advise(stale(plan))).toMatchObject([{ command: 'malachi diagnose', dataLoss }]);
});

test('writes a plan again with the choices that it records', () => {
  expect(choicesOfPlan(LOSSY)).toMatchObject({
    fillLost: ['s'],
    healBits: true,
    splice: true,
    rebuildRaft: false,
    salvageRaft: false,
    renameNodes: [],
  });
  const renamedNodes = [{ from: 'a', to: 'b' }];
  expect(choicesOfPlan(planOf({}, { raftGroups: [REBUILT], renamedNodes }))).toMatchObject({
    rebuildRaft: true,
    renameNodes: renamedNodes,
  });
});

test('says how to review a plan that was just written', () => {
  expect(applying(planOf(), APPLY).reason).toContain('omit --apply');
});

test.each([
  [false, /keep 3 records of s on n1 and n2 \([^)]*5[^)]*\), write/],
  [true, /with placeholders/],
])(
  'offers to keep dropped records as a lossy plan (placeholders: %s)',
  (needsPlaceholders, text) => {
    const offsets = [{ first: 5n, last: 7n }];
    const call = { name: 'diagnose' };
    const offer = keeping({ segment: 's', nodes: ['n1', 'n2'], offsets, needsPlaceholders }, call);
    expect(offer).toMatchObject({ commands: [call], dataLoss: true });
    expect(offer.reason).toMatch(text);
  },
);

test('undoes a Raft plan before planning again without an unreadable source', () => {
  const options = ['--confirm-volume', '--copies', '--metadata', '--apply'].map((flag) => ({
    flag,
  }));
  const apply = { name: 'apply', operands: ['p'], options };
  const commandFor = (plan: RunFacts['plan']) =>
    advise({ codes: ['ESOURCE'], apply, plan })[0]?.command;
  expect(commandFor(planOf())).toBe('malachi diagnose');
  expect(commandFor({ ...planOf(), raftGroups: [] })).toBe(
    'malachi restore p --apply && malachi diagnose',
  );
});
