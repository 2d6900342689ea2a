import { expect, test } from 'vitest';
import type { Unlisted } from '../../../../src/policy/metadata/unlisted.js';
import {
  isMetadataOutdated,
  manualCopySignOf,
  mayShowDeletions,
} from '../../../../src/policy/advice/steps/outdated-metadata.js';
import { NO_BOOT_FINDINGS } from '../../../../src/policy/nodes/start/booted-state.js';
import { probedFiles } from '../../../helpers/clusters/probes.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../../helpers/clusters/snapshots.js';

type Facts = Parameters<typeof isMetadataOutdated>[0];

const CURRENT: Facts = {
  prefersOwnState: false,
  unlisted: new Map(),
  expiries: new Map(),
  boot: NO_BOOT_FINDINGS,
  isPartial: false,
  plannedRaft: null,
};
const fileLacks = (kind: Unlisted) => ({ unlisted: new Map([['t-r0-s1', kind]]) });
const raftLacks = (kind: Unlisted) => ({ boot: { ...NO_BOOT_FINDINGS, ...fileLacks(kind) } });

test.each<[string, Partial<Facts>, boolean]>([
  ['nothing contradicts it', {}, false],
  ['the Raft state is newer', { prefersOwnState: true }, true],
  ['a file lacks a newer segment', fileLacks('newer'), true],
  ['a file omits a topic', fileLacks('topic'), false],
  ['the Raft state lacks a topic', raftLacks('topic'), true],
  ['it lacks an older segment', raftLacks('older'), false],
  ['a salvage corrects it', { ...raftLacks('newer'), plannedRaft: 'salvage' }, false],
  ['only some segments were read', { ...fileLacks('newer'), isPartial: true }, false],
])('whether the metadata is outdated if %s', (_, facts, expected) => {
  expect(isMetadataOutdated({ ...CURRENT, ...facts })).toBe(expected);
});

type Evidence = Parameters<typeof mayShowDeletions>[0];

const SNAPSHOT = snapshotOf(topicJson('t', [activeJson(0)]));
const copies = (segment: string, count: number, base = 0n) =>
  NODES.slice(0, count).map((node) => ({ node, segment, base, end: base + 5n }));
/** Every node has the listed segment, and the topic `gone`. The first `count` have the next segment. */
const nextOn = (count: number) => ({
  files: probedFiles([
    ...copies('t-r0-s0', 3),
    ...copies('gone-r0-s0', 3),
    ...copies('t-r0-s1', count, 5n),
  ]),
});
/** Only n1 was read. The first record of its listed segment has the time 100. */
const nextOnlyRead = (time?: number, listed = [{ base: 0n, end: 5n, time: 100 }]) => ({
  files: probedFiles(
    [...listed, { segment: 't-r0-s1', base: 5n, end: 9n, ...(time !== undefined && { time }) }],
    ['malachi@n1'],
  ),
});
/** Only n1 was read. The newest seal has the time 100, and the topic `idle` has one range, which is empty. */
const besideSeal = (segment: string, time: number) => ({
  snapshot: snapshotOf(topicJson('t', [sealedJson(0, { sealed_at: 100 })]), topicJson('idle', [])),
  files: probedFiles([{ segment, base: 0n, end: 5n, time }], ['malachi@n1']),
});
const RAFT = { snapshot: { ...SNAPSHOT, isCurrent: true }, usesRaftState: true };

