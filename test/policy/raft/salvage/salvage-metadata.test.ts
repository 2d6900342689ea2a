import { describe, expect, test } from 'vitest';
import { salvageMetadata } from '../../../../src/policy/raft/salvage/salvage-metadata.js';
import { Traces } from '../../../../src/policy/raft/salvage/traces.js';
import {
  NOW,
  findingsOf,
  inputsOf,
  salvaged,
  segmentIn,
  type SalvageCase,
} from '../../../helpers/raft/salvage-notation.js';

const ONE = 's0 0-5';
const OPEN = 'create, register s0 0';
const SEALED = `${OPEN}, seal s0 5`;
/** Range 3 has keys of both halves, so ranges 1 and 2 were merged. */
const MERGED = 'r3s0 0-5 keys=0-255';
const EARLY_RELEASE = { versions: [] };
const FLAGS_AT_VERSION_0 = { versions: [], hasFlagsGroup: true };

function testCases(cases: SalvageCase[]): void {
  test.each(cases)('%s', (...[, log, copies, more]) => {
    expect(salvaged(log, copies, more)).toBe(log);
  });
}

describe('a lost creation', () => {
  testCases([
    ['gets 8 key bits', 'gap, +create 8, register s0 0', ONE],
    ['is not proven by a registration alone', 'gap, !register s0 0'],
    ['is not proven by a hold', 'gap, hold'],
    ['is not presumed before a surviving one', 'gap, create 4, register s0 0', ONE],
    ['precedes a commit', 'gap, +create 8, commit r0 0 1, +register s0 0', ONE],
    ['precedes any other command', 'gap, +create 8, purge, +register s0 0', ONE],
    ['does not precede an invalid creation', 'gap, create 99, +create 8, +register s0 0', ONE],
    ['takes the key bits of a repeated one', 'gap, +create 4, register s0 0, create 4', ONE],
    ['precedes a hold, although it is repeated', 'gap, +create 4, hold, create 4'],
    ['precedes a split, although it is repeated', 'gap, +create 4, split r0, create 4'],
    ['need not precede a commit or a purge', 'gap, commit r0 0 0, purge r0 0, create 4'],
    [
      'precedes a purge that reaches a segment',
      'gap, +create 4, +register s0 0, purge r0 1, create 4',
      ONE,
    ],
    ['cannot precede the first gap', 'hold, purge r0 1, create 4, gap, register s0 0', ONE],
    ['is not inferred for a topic that was deleted', 'gap, register s0 0, seal s0 5, drop'],
    [
      'follows the deletion of an earlier topic',
      `${SEALED}, drop, gap, +create 8, register s0 0`,
      ONE,
    ],
  ]);
});

describe('a lost split or merge', () => {
  testCases([
    ['is proven by a directory', 'create, +split r0, +register r2s0 0', 'r2s0 0-5'],
    ['follows a lost creation', '+create 8, +split r0, +register r2s0 0', 'r2s0 0-5'],
    ['is not proven by a registration alone', 'create, gap, !register r1s0 0'],
    ['is chosen by the keys', 'create, gap, +split r0, +merge r1 r2, register r3s0 0', MERGED],
    [
      'precedes a surviving one, which keeps its numbers',
      'create, gap, +split r0, +split r1, split r2, +register r3s0 0, +register r5s0 0',
      'r3s0 0-5 keys=0-63, r5s0 0-5 keys=128-191',
    ],
    [
      'is inserted only when a survivor needs it',
      'create, gap, +split r0, register r1s0 0, +split r2, register r3s0 0',
      'r1s0 0-5, r3s0 0-5 keys=128-191',
    ],
    [
      'follows the segments of its parent',
      'create, gap, +register s0 0, +seal s0 5, +split r0, register r1s0 0',
      's0 0-5, r1s0 0-5',
    ],
    [
      'follows the last registration in its parent',
      'create, gap, register s0 0, seal s0 5, commit r1 1 0, register s1 5, gap, +seal s1 3, +split r0, register r1s0 0',
      's0 0-5, s1 5-8, r1s0 0-5',
    ],
    [
      'may precede a repeated registration in its parent',
      `${SEALED}, gap, +split r0, register r1s0 0, !register s0 0`,
      's0 0-5, r1s0 0-5',
    ],
    ['precedes a commit', 'create, gap, +split r0, commit r1 1 2, register r1s0 0', 'r1s0 0-5'],
    ['precedes a purge', 'create, gap, +split r0, +register r1s0 0, purge r1 2', 'r1s0 0-5'],
    [
      'waits for a creation that may be the first',
      'gap, commit r1 1 0, create, +split r0, register r1s0 0',
      'r1s0 0-5',
    ],
    [
      'is not moved up for a registration that lost a race',
      'create, gap, !register r2s0 0, +split r0, register r1s0 0',
      'r1s0 0-5',
    ],
  ]);
});

