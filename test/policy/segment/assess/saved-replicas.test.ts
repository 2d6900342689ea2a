import { describe, expect, test } from 'vitest';
import {
  roleOfSavedCopy,
  savedReplicasOf,
  type ProbedCopy,
} from '../../../../src/policy/segment/assess/saved-replicas.js';
import type { SegmentTarget } from '../../../../src/policy/segment/model/assessment-request.js';
import {
  unmeasured,
  type ComparedFile,
  type CopyHolding,
  type MeasuredHolding,
} from '../../../../src/policy/segment/model/copy-holding.js';

const TIME = 1_700_000_000_000n;
const DAY = 86_400_000n;
const ACTIVE: SegmentTarget = { seal: null, activeFrom: 0n, absent: [], without: [] };

function copy(others: Partial<CopyHolding>, time: bigint | null = TIME, node = 'n1'): ProbedCopy {
  const intact = { status: 'ok', records: 5, firstOffset: 0n, fenced: false };
  const holding = { ...unmeasured('missing'), ...intact, ...others } as CopyHolding;
  const firstTimestamp = () => (holding.records ? time : null);
  return {
    node,
    directory: node,
    holding,
    probe: { firstTimestamp, firstIntactTimestamp: () => time },
  };
}

const CORRUPT = copy({ status: 'rot' });
const LONGER: ProbedCopy = { ...CORRUPT, extendsLive: true };
const FENCED = copy({ status: 'rot', fenced: true });
const CORRUPT_AT_START = copy({ status: 'rot', records: 0 });
const MISSING = copy(unmeasured('missing'), null);
const peer = (time: bigint): ProbedCopy => copy({}, time, 'n2');
const reused = (sealedAt: bigint, startOffset = 0n): Partial<SegmentTarget> => ({
  earlier: [{ name: 't-r0-s0', startOffset, replicaSet: ['n1'], byteSize: 9n, sealedAt }],
});

test.each<[string, ProbedCopy, ProbedCopy[], Partial<SegmentTarget>, string]>([
  ['a renamed copy', CORRUPT, [MISSING], {}, 'replica'],
  ['corruption that looks torn', copy({ status: 'torn' }), [MISSING], {}, 'replica'],
  ['a torn write', copy({ status: 'torn', unfinishedWrite: true }), [MISSING], {}, 'donor'],
  ['a bad index', copy({ status: 'bad_index' }), [MISSING], {}, 'donor'],
  ['a sealed segment', CORRUPT, [MISSING], { activeFrom: null }, 'donor'],
  ['another start offset', CORRUPT, [MISSING], { activeFrom: 1n }, 'donor'],
  ['a node outside the replica set', CORRUPT, [peer(TIME)], {}, 'donor'],
  ['an empty live copy', CORRUPT, [copy({ records: 0 })], {}, 'replica'],
  ['a live prefix', LONGER, [copy({})], {}, 'replica'],
  ['newer live records', CORRUPT, [copy({})], {}, 'donor'],
  ['a newer, corrupt live record', CORRUPT, [copy({ status: 'rot', records: 0 })], {}, 'donor'],
  ['an unreadable live copy', CORRUPT, [copy(unmeasured('unreadable'))], {}, 'donor'],
  ['a newer fence', LONGER, [copy({ fenced: true })], {}, 'donor'],
  ['a peer with another history', CORRUPT, [MISSING, peer(TIME + 1n)], {}, 'donor'],
  [
    'a corrupt first record beside a peer',
    CORRUPT_AT_START,
    [MISSING, peer(TIME)],
    {},
    'doubtful_replica',
  ],
  [
    'the same under a new name',
    CORRUPT_AT_START,
    [MISSING, peer(TIME)],
    { earlier: [] },
    'replica',
  ],
  ['a nested backup', { ...CORRUPT, hasNestedCopy: true }, [MISSING], {}, 'donor'],
  ['a reused name outside the replica set', peer(TIME), [MISSING], reused(TIME), 'doubtful_donor'],
  [
    'a reused name, and a newer fence',
    CORRUPT,
    [copy({ records: 0, fenced: true })],
    reused(TIME),
    'doubtful_donor',
  ],
  ['old records outside the replica set', CORRUPT, [], { openedAt: TIME + DAY + 1n }, 'donor'],
  ['a reused name', CORRUPT, [MISSING], reused(TIME), 'doubtful_replica'],
  ['a reused name, and an intact copy', copy({}), [MISSING], reused(TIME), 'doubtful_replica'],
  [
    'a reused name, and no timestamp',
    copy({ status: 'rot' }, null),
    [MISSING],
    reused(0n),
    'doubtful_replica',
  ],
  ['a reused name, and later records', CORRUPT, [MISSING], reused(TIME - 1n), 'replica'],
  ['a reused name at another offset', CORRUPT, [MISSING], reused(TIME, 1n), 'replica'],
  ['a reused name, and a live prefix', LONGER, [copy({})], reused(TIME), 'replica'],
  ['a reused name, and a matching peer', CORRUPT, [MISSING, peer(TIME)], reused(TIME), 'replica'],
  [
    'records from a day before the opening',
    CORRUPT,
    [MISSING],
    { openedAt: TIME + DAY },
    'replica',
  ],
  ['older records', CORRUPT, [MISSING], { openedAt: TIME + DAY + 1n }, 'doubtful_replica'],
  ['a fence, and only a snapshot', FENCED, [MISSING], {}, 'doubtful_replica'],
  ['a fence, and recent records', FENCED, [MISSING], { openedAt: TIME - 1n }, 'replica'],
  ['a fence, and a new name', FENCED, [MISSING], { earlier: [] }, 'replica'],
  [
    'a fence, and records from the moment of the opening',
    FENCED,
    [MISSING],
    { openedAt: TIME },
    'doubtful_replica',
  ],
  [
    'a fence, and no timestamp',
    copy({ status: 'rot', fenced: true }, null),
    [MISSING],
    { openedAt: TIME },
    'doubtful_replica',
  ],
  [
    'a fence on both copies',
    { ...FENCED, extendsLive: true },
    [copy({ fenced: true })],
    {},
    'replica',
  ],
  ['a fence on an intact copy', copy({ fenced: true }), [MISSING], {}, 'donor'],
  ['old records in an intact copy', copy({}), [MISSING], { openedAt: TIME + DAY + 1n }, 'donor'],
  ['an intact copy with the history of a peer', copy({}), [MISSING, peer(TIME)], {}, 'donor'],
  ['one matching peer of two', CORRUPT, [peer(TIME + 1n), MISSING, peer(TIME)], {}, 'replica'],
  [
    'a reused name, and a peer with another history',
    CORRUPT,
    [MISSING, peer(TIME + 1n)],
    reused(TIME),
    'donor',
  ],
  ['a reused name, and newer live records', CORRUPT, [copy({})], reused(TIME), 'donor'],
  [
    'a reused name, and another start offset',
    copy({ firstOffset: 1n }),
    [MISSING],
    reused(TIME),
    'donor',
  ],
  ['a corrupt first record without a peer', CORRUPT_AT_START, [MISSING], {}, 'replica'],
  ['a corrupt first record outside the replica set', CORRUPT_AT_START, [peer(TIME)], {}, 'donor'],
  [
    'a corrupt first record beside a peer, and a reused name',
    CORRUPT_AT_START,
    [MISSING, peer(TIME)],
    reused(TIME),
    'doubtful_replica',
  ],
])('decides the role of a saved copy for %s', (_, saved, replicas, target, role) => {
  expect(roleOfSavedCopy(saved, replicas, { ...ACTIVE, ...target })).toBe(role);
});

