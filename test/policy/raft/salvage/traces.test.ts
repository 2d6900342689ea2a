import { expect, test } from 'vitest';
import { decodeCommand, newCommand } from '../../../../src/control-plane/raft/command-shapes.js';
import {
  DONOR,
  type CopyQuery,
  type SegmentDirectory,
} from '../../../../src/policy/raft/salvage/evidence.js';
import { copyQueries } from '../../../../src/policy/raft/salvage/copy-queries.js';
import {
  firstUseOf,
  isHeldAt,
  keyBitsOf,
  mayBeReused,
  mayHaveUnprovenHead,
  startOf,
  provenSuccessorOf,
} from '../../../../src/policy/raft/salvage/segment-trace.js';
import { Traces } from '../../../../src/policy/raft/salvage/traces.js';
import {
  evidenceOf,
  inputsOf,
  segmentIn,
  survivorsOf,
  tracesOf,
} from '../../../helpers/raft/salvage-notation.js';

const TWO = 's0 0-5, s1 5-8';

test.each([
  ['create 1', 1],
  ['create 32', 32],
  ['create 4, create 6', 4],
  ['create 0, create 33, create nil, create 6', 6],
  ['create 4, drop, create 6', 6],
  ['seal s0 5', 8],
])('after %s, the topic has %i key bits', (log, bits) => {
  expect(keyBitsOf(tracesOf(log).topic('orders'))).toBe(bits);
});

test('a directory or any command but a registration proves a segment', () => {
  const log = 'register s4 9, seal s4 1, register s1 0, delete s2, replicas s10 n1';
  const traces = tracesOf(log, 's0 0-5');
  const { range } = segmentIn(traces, 's0');
  expect(range.proven.map(({ seq }) => seq)).toEqual([0, 2, 4, 10]);
  const successors = ['s0', 's1', 's10'].map(
    (one) => provenSuccessorOf(segmentIn(traces, one))?.seq,
  );
  expect(successors).toEqual([2, undefined, undefined]);
});

test('only splits and merges are changes, and only segment commands name segments', () => {
  const traces = tracesOf(
    'create, split r0, merge r1 r2, split s0, define_policy short nil, delete r0',
  );
  expect([...traces.topics.keys()]).toEqual(['orders']);
  expect(traces.topic('orders').changes.map(({ index }) => index)).toEqual([2, 3]);
  expect(traces.ranges()).toEqual([]);
});

test.each([
  ['register s1 5, register s0 0, seal s2 1, seal s0 5', '', 2],
  ['create, register s0 0', TWO, 2],
  ['register s7 0', TWO, Infinity],
])('in %s, only a proven segment gives the first use of a range', (log, copies, index) => {
  expect(firstUseOf(segmentIn(tracesOf(log, copies), 's0').range)).toBe(index);
});

test.each<[string, string, number[]]>([
  ['the topic is deleted', 'create, drop, create, drop, create', [5]],
  ['a sealed segment is deleted and registered again', 'seal s0 5, delete s0, register s0 0', [3]],
  ['a segment with a successor is', 'delete s1, seal s2 1, register s1 0', [3]],
  ['a segment restarts lower', 'register s0 0, register s0 5, delete s0, register s0 4', [4]],
  [
    'only the last deletion follows the seal',
    'delete s0, delete s0, seal s0 5, delete s0, register s0 0',
    [5],
  ],
  ['a registration is retried', 'register s0 5, delete s0, register s0 5', [1, 2, 3]],
  ['the successor is unproven', 'register s1 5, delete s0, register s0 0', [1, 2, 3]],
  ['the seal follows the deletion', 'delete s0, seal s0 5, register s0 0', [1, 2, 3]],
  ['a deletion is repeated', 'seal s0 5, delete s0, delete s0', [1, 2, 3]],
  ['nothing is deleted', 'seal s0 5, register s0 0', [1, 2]],
])('knows which commands are current if %s', (_, log, indexes) => {
  const { commands } = survivorsOf(log);
  const traces = new Traces(commands, evidenceOf(''));
  const current = commands.filter((command) => traces.isCurrent(command));
  expect(current.map(({ index }) => index)).toEqual(indexes);
});

