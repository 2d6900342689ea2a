import { expect, test } from 'vitest';
import { sealTimeOf } from '../../src/control-plane/seal-time.js';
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
  1.5,
  10_000_000_000_000,
  1_772_000_000_000_000,
  20260225061320,
  true,
  {},
])('cannot read %j', (value) => {
  expect(sealTimeOf(value)).toEqual({ kind: 'unreadable' });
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

test('warns once for a file, with the key, an accepted form and the lost check', () => {
  const topics = ['a', 'b'].map((name) => topicJson(name, [sealedJson(0, { sealed_at: 'May' })]));
  expect(snapshotOf(...topics).warnings).toEqual([
    expect.stringMatching(
      /^metadata.json: .*sealed_at: expected milliseconds .*found "May".*reused segment name/,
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
      expect.stringContaining(`/topics/0/ranges/0/segments/0: the key "${key}" is ignored`),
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
});

test('warns of both an unreadable and a misspelled time in one file', () => {
  expect(warningsOf(sealedJson(0, { sealed_at: 'May' }), withKey('sealedAt'))).toEqual([
    expect.stringContaining('found "May"'),
    expect.stringContaining('"sealedAt"'),
  ]);
});
