import { expect, test } from 'vitest';
import { readSnapshot } from '../../src/control-plane/snapshot.js';
import { activeJson, jsonText, sealedJson, topicJson } from '../helpers/clusters/snapshots.js';

type Json = Record<string, unknown>;

/** Reads each topic as a file of its own, in both orders, which must agree. */
function merged(...topics: Json[]) {
  const sources = topics.map((topic, at) => ({ name: `${at}.json`, text: jsonText(topic) }));
  const { segments } = readSnapshot(sources);
  expect(readSnapshot(sources.toReversed()).segments).toEqual(segments);
  return segments;
}

const sealed = (keys: Json): Json => topicJson('t', [sealedJson(0, { sealed_at: null, ...keys })]);
const timed = (time: unknown): Json => sealed({ sealed_at: time });
/** 1970-01-01 without a zone ends 36 hours after the epoch. */
const [DAY, DAY_END] = ['1970-01-01', 129_600_000n];

test.each<[string, unknown[], Json]>([
  ['no time', [null, null], { sealedAt: null }],
  ['the only time', [null, 5], { sealedAt: 5n }],
  ['the earlier of two times', [7, 5], { sealedAt: 5n }],
  ['the only upper bound', [null, DAY], { sealedAt: null, sealedBefore: DAY_END }],
  ['the earlier of two bounds', ['1970-01-02', DAY], { sealedAt: null, sealedBefore: DAY_END }],
  ['an exact time within the bound', [DAY_END, DAY], { sealedAt: DAY_END }],
  ['a bound before the exact time', [DAY_END + 1n, DAY], { sealedAt: null, sealedBefore: DAY_END }],
  ['an unreadable time', [null, 'May'], { sealedAt: null, isTimeUnreadable: true }],
  ['an unreadable and an exact time', [5, 'May'], { sealedAt: 5n, isTimeUnreadable: true }],
  ['the earliest of three', [DAY_END + 1n, DAY, 5], { sealedAt: 5n }],
])('keeps %s in any order', (_, times, expected) => {
  expect(merged(...times.map(timed))).toEqual([{ ...merged(timed(null))[0], ...expected }]);
});

test('takes each key from the snapshot that has it', () => {
  const purged = topicJson('t', [sealedJson(0, { sealed_at: null })], { logical_start: 2 });
  const topics = [sealed({ uncertain: 'uncommitted' }), sealed({ format: 'batch', opened_at: 4 })];
  expect(merged(...topics, purged, timed(5))).toMatchObject([
    { uncertain: 'uncommitted', format: 'batch', openedAt: 4n, logicalStart: 2n, sealedAt: 5n },
  ]);
});

test('keeps an active segment uncertain, for the same reason in any order', () => {
  const topics = ['ambiguous', undefined, 'unknown_rules'].map((uncertain) =>
    topicJson('t', [activeJson(0, { uncertain })]),
  );
  expect(merged(...topics)).toMatchObject([{ state: 'active', uncertain: 'unknown_rules' }]);
});

test('applies a legal hold to every segment of its topic, and to no other topic', () => {
  const held = { ...topicJson('t', [sealedJson(0)]), legal_hold: true };
  const later = topicJson('t', [sealedJson(0), activeJson(1, { start_offset: 3 })]);
  const segments = merged(held, later, topicJson('u', [sealedJson(0)]));
  expect(segments.map(({ legalHold }) => legalHold)).toEqual([true, true, undefined]);
});