test.each<[string, string, string, bigint | null]>([
  ['its lowest first file', '', 's1 6-8 n1, s1 5-8 n2, s1 7-8 n3', 5n],
  ['its first file, if one registration agrees', 'register s1 4, register s1 5', 's1 5-8', 5n],
  [
    'its first file, if only a doubtful registration agrees',
    'register s0 0, register s1 5, register s1 6',
    's1 5-8',
    5n,
  ],
  ['its first file, if the previous segment grew', 'register s0 0, register s1 4', 's1 5-8', 5n],
  ['its last registration', 'register s1 3, register s1 4, register s1 5, delete s1', '', 5n],
  ['its last valid registration', 'register s1 5, register s1 nil, delete s1', '', 5n],
  ['a sure registration before its seal', 'register s1 4, seal s1 3', 's2 8-9', 4n],
  ['its seal before a doubtful one', 'register s0 0, register s1 4, seal s1 3', 's2 8-9', 5n],
  ['its successor less its length', 'seal s1 8', 's2 8-9', 0n],
  ['unknown if that is negative', 'seal s1 9', 's2 8-9', null],
  ['unknown if segments may be missing', 'seal s1 3', 's3 8-9', null],
  ['unknown if the start of the successor is', 'seal s1 0, seal s2 1', '', null],
  ['unknown without a seal', 'delete s1', 's2 8-9', null],
  ['a registration after a lost seal', 'register s0 0, register s1 4, delete s1', '', 4n],
  ['unknown if the previous seal follows', 'register s1 4, seal s0 5, delete s1', '', null],
])('the start of a segment is %s', (_, log, copies, start) => {
  expect(startOf(segmentIn(tracesOf(log, copies), 's1'))).toBe(start);
});

test.each<[string, number, boolean]>([
  ['register s0 0', 2, true],
  ['register s0 0', 1, false],
  ['register s0 0, seal s0 5', 9, false],
  ['seal s0 5, register s1 5, register s1 5', 3, true],
  ['register s1 5, seal s0 5', 9, false],
])('in %s, an unproven segment may be active before entry %i: %s', (log, before, expected) => {
  expect(mayHaveUnprovenHead(segmentIn(tracesOf(log), 's0').range, before)).toBe(expected);
});

test('ignores a segment ID without a number', () => {
  const raw = newCommand.deleteSegment({ tuple: [{ tuple: [{ text: 'orders' }, 0n] }, 'nil'] });
  const deletion = { ...decodeCommand(raw), ...raw, index: 1, time: null };
  expect(new Traces([deletion], evidenceOf('')).ranges()).toEqual([]);
});

test('refuses a directory of a deleted topic, unless it is registered again', () => {
  const log = 'create, register s0 0, drop';
  expect(() => tracesOf(log, 's0 0-5')).toThrow('orders-r0-s0 may belong to a deleted topic');
  expect(tracesOf(`${log}, create, register s0 0`, 's0 0-5').stored.size).toBe(1);
});

test('refuses a directory whose name gives no exact numbers', () => {
  const list = (segment: string) => () =>
    new Traces([], new Map([['n1', [{ segment, start: 0n }]]]));
  for (const name of ['orders', `orders-r${2 ** 53}-s0`, `orders-r0-s${2 ** 53}`])
    expect(list(name)).toThrow(`${name} is not the name of a segment`);
  expect(list(`orders-r0-s${2 ** 53 - 1}`)).not.toThrow();
});

const SEAL = { end: 8n, bytes: 30n };

test.each<[string, string, string, Pick<CopyQuery, 'probes' | 'seal'>]>([
  ['no seal', '', '', { probes: [], seal: null }],
  ['one seal', 'seal s1 3', '', { probes: [8n], seal: SEAL }],
  [
    'a repeated seal and a successor',
    'seal s1 3, seal s1 3',
    ', s2 8-9',
    { probes: [8n], seal: SEAL },
  ],
  ['only a successor', '', ', s2 8-9', { probes: [8n], seal: null }],
  ['a successor elsewhere', 'seal s1 3', ', s2 7-9', { probes: [8n, 7n], seal: null }],
  ['seals of two sizes', 'seal s1 3, seal s1 3 31', '', { probes: [8n], seal: null }],
  ['a deletion', 'seal s1 3, delete s1', '', { probes: [8n], seal: null }],
  ['malformed seals', 'seal s1 nil 30, seal s1 3 nil', '', { probes: [], seal: null }],
])('probes every possible end, and spares only a copy with one seal: %s', (_, log, more, query) => {
  const queries = copyQueries(tracesOf(log, `s1 5-8${more}`), 9);
  expect(queries.get('orders-r0-s1')).toEqual({ segment: 'orders-r0-s1', keyBits: null, ...query });
});

test.each([
  [2, [null, 4, 4, 4]],
  [3, [null, null, null, 4]],
  [4, [null, null, null, 4]],
  [5, [null, null, null, null]],
])('with a first gap at %i, asks for the keys of the ranges that may be newer', (gap, bits) => {
  const log = 'create 4, seal r2s0 5, seal r1s0 5, seal r3s0 5, seal s0 5';
  const queries = [
    ...copyQueries(tracesOf(log, 's0 0-5, r1s0 0-5, r2s0 0-5, r3s0 0-5'), gap).values(),
  ].sort((a, b) => a.segment.localeCompare(b.segment));
  expect(queries.map(({ keyBits }) => keyBits)).toEqual(bits);
  expect(queries.map(({ seal }) => seal !== null)).toEqual(bits.map((one) => one === null));
});

