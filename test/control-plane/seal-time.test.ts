import { LosslessNumber } from 'lossless-json';
import { expect, test } from 'vitest';
import { exactTimeOf, sealTimeOf } from '../../src/control-plane/seal-time.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../helpers/clusters/snapshots.js';

test.each([
  [1_772_000_000_000, 'exact', '2026-02-25T06:13:20Z'],
  ['1772000000000', 'exact', '2026-02-25T06:13:20Z'],
  ['2026-02-25T08:13:20+02:00', 'exact', '2026-02-25T06:13:20Z'],
  ['2026-02-25 06:13:20 UTC', 'exact', '2026-02-25T06:13:20Z'],
  ['2026-02-25 06:13:20', 'latest', '2026-02-25T18:13:20Z'],
  ['2026-02-25T06:13', 'latest', '2026-02-25T18:13:00Z'],
  ['2026-02-25 UTC', 'latest', '2026-02-26T00:00:00Z'],
  ['2026-02-25', 'latest', '2026-02-26T12:00:00Z'],
])('reads %j as the %s time %s', (value, kind, time) => {
  expect(sealTimeOf(value)).toEqual({ kind, epochMs: BigInt(Date.parse(time)) });
});

test.each([
  '25/02/2026',
  '2026-02-30',
  '2026-02-25 06:13:20 CET',
  '2026-02-25 06:13:20+02:00 UTC',
  '2026-02-25 UTC 06:13:20',
  '1969-12-31',
  '',
  -1,
  '1e13',
  '1e999999999',
  '1,772,000,000,000',
  [1],
  10_000_000_000_000,
  1_772_000_000_000_000,
  20260225061320,
  true,
  {},
])('cannot read %j', (value) => {
  expect(sealTimeOf(value)).toEqual({ kind: 'unreadable' });
});

test.each([
  '1772000000123.0',
  '1.772000000123e+12',
  '1.772000000123E12',
  '17720000001230e-1',
  '0.01772000000123e14',
  '1772000000122.25',
])('reads the number %s, also in quotes', (text) => {
  const time = { kind: 'exact', epochMs: 1_772_000_000_123n };
  expect([sealTimeOf(new LosslessNumber(text)), sealTimeOf(text)]).toEqual([time, time]);
});

test('reads every number of a snapshot in the spelling of a float', () => {
  const topic = (spell: (digits: string) => unknown) => ({
    taken_at: spell('1772000000999'),
    ...topicJson('t', [
      sealedJson(0, {
        seq: spell('0'),
        start_offset: spell('9007199254740991'),
        length: spell('30'),
        byte_size: spell('1520'),
        opened_at: spell('1772000000000'),
        sealed_at: spell('1772000000123'),
      }),
    ]),
  });
  const expected = snapshotOf(topic(BigInt));
  expect(snapshotOf(topic((digits) => new LosslessNumber(`${digits}.0`)))).toEqual(expected);
  expect(snapshotOf(topic((digits) => new LosslessNumber(Number(digits).toExponential())))).toEqual(
    expected,
  );
});

test.each([
  [{ sealed_at: 'May' }],
  [{ sealed_at: undefined, sealedAt: 1 }],
  [{ sealed_at: undefined, sealed_before: 'May' }],
  [{ sealed_at: undefined, is_time_unreadable: true }],
])('marks the time of each segment with %j as unreadable', (keys) => {
  const { segments } = snapshotOf(
    ...['a', 'b'].map((name) => topicJson(name, [sealedJson(0, keys)])),
  );
  const unreadable = { sealedAt: null, isTimeUnreadable: true };
  expect(segments).toMatchObject([unreadable, unreadable]);
});

test.each([null, undefined])('reads %s as absent', (value) => {
  expect(sealTimeOf(value)).toEqual({ kind: 'absent' });
});

test('a date without a zone is no time for the rules that need an exact one', () => {
  const { segments } = snapshotOf(topicJson('t', [sealedJson(0, { sealed_at: '1970-01-01' })]));
  expect(segments).toMatchObject([{ sealedAt: null, sealedBefore: 129_600_000n }]);
});

test.each([
  [sealedJson(0, { sealed_at: null })],
  [sealedJson(0, { sealed_at: undefined })],
  [sealedJson(0, { sealed_at: '2026-02-25' })],
  [activeJson(0, { sealed_at: '-' })],
])('does not warn of a time that is readable, absent or unused (%#)', (segment) => {
  expect(snapshotOf(topicJson('t', [segment])).warnings).toBeUndefined();
});

test('warns once for a file, with the key, an accepted form and the consequence', () => {
  const topics = ['a', 'b'].map((name) => topicJson(name, [sealedJson(0, { sealed_at: 'May' })]));
  expect(snapshotOf(...topics).warnings).toEqual([
    expect.stringMatching(
      /^metadata.json: .*sealed_at: expected milliseconds .*found "May".*unless the volumes confirm it/,
    ),
  ]);
});

const warningsOf = (...segments: Record<string, unknown>[]) =>
  snapshotOf(...segments.map((segment, at) => topicJson(`t${at}`, [segment]))).warnings;
const withKey = (key: string) => sealedJson(0, { sealed_at: undefined, [key]: 1 });

test.each(['sealedAt', 'SEALED_AT', 'sealed-at', 'seald_at', 'seal_at', 'sealed_at_ms'])(
  'warns once of %s in place of sealed_at',
  (key) => {
    expect(warningsOf(withKey(key), withKey(key))).toEqual([
      expect.stringContaining(`/topics/0/ranges/0/segments/0: the key "${key}" is unknown`),
    ]);
  },
);

test.each([
  ...['opened_at', 'created_at', 'started_at', 'sealed_before', 'format', 'note'].map(withKey),
  sealedJson(0, { sealedAt: 1 }),
  sealedJson(0, { sealed_at: null, sealedAt: 1 }),
  activeJson(0, { sealed_at: undefined, sealedAt: 1 }),
])('does not warn of a key that replaces no sealed_at (%#)', (segment) => {
  expect(warningsOf(segment)).toBeUndefined();
  expect(snapshotOf(topicJson('t', [segment])).segments[0]).not.toHaveProperty('isTimeUnreadable');
});

test('warns of both an unreadable and a misspelled time in one file', () => {
  expect(warningsOf(sealedJson(0, { sealed_at: 'May' }), withKey('sealedAt'))).toEqual([
    expect.stringContaining('found "May"'),
    expect.stringContaining('"sealedAt"'),
  ]);
});

test.each([
  [0, 0n],
  [1.5, 2n],
  [-1, null],
  [null, null],
  [undefined, null],
])('reads %j as the exact time %s', (value, expected) => {
  expect(exactTimeOf(value)).toBe(expected);
});
