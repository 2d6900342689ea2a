import { describe, expect, test } from 'vitest';
import type { DeletedSegment } from '../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { rangeKey } from '../../../src/format/layout/names.js';
import { UnlistedSegments, type Unlisted } from '../../../src/policy/metadata/unlisted.js';
import { probedFiles, type ProbedCopy } from '../../helpers/clusters/probes.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';
import type { OwnState } from '../../../src/policy/metadata/contradictions.js';
import {
  dangerousLeftovers,
  possibleHolders,
  type LeftoverProof,
} from '../../../src/policy/metadata/dangerous-leftovers.js';

const [N1, N2] = NODES as [string, string];
const S1 = 't-r0-s1';
const listing = (...segments: Record<string, unknown>[]): Snapshot =>
  snapshotOf(topicJson('t', segments), topicJson('other', [activeJson(0)]));
const RETIRED = snapshotOf(topicJson('t', [], { state: 'sealed' }));

/** Copies on the first `count` nodes. */
const on = (count: number, facts: ProbedCopy = {}): ProbedCopy[] =>
  NODES.slice(0, count).map((node) => ({ node, segment: S1, base: 5n, bytes: 100n, ...facts }));

type Case = [string, Unlisted | null, Snapshot, ProbedCopy[], nodes?: string[]];

function check(...[, expected, snapshot, copies, nodes]: Case): void {
  expect(new UnlistedSegments(snapshot, probedFiles(copies, nodes)).classify(S1)).toBe(expected);
}