test('probes the start of the next stored segment, which the fallback needs', () => {
  const { traces } = inputsOf('seal s0 3, register s1 3, seal s1 0', 's0 0-8, s2 7-9');
  expect(copyQueries(traces, 9).get('orders-r0-s0')?.probes).toEqual([3n, 7n]);
});

test('probes the end of a saved seal, but not of a saved active segment', () => {
  const { traces } = inputsOf('', 's1 5-8, s3 8-8', {
    saved: 's0 0-5, s1 5-8, s2 8-8, s3 8-8 open',
  });
  expect([...copyQueries(traces, 9).values()]).toEqual([
    { segment: 'orders-r0-s1', probes: [8n], keyBits: null, seal: SEAL },
    { segment: 'orders-r0-s3', probes: [], keyBits: null, seal: null },
  ]);
});

test('a hold protects the segments until it is released', () => {
  const { range } = segmentIn(tracesOf('create, hold, gap, release'), 's0');
  expect([1, 3, 5].map((index) => isHeldAt(range.topic, index))).toEqual([false, true, false]);
});

test.each([
  ['register s0 0, seal s0 5', false],
  ['register s0 0, seal s0 5, register s0 0', true],
])('after %s, the name may be in use again: %s', (log, expected) => {
  expect(mayBeReused(segmentIn(tracesOf(log), 's0'))).toBe(expected);
});

test.each<[string, string, string, number[]]>([
  ['precede a stored one', '', 's0 0-5 donor, s1 5-8 donor, s2 8-9', []],
  ['precede a hole', '', 's0 0-5 donor, s2 8-9, s3 9-9', [0]],
  ['precede the oldest of several', '', 's0 0-5 donor, s1 5-8, s2 8-9', []],
  ['are all that remains of a range', '', 's0 0-5 donor', [0]],
  ['are named by a surviving seal', 'seal s0 5', 's0 0-5 donor', []],
  ['start where the log says', 'register s0 0', 's0 0-5 donor, s1 5-8', []],
  ['contradict a registration', 'register s0 0, register s0 1', 's0 0-5 donor, s1 5-8', [0]],
])('decides whether to use donated segments that %s', (_, log, copies, unused) => {
  const { unusedDonations, stored } = tracesOf(log, copies);
  expect(unusedDonations.map(({ segment }) => segment)).toEqual(
    unused.map((seq) => `orders-r0-s${seq}`),
  );
  expect(stored.has('orders-r0-s0')).toBe(false);
});

test('a donor neither moves the start of a stored segment nor refuses the salvage', () => {
  const listings = evidenceOf('s0 2-5, s0 0-5 donor');
  const foreign = [...(listings.get(DONOR) ?? []), { segment: 'foreign', start: 0n }];
  const traces = new Traces([], new Map([...listings, [DONOR, foreign]]));
  expect(segmentIn(traces, 's0').diskStart).toBe(2n);
});

test('a directory without a log file proves an empty segment', () => {
  const empty = [{ segment: 'orders-r0-s0', start: null }];
  const listings = (copies: string) =>
    new Map<string, SegmentDirectory[]>([...evidenceOf(copies), ['n4', empty]]);
  expect(startOf(segmentIn(new Traces([], listings('s1 5-8')), 's0'))).toBe(5n);
  expect(startOf(segmentIn(new Traces([], listings('s0 2-5')), 's0'))).toBe(2n);
});

test('ignores the saved metadata of a deleted topic', () => {
  expect(inputsOf('create, drop, create', '', { saved: 's0 0-5' }).traces.ranges()).toEqual([]);
});

test.each<[string, string[], string[], number[]]>([
  ['nothing', [], [], [0, 1, 2, 3]],
  ['a leftover, and the donated segment that continued it', [], ['orders-r0-s2'], [0, 1]],
  ['an emptied topic', ['orders'], [], []],
])('collects the evidence again without %s', (_, emptied, leftovers, proven) => {
  const { traces } = inputsOf('seal s0 5', 's2 8-9, s3 9-10 donor', { saved: 's1 5-8' });
  const again = traces.uncorrected(new Set(emptied), new Set(leftovers));
  expect(segmentIn(again, 's0').range.proven.map(({ seq }) => seq)).toEqual(proven);
});

test('a donor does not bring back a segment that a survivor deletes', () => {
  const traces = tracesOf('seal s0 5, delete s0', 's0 0-5 donor, s1 5-8');
  expect(segmentIn(traces, 's0').diskStart).toBeNull();
});
