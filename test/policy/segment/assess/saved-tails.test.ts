import { describe, expect, test } from 'vitest';
import { MIN_FRAME_BYTES } from '../../../../src/format/frame/frame.js';
import {
  mayHaveSeveralRecords,
  tailMayAddRecords,
} from '../../../../src/policy/segment/assess/saved-tails.js';
import type { SegmentTarget } from '../../../../src/policy/segment/model/assessment-request.js';
import { unmeasured, type CopyHolding } from '../../../../src/policy/segment/model/copy-holding.js';
import type { LogTail } from '../../../../src/policy/segment/model/evidence.js';

/** Each record has 100 bytes. `afterCorruption` more records follow a corrupt one. */
function copy(records: number, afterCorruption = 0): CopyHolding {
  const hidden = { first: BigInt(records + 1), last: BigInt(records + afterCorruption) };
  return {
    ...unmeasured('missing'),
    status: 'ok',
    firstOffset: 0n,
    nextOffset: BigInt(records),
    files: [{ baseOffset: 0n, records, size: 4096, valid: 100 * records, md5: '' }],
    ...(afterCorruption > 0 && {
      behindDamage: [{ ...hidden, discarded: false, doubtful: false }],
    }),
  } as CopyHolding;
}

/** What happened to the live copy beside the saved one. */
const LIVE_COPY = {
  renamed: { differsFromLive: true },
  truncated: { extendsLive: true },
  'not short': {},
} as const;

/** By default, the primary's copy was saved with five intact records, and then truncated. One peer has those five too. */
interface Case {
  readonly node?: 'primary' | 'follower';
  readonly live?: keyof typeof LIVE_COPY;
  readonly holding?: CopyHolding;
  /** The recognized corrupt records after the intact ones, and the unidentified bytes after those. */
  readonly corrupt?: number;
  readonly garbage?: number;
  readonly tail?: Partial<LogTail>;
  /** An inventory from before 0.11.0 does not list the frames. */
  readonly isOldInventory?: true;
  readonly peers?: readonly CopyHolding[];
  readonly target?: Partial<SegmentTarget>;
  readonly unknownEnds?: number;
  readonly isPrimaryServing?: true;
}

function decide(facts: Case): boolean {
  const {
    node = 'primary',
    live = 'truncated',
    holding = copy(5),
    corrupt = 0,
    garbage = 0,
  } = facts;
  const intact = Number(holding.behindDamage?.at(-1)?.last ?? Number(holding.nextOffset) - 1) + 1;
  const frames = {
    end: BigInt(intact + corrupt),
    position: 100 * (intact + corrupt),
    unidentifiedBytes: garbage,
  };
  const tail = {
    sealed: false,
    unfinished: false,
    damagedBytes: 100 * corrupt + garbage,
    ...(!facts.isOldInventory && { frames }),
    ...facts.tail,
  };
  const { peers = [copy(5)], unknownEnds = 1, isPrimaryServing = false } = facts;
  const replicas = new Map(peers.map((peer, at) => [`n${at}`, peer]));
  const target = { seal: null, primary: 'primary', replicas: 3, ...facts.target };
  const saved = { node, holding, tail, ...LIVE_COPY[live] };
  return tailMayAddRecords(saved, {
    replicas,
    target,
    unknownEndCount: unknownEnds,
    isPrimaryServing,
  });
}

const SEALED = { seal: { startOffset: 0n, endOffset: 9n, byteSize: 900n, lost: [] } };
const REUSED_NAME = {
  earlier: [{ name: 't-r0-s0', startOffset: 0n, replicaSet: [], byteSize: 9n }],
};
/** Five records in two files. */
const ROLLED: CopyHolding = {
  ...copy(5),
  files: [
    { baseOffset: 0n, records: 3, size: 300, valid: 300, md5: '' },
    { baseOffset: 3n, records: 2, size: 4096, valid: 200, md5: '' },
  ],
};
const TORN = { damagedBytes: 20, unfinished: true };
const RENAMED_FOLLOWER = { node: 'follower', live: 'renamed' } as const;

describe('a saved tail counts', () => {
  test.each<[string, boolean, Case]>([
    ['no replica has its record', true, { live: 'renamed', corrupt: 1 }],
    ['a peer has its record', false, { live: 'renamed', corrupt: 1, peers: [copy(6)] }],
    ['a peer has only its first record', true, { live: 'renamed', corrupt: 2, peers: [copy(6)] }],
    ['a peer has its record after corruption', false, { corrupt: 1, peers: [copy(2, 3)] }],
    ["a follower's copy was truncated before its records", true, { node: 'follower', corrupt: 2 }],
    [
      'the live copy lacks at most that record',
      false,
      { live: 'not short', corrupt: 1, unknownEnds: 3 },
    ],
    [
      'the copy has no log file',
      false,
      { holding: { ...copy(0), nextOffset: null }, garbage: 200, unknownEnds: 3 },
    ],
    ['it has no bytes', false, { live: 'renamed', target: SEALED, tail: { sealed: true } }],
    ['it is a torn write', false, { live: 'renamed', garbage: 20, tail: TORN }],
    [
      'it looks torn, but its file is sealed',
      true,
      { live: 'renamed', tail: { ...TORN, sealed: true } },
    ],
    [
      'it is a torn write after earlier corruption',
      false,
      { live: 'renamed', holding: copy(2, 2), tail: { damagedBytes: 20 }, unknownEnds: 3 },
    ],
  ])('if %s: %s', (_, expected, facts) => {
    expect(decide(facts)).toBe(expected);
  });
});

