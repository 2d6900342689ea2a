import { expect, test } from 'vitest';
import { renderRefusals } from '../../src/output/refusal-text.js';
import { createStyle } from '../../src/output/style.js';
import type { CommandCall, GivenOption } from '../../src/policy/commands/command-call.js';
import type { RefusalAdvice, WayOut } from '../../src/policy/metadata/remedies.js';
import { refusalText } from '../../src/policy/metadata/remedy-text.js';
import { snapshotOf } from '../helpers/clusters/snapshots.js';

const style = createStyle({ noColorFlag: true, environment: {}, isTerminal: false }, 80);
const call = {
  name: 'settle',
  operands: ['v'],
  options: [{ flag: '--plan', value: 'b.json' }, { flag: '--apply' }],
};
const REFRESH = [
  'metadata --url http://n2:4041 --out metadata.json',
  'settle v --metadata metadata.json',
];
const TRUST = 'settle v --plan b.json --trust-metadata s0';

test.each<[WayOut[], string[]]>([
  [['own_state', 'own_state'], ['settle v']],
  [
    ['overrule', 'own_state'],
    ['settle v', TRUST],
  ],
  [['refresh'], [...REFRESH, TRUST]],
  [['own_state', 'overrule', 'upgrade', 'refresh'], REFRESH],
])('the refusals %j share one remedy', (ways, commands) => {
  const refusals = ways.map((wayOut, at) => ({
    segment: `s${at}`,
    finding: 'in doubt',
    wayOut,
    nodes: ['malachi@n2'],
  }));
  expect(renderRefusals(refusals, { call, style }).match(/(?<=^ {2}malachi ).*/gm)).toEqual(
    commands,
  );
});

test.each([
  [['malachi@n2', 'malachi@n3'], 'n3'],
  [['malachi@n2'], 'n2'],
])('with only the volume of n2 and the nodes %j, fetches from %s', (nodes, host) => {
  const options = [{ flag: '--node', value: 'malachi@n2=log' }];
  const refusal = { segment: 's0', finding: 'in doubt', wayOut: 'refresh', nodes } as const;
  expect(renderRefusals([refusal], { call: { name: 'settle', options }, style })).toContain(
    `http://${host}:4041`,
  );
});

const SNAPSHOT = snapshotOf();
const NODE = { flag: '--node', value: 'malachi@n1=log' };
const METADATA = { flag: '--metadata', value: 'old.json' };
const settleWith = (...options: GivenOption[]): CommandCall => ({
  name: 'settle',
  options: [NODE, ...options],
});
const SETTLE = settleWith(METADATA, { flag: '--apply' }, { flag: '--yes' });

const adviceOf = (wayOut: WayOut, changes: Partial<RefusalAdvice> = {}): RefusalAdvice => ({
  segment: 's0',
  finding: 's0 is in doubt',
  wayOut,
  nodes: ['malachi@n2'],
  ...changes,
});
const screenOf = (refusals: RefusalAdvice[], given = SETTLE) =>
  renderRefusals(refusals, { call: given, style }).trimEnd().split('\n');

const FINDING = 'malachi: s0 is in doubt.';
const FETCH = 'malachi metadata --url http://n2:4041 --out metadata.json';
const WITH_NEW_SNAPSHOT = [
  `  ${FETCH}`,
  '  malachi settle --node malachi@n1=log --metadata metadata.json',
];
const WITH_RAFT_STATE = [
  "To use the nodes' Raft state, without --metadata:",
  '  malachi settle --node malachi@n1=log',
];
const DIAGNOSING = '  malachi diagnose --node malachi@n1=log --metadata old.json';
const TRUSTING = '  malachi settle --node malachi@n1=log --metadata old.json --trust-metadata s0';
const OMIT =
  'Run the command again without --metadata and --ra-dir, or their keys in a cluster file';

test.each<[WayOut, string, string[]]>([
  ['own_state', OMIT, WITH_RAFT_STATE],
  [
    'overrule',
    'To use the Raft state, omit --metadata and --ra-dir, and their keys in a cluster file. DATA LOSS: to overrule the Raft state, add --trust-metadata s0',
    [...WITH_RAFT_STATE, 'DATA LOSS: to overrule the Raft state:', TRUSTING],
  ],
  [
    'salvage',
    `The nodes' Raft state has this seal, and may be an old backup. To keep the records, run "malachi diagnose" on the same volumes with --plan-out plan.json --salvage-raft. DATA LOSS: to enforce the seal, add --trust-metadata s0`,
    [
      'The Raft state has this seal, and may be an old backup. To keep the records:',
      `${DIAGNOSING} --plan-out plan.json --salvage-raft`,
      'DATA LOSS: to enforce the seal:',
      TRUSTING,
    ],
  ],
  [
    'diagnose',
    'Start no node, and run "malachi diagnose" on all volumes. If the metadata is current, add --trust-metadata s0',
    [
      'The Raft state may be old. Start no node, and check all volumes:',
      DIAGNOSING,
      'If the metadata is current:',
      TRUSTING,
    ],
  ],
  [
    'refresh',
    `Refresh the metadata with "${FETCH}", but start no node for that unless "malachi diagnose" allows it. If the metadata is current, add --trust-metadata s0`,
    [
      'Refresh the metadata, if a node is running or a diagnosis allows a start:',
      ...WITH_NEW_SNAPSHOT,
      'If the metadata is current:',
      TRUSTING,
    ],
  ],
  [
    'all_raft',
    'Run "malachi diagnose" with the Raft directories of all nodes',
    ['Diagnose with the Raft directories of all nodes:', DIAGNOSING],
  ],
  [
    'upgrade',
    `Upgrade malachi, or fetch the metadata from a running node with "${FETCH}"`,
    ['Upgrade malachi, or fetch the metadata from a running node:', ...WITH_NEW_SNAPSHOT],
  ],
])('words the remedy %s as one line and for a terminal', (wayOut, line, screen) => {
  expect(refusalText(adviceOf(wayOut), SNAPSHOT)).toBe(`s0 is in doubt. ${line}`);
  expect(screenOf([adviceOf(wayOut)])).toEqual([FINDING, ...screen]);
});