test.each<[string, ProbedCopy, ProbedCopy[], string[]]>([
  ['no timestamp beside live records', LONGER, [copy({})], []],
  ['only the first timestamp beside a peer', CORRUPT, [MISSING, peer(TIME)], ['first']],
  [
    'only the first timestamp if its corruption raises a doubt',
    CORRUPT_AT_START,
    [MISSING, peer(TIME)],
    ['first'],
  ],
  [
    'the first intact timestamp if no record can be compared',
    CORRUPT,
    [MISSING],
    ['first', 'first intact'],
  ],
])('reads %s', (_, saved, replicas, expected) => {
  const reads: string[] = [];
  const logged = (name: string, read: () => bigint | null) => () => {
    reads.push(name);
    return read();
  };
  const probe = {
    firstTimestamp: logged('first', saved.probe.firstTimestamp),
    firstIntactTimestamp: logged('first intact', saved.probe.firstIntactTimestamp),
  };
  roleOfSavedCopy({ ...saved, probe }, replicas, ACTIVE);
  expect(reads).toEqual(expected);
});

describe('the choice among saved copies', () => {
  const segment = 't-r0-s0';

  /** A corrupt copy on n1, whose valid prefix ends at `nextOffset`. */
  function backup(
    directory: string,
    nextOffset: bigint,
    size: number,
    others: Partial<MeasuredHolding> = {},
  ): ProbedCopy {
    const files = [{ size } as ComparedFile];
    return { ...copy({ status: 'rot', nextOffset, files, ...others }), directory };
  }

  const BAK = backup('s0.bak', 5n, 500);
  const AFTER_CORRUPTION = { first: 3n, last: 5n, discarded: false, doubtful: false };

  test.each<[string, ProbedCopy, string]>([
    ['more records over more bytes', backup('s0.old', 6n, 400), 's0.old'],
    ['more bytes if the records end together', backup('s0.old', 5n, 501), 's0.old'],
    [
      'a copy whose records after the corruption end later',
      backup('s0.old', 2n, 400, { behindDamage: [AFTER_CORRUPTION] }),
      's0.old',
    ],
    ['a corrupt copy over a longer donor', backup('s0.old', 6n, 600, { status: 'ok' }), 's0.bak'],
  ])('prefers %s', (_, other, directory) => {
    for (const saved of [
      [BAK, other],
      [other, BAK],
    ]) {
      expect(savedReplicasOf(segment, { target: ACTIVE, replicas: [MISSING], saved })).toEqual([
        { node: 'n1', segment, directory, live: null, role: 'replica' },
      ]);
    }
  });

  test.each<[string, ProbedCopy, Partial<SegmentTarget>]>([
    ['a donor', copy({}), {}],
    ['a copy of a sealed segment', BAK, { activeFrom: null }],
    [
      'a copy of a sealed segment without a first offset',
      copy({ status: 'rot', firstOffset: null }),
      { activeFrom: null },
    ],
  ])('does not list %s', (_, saved, target) => {
    const copies = { target: { ...ACTIVE, ...target }, replicas: [MISSING], saved: [saved] };
    expect(savedReplicasOf(segment, copies)).toEqual([]);
  });

  test('lists one copy on each node, with the live copy that must make room', () => {
    const replicas = [MISSING, copy({ records: 0 }, null, 'n2')];
    const saved = ['n1', 'n2', 'n3'].map((node) => ({ ...BAK, node }));
    const target = { ...ACTIVE, ...reused(TIME) };
    expect(savedReplicasOf(segment, { target, replicas, saved })).toMatchObject([
      { node: 'n1', live: null, role: 'doubtful_replica' },
      { node: 'n2', live: 'n2', role: 'doubtful_replica' },
      { node: 'n3', live: null, role: 'doubtful_donor' },
    ]);
  });
});
