import { describe, expect, test } from 'vitest';
import {
  batchAlarms,
  transientDoubts,
  type BatchReading,
  type Doubts,
} from '../../../src/policy/overruns/batch-alarms.js';

const [S0, S1, S2, S9] = ['orders-r0-s0', 'orders-r0-s1', 'orders-r0-s2', 'orders-r0-s9'];
const PEER = { segment: S0, replica: 'n1', finding: 'short' } as const;
const STOPPED = { ...PEER, replica: 'n3' };
const NO_DOUBTS: Doubts = { unresolved: [], unreached: [], errors: [] };
const QUIET: BatchReading = {
  ...NO_DOUBTS,
  running: ['n1', 'n2'],
  peers: ['n1', 'n2'],
  selected: [],
  refused: [],
  overruns: [],
  newer: [],
};
const ALL_RUNNING = { running: ['n1', 'n2', 'n3'], peers: [] };

type Reading = Partial<BatchReading>;

test.each<[string, Reading, string[]]>([
  ['overruns', { selected: [PEER, STOPPED] }, [`selected ${S0}/n1`]],
  ['short copies', { unresolved: [PEER, STOPPED] }, [`short ${S0}/n1`]],
  ['a refusal', { refused: [STOPPED] }, [`refused ${S0}/n3`]],
  ['a segment that no copy reaches', { unreached: [S0] }, [`unreached ${S0}`]],
  ['an error', { errors: [{ path: S0, code: 'ENOENT' }] }, [`ENOENT ${S0}`]],
  ['a stopped cluster', { running: [], peers: [], refused: [STOPPED] }, []],
  ['an overrun while every node runs', { ...ALL_RUNNING, selected: [PEER] }, []],
  [
    'a short copy while every node runs',
    { ...ALL_RUNNING, unresolved: [PEER] },
    [`short ${S0}/n1`],
  ],
])('lists the findings to confirm, given %s', (_, reading, expected) => {
  expect(batchAlarms({ ...QUIET, ...reading })).toEqual(expected);
});

describe('a doubt in the latest reading', () => {
  const errorIn = (path: string, code = 'EMETADATA') => ({ errors: [{ path, code }] });
  const SHORT = { unresolved: [PEER] };
  const FENCE = { unresolved: [{ ...PEER, finding: 'orphaned_fence' } as const] };
  const UNREACHED = { unreached: [S0] };
  const doubtsOf = (previous: Reading, latest: Reading) =>
    transientDoubts({ ...QUIET, ...previous }, { ...QUIET, ...latest });

  test.each<[string, Reading, Partial<Doubts>, Reading?]>([
    ['another range rolled before', errorIn('orders-r1-s0'), errorIn(S0)],
    ['the range rolled before', { ...errorIn(S0), newer: [S1] }, errorIn(S1), { newer: [S2] }],
    ['a copy is newly short on a running node', {}, SHORT],
    ['the copy had another finding before', FENCE, SHORT],
    ['no copy reaches a seal for the first time', {}, UNREACHED],
    ['a file has vanished', {}, errorIn(`/v/n1/log/${S0}`, 'ENOENT')],
    ['only a running node has overrun the segment', { overruns: [PEER] }, SHORT],
    ['a stopped node has overrun another segment', { overruns: [STOPPED] }, errorIn(S1)],
    ['another topic is outdated', { newer: [S9] }, errorIn('bills-r0-s0'), { newer: [S9] }],
  ])('does not count if %s', (_, previous, doubts, latest = {}) => {
    expect(doubtsOf(previous, { ...doubts, ...latest })).toEqual({ ...NO_DOUBTS, ...doubts });
  });

  test.each<[string, Reading, Reading]>([
    ['the segment was in doubt before', errorIn(S0), errorIn(S0)],
    ['the copy was short before', SHORT, SHORT],
    ['no copy reached the seal before', UNREACHED, UNREACHED],
    ['the copy is on a stopped node', {}, { unresolved: [STOPPED] }],
    ['a disk has failed', {}, errorIn(`/v/n1/log/${S0}`, 'EIO')],
    ['a stopped node had overrun the segment', { overruns: [STOPPED] }, errorIn(S0)],
    ['a stopped node has overrun it now', {}, { ...SHORT, ...UNREACHED, overruns: [STOPPED] }],
    ['a newer segment stays unlisted', { newer: [S9] }, { ...errorIn(S1), newer: [S2, S9] }],
    ['no node runs any more', {}, { ...errorIn(S0), running: [] }],
  ])('counts if %s', (_, previous, latest) => {
    expect(doubtsOf(previous, latest)).toEqual(NO_DOUBTS);
  });
});
