import { expect, test } from 'vitest';
import { readSnapshot } from '../../src/control-plane/snapshot.js';
import { InvalidInputError } from '../../src/errors.js';
import {
  NODES,
  activeJson,
  jsonText,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../helpers/clusters/snapshots.js';

function read(...texts: string[]) {
  return readSnapshot(texts.map((text, index) => ({ name: `${index}.json`, text })));
}

function names(...texts: string[]): string[] {
  return read(...texts).segments.map(({ name }) => name);
}

const events = topicJson('events', [sealedJson(0), activeJson(1, { start_offset: 3 })]);
const audit = topicJson('audit', [sealedJson(0)]);

test('accepts a single response, an array of responses or an object with topics', () => {
  expect(names(jsonText(events))).toEqual(['events-r0-s0', 'events-r0-s1']);
  const both = ['audit-r0-s0', 'events-r0-s0', 'events-r0-s1'];
  expect(names(jsonText([events, audit]))).toEqual(both);
  expect(names(jsonText({ topics: [events, audit] }))).toEqual(both);
  expect(names(jsonText(events), jsonText(audit))).toEqual(both);
  expect(names(jsonText([]))).toEqual([]);
});

test('parses all fields with exact integers and ignores unknown keys', () => {
  const text = `{"name":"__proto__","future":{"x":1.5},"ranges":[{"seq":18446744073709551615,"segments":[
    {"seq":10,"state":"sealed","start_offset":9007199254740993,"length":2,"byte_size":18446744073709551615,
     "primary":"a@h.org","replica_set":["a@h.org","b"],"new":null}]}]}`;
  const { segments, byName, nodes } = readSnapshot([{ name: 'm', text }]);
  expect(segments).toEqual([
    {
      topic: '__proto__',
      range: 18446744073709551615n,
      segment: 10n,
      name: '__proto__-r18446744073709551615-s10',
      state: 'sealed',
      startOffset: 9007199254740993n,
      length: 2n,
      byteSize: 18446744073709551615n,
      openedAt: null,
      sealedAt: null,
      primary: 'a@h.org',
      replicaSet: ['a@h.org', 'b'],
    },
  ]);
  expect(byName.get('__proto__-r18446744073709551615-s10')).toBe(segments[0]);
  expect([...nodes]).toEqual(['a@h.org', 'b']);
});

test('sorts segments bytewise by topic, then numerically', () => {
  const gap = (seq: number) => sealedJson(seq, { start_offset: seq * 10 });
  expect(names(jsonText([topicJson('a', [gap(10), gap(2)]), topicJson('Z', [gap(0)])]))).toEqual([
    'Z-r0-s0',
    'a-r0-s2',
    'a-r0-s10',
  ]);
});

test('lists a segment as foreign if its directory name cannot be derived', () => {
  const snapshot = snapshotOf(
    topicJson('büro', [sealedJson(4)]),
    topicJson('..', [sealedJson(5)]),
    topicJson('events', [sealedJson(null), sealedJson(6)]),
    topicJson('logs', [sealedJson(7)], { seq: null }),
  );
  expect(snapshot.segments.map(({ name }) => name)).toEqual(['events-r0-s6']);
  expect(snapshot.foreign.map(({ label }) => label)).toEqual([
    'büro-r0-s4',
    '..-r0-s5',
    'events-r0-s?',
    'logs-r?-s7',
  ]);
});

test('deduplicates identical responses and reports both locations of a conflict', () => {
  expect(names(jsonText(audit), jsonText([events, audit]))).toHaveLength(3);
  const other = topicJson('audit', [sealedJson(0, { length: 4 })]);
  expect(() => names(jsonText(audit), jsonText([events, other]))).toThrow(
    new InvalidInputError(
      '1.json: /1/ranges/0/segments/0: expected consistent metadata for audit-r0-s0, found a conflict with 0.json: /ranges/0/segments/0',
    ),
  );
});

test.each([
  { start_offset: 1 },
  { byte_size: 124 },
  { replica_set: ['malachi@n1', 'malachi@n3', 'malachi@n2'] },
  { state: 'active', length: null, byte_size: null },
])('rejects responses that differ in %j', (changes) => {
  const other = topicJson('audit', [sealedJson(0, changes)]);
  expect(() => names(jsonText(audit), jsonText(other))).toThrow(/expected consistent metadata/);
});

test('accepts adjacent offset ranges and empty segments at any offset', () => {
  const segments = [
    sealedJson(0, { start_offset: 0, length: 5 }),
    sealedJson(1, { start_offset: 5, length: 0, byte_size: 0 }),
    sealedJson(2, { start_offset: 3, length: 0, byte_size: 0 }),
    sealedJson(3, { start_offset: 5, length: 5 }),
    activeJson(4, { start_offset: 10 }),
    sealedJson(5, { start_offset: 12, length: 0, byte_size: 0 }),
  ];
  expect(snapshotOf(topicJson('events', segments)).segments).toHaveLength(6);
});

test('merges an active segment only with an active one', () => {
  const active = jsonText(topicJson('audit', [activeJson(0)]));
  expect(names(active, active)).toEqual(['audit-r0-s0']);
  expect(() => names(active, jsonText(audit))).toThrow(/expected consistent metadata/);
});

test('rejects segments of different files whose offsets overlap', () => {
  const other = topicJson('audit', [sealedJson(1, { start_offset: 2 })]);
  expect(() => names(jsonText(audit), jsonText(other))).toThrow(InvalidInputError);
});

test('omits the optional keys that do not apply', () => {
  const snapshot = readSnapshot([{ name: 'bytes', text: Buffer.from(jsonText(events)) }]);
  expect(Object.keys(snapshot)).toEqual(['segments', 'byName', 'foreign', 'nodes']);
});

const position = { group: 'billing', range: 0, offset: 2 };
const logs = (segments: Record<string, unknown>[], range = {}) =>
  topicJson('logs', segments, range);

test.each<[string, Record<string, unknown>, object]>([
  ['incomplete state', { ...audit, incomplete: true }, { isCurrent: false }],
  [
    'an excerpt',
    { ...audit, known_nodes: ['x@n4'] },
    { isExcerpt: true, nodes: new Set([...NODES, 'x@n4']) },
  ],
  [
    'the nodes of a foreign segment',
    logs([sealedJson(null, { primary: 'x@n4', replica_set: ['x@n4'] })]),
    { nodes: new Set([...NODES, 'x@n4']) },
  ],
  [
    'a retired range',
    logs([sealedJson(0)], { state: 'sealed' }),
    { retiredRanges: new Set(['logs/0']) },
  ],
  ['an empty range', logs([]), { emptyRanges: [{ topic: 'logs', range: 0n }] }],
  [
    'a gap',
    logs([sealedJson(0), activeJson(1, { start_offset: 5 })]),
    { unowned: new Map([['logs-r0-s0', { first: 3n, last: 4n }]]) },
  ],
  [
    'a consumer position',
    { ...audit, consumer_positions: [position] },
    {
      positions: new Map([
        ['audit-r0-s0', [{ topic: 'audit', group: 'billing', range: 0n, offset: 2n }]],
      ]),
    },
  ],
])('keeps %s from the first or the last file', (_, topic, expected) => {
  expect(read(jsonText(topic), jsonText(events))).toMatchObject(expected);
  expect(read(jsonText(events), jsonText(topic))).toMatchObject(expected);
});

test('is from a minority if any of its files is', () => {
  const complete = jsonText(topicJson('a', []));
  const partial = jsonText({ ...topicJson('b', []), from_minority: true });
  expect(read(partial, complete).isFromMinority).toBe(true);
  expect(read(complete)).not.toHaveProperty('isFromMinority');
});