describe('a surviving split', () => {
  const CHILD = 'r1s0 0-2';
  testCases([
    ['is kept without any segment', 'create, split r0, merge r1 r2'],
    ['is kept after a seal', `${SEALED}, split r0`, ONE],
    ['was refused if its range is retired', 'create, split r0, !split r0, split r1'],
    ['was refused if it names a range of another topic', 'create, split r0, !merge r1 other2'],
    ['was refused if it names no range', 'create, split r0, !merge r1 nil'],
    [
      'was refused if a lost one retired its range',
      'create, gap, +split r0, register r1s0 0, !split r0',
      CHILD,
    ],
    [
      'was refused if a segment was certainly active',
      `${OPEN}, !split r0, gap, +seal s0 5, +split r0, register r1s0 0`,
      `${ONE}, ${CHILD}`,
    ],
    [
      'is kept if the registration after the gap may be a repetition',
      'create, gap, register s0 0, +seal s0 5, split r0, +register r1s0 0',
      `${ONE} time=3, ${CHILD}`,
    ],
    [
      'is kept although the first record of a segment seems newer',
      'create, gap, +register s0 0, +seal s0 5, split r0, +register r1s0 0',
      `${ONE} time=4, ${CHILD}`,
    ],
    [
      'proves a seal if the first record is not newer',
      'create, gap, +register s0 0, +seal s0 5, split r0, +register r1s0 0',
      `${ONE} time=3, ${CHILD}`,
    ],
    [
      'proves a seal if the registration may repeat a lost one',
      'create, gap, register s0 0, +seal s0 5, split r0, +register r1s0 0',
      `${ONE} time=2, ${CHILD}`,
    ],
    [
      'retires an active segment on release 0.7.8',
      `${OPEN}, +seal s0 5, split r0, register r1s0 0`,
      `${ONE}, ${CHILD}`,
      EARLY_RELEASE,
    ],
    [
      'retires an active segment on a salvaged 0.7.8',
      `${OPEN}, +seal s0 5, split r0, register r1s0 0`,
      `${ONE}, ${CHILD}`,
      FLAGS_AT_VERSION_0,
    ],
    [
      'retires an active segment on a salvaged 0.7.8 if only uncommitted entries show that',
      `${OPEN}, +seal s0 5, split r0, register r1s0 0`,
      `${ONE}, ${CHILD}`,
      { ...FLAGS_AT_VERSION_0, lastSure: 3 },
    ],
    [
      'is refused by a current node at machine version 0',
      `${OPEN}, !split r0, seal s0 5`,
      ONE,
      FLAGS_AT_VERSION_0,
    ],
    ['counts as refused if nothing needs the seal', `${OPEN}, gap, !split r0`, ONE],
    [
      'counts as refused if the last of several segments may be active',
      `${SEALED}, register s1 5, seal s1 3, register s2 8, gap, !split r0`,
      's0 0-5, s1 5-8, s2 8-9',
    ],
    ['counts as refused if an unproven segment may be active', `${OPEN}, !split r0`],
    [
      'of two ranges counts as refused if either may have an active segment',
      'create, split r0, register r2s0 0, !merge r1 r2',
    ],
    [
      'of two ranges was refused if either had an active segment',
      'create, split r0, register r1s0 0, gap, register r2s0 0, !merge r1 r2, +seal r1s0 2, +seal r2s0 0, +merge r1 r2, +register r3s0 0',
      `${CHILD}, r2s0 0-0, ${MERGED}`,
    ],
  ]);
});

