import { expect, test } from 'vitest';
import { POLICIES_GROUP } from '../../../../src/format/raft/groups.js';
import type { GroupSalvage, PlannedGroup } from '../../../../src/policy/advice/plan/plan.js';
import {
  mayLose,
  salvagedGroups,
  stalledVersion,
} from '../../../../src/policy/advice/plan/salvage-losses.js';

const NODES = ['m@a', 'm@b', 'm@c'];
const ALL = 'bindings consumerGroups purges holds';

type Report = Partial<GroupSalvage>;

function metadata(report: Report, sources = NODES): PlannedGroup {
  const edits = { assumed: [], inserted: [], omitted: [], omittedCommits: [] };
  const salvage = { gaps: [{ first: 5, last: null }], machineVersion: 11, ...edits, ...report };
  const members = { sources, survivors: NODES, voters: NODES };
  return { group: 'log', entries: 9, uncommitted: 0, dropped: [], ...members, salvage };
}

function refusedBy(raftGroups: PlannedGroup[], without = ['m@c']): string | undefined {
  return stalledVersion({ raftGroups, options: { without } })?.refused.join(' ');
}

test.each<[Report, string]>([
  [{ machineVersion: 3 }, ''],
  [{ machineVersion: 4 }, 'bindings'],
  [{ machineVersion: 9 }, 'bindings purges'],
  [{ machineVersion: 11 }, 'bindings purges holds'],
  [{ machineVersion: null }, 'bindings purges holds'],
  [{ machineVersion: 3, mayLackUpgrade: true }, 'bindings purges holds'],
  [{ mayLackUpgrade: true, gaps: [{ first: 1, last: 1 }] }, ''],
])('a salvage with %j can lose "%s"', (report, expected) => {
  const groups = salvagedGroups({ raftGroups: [metadata(report)] });
  const lost = (['bindings', 'purges', 'holds'] as const).filter((one) => mayLose(groups, one));
  expect(lost.join(' ')).toBe(expected);
});

test.each<[string, Report, string | undefined]>([
  ['nothing survives', { machineVersion: null, metadataVersion: 0 }, ALL],
  ['only other groups survive', { metadataVersion: 0 }, ALL],
  ['the log keeps its version', { metadataVersion: 11 }, undefined],
  ['only a command proves the version', { machineVersion: null, metadataVersion: 11 }, undefined],
  ['the log lacks one version', { metadataVersion: 10 }, 'holds'],
  ['the release has no later feature', { machineVersion: 7, metadataVersion: 7 }, undefined],
  ['the release has one more', { machineVersion: 8, metadataVersion: 7 }, 'consumerGroups'],
  [
    'an upgrade may be lost',
    { machineVersion: 7, metadataVersion: 7, mayLackUpgrade: true },
    'consumerGroups purges holds',
  ],
  ['the release has only version 0', { machineVersion: 0, metadataVersion: 0 }, undefined],
])('lists what a cluster without one member refuses if %s', (_, report, expected) => {
  expect(refusedBy([metadata(report)])).toBe(expected);
});

test('a later release that never left version 0 stays there', () => {
  const log = metadata({ machineVersion: 0, metadataVersion: 0 });
  expect(refusedBy([log, { ...log, group: POLICIES_GROUP, salvage: undefined }])).toBe(ALL);
});

test.each([[[]], [['m@other']]])('nothing is refused if no member is among %j', (without) => {
  expect(refusedBy([metadata({ metadataVersion: 0 })], without)).toBeUndefined();
});

test('a plan of an earlier release is at version 0 only if no metadata entry survives', () => {
  expect([refusedBy([metadata({}, [])]), refusedBy([metadata({})])]).toEqual([ALL, undefined]);
});