describe('with Raft state', () => {
  const current = (snapshot: Snapshot): Snapshot => ({ ...snapshot, isCurrent: true });
  const deleting = (snapshot = listing(), starts = [5n], replicaSet = NODES): Snapshot => {
    const entry = { name: S1, replicaSet, byteSize: 100n };
    const entries = starts.map((startOffset) => ({ ...entry, startOffset }));
    return { ...current(snapshot), deleted: new Map([[S1, entries]]) };
  };
  const other = { bytes: 99n };

  test.each<Case>([
    ['a deleted segment on every node', 'leftover', deleting(), on(3)],
    ['a segment of a deleted topic', 'leftover', deleting(snapshotOf()), on(1)],
    [
      'a deleted segment of incomplete state',
      'leftover',
      { ...deleting(), isCurrent: false },
      on(1),
    ],
    ['one copy of another size', 'leftover', deleting(), on(1, other)],
    ['one such copy, with a lost volume', 'leftover', deleting(), on(1, other), [N1, N2]],
    ['one such copy, on the only volume', 'newer', deleting(), on(1, other), [N1]],
    ['one such copy, without replication', 'newer', deleting(listing(), [5n], [N1]), on(1, other)],
    ['two copies of another size', 'newer', deleting(), on(2, other)],
    [
      'one of two replicas with another size',
      'leftover',
      deleting(listing(), [5n], [N1, N2]),
      [...on(1), ...on(1, { ...other, node: N2 })],
    ],
    ['two preallocated copies', 'leftover', deleting(), on(2, { allocated: 4096n })],
    [
      'two copies whose padding gives the deleted size',
      'newer',
      deleting(),
      on(2, { ...other, allocated: 100n }),
    ],
    ['two empty copies', 'leftover', deleting(), on(2, { bytes: 0n })],
    ['a copy with another start', 'newer', deleting(), on(1, { base: 6n })],
    [
      'a copy of the first of two deleted segments',
      'leftover',
      deleting(listing(), [5n, 6n]),
      on(1),
    ],
    ['one copy without a deletion', 'newer', current(listing()), on(1)],
    ['a name that is listed again', null, deleting(listing(activeJson(1))), on(1)],
    ['a segment before an unwritten one', 'leftover', current(listing(activeJson(2))), on(3)],
    ['a segment before a lost one', 'older', current(listing(sealedJson(2))), on(3)],
    ['a retired range of incomplete state', 'older', { ...RETIRED, isCurrent: false }, on(1)],
  ])('%s is %s', check);

  const until = (snapshot: Snapshot): Snapshot => ({ ...snapshot, changedAt: 10n });
  const writtenLater = { time: 11 };

  test.each<Case>([
    ['a majority that is newer than the state', 'newer', until(deleting()), on(2, writtenLater)],
    ['a majority that is as old', 'leftover', until(deleting()), on(2, { time: 10 })],
    ['a majority of unknown age', 'leftover', until(deleting()), on(2)],
    ['a majority beside a state of unknown age', 'leftover', deleting(), on(2, writtenLater)],
    [
      'newer copies of two histories',
      'leftover',
      until(deleting()),
      [...on(1, writtenLater), ...on(1, { time: 12, node: N2 })],
    ],
    [
      'newer copies, one with a corrupt first record',
      'newer',
      until(deleting()),
      [...on(1, writtenLater), ...on(1, { time: 12, node: N2, corrupt: 'first record' })],
    ],
    ['one newer copy', 'leftover', until(deleting()), on(1, writtenLater)],
    [
      'newer copies on one replica and another node',
      'newer',
      until(deleting(listing(), [5n], NODES.slice(1))),
      on(2, writtenLater),
    ],
    [
      'newer copies of a number that the range has passed',
      'leftover',
      until(deleting(listing(activeJson(2)))),
      on(3, writtenLater),
    ],
  ])('with the deleted size, %s is %s', check);

  test.each<[string, OwnState['kind'], Snapshot, LeftoverProof | undefined]>([
    ['an empty range', 'majority', deleting(), 'expired'],
    ['a range before its number', 'majority', deleting(listing(activeJson(0))), 'expired'],
    ['a range at its number', 'majority', deleting(listing(activeJson(1))), undefined],
    ['a range past its number', 'majority', deleting(listing(activeJson(2))), undefined],
    ['a retired range', 'majority', deleting(RETIRED), undefined],
    ['a deleted topic', 'majority', deleting(snapshotOf()), undefined],
    ['a range without its deletion', 'majority', current(listing()), 'presumed'],
    ['an empty range', 'minority', deleting(), 'presumed'],
    ['an empty range', 'absent', listing(), 'presumed'],
  ])('the danger of a leftover of %s, if the Raft state is: %s', (_, kind, snapshot, expected) => {
    const state = { snapshot: listing(), own: { kind, snapshot } };
    expect(dangerousLeftovers([S1, 'notes'], state, probedFiles(on(1))).get(S1)).toBe(expected);
  });

  test.each<[number, readonly string[], LeftoverProof]>([
    [11, NODES, 'expired'],
    [11, [N1, N2], 'presumed'],
    [10, [N1], 'expired'],
  ])('one copy from time %i, with the volumes of %j, is %s', (time, nodes, expected) => {
    const snapshot = { ...until(deleting()), nodes: new Set(NODES) };
    const state = { snapshot, own: { kind: 'majority', snapshot } } as const;
    expect(dangerousLeftovers([S1], state, probedFiles(on(1, { time }), nodes)).get(S1)).toBe(
      expected,
    );
  });

  test.each<[string, Snapshot | null, string[]]>([
    ['can be reused', deleting(listing(), [5n], [N1, 'removed@node']), [N1]],
    ['is listed again', deleting(listing(activeJson(1)), [5n], [N2]), [N2]],
    ['is passed', deleting(listing(activeJson(2))), []],
    ['is not recorded', listing(), []],
    ['has no metadata', null, []],
  ])('the possible holders of a deleted name that %s', (_, snapshot, expected) => {
    expect(possibleHolders(snapshot)).toEqual(expected);
  });

  describe('that may predate a restart of the range', () => {
    const later = listing(activeJson(2, { start_offset: 5 }));
    const old = deleting(later);
    const listed = (count: number, base = 5n) => on(count, { segment: 't-r0-s2', base });
    const first = on(3, { segment: 't-r0-s0', base: 0n });
    const twoReplicas = deleting(
      listing(activeJson(2, { start_offset: 5, replica_set: [N1, N2] })),
    );

    test.each<Case>([
      ['other records, while the listed segment is gone', 'newer', old, on(2, other)],
      [
        'other records, while one node keeps the listed segment',
        'newer',
        old,
        [...on(2, other), ...listed(1)],
      ],
      [
        'other records, while the listed name starts elsewhere',
        'newer',
        old,
        [...on(2, other), ...listed(3, 6n)],
      ],
      [
        'two short copies before the listed segment',
        'leftover',
        old,
        [...on(2, other), ...listed(2)],
      ],
      [
        'two short copies, while one of two replicas has it',
        'leftover',
        twoReplicas,
        [...on(2, other), ...listed(1)],
      ],
      [
        'two short copies before a stored and an unwritten segment',
        'leftover',
        deleting(listing(sealedJson(2, { start_offset: 5 }), activeJson(3, { start_offset: 8 }))),
        [...on(2, other), ...listed(3)],
      ],
      ['other records on every former replica', 'older', old, [...on(3, other), ...listed(3)]],
      ['a majority whose deletion is not recorded', 'newer', { ...old, deleted: new Map() }, on(2)],
      ['one of two such copies', 'leftover', { ...twoReplicas, deleted: new Map() }, on(1)],
      [
        'a majority of fences without records',
        'leftover',
        { ...old, deleted: new Map() },
        NODES.map((node) => ({ node, segment: S1 })),
      ],
      ['the deleted size', 'leftover', old, on(3)],
      ['the deleted size, after a new first segment', 'newer', old, [...on(3), ...first]],
      ['one copy, after a new first segment', 'leftover', old, [...on(1), ...first]],
      [
        'other records in a retired range',
        'leftover',
        deleting(snapshotOf(topicJson('t', [sealedJson(2)], { state: 'sealed' }))),
        on(3, other),
      ],
    ])('%s: %s', check);
  });
});