test.each<[string, Partial<Evidence>, boolean]>([
  ['a snapshot that lacks only a topic', {}, true],
  ['a snapshot that lacks a segment of one node', nextOn(1), true],
  ['a snapshot that lacks a segment of a write quorum', nextOn(2), false],
  ['a snapshot that lacks a later segment of the only node read', nextOnlyRead(100), false],
  ['a snapshot that lacks a backdated successor on the only node read', nextOnlyRead(99), false],
  [
    'a snapshot that lacks an earlier segment, which continues no copy on that node',
    nextOnlyRead(99, [{ base: 0n, end: 3n, time: 100 }]),
    true,
  ],
  ['a snapshot that lacks a segment without records on that node', nextOnlyRead(), true],
  ['a snapshot that lacks the only segment of its range on that node', nextOnlyRead(1, []), false],
  ['an empty range with a segment from before the seal', besideSeal('idle-r0-s0', 99), true],
  ['an empty range with a later segment', besideSeal('idle-r0-s0', 100), false],
  ['a snapshot that lacks the range of an earlier segment', besideSeal('idle-r1-s0', 99), false],
  ["a snapshot that the nodes' Raft state replaces", { prefersOwnState: true }, false],
  ['an excerpt', { snapshot: { ...SNAPSHOT, isExcerpt: true } }, false],
  ['a file without topics', { snapshot: snapshotOf() }, false],
  ['no metadata', { snapshot: null }, false],
  ['Raft state without topics', { ...RAFT, snapshot: { ...snapshotOf(), isCurrent: true } }, true],
  ['incomplete Raft state', { ...RAFT, snapshot: { ...SNAPSHOT, isCurrent: false } }, false],
  ['old Raft state on the volumes', { ...RAFT, ...nextOn(3) }, true],
  ['old Raft state from elsewhere', { ...RAFT, ...nextOn(3), start: { offVolume: NODES } }, false],
  ['current Raft state from elsewhere', { ...RAFT, start: { offVolume: NODES } }, true],
])('whether %s may show deletions', (_, facts, expected) => {
  const usual = { snapshot: SNAPSHOT, usesRaftState: false, prefersOwnState: false, start: {} };
  expect(mayShowDeletions({ ...usual, ...nextOn(0), ...facts })).toBe(expected);
});

type MinorityFacts = Parameters<typeof manualCopySignOf>[0];

/** The first `count` nodes have each segment. All of `nodes` were read, and have the listed one. */
function unlistedOn(
  segments: readonly (readonly [name: string, kind: Unlisted, count: number, base?: bigint])[],
  nodes = NODES,
) {
  const listed = copies('t-r0-s0', nodes.length);
  const others = segments.flatMap(([name, , count, base]) => copies(name, count, base));
  return {
    unlisted: new Map(segments.map(([name, kind]) => [name, kind])),
    files: probedFiles([...listed, ...others], nodes),
  };
}
const COPY = ['old-t-r0-s0', 'topic', 1] as const;
const replicatedOn = (count: number) => ({
  snapshot: snapshotOf(topicJson('t', [activeJson(0, { replica_set: NODES.slice(0, count) })])),
  ...unlistedOn([COPY], NODES.slice(0, count)),
});

test.each<[string, Partial<MinorityFacts>, boolean]>([
  ['one node of three has a copy', {}, true],
  ['one node of two has it', replicatedOn(2), true],
  ['the only node has it', replicatedOn(1), false],
  ['two nodes of three have it', unlistedOn([['old-t-r0-s0', 'topic', 2]]), false],
  ['a node was not read', unlistedOn([COPY], NODES.slice(0, 2)), false],
  ['a later segment does not continue its range', unlistedOn([['t-r0-s9', 'newer', 1, 2n]]), true],
  ['a later segment continues its range', unlistedOn([['t-r0-s1', 'newer', 1, 5n]]), false],
  ['a majority has another unlisted topic', unlistedOn([COPY, ['u-r0-s0', 'topic', 3]]), false],
  ['a majority has an expired segment', unlistedOn([COPY, ['u-r0-s0', 'older', 3]]), true],
  ["the nodes' Raft state lacks another segment", raftLacks('newer'), false],
  ['a seal is in doubt', { staleness: new Map([['t-r0-s0', 'unowned']]) }, false],
  ['a listed segment has expired', { expiries: new Map([['t-r0-s0', 'outdated']]) }, false],
  ['every segment is listed', unlistedOn([]), false],
  ['there is no metadata', { snapshot: null }, false],
])('whether only a minority has the unlisted segments if %s', (_, facts, expected) => {
  const usual = { ...CURRENT, snapshot: SNAPSHOT, staleness: new Map(), ...unlistedOn([COPY]) };
  expect(manualCopySignOf({ ...usual, ...facts })).toBe(expected ? 'minority' : null);
});
