import { expect, test } from 'vitest';
import type { ListedSegment } from '../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { rangeKey } from '../../../src/format/layout/names.js';
import {
  changedSegments,
  isSuperseded,
  pendingFailovers,
} from '../../../src/policy/rejoin/metadata-changes.js';
import {
  decideRejoin,
  stoppedNodesOf,
  type RejoinFacts,
} from '../../../src/policy/rejoin/decide-rejoin.js';
import { futureNames } from '../../../src/policy/metadata/future-names.js';

const RANGE = { topic: 't', range: 0n };

/** @param replicas one letter per node, the primary first. */
function active(segment: bigint, replicas = 'abc'): ListedSegment {
  const nodes = { primary: replicas.charAt(0), replicaSet: replicas.split('') };
  return {
    ...RANGE,
    ...nodes,
    segment,
    name: `t-r0-s${segment}`,
    startOffset: segment,
    state: 'active',
  };
}

function sealed(segment: bigint, replicas?: string): ListedSegment {
  return { ...active(segment, replicas), state: 'sealed', length: 1n, byteSize: 50n };
}

function listing(...segments: ListedSegment[]): Snapshot {
  const byName = new Map(segments.map((entry) => [entry.name, entry]));
  return {
    segments,
    byName,
    foreign: [],
    nodes: new Set('abc'),
    ...(segments.length === 0 && { emptyRanges: [RANGE] }),
  };
}

const majority = (...segments: ListedSegment[]) =>
  ({ kind: 'majority', snapshot: listing(...segments) }) as const;
const PROPOSED = { ...sealed(0n), uncertain: 'uncommitted' };

test.each([
  ['is the same', listing(sealed(1n)), false],
  ['lacks a seal', listing(active(1n)), true],
  ['lacks a topic', { ...listing(), emptyRanges: [] }, true],
  ['has an expired segment', listing(sealed(0n), sealed(1n)), true],
  ['is absent', null, false],
])('compares the Raft state with a file that %s', (_, snapshot, expected) => {
  expect(isSuperseded({ snapshot, own: majority(sealed(1n)) })).toBe(expected);
  expect(isSuperseded({ snapshot, own: { kind: 'absent' } })).toBe(false);
});

test.each([
  ['t-r0-s0', true, listing()],
  ['t-r0-s1', false, listing(active(1n))],
  ['t-r0-s2', true, listing(active(1n))],
  ['t-r1-s0', false, listing()],
  ['t-r0-s0', false, { ...listing(), retiredRanges: new Set([rangeKey(RANGE)]) }],
  ['notes', false, listing()],
])('whether a write can still open %s: %s', (name, expected, snapshot) => {
  expect(futureNames(snapshot)(name)).toBe(expected);
});

test.each([
  ['an expiry', listing(active(1n)), []],
  ['a roll', listing(sealed(0n), sealed(1n), active(2n)), ['t-r0-s1', 't-r0-s2']],
  ['the expiry of the range', listing(), ['t-r0-s0', 't-r0-s1']],
  ['the reuse of a name', listing({ ...active(1n), openedAt: 5n }), ['t-r0-s1']],
])('lists the segments to read again after %s', (_, after, names) => {
  expect(changedSegments(listing(sealed(0n), active(1n)), after)).toEqual(names);
});

test.each([
  ['a running primary', [], active(0n), null],
  ['a stopped primary', [], active(0n, 'cab'), 'failover'],
  ['a lost primary', [], active(0n, 'xab'), null],
  ['a lost follower', [], active(0n, 'cax'), null],
  ['too few replicas to seal', [], active(0n, 'cad'), null],
  ['a committed seal', [active(0n, 'cab')], sealed(0n, 'cab'), null],
  ['the uncommitted seal of a failover', [active(0n, 'cab')], PROPOSED, 'changing'],
  ['a seal that stays uncommitted', [PROPOSED], PROPOSED, 'changing'],
  ['an uncommitted change after the seal', [sealed(0n)], PROPOSED, null],
  ['the uncommitted seal of a roll', [active(0n)], PROPOSED, null],
  ['the uncommitted seal of a new segment', [], PROPOSED, null],
])('looks for a pending failover with %s', (_, first, latest, cause) => {
  expect(
    pendingFailovers(listing(...first), listing(latest), {
      running: ['a', 'b'],
      stopped: ['c', 'd'],
    }),
  ).toEqual(cause ? [{ node: 'c', cause, segment: 't-r0-s0' }] : []);
});

const unwritable = (nodes: string, cause: 'full' | 'read_only') =>
  nodes.split('').map((node) => ({ node, cause }));

test.each<[string, Partial<RejoinFacts>, string]>([
  ['no finding', {}, 'start start'],
  ['a pending failover', { snapshot: listing(active(0n, 'eab')) }, 'start wait'],
  ['a vnode member without Raft state', { stranded: ['d'] }, 'stop_cluster start'],
  ['a full volume', { unwritable: unwritable('d', 'full') }, 'unknown start'],
  ['full volumes everywhere', { unwritable: unwritable('abcd', 'full') }, 'unknown start'],
  ['read-only volumes', { unwritable: unwritable('ae', 'read_only') }, 'start unknown'],
  [
    'a read-only view of all volumes',
    { unwritable: unwritable('abcde', 'read_only') },
    'start start',
  ],
  ['a faulty volume', { hasVolumeFault: true }, 'unknown unknown'],
  ['an entry that keeps changing', { unconfirmed: new Set(['t-r0-s0']) }, 'unknown unknown'],
  ['stale metadata', { doubt: 'stale_metadata' }, 'unknown unknown'],
])('gives each of two stopped nodes a verdict after %s', (_, findings, verdicts) => {
  const rejoin = decideRejoin({
    running: ['a', 'b', 'c'],
    stopped: ['d', 'e'],
    snapshot: listing(),
    firstSnapshot: listing(),
    requiredEnds: new Map(),
    unconfirmed: new Set(),
    doubt: null,
    readings: [],
    staleness: new Map(),
    unlisted: new Map(),
    hasVolumeFault: false,
    stranded: [],
    unwritable: [],
    ...findings,
  });
  expect(
    stoppedNodesOf(rejoin)
      .map(({ verdict }) => verdict)
      .join(' '),
  ).toBe(verdicts);
});