test.each<[WayOut, boolean]>([
  ['overrule', true],
  ['salvage', true],
  ['diagnose', false],
  ['refresh', false],
])('with outdated metadata, the remedy %s offers --trust-metadata: %s', (wayOut, expected) => {
  const advice = adviceOf(wayOut, { isOutdated: true });
  expect(refusalText(advice, SNAPSHOT).includes('--trust-metadata')).toBe(expected);
  expect(screenOf([advice]).includes(TRUSTING)).toBe(expected);
});

test.each<[string, RefusalAdvice, string[]]>([
  ['both segments', adviceOf('refresh', { segment: 's1' }), [`${TRUSTING} --trust-metadata s1`]],
  ['a segment once', adviceOf('refresh'), [TRUSTING]],
  ['no outdated segment', adviceOf('refresh', { segment: 's1', isOutdated: true }), [TRUSTING]],
  ['nothing if the Raft state is newer', adviceOf('own_state', { segment: 's1' }), []],
])('of two refusals that need a snapshot, offers to trust %s', (_, second, expected) => {
  const screen = screenOf([adviceOf('refresh'), second]);
  expect(screen.filter((line) => line.includes('--trust-metadata'))).toEqual(expected);
});

test('without a snapshot, the line says to omit the saved batch', () => {
  expect(refusalText(adviceOf('overrule'), null)).toContain('omit --plan. DATA LOSS');
});

test.each<[string, GivenOption[], string]>([
  ['a saved batch', [{ flag: '--plan', value: 'b.json' }], "To use the nodes' Raft state:"],
  ['--ra-dir', [{ flag: '--ra-dir', value: 'ra' }], "To use the nodes' Raft state:"],
  [
    'another key of a cluster file',
    [METADATA, { flag: '--plan', value: 'b.json', cluster: 'c.json' }],
    "To use the nodes' Raft state, without --metadata:",
  ],
])('prints the command that uses the Raft state in place of %s', (_, options, purpose) => {
  expect(screenOf([adviceOf('own_state')], settleWith(...options))).toEqual([
    FINDING,
    purpose,
    '  malachi settle --node malachi@n1=log',
  ]);
});

test.each<[string, GivenOption]>([
  ['an inventory', { flag: '--inventory', value: 'n2.json' }],
  ['the metadata of a cluster file', { ...METADATA, cluster: 'c.json' }],
])('prints no command that uses the Raft state with %s', (_, option) => {
  expect(screenOf([adviceOf('own_state')], settleWith(option)).join(' ')).toBe(
    `${FINDING} ${OMIT}.`,
  );
});

test('puts a hint between the findings and the remedy, once', () => {
  const hinted = adviceOf('own_state', { hint: 'Check the time' });
  expect(refusalText(hinted, SNAPSHOT)).toBe(`s0 is in doubt. Check the time. ${OMIT}`);
  expect(screenOf([hinted, hinted])).toEqual([FINDING, 'Check the time.', ...WITH_RAFT_STATE]);
});

test('prints different remedies one after the other', () => {
  const refusals = [adviceOf('all_raft'), adviceOf('own_state')];
  expect(screenOf(refusals)).toEqual(refusals.flatMap((advice) => screenOf([advice])));
});

test('fetches from the best node if several nodes are given', () => {
  const advice = adviceOf('refresh', { nodes: ['malachi@n1', 'malachi@n3'] });
  const given = settleWith({ flag: '--node', value: 'malachi@n2=log2' });
  expect(screenOf([advice], given).join()).toContain('http://n1:4041');
});

const CONFIRM_SEAL = 'DATA LOSS: to confirm the seal, and remove those records from every replica';

test.each<[WayOut, RegExp, string[]]>([
  ['majority', /Start no stopped replica.*old or mistyped/, WITH_NEW_SNAPSHOT],
  [
    'committed_majority',
    /The Raft state has this seal\. Start no stopped replica/,
    ['  malachi diagnose --node malachi@n1=log --metadata old.json'],
  ],
  ['unreadable_majority', /Fix the read error/, []],
])('for %s, offers the safe step first and the confirmation last', (wayOut, advice, safeStep) => {
  const screen = screenOf([adviceOf(wayOut)]);
  expect(screen.join(' ')).toMatch(advice);
  expect(screen.filter((line) => line.startsWith('  malachi'))).toEqual([
    ...safeStep,
    '  malachi settle --node malachi@n1=log --metadata old.json --apply --yes --trust-metadata s0',
  ]);
  expect(screen.at(-2)).toBe(`${CONFIRM_SEAL}:`);

  const line = refusalText(adviceOf(wayOut), SNAPSHOT);
  expect(line).toMatch(wayOut === 'majority' ? /old or mistyped.*Start no stopped/ : advice);
  expect(line).toContain(`. ${CONFIRM_SEAL}, add --trust-metadata s0`);
});
