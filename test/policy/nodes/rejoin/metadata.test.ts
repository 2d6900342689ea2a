import { expect, test } from 'vitest';
import type {
  DeletedSegment,
  ListedSegment,
} from '../../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../../src/control-plane/snapshot.js';
import { rangeKey } from '../../../../src/format/layout/names.js';
import {
  isSuperseded,
  metadataChanges,
  pendingFailovers,
} from '../../../../src/policy/nodes/rejoin/metadata-changes.js';
import {
  decideRejoin,
  stoppedNodesOf,
  type RejoinFacts,
} from '../../../../src/policy/nodes/rejoin/decide-rejoin.js';
import { futureNames } from '../../../../src/policy/metadata/future-names.js';
import type { ComparedFacts } from '../../../../src/policy/segment/assess/copy-state.js';
import { unmeasured, type CopyHolding } from '../../../../src/policy/segment/model/copy-holding.js';
import {
  isInFlight,
  readingStandings,
  type MetadataHistory,
} from '../../../../src/policy/nodes/rejoin/reading-standing.js';
import { holdingOf, readingOf } from '../../../helpers/operations/readings.js';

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

/** The metadata after the deletion of `sealed(0n)`. */
function afterDeletion(flags: Partial<DeletedSegment>, ...segments: ListedSegment[]): Snapshot {
  const deletion = {
    name: 't-r0-s0',
    startOffset: 0n,
    endOffset: 1n,
    byteSize: 50n,
    sealedAt: 7n,
    replicaSet: [],
    index: 9,
    ...flags,
  };
  return {
    ...listing(...segments),
    isCurrent: false,
    deleted: new Map([[deletion.name, [deletion]]]),
  };
}

const BEFORE = listing({ ...sealed(0n), sealedAt: 7n } as ListedSegment, active(1n));
const EXPIRED = afterDeletion({}, active(1n));
const EXPIRING = afterDeletion({ isUncommitted: true }, active(1n));
const complete = (...segments: ListedSegment[]) => ({ ...listing(...segments), isCurrent: true });
const historyUntil = (snapshot: Snapshot, before = BEFORE): MetadataHistory => ({
  first: BEFORE,
  before,
  latest: { snapshot, own: { kind: 'majority', snapshot } },
});

test.each([
  ['no change', BEFORE, 'current current current'],
  ['a roll', listing(sealed(0n), sealed(1n), active(2n)), 'current changed changed'],
  ['healing', listing(sealed(0n, 'abd'), active(1n)), 'changed current current'],
  ['a committed deletion, with another entry in flight', EXPIRED, 'expired current current'],
  ['a committed deletion that leaves no segment', afterDeletion({}), 'expired unlisted current'],
  ['an uncommitted deletion', EXPIRING, 'unlisted current current'],
  ['the deletion of an earlier s0', afterDeletion({ sealedAt: 6n }), 'unlisted unlisted current'],
  [
    'a deletion inside a Raft snapshot',
    complete(active(2n), { ...active(5n), topic: 'u' }),
    'expired unlisted changed',
  ],
  [
    'the loss of the range',
    complete({ ...active(5n), topic: 'u' }, { ...active(6n), range: 1n }),
    'unlisted unlisted current',
  ],
])('judges the readings of s0, s1 and s2 after %s', (_, after, expected) => {
  const standings = ['t-r0-s0', 't-r0-s1', 't-r0-s2'].map(readingStandings(historyUntil(after)));
  expect(standings.join(' ')).toBe(expected);
});

test('does not take the loss of the newest segment for an expiry', () => {
  const first = listing(sealed(0n), sealed(1n));
  expect(readingStandings({ ...historyUntil(complete(sealed(0n)), first), first })('t-r0-s1')).toBe(
    'unlisted',
  );
});

test.each([
  ['a committed seal', BEFORE, false],
  ['a proposed seal', listing(PROPOSED), true],
  ['an ambiguous seal', listing({ ...PROPOSED, uncertain: 'ambiguous' }), false],
  ['a committed deletion', EXPIRED, false],
  ['a proposed deletion', EXPIRING, true],
  ['an unknown name', listing(), false],
  ['a name that was never deleted', { ...listing(), deleted: new Map() }, false],
])('decides whether to wait for %s', (_, snapshot, expected) => {
  expect(isInFlight('t-r0-s0', snapshot)).toBe(expected);
});