describe('with a snapshot', () => {
  const active = (end: bigint, time = 1): ProbedCopy[] => [
    { node: N1, end: 2n, time: 1 },
    { node: N2, end, time },
    ...on(1),
  ];
  const next = { segment: 't-r0-s2' };
  const gap = listing(sealedJson(0), activeJson(2, { start_offset: 9 }));

  test.each<Case>([
    ['a segment of a retired range', 'leftover', RETIRED, on(3)],
    ['a segment of an unlisted topic', 'topic', snapshotOf(), on(1)],
    [
      'a segment of an omitted, earlier range',
      'older',
      snapshotOf(topicJson('t', [], { seq: 1 })),
      on(1),
    ],
    [
      'a segment before a stored one',
      'leftover',
      listing(sealedJson(2)),
      [...on(3), ...on(2, next)],
    ],
    [
      'a segment before an expired one',
      'older',
      listing(sealedJson(2)),
      [...on(2), ...on(1, next)],
    ],
    ['two copies in a gap', 'leftover', gap, on(2)],
    ['three copies in a gap', 'older', gap, on(3)],
    ['one copy in an empty range', 'leftover', listing(), on(1)],
    ['one copy, in an excerpt', 'newer', { ...listing(), isExcerpt: true }, on(1)],
    ['one copy, with a lost volume', 'newer', listing(), on(1), [N1, N2]],
    [
      'one copy, without replication',
      'newer',
      listing(sealedJson(0, { replica_set: [N1] })),
      on(1),
    ],
    ['two copies in an empty range', 'newer', listing(), on(2)],
    ['one copy beside a live segment', 'newer', listing(), [...on(1), ...on(2, next)]],
    ['one copy that continues a seal', 'newer', listing(sealedJson(0, { length: 5 })), on(1)],
    ['one copy that starts elsewhere', 'leftover', listing(sealedJson(0)), on(1)],
    ['one copy that continues an active copy', 'newer', listing(activeJson(0)), active(5n)],
    ['one copy that continues no active copy', 'leftover', listing(activeJson(0)), active(4n)],
    ['one copy that continues another history', 'leftover', listing(activeJson(0)), active(5n, 2)],
  ])('%s is %s', check);
});