describe('garbage at the end of a saved copy counts', () => {
  const majority = { garbage: 200, unknownEnds: 2 };

  test.each<[string, boolean, Case]>([
    ['on a renamed primary', true, { live: 'renamed', garbage: 200 }],
    [
      'on a renamed primary whose peer has a further record',
      false,
      { live: 'renamed', garbage: 200, peers: [copy(6)] },
    ],
    ['on a renamed follower', false, { ...RENAMED_FOLLOWER, garbage: 200 }],
    ['in a sealed segment', true, { node: 'follower', garbage: 200, target: SEALED }],
    [
      'in a sealed segment, where a peer has the next record',
      false,
      { ...majority, garbage: 900, target: SEALED, peers: [copy(6)] },
    ],
    ['on a truncated minority', false, { garbage: 200 }],
    ['on a truncated majority', true, majority],
    ['if the replicas lack intact records too', false, { garbage: 200, peers: [copy(2)] }],
    ['if a peer has records of that size', false, { ...majority, peers: [copy(5), copy(7)] }],
    ['if a peer has one byte less', true, { ...majority, garbage: 201, peers: [copy(7)] }],
    [
      'if that peer has corruption, which hides its size',
      true,
      { ...majority, peers: [copy(2, 4)] },
    ],
  ])('%s: %s', (_, expected, facts) => {
    expect(decide(facts)).toBe(expected);
  });

  test('on a majority of the replicas that were read, if the replica set is unknown', () => {
    const frames = { end: 5n, position: 500, unidentifiedBytes: 200 };
    const tail = { sealed: false, unfinished: false, damagedBytes: 200, frames };
    const saved = { node: 'n0', holding: copy(5), tail, extendsLive: true } as const;
    const counts = (nodes: string[]) =>
      tailMayAddRecords(saved, {
        replicas: new Map(nodes.map((node) => [node, copy(5)])),
        target: { seal: null },
        unknownEndCount: 1,
        isPrimaryServing: false,
      });
    expect([counts(['n0']), counts(['n0', 'n1'])]).toEqual([true, false]);
  });
});

describe('a saved copy without an intact record counts', () => {
  const corrupt = { node: 'follower', holding: copy(0), corrupt: 2, peers: [] } as const;

  test.each<[string, boolean, Case]>([
    ['under a new name', true, corrupt],
    ['under a reused name', false, { ...corrupt, target: REUSED_NAME }],
    ['on a majority', true, { ...corrupt, target: REUSED_NAME, unknownEnds: 2 }],
    [
      'on a renamed primary',
      true,
      { ...corrupt, target: REUSED_NAME, node: 'primary', live: 'renamed' },
    ],
    ['in a sealed segment', true, { ...corrupt, target: { ...REUSED_NAME, ...SEALED } }],
    [
      'unlike one with an intact record',
      true,
      { ...corrupt, target: REUSED_NAME, holding: copy(1) },
    ],
  ])('%s: %s', (_, expected, facts) => {
    expect(decide(facts)).toBe(expected);
  });
});

describe('beside a serving primary, a saved tail counts', () => {
  const one = { ...RENAMED_FOLLOWER, corrupt: 1, isPrimaryServing: true } as const;

  test.each<[string, boolean, Case]>([
    ['with one record on a follower', false, one],
    ['with two records', true, { ...one, corrupt: 2 }],
    ['with one record that a majority may have had', true, { ...one, unknownEnds: 2 }],
    ['with one record of a sealed segment', true, { ...one, target: SEALED }],
    ['with one record on the primary itself', true, { ...one, node: 'primary', live: 'truncated' }],
    ['as one record does beside a stopped primary', true, { ...RENAMED_FOLLOWER, corrupt: 1 }],
  ])('%s: %s', (_, expected, facts) => {
    expect(decide(facts)).toBe(expected);
  });
});

describe('in an old inventory, a saved tail counts', () => {
  const old = { isOldInventory: true, garbage: 200, unknownEnds: 2 } as const;

  test.each<[string, boolean, Case]>([
    ['as garbage', true, old],
    ['unless a peer has records of that size', false, { ...old, peers: [copy(7)] }],
    ['if that peer has one byte less', true, { ...old, garbage: 201, peers: [copy(7)] }],
    [
      'by the offsets that its batches declare',
      true,
      { ...old, unknownEnds: 1, tail: { declaredEnd: 7n } },
    ],
    [
      'only by those offsets',
      false,
      { ...old, garbage: 900, tail: { declaredEnd: 7n }, peers: [copy(7)] },
    ],
    ['from the start of its last file', false, { ...old, holding: ROLLED, peers: [copy(7)] }],
    ['unless it follows earlier corruption', false, { ...old, holding: copy(2, 2) }],
  ])('%s: %s', (_, expected, facts) => {
    expect(decide(facts)).toBe(expected);
  });
});

test.each([
  [1n, 0, false],
  [2n, 0, true],
  [1n, MIN_FRAME_BYTES - 1, false],
  [1n, MIN_FRAME_BYTES, true],
  [0n, 2 * MIN_FRAME_BYTES - 1, false],
  [0n, 2 * MIN_FRAME_BYTES, true],
])(
  'decides whether %d records and %d other bytes may be several records',
  (records, unidentifiedBytes, expected) => {
    const frames = { end: 5n + records, position: 0, unidentifiedBytes };
    expect(mayHaveSeveralRecords(5n, frames)).toBe(expected);
  },
);

test('a tail whose frames are not known is not several records', () => {
  expect(mayHaveSeveralRecords(5n, undefined)).toBe(false);
});