describe('a commit after a gap', () => {
  testCases([
    [
      'is omitted only if it depends on the order of a lost merge',
      'create, gap, +split r0, +merge r1 r2, -commit r3 1 1, commit r3 3 1, commit r3 nil 0, +register r3s0 0',
      MERGED,
    ],
    [
      'is omitted if any of its positions does',
      'create, gap, +split r0, +merge r1 r2, -commit r0 0 0 r3 1 0, +register r3s0 0',
      MERGED,
    ],
    [
      'is kept in a range from before the gap',
      'create, split r0, gap, commit r1 0 1, commit r1 1 0',
    ],
    ['is kept at the start of any range', 'create, gap, commit r3 nil 0'],
    ['is omitted in a later range without a segment', 'create, gap, split r0, -commit r1 0 1'],
    ['is taken back if it has read from a lost topic', 'gap, commit r0 0 5, +commit r0 0 0'],
    ['is kept if it has read nothing', 'gap, commit r0 0 0'],
    ['is kept if the segment is listed', 'create, gap, register s0 0, commit r0 0 5'],
    ['is kept if the segment is on disk', 'create, gap, commit r0 0 5, +register s0 0', ONE],
  ]);
});

describe('a purge after a gap', () => {
  testCases([
    ['is omitted if any range forbids it', `${OPEN}, gap, -purge r7 1 r0 6`, ONE],
    [
      'proves no split if it is malformed',
      'create, gap, purge r1 nil, +split r0, register r1s0 0',
      'r1s0 0-2',
    ],
    ['is left to the state machine if it is malformed', `${OPEN}, gap, purge nil 6 r0 nil`, ONE],
    [
      'is left to the state machine if its range does not exist yet',
      'create, gap, purge r1 9, register s0 0, seal s0 5, +split r0, +register r1s0 0',
      's0 0-5, r1s0 0-2',
    ],
  ]);
});

testCases([
  [
    'nothing is inserted for a purge before the first gap',
    `${SEALED}, purge r0 6, +register s1 5`,
    's0 0-5, s1 5-8',
  ],
  [
    'the commands from before a range began again are kept as they are',
    'create, register s0 0, seal s0 5, delete s0, register s0 0, gap',
    's0 0-2',
  ],
]);

test('a creation that was refused for its name is not inserted again', () => {
  const inputs = inputsOf('create');
  const args = [{ text: 'a/b' }, 8n];
  const commands = inputs.commands.map((command) => ({ ...command, topic: 'a/b', args }));
  const traces = new Traces(commands, inputs.evidence);
  expect(salvageMetadata({ ...inputs, commands, traces }).insertions).toEqual([]);
});

test('a split without a time is not refused for the time of a record', () => {
  const inputs = inputsOf('create, gap, split r0', 's0 0-5 time=9, r1s0 0-2');
  for (const command of inputs.commands) Object.assign(command, { time: null });
  expect(salvageMetadata(inputs).refused).toEqual([]);
});

test('a hold counts only from the machine version that introduces it', () => {
  const log = `${SEALED}, hold, gap, register s1 5`;
  const from = (index: number) => ({
    versions: [
      { index: 1, version: 1 },
      { index, version: 11 },
    ],
  });
  expect(salvaged(log, 's1 5-8', from(4))).toBe(log);
  expect(salvaged(log, 's1 5-8', from(5))).toBe(`${log}, +delete s0`);
});

