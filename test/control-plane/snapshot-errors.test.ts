import { expect, test } from 'vitest';
import { readSnapshot } from '../../src/control-plane/snapshot.js';
import { InvalidInputError } from '../../src/errors.js';
import { activeJson, jsonText, sealedJson, topicJson } from '../helpers/clusters/snapshots.js';

const SEGMENT = '/topics/0/ranges/0/segments/0';
const NO_NODE = 'expected the name of a node, without a slash, found';
const OLD = 'none: this Malachi release is too old; upgrade the node and refresh the metadata';

function without(value: Record<string, unknown>, ...keys: string[]): Record<string, unknown> {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}

function expectRejected(text: string, message: string): void {
  expect(() => readSnapshot([{ name: 'metadata.json', text }])).toThrow(
    new InvalidInputError(`metadata.json: ${message}`),
  );
}

const sealedNumber = 'expected a whole number of 0 or more for a sealed segment, found';

const badSegments: [Record<string, unknown>, string][] = [
  [sealedJson(0, { length: null }), `/length: ${sealedNumber} null`],
  [without(sealedJson(0), 'length'), `/length: ${sealedNumber} nothing`],
  [sealedJson(0, { length: '3' }), `/length: ${sealedNumber} "3"`],
  [sealedJson(0, { length: -1 }), `/length: ${sealedNumber} -1`],
  [sealedJson(0, { byte_size: null }), `/byte_size: ${sealedNumber} null`],
  [sealedJson(0, { byte_size: 1.5 }), `/byte_size: ${sealedNumber} 1.5`],
  [
    sealedJson(0, { start_offset: true }),
    '/start_offset: expected a whole number of 0 or more, found true',
  ],
  [
    sealedJson(0, { start_offset: 2n ** 64n }),
    '/start_offset: expected a number of at most 18446744073709551615, found 18446744073709551616',
  ],
  [
    sealedJson(0, { start_offset: 2n ** 64n - 1n }),
    '/length: expected start_offset + length of at most 18446744073709551615, found 3',
  ],
  [activeJson(0, { length: 3 }), '/length: expected null for an active segment, found 3'],
  [activeJson(0, { byte_size: 0 }), '/byte_size: expected null for an active segment, found 0'],
  [sealedJson(0, { state: 'sealing' }), '/state: expected "sealed" or "active", found "sealing"'],
  [
    sealedJson(0, { replica_set: [] }),
    '/replica_set: expected at least one replica, found an empty array',
  ],
  [
    sealedJson(0, { replica_set: 'n1' }),
    '/replica_set: expected an array of node names, found "n1"',
  ],
  [
    sealedJson(0, { replica_set: ['a', 'a'] }),
    '/replica_set/1: expected each replica once, found "a" again',
  ],
  [sealedJson(0, { replica_set: ['a/b'] }), `/replica_set/0: ${NO_NODE} "a/b"`],
  [sealedJson(0, { replica_set: ['a', ''] }), `/replica_set/1: ${NO_NODE} ""`],
  [
    sealedJson(0, { primary: 'malachi@n2' }),
    '/primary: expected "malachi@n1", the first node of the replica set, found "malachi@n2"',
  ],
  [sealedJson(0, { seq: -1 }), '/seq: expected a whole number or null, found -1'],
  [without(sealedJson(0), 'seq'), `: expected a "seq", found ${OLD}`],
  [without(sealedJson(0), 'replica_set'), `: expected a "replica_set", found ${OLD}`],
];

test.each(badSegments.map(([segment, message]) => ({ segment, message })))(
  'rejects an invalid segment: $message',
  ({ segment, message }) => {
    expectRejected(jsonText({ topics: [topicJson('events', [segment])] }), `${SEGMENT}${message}`);
  },
);

test.each([
  ['replica_set', 'replicas'],
  ['replica_set', 'replicaSet'],
  ['seq', 'sequence'],
  ['state', 'status'],
  ['start_offset', 'offset'],
  ['length', 'lenght'],
  ['byte_size', 'size'],
])('reports a missing %s together with the key %s', (key, typo) => {
  const segment = { ...without(sealedJson(0), key), [typo]: sealedJson(0)[key] };
  const text = jsonText({ topics: [topicJson('events', [segment])] });
  expect(() => readSnapshot([{ name: 'm', text }])).toThrow(
    new RegExp(`^m: ${SEGMENT}/${key}: expected .*, found nothing \\(is "${typo}" a misspelling`),
  );
});

const bare = without(sealedJson(0), 'replica_set');

test.each([
  ['another segment has the key', topicJson('events', [bare, activeJson(1)])],
  ['an unknown key takes its place', topicJson('events', [{ ...bare, nodes: ['n1'] }])],
  ['no node wrote the document', { name: 'events', ranges: [{ seq: 0, segments: [bare] }] }],
])('does not blame the release for a missing key if %s', (_, topic) => {
  expectRejected(
    jsonText({ topics: [topic] }),
    `${SEGMENT}/replica_set: expected an array of node names, found nothing`,
  );
});