/** Parses the ends of the copies on a, b and c. `-` is a missing copy, and `f` a fence. */
function factsOf(segment: string, ends: string): ComparedFacts {
  const copies = ends
    .split(' ')
    .map((end, at): [string, CopyHolding] => [
      'abc'.charAt(at),
      end === '-'
        ? unmeasured('missing')
        : holdingOf(0, parseInt(end), { fenced: end.endsWith('f') }),
    ]);
  return readingOf(Object.fromEntries(copies), { segment }).facts;
}

const ROLLED = listing(sealed(0n), sealed(1n), active(2n));

test.each<[string, Snapshot, Record<string, string>, string, Snapshot?]>([
  ['nothing', BEFORE, { s0: '1 1 0' }, ''],
  ['an expiry', EXPIRED, {}, ''],
  ['an expiry that leaves a copy on c', EXPIRED, { s0: '1 - 1' }, ''],
  ['an expiry that leaves none on c', EXPIRED, { s0: '1 - -' }, 'gone s0'],
  ['a proposed expiry', EXPIRING, { s0: '1 - -' }, ''],
  ['the expiry of the range', afterDeletion({}), {}, 'outdated s0 s1'],
  ['an expiry that was already read', afterDeletion({}), { s0: '- - 1' }, '', afterDeletion({})],
  ['the reuse of a name', listing({ ...active(1n), openedAt: 5n }), {}, 'outdated s1'],
  ['the listing of a copy on c', ROLLED, { s2: '- - 3' }, 'rolled s1; outdated s2'],
  ['a roll of identical copies', ROLLED, {}, 'rolled s1'],
  [
    'a seal before their end',
    listing({ ...sealed(1n), length: 0n } as ListedSegment),
    {},
    'outdated s1',
  ],
  ['a roll while c lags', ROLLED, { s1: '2f - 1' }, 'rolled s1'],
  ['a roll while b seems ahead', ROLLED, { s1: '1 2 1' }, 'rolled s1'],
  ['a roll without c', ROLLED, { s1: '2 2 -' }, ''],
  ['a roll on other nodes', listing(sealed(1n, 'ab')), {}, '', listing(active(1n, 'ab'))],
  ['a seal that truncates a copy', ROLLED, { s1: '2 3 2' }, 'outdated s1'],
  ['a roll while c is ahead', ROLLED, { s1: '1 1 2' }, 'outdated s1'],
  ['a roll while the primary has no file', ROLLED, { s1: '- 2 2' }, 'outdated s1'],
  ['a roll while c is fenced', ROLLED, { s1: '2 2 1f' }, 'outdated s1'],
  [
    'another seal of a sealed segment',
    listing({ ...sealed(0n), length: 2n } as ListedSegment, active(1n)),
    {},
    'outdated s0',
  ],
  [
    'a roll by b while c is ahead',
    listing(sealed(1n, 'bac')),
    { s1: '2 1 2' },
    'outdated s1',
    listing(active(1n, 'bac')),
  ],
  [
    'a roll by an unread primary',
    listing(sealed(1n, 'dac')),
    { s1: '2 2 2' },
    'outdated s1',
    listing(active(1n, 'dac')),
  ],
  ['a roll and healing', listing(sealed(1n, 'abd')), {}, 'outdated s1'],
  ['a failover', listing(sealed(1n, 'cab')), {}, 'outdated s1', listing(active(1n, 'cab'))],
])(
  'selects what to read again while c is stopped, after %s',
  (_, after, copies, expected, before) => {
    const changes = metadataChanges(historyUntil(after, before), {
      running: ['a', 'b', 'd'],
      stopped: ['c'],
      unhealthy: Object.entries(copies).map(([name, ends]) => factsOf(`t-r0-${name}`, ends)),
      ends: new Map([['t-r0-s1', 2n]]),
    });
    const parts = Object.entries({ ...changes }).flatMap(([kind, names]) =>
      names.length > 0 ? `${kind} ${names.join(' ')}` : [],
    );
    expect(parts.join('; ').replaceAll('t-r0-', '')).toBe(expected);
  },
);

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
    majorities: new Map(),
    unlisted: new Map(),
    hasVolumeFault: false,
    stranded: [],
    strayFiles: [],
    unwritable: [],
    ...findings,
  });
  expect(
    stoppedNodesOf(rejoin)
      .map(({ verdict }) => verdict)
      .join(' '),
  ).toBe(verdicts);
});