describe('a segment before the oldest listed one', () => {
  const stored = on(3, { segment: 't-r0-s2' });
  const snapshot = listing(sealedJson(2));
  const single = listing(sealedJson(2, { replica_set: [N1] }));
  const sound = (count: number) => on(count, { end: 8n });
  const besideN1 = (facts: ProbedCopy) => [...on(1, { end: 8n, ...facts }), ...sound(3).slice(1)];

  test.each<[string, Unlisted, Snapshot, ProbedCopy[], isCorrupt?: true]>([
    ['equal copies on every replica', 'leftover', snapshot, sound(3)],
    ['a blank tail', 'leftover', snapshot, besideN1({ allocated: 4096n })],
    ['a short copy', 'older', snapshot, besideN1({ bytes: 50n, end: 6n })],
    ['an overrun', 'older', snapshot, besideN1({ bytes: 150n, end: 9n })],
    ['a corrupt copy', 'older', snapshot, sound(3), true],
    ['a corrupt copy, and a replica without one', 'leftover', snapshot, sound(2), true],
    ['a corrupt copy, without replication', 'leftover', single, sound(1), true],
    [
      'a corrupt copy, and Raft state',
      'leftover',
      { ...snapshot, isCurrent: true },
      sound(3),
      true,
    ],
  ])('with %s is %s', (_, expected, metadata, copies, isCorrupt) => {
    const hasCorruptCopy = () => isCorrupt === true;
    const files = { ...probedFiles([...copies, ...stored]), hasCorruptCopy };

    expect(new UnlistedSegments(metadata, files).classify(S1)).toBe(expected);
  });
});

test.each([
  [3, 'newer'],
  [0, 'leftover'],
])('one copy beside empty volumes that should have %i records is %s', (length, expected) => {
  const files = { ...probedFiles(on(1), [N1]), emptyNodes: NODES.slice(1) };
  expect(new UnlistedSegments(listing(sealedJson(0, { length })), files).classify(S1)).toBe(
    expected,
  );
});

describe('a recorded deletion', () => {
  const entry = { name: S1, replicaSet: NODES, startOffset: 5n, byteSize: 100n };
  const deleting = (...entries: DeletedSegment[]): Snapshot => ({
    ...listing(),
    isCurrent: true,
    deleted: new Map([[S1, entries]]),
  });
  const uncommitted = { ...entry, isUncommitted: true } as const;

  test.each<Case>([
    ['that an election could undo', 'older', deleting(uncommitted), on(3)],
    [
      'that is the last of three and uncommitted',
      'older',
      deleting(entry, entry, uncommitted),
      on(3),
    ],
    [
      'that has the size of the copies, unlike an earlier one',
      'leftover',
      deleting({ ...entry, byteSize: 99n }, entry),
      on(3),
    ],
    [
      'that gives the start of only one copy',
      'newer',
      deleting(entry),
      [...on(1), { node: N2, segment: S1, base: 6n, bytes: 0n }],
    ],
  ])('%s makes the segment %s', check);
});

describe('with a snapshot, a segment', () => {
  const next = { segment: 't-r0-s2' };
  const ofTwo = (more = {}) => ({ replica_set: [N1, N2], ...more });

  test.each<Case>([
    [
      'before a segment that one of its two replicas has',
      'leftover',
      listing(sealedJson(2, ofTwo())),
      [...on(3), ...on(1, next)],
    ],
    ['on one of two replicas', 'leftover', listing(sealedJson(0, ofTwo())), on(1)],
    [
      'whose only copy continues a copy of a segment whose primary has none',
      'newer',
      listing(activeJson(0)),
      [{ node: N2, end: 5n, time: 2 }, ...on(1)],
    ],
    [
      'whose only copy continues only a history other than that of the primary',
      'leftover',
      listing(activeJson(0)),
      [{ node: N2, end: 5n, time: 2 }, { node: N1, end: 2n, time: 1 }, ...on(1)],
    ],
  ])('%s is %s', check);
});