test('reports the line of a conflicting key in a list of topics', () => {
  const topic = jsonText(topicJson('b', [sealedJson(0)])).replace('"length"', '"length":9,$&');
  expectRejected(
    `{"topics":[\n${jsonText(topicJson('a', []))},\n${topic}]}`,
    'expected unique keys, found a duplicate "length" on line 3 with a different value: keep only one',
  );
});

test.each(['1e-3', '3.01', '-3.0', '9007199254740992.0', '1e999999999'])(
  'rejects %s, which is no exact whole number, and quotes it verbatim',
  (number) => {
    const topic = jsonText(topicJson('events', [sealedJson(0)]));
    const text = topic.replace('"length":3', `"length":${number}`);
    expectRejected(text, `/ranges/0/segments/0/length: ${sealedNumber} ${number}`);
  },
);

test.each<[unknown, string]>([
  [
    null,
    'expected a /topic response (an object with "name" and "ranges"), an array of them, or {"topics": […]}, found null',
  ],
  [{ error: 'not_found' }, 'the snapshot lacks "name" and "ranges"'],
  [[{}], '/0: the topic lacks "name" and "ranges"'],
  [{ name: 'a', ranges: [{}] }, '/ranges/0: the range lacks "seq" and "segments"'],
  [
    { name: 'a', ranges: [{ seq: 0, segments: [{ length: 3, replicas: ['n1'] }] }] },
    '/ranges/0/segments/0: the segment lacks "seq", "state", "start_offset", "replica_set" (is "replicas" a misspelling of "replica_set"?) and "byte_size"',
  ],
  [
    { name: 'a', ranges: [{ seq: 0, segments: [{ seq: 0, state: 'active' }] }] },
    '/ranges/0/segments/0: the segment lacks "start_offset" and "replica_set"',
  ],
  [{ topics: {} }, '/topics: expected an array of /topic responses, found an object'],
  [[7], '/0: expected a /topic response, an object with "name" and "ranges", found 7'],
  [{ name: '', ranges: [] }, `/name: expected the topic's name, found ""`],
  [{ name: 'a', ranges: null }, '/ranges: expected an array of ranges, found null'],
  [{ name: 'a', ranges: [1] }, '/ranges/0: expected a range, an object, found 1'],
  [
    { name: 'a', ranges: [{ key_start: 0, segments: [] }] },
    `/ranges/0: expected a "seq", found ${OLD}`,
  ],
  [
    { name: 'a', ranges: [{ segments: [] }] },
    '/ranges/0/seq: expected a whole number or null, found nothing',
  ],
  [
    { name: 'a', range: [] },
    '/ranges: expected an array of ranges, found nothing (is "range" a misspelling of "ranges"?)',
  ],
  [
    { Topics: [] },
    '/topics: expected an array of /topic responses, found nothing (is "Topics" a misspelling of "topics"?)',
  ],
  [
    { name: 'a', ranges: [{ seq: 0 }] },
    '/ranges/0/segments: expected an array of segments, found nothing',
  ],
  [
    { name: 'a', ranges: [{ seq: 0, segments: [null] }] },
    '/ranges/0/segments/0: expected a segment, an object, found null',
  ],
])('rejects the malformed document %j', (value, message) => {
  expectRejected(jsonText(value), message);
});

test('rejects a duplicate segment in one response, even if identical', () => {
  const text = jsonText(topicJson('events', [sealedJson(0), sealedJson(0)]));
  expectRejected(
    text,
    '/ranges/0/segments/1: expected each segment once, found "events-r0-s0" again',
  );
});

test.each<[string, Record<string, unknown>[], string]>([
  [
    'two sealed',
    [sealedJson(0), sealedJson(1, { start_offset: 2 })],
    '/1/start_offset: expected an offset of at least 3, where events-r0-s0 ends if its length is right, found 2',
  ],
  [
    'listed in reverse order',
    [sealedJson(1, { start_offset: 2 }), sealedJson(0)],
    '/0/start_offset: expected an offset of at least 3, where events-r0-s0 ends if its length is right, found 2',
  ],
  [
    'active below sealed',
    [activeJson(0), sealedJson(1, { start_offset: 9 })],
    '/1/start_offset: expected an offset below 0, where the active segment events-r0-s0 starts, found 9',
  ],
  [
    'active inside sealed',
    [sealedJson(0), activeJson(1, { start_offset: 1 })],
    '/1/start_offset: expected an offset of at least 3, where events-r0-s0 ends if its length is right, found 1',
  ],
])('rejects overlapping offset ranges: %s', (_, segments, message) => {
  expectRejected(jsonText(topicJson('events', segments)), `/ranges/0/segments${message}`);
});
