import { expect, test } from 'vitest';
import { firstExpectation, portableParts } from '../../../src/policy/check/portable-output.js';

test.each<[string, unknown]>([
  ['taken_at', 1],
  ['elapsed_ms', 1],
  ['run_id', 'a'],
  ['host', 'a'],
  ['tool_version', '1.0.0'],
  ['directory', '/srv/n1'],
  ['command', 'malachi repair --node a=/srv/n1'],
  ['commands', ['malachi diagnose .', "mv '/srv/a b' c"]],
  ['entry', 'quarantine/20260101T101500Z-1a'],
  ['/srv/n1', 1],
])('omits %s: %j', (key, value) => {
  expect(portableParts([{ a: { [key]: value, b: 1 } }])).toEqual([{ a: { b: 1 } }]);
});

test.each<[string, unknown]>([
  ['path', 'data/n1/a.log'],
  ['path', '../data'],
  ['message', 'the file is torn'],
  ['timestamp', 1_700_000_000_000],
  ['value', '/orders/1 at 2026-01-01T10:15:00Z'],
  ['nodes', []],
  ['integrity', null],
])('keeps %s: %j', (key, value) => {
  expect(portableParts({ [key]: value })).toEqual({ [key]: value });
});

test('a new case expects the summary, or without one, the whole output', () => {
  const output = { schema: 'a', files: [1] };
  expect(firstExpectation({ ...output, summary: { b: 1 } })).toEqual({
    schema: 'a',
    summary: { b: 1 },
  });
  expect(firstExpectation({ ...output, taken_at: 1 })).toEqual(output);
});