test.each<[Unlisted, string, number[]]>([
  ['older', 't-r1-s0', [2, 0]],
  ['newer', 't-r3-s0', [2, 0]],
])('a segment of an omitted range is %s if it is %s', (expected, name, ranges) => {
  const snapshot = snapshotOf(...ranges.map((seq) => topicJson('t', [], { seq })));
  expect(new UnlistedSegments(snapshot).classify(name)).toBe(expected);
});

test('lists the segments of a range, and none for an empty one', () => {
  const unlisted = new UnlistedSegments(listing());
  const namesIn = (range: string) => unlisted.listedIn(range)?.map(({ name }) => name);
  const keys = [
    { topic: 'other', range: 0n },
    { topic: 't', range: 0n },
    { topic: 't', range: 1n },
  ].map(rangeKey);
  expect(keys.map(namesIn)).toEqual([['other-r0-s0'], [], undefined]);
});

describe('beside empty volumes, a segment on one node', () => {
  const stored = (segment: string): ProbedCopy => ({ node: N1, segment });

  test.each<[string, Unlisted, Snapshot, ProbedCopy[]]>([
    ['if no listed segment is stored', 'older', listing(activeJson(2)), []],
    ['if they should have a stored active segment', 'newer', listing(), [stored('other-r0-s0')]],
    [
      'if they are no replicas of the only stored segment',
      'leftover',
      snapshotOf(
        topicJson('t', [activeJson(2)]),
        topicJson('other', [activeJson(0, { replica_set: [N1, 'n4@h'] })]),
      ),
      [stored('other-r0-s0'), { node: 'n4@h', segment: 'other-r0-s0' }],
    ],
  ])('%s is %s', (...[, expected, snapshot, copies]) => {
    const nodes = [...new Set([N1, ...copies.map(({ node }) => String(node))])];
    const files = { ...probedFiles([...on(1), ...copies], nodes), emptyNodes: NODES.slice(1) };
    expect(new UnlistedSegments(snapshot, files).classify(S1)).toBe(expected);
  });
});

test('a segment before an unwritten one is a leftover on one node if no volume is empty', () => {
  check('', 'leftover', listing(activeJson(2)), on(1));
});

describe('after an interrupted deletion of offsets 5 to 9,', () => {
  const entry = { name: S1, replicaSet: NODES, startOffset: 5n, endOffset: 10n, byteSize: 100n };
  const snapshot = { ...listing(), isCurrent: true, deleted: new Map([[S1, [entry]]]) };
  const part = (base: bigint, end: bigint, count = 1) => on(count, { base, end, bytes: 40n });

  test.each<Case>([
    ['the last file on one node', 'leftover', snapshot, part(8n, 10n)],
    ['a middle file on one node', 'leftover', snapshot, part(6n, 8n)],
    ['the last file on most nodes', 'newer', snapshot, part(8n, 10n, 2)],
    ['the last file on the only node', 'leftover', snapshot, part(8n, 10n), [N1]],
    ['other offsets on the only node', 'newer', snapshot, part(6n, 8n), [N1]],
    ['a copy that starts earlier', 'newer', snapshot, part(4n, 6n)],
    ['a copy that ends later', 'newer', snapshot, part(9n, 11n)],
    ['an empty copy at the end', 'newer', snapshot, part(10n, 10n)],
  ])('%s is %s', check);
});

