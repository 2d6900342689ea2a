import { expect, test } from 'vitest';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { rangeKey } from '../../../src/format/layout/names.js';
import {
  NO_BOOT_FINDINGS,
  checkBootedState,
  omittedSegments,
} from '../../../src/policy/start/booted-state.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';

const STATE: Snapshot = {
  ...snapshotOf(topicJson('t', [sealedJson(1), sealedJson(2, { start_offset: 3 })])),
  retiredRanges: new Set([rangeKey({ topic: 't', range: 1n })]),
};

interface Facts {
  readonly listed?: readonly string[];
  readonly unlisted?: readonly string[];
  readonly uncommitted?: readonly string[];
  readonly snapshot?: Snapshot;
}

function check({ listed = [], unlisted = [], ...state }: Facts) {
  return checkBootedState(
    { snapshot: state.snapshot ?? STATE, uncommitted: new Map([['log', state.uncommitted ?? []]]) },
    { listed: new Set(listed), unlisted: new Set(unlisted) },
  );
}

test('finds nothing if the state lists every segment', () => {
  const findings = { unlisted: new Map(), forgotten: [], groupsBehind: [] };
  expect(check({ listed: ['t-r0-s1', 't-r0-s2'] })).toEqual({ ...findings, isComplete: true });
  expect(NO_BOOT_FINDINGS).toEqual({ ...findings, isComplete: false });
});

test.each([
  ['t-r0-s0', 'older', false],
  ['t-r1-s7', 'older', false],
  ['t-r0-s3', 'newer', true],
  ['t-r2-s0', 'newer', true],
  ['u-r0-s0', 'topic', true],
])('%s is unlisted as %s, and forgotten: %s', (segment, reason, isForgotten) => {
  const unlisted = new Map([[segment, reason]]);
  const forgotten = isForgotten ? [segment] : [];
  expect(check({ listed: [segment] })).toMatchObject({ unlisted, forgotten });
  expect(check({ unlisted: [segment] })).toMatchObject({ unlisted, forgotten: [] });
});

test.each<[string, Facts, string[]]>([
  ['has no files', { listed: ['t-r0-s1'] }, []],
  ['is on disk', { listed: ['t-r0-s2'] }, ['log']],
  ['is on disk, but not in the supplied metadata', { unlisted: ['t-r0-s2'] }, ['log']],
])(
  'a group is behind the disks depending on an uncommitted segment that %s',
  (_, facts, groups) => {
    expect(check({ ...facts, uncommitted: ['t-r0-s2', 't-r0-s3'] }).groupsBehind).toEqual(groups);
  },
);

test.each([true, false])('the findings are complete if the state is: %s', (isCurrent) => {
  expect(check({ snapshot: { ...STATE, isCurrent } }).isComplete).toBe(isCurrent);
});

test.each<[string, number, object, object, boolean]>([
  ['a later segment', 3, {}, {}, true],
  ['a later segment with one record', 3, { length: 1 }, {}, true],
  ['a later segment on one of the nodes', 3, {}, { nodes: ['malachi@n3'] }, true],
  ['a listed segment', 2, {}, {}, false],
  ['an expired segment', 0, {}, {}, false],
  ['an active segment', 3, activeJson(3), {}, false],
  ['an empty segment', 3, { length: 0, byte_size: 0 }, {}, false],
  ['an uncertain segment', 3, { uncertain: 'uncommitted' }, {}, false],
  ['a segment on disk', 3, {}, { unlisted: ['t-r0-s3'] }, false],
  ['a segment on other nodes', 3, {}, { nodes: ['malachi@n4'] }, false],
])('whether metadata omits records if the own state has %s', (_, seq, changes, disks, expected) => {
  const own = snapshotOf(topicJson('t', [sealedJson(seq, { ...changes })]));
  expect(omittedSegments(STATE, own, { nodes: NODES, unlisted: [], ...disks }).hasRecords).toBe(
    expected,
  );
});

test.each([
  [2, true],
  [3, false],
])('with a purge up to offset %i, a later segment has records: %s', (start, expected) => {
  const own = snapshotOf(topicJson('t', [sealedJson(3)], { logical_start: start }));
  const withListed = { ...own, segments: [...STATE.segments, ...own.segments] };
  expect(omittedSegments(STATE, withListed, { nodes: NODES, unlisted: [] }).hasRecords).toBe(
    expected,
  );
});

test.each([
  [6n, { hasRecords: false, active: [{ name: 't-r0-s3' }] }],
  [7n, { hasRecords: true, active: [] }],
])(
  'a consumer at offset %s decides whether an omitted active segment had records',
  (offset, expected) => {
    const segments = [sealedJson(2, { start_offset: 3 }), activeJson(3, { start_offset: 6 })];
    const empty = topicJson('u', [sealedJson(0, { length: 0, byte_size: 0 })]);
    const positions = new Map([['t-r0-s3', [{ group: 'g', topic: 't', range: 0n, offset }]]]);
    const own = { ...snapshotOf(topicJson('t', segments), empty), positions };
    expect(omittedSegments(STATE, own, { nodes: NODES, unlisted: [] })).toMatchObject(expected);
  },
);