test('an insertion has the time of the next survivor, or the current time at the end', () => {
  const inputs = inputsOf('gap, register s0 0', 's0 0-5, s1 5-8');
  expect(salvageMetadata(inputs).insertions).toMatchObject([
    { topic: 'orders', subject: 'orders', time: 2n, args: [{ text: 'orders' }, 8n] },
    { topic: 'orders', subject: 'orders-r0-s0', time: NOW, args: [{}, 5n, 50n, NOW] },
    { topic: 'orders', subject: 'orders-r0-s1', time: NOW },
  ]);
});

test('refuses a topic whose keys fit no history', () => {
  expect(() => salvaged('', 'r1s0 0-5 keys=0-200')).toThrow('fits the keys of topic orders');
});

test.each([
  [true, ['orders-r0-s1'], [{ kind: 'unlisted', topic: 'orders', subject: 'orders-r0-s0' }]],
  [false, ['orders-r0-s0', 'orders-r0-s1'], []],
])(
  'leaves an expired directory unlisted only if the metadata is current: %s',
  (isCurrent, registered, findings) => {
    const inputs = inputsOf('create', 's0 0-5 n1, s1 5-8', { saved: 's1 5-5 open' });
    const segments = [segmentIn(inputs.traces, 's1').saved].filter((one) => one !== null);
    const byName = new Map(segments.map((one) => [one.name, one]));
    const snapshot = { segments, byName, foreign: [], nodes: new Set<string>(), isCurrent };
    const edits = salvageMetadata({ ...inputs, snapshot });
    const registrations = edits.insertions.filter(({ name }) => name === 'register_segment');
    expect(registrations.map(({ subject }) => subject)).toEqual(registered);
    expect(edits.findings).toEqual(findings);
  },
);

test('the files of another topic do not keep a refused topic from being given up', () => {
  const inputs = inputsOf('create, register r2s0 0, seal r2s0 5, purge r2 1, gap');
  const other = inputsOf('', ONE)
    .evidence.get('n1')
    ?.map((copy) => ({ ...copy, segment: 'other-r0-s0' }));
  const evidence = new Map([['n1', other ?? []]]);
  const traces = new Traces(inputs.commands, evidence);
  const { omitted, insertions } = salvageMetadata({ ...inputs, evidence, traces });
  expect(omitted.map(({ name }) => name)).toEqual([
    'register_segment',
    'seal_segment',
    'set_range_starts',
  ]);
  expect(insertions.map(({ subject }) => subject)).toEqual(['other', 'other-r0-s0']);
});

test('the corrections of a consumer name its group and its topic', () => {
  const { insertions } = salvageMetadata(inputsOf('create, gap, fenced 1, commit r0 0 5'));
  const names = [{ text: 'billing' }, { text: 'orders' }];
  expect(insertions.map(({ name, args }) => [name, args.slice(0, 2)])).toEqual([
    ['commit_offset', names],
    ['open_group', names],
  ]);
});

test.each([
  'create, register s0 0 n1+n2+n3 record nil, gap, +seal s0 5, register s1 5 n1+n2+n3 record nil',
  'create, gap, +register s0 0, seal21 s0 5, register s1 5 n1+n2+n3 record nil',
  // The gap takes the version of a later election, which admits both attempts of a pinned node.
  'create, gap, register s0 0 n1+n2+n3 record nil, !register s0 0, seal21 s0 5, !seal s0 5, register s1 5',
])('salvages the shapes of machine version 21: %s', (log) => {
  expect(salvaged(log, 's0 0-5, s1 5-8', { versions: [{ index: 0, version: 21 }] })).toBe(log);
});

test.each([
  [3, ['hold orders', 'binding orders']],
  [10, ['hold orders']],
  [11, []],
])('reports the settings after a gap that machine version %i refuses', (version, findings) => {
  const versions = [{ index: 0, version }];
  expect(findingsOf('create, register s0 0, gap, hold, bind', ONE, { versions })).toEqual(findings);
});