describe('in a range that has expired completely, after the deletion of s0,', () => {
  const S0 = 't-r0-s0';
  const entry = { name: S0, replicaSet: NODES, startOffset: 0n, endOffset: 20n, byteSize: 100n };
  const snapshot = {
    ...listing(),
    isCurrent: true,
    changedAt: 10n,
    deleted: new Map([[S0, [entry]]]),
  };
  const copies = (count: number, facts: ProbedCopy = {}): ProbedCopy[] =>
    on(count, { segment: S0, base: 0n, end: 20n, time: 1, ...facts });
  const longer = copies(1, { end: 50n, bytes: 250n });
  const shorter = copies(1, { end: 2n, bytes: 10n });
  const withoutN3 = [N1, N2];

  test.each<Case>([
    ['an equal copy on every replica', 'newer', snapshot, copies(3)],
    ['an equal copy on all replicas but one', 'leftover', snapshot, copies(2)],
    [
      'an empty file on every replica',
      'leftover',
      snapshot,
      on(3, { segment: S0, base: 0n, end: 0n, bytes: 0n }),
    ],
    [
      'an equal copy on every replica, if the deletion is pending',
      'older',
      { ...snapshot, deleted: new Map([[S0, [{ ...entry, isUncommitted: true } as const]]]) },
      copies(3),
    ],
    ['a longer copy, if all nodes were read', 'leftover', snapshot, longer],
    ['a longer copy beside a lost node', 'newer', snapshot, longer, withoutN3],
    ['a shorter copy beside a lost node', 'newer', snapshot, shorter, withoutN3],
    ['an equal copy beside a lost node', 'leftover', snapshot, copies(1), withoutN3],
    ['a newer copy beside a lost node', 'newer', snapshot, copies(1, { time: 11 }), withoutN3],
    [
      'a newer copy, by the Raft state of a minority',
      'leftover',
      { ...snapshot, isFromMinority: true },
      copies(1, { time: 11 }),
      [N1],
    ],
    [
      'a longer copy whose name cannot be reused',
      'leftover',
      { ...RETIRED, nodes: snapshot.nodes, deleted: snapshot.deleted },
      longer,
      withoutN3,
    ],
  ])('%s is %s', (...[, expected, metadata, stored, nodes]) => {
    expect(new UnlistedSegments(metadata, probedFiles(stored, nodes)).classify(S0)).toBe(expected);
  });
});

describe('with the size of the deleted offsets 5 to 9,', () => {
  const entry = { name: S1, replicaSet: NODES, startOffset: 5n, endOffset: 10n, byteSize: 100n };
  const snapshot = { ...listing(), isCurrent: true, deleted: new Map([[S1, [entry]]]) };

  test.each<Case>([
    ['a majority with the same end', 'leftover', snapshot, on(2, { end: 10n })],
    ['a majority with one record less', 'newer', snapshot, on(2, { end: 9n })],
    ['a majority with one record more', 'newer', snapshot, on(2, { end: 11n })],
    ['a majority with corrupt tails', 'leftover', snapshot, on(2, { end: 8n, corrupt: 'tail' })],
    ['a majority whose end is unknown', 'leftover', snapshot, on(2)],
    ['one copy with another end', 'leftover', snapshot, on(1, { end: 9n })],
  ])('%s is %s', check);
});

test.each<[string, Unlisted, ProbedCopy]>([
  ['a first segment written since the newest seal', 'newer', { time: 1000 }],
  ['a first segment written before the newest seal', 'leftover', { time: 999 }],
  ['a first segment without records', 'leftover', {}],
  ['a segment that starts later', 'leftover', { time: 1000, base: 5n }],
  ['a second segment', 'leftover', { time: 1000, segment: S1 }],
])('in an empty range of a snapshot, one copy of %s is %s', (_, expected, facts) => {
  const other = topicJson('other', [sealedJson(0, { sealed_at: 1000, replica_set: [N1, N2] })]);
  const copy = { segment: 't-r0-s0', base: 0n, ...facts };
  const unlisted = new UnlistedSegments(snapshotOf(topicJson('t', []), other), probedFiles([copy]));
  expect(unlisted.classify(copy.segment)).toBe(expected);
});

test.each<[string, boolean, ProbedCopy, readonly string[]]>([
  ['starts at the seal, with older records', true, { time: 9 }, [N1, N2]],
  ['starts elsewhere, with older records', false, { time: 9, base: 6n }, [N1, N2]],
  ['starts elsewhere, with newer records', true, { time: 10, base: 6n }, [N1, N2]],
  ['starts at the seal, and is the only copy on all nodes', false, { time: 10 }, NODES],
])('one copy of a later segment that %s may be on a majority: %s', (_, expected, copy, nodes) => {
  const files = probedFiles([{ time: 10 }, ...on(1, copy)], nodes);
  const unlisted = new UnlistedSegments(listing(sealedJson(0, { length: 5 })), files);
  expect(unlisted.mayBeOnMajority(S1)).toBe(expected);
});
