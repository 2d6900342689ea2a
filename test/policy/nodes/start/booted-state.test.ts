import { expect, test } from 'vitest';
import type { Snapshot } from '../../../../src/control-plane/snapshot.js';
import { rangeKey } from '../../../../src/format/layout/names.js';
import {
  NO_BOOT_FINDINGS,
  checkBootedState,
} from '../../../../src/policy/nodes/start/booted-state.js';
import { sealedJson, snapshotOf, topicJson } from '../../../helpers/clusters/snapshots.js';
import { NO_FILES } from '../../../../src/policy/metadata/cluster-files.js';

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
    NO_FILES,
  );
}

test('finds nothing if the state lists every segment', () => {
  const findings = { unlisted: new Map(), forgotten: [], groupsBehind: [] };
  expect(check({ listed: ['t-r0-s1', 't-r0-s2'] })).toEqual({ ...findings, isComplete: true });
  expect(NO_BOOT_FINDINGS).toEqual({ ...findings, isComplete: false });
});

test.each([
  ['t-r0-s0', 'older', false],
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

test('a leftover is no finding', () => {
  expect(check({ listed: ['t-r1-s7'] })).toEqual({ ...NO_BOOT_FINDINGS, isComplete: true });
});
