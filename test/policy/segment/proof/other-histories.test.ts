import { expect, test } from 'vitest';
import {
  findForeignCopies,
  findLeftovers,
  findSuspects,
  hasOutdatedPrimary,
  predates,
} from '../../../../src/policy/segment/proof/reused-names.js';
import type { AssessmentRequest } from '../../../../src/policy/segment/model/assessment-request.js';
import {
  DELETED,
  LIVE,
  OLD,
  historiesOf,
  sealedAt,
  type Copy,
} from '../../../helpers/records/histories.js';
import { runToEnd } from '../../../../src/format/scan/walk.js';
import { findAllLeftovers } from '../../../../src/policy/segment/proof/placeholder-histories.js';

type Case<Result> = [string, Record<string, Copy>, Partial<AssessmentRequest>, Result];

const DAY = 86_400_000n;
const SNAPSHOT = { earlier: undefined };
const PEERS = { a: LIVE, b: LIVE };
const CORRUPT: Copy = { ...OLD, records: 0, verdict: 'rot' };
const from = (baseOffset: bigint): Copy => ({ ...OLD, baseOffset });

test.each([
  [0n, DAY + 1n, true],
  [0n, DAY, false],
  [DAY, DAY, false],
  [null, 2n * DAY, false],
  [0n, null, false],
])('whether a record of %s predates an opening at %s', (time, openedAt, expected) => {
  expect(predates(time, openedAt)).toBe(expected);
});

test.each<Case<string>>([
  ['the Raft log deletes it', { ...PEERS, c: OLD, y: OLD }, {}, 'y expired'],
  [
    'a deletion is not committed',
    { ...PEERS, y: OLD },
    { earlier: [DELETED, { ...DELETED, isUncommitted: true }] },
    'y outvoted',
  ],
  ['there is only a snapshot', { ...PEERS, y: OLD }, SNAPSHOT, 'y outvoted'],
  ['the segment is sealed', { ...PEERS, y: OLD }, sealedAt(50n), 'y expired'],
  ['it starts where no live file does', { ...PEERS, y: from(1n) }, SNAPSHOT, 'y outvoted'],
  [
    'it may have lost its first file',
    { a: { ...LIVE, nextFile: 1n }, b: LIVE, y: from(1n) },
    SNAPSHOT,
    '',
  ],
  ['it has the live history', { ...PEERS, y: LIVE }, {}, ''],
  ['it is newer', { ...PEERS, y: { time: 3n } }, {}, 'y disputed'],
  ['it is newer, and starts later', { ...PEERS, y: { time: 3n, baseOffset: 1n } }, {}, ''],
  [
    'the replicas start with a placeholder',
    { a: { ...LIVE, isFilled: true }, y: OLD },
    {},
    'y disputed',
  ],
  [
    'it starts with a placeholder',
    { ...PEERS, y: { ...OLD, isFilled: true, verdict: 'rot' } },
    {},
    'y disputed',
  ],
  ['it starts corrupt under a reused name', { ...PEERS, y: CORRUPT }, {}, 'y unidentified'],
  ['it starts corrupt under a new name', { ...PEERS, y: CORRUPT }, { earlier: [] }, 'y disputed'],
  ['it starts corrupt, with a snapshot', { ...PEERS, y: CORRUPT }, SNAPSHOT, 'y disputed'],
  ['it is blank', { ...PEERS, y: { ...CORRUPT, verdict: 'blank' } }, {}, 'y disputed'],
  ['it has no log file', { ...PEERS, y: { time: null, baseOffset: null } }, {}, 'y disputed'],
  ['there is no metadata', { ...PEERS, y: CORRUPT }, { activeFrom: null }, ''],
])('the kind of a stray copy if %s', (_, copies, changes, expected) => {
  const { evidence, replicas, request } = historiesOf(copies, changes);
  const found = findForeignCopies(evidence, findLeftovers(evidence, replicas, request), request);
  expect(found.map(({ node, kind }) => `${node} ${kind}`).join()).toBe(expected);
});

test.each<Case<boolean>>([
  [
    'its followers have a newer history',
    { b: LIVE, a: OLD, c: LIVE, y: { time: 3n } },
    SNAPSHOT,
    true,
  ],
  ['other nodes have it', { a: OLD, x: LIVE, y: LIVE }, SNAPSHOT, true],
  ['only one node and a donor have it', { a: OLD, b: LIVE, donor: LIVE }, SNAPSHOT, false],
  ['the newer copies differ', { a: OLD, b: LIVE, c: { time: 3n } }, SNAPSHOT, false],
  ['its followers are older', { a: LIVE, b: OLD, c: OLD }, SNAPSHOT, false],
  ['they agree with it', PEERS, SNAPSHOT, false],
  ['it has no copy', { b: LIVE, c: LIVE }, SNAPSHOT, false],
  ['Raft state names it', { a: OLD, b: LIVE, c: LIVE }, {}, false],
  ['the segment is sealed', { a: OLD, b: LIVE, c: LIVE }, { ...SNAPSHOT, ...sealedAt(50n) }, false],
])('whether the primary is outdated if %s', (_, copies, changes, expected) => {
  const { evidence, request } = historiesOf(copies, changes);
  expect(hasOutdatedPrimary(evidence, request)).toBe(expected);
});

const OPENED = { openedAt: 2n * DAY };
const RECENT: Copy = { time: 2n * DAY };
const FENCED: Copy = { ...LIVE, fenced: true };
const ALONE = { ...OPENED, absent: ['a', 'b'] };

test.each<Case<string>>([
  ['a copy predates the segment', { a: RECENT, c: OLD }, OPENED, 'c'],
  ['there is only a snapshot', { c: OLD }, { ...OPENED, ...SNAPSHOT }, 'c'],
  ['the name is new', { c: OLD, donor: { time: 0n } }, { ...OPENED, earlier: [] }, 'donor'],
  ['an exported range predates it', { donor: { ...OLD, baseOffset: null } }, OPENED, ''],
  [
    'it shares a record with a recent copy',
    {
      a: { ...RECENT, baseOffset: 1n, history: 'same' },
      c: { ...OLD, records: 2, history: 'same' },
    },
    OPENED,
    '',
  ],
  ['only the primary has it', { a: OLD }, OPENED, 'a'],
  ['the primary and a follower have it', { a: OLD, b: OLD }, OPENED, ''],
  ['only the followers have it', { b: OLD, c: OLD }, OPENED, 'b,c'],
  [
    'one of two old copies fits the seal',
    { c: OLD, b: { time: 0n, records: 2 } },
    { ...OPENED, ...sealedAt(50n) },
    '',
  ],
  ['it has exactly the sealed size', { c: OLD }, { ...OPENED, ...sealedAt(50n) }, ''],
  ['it is larger than the seal', { c: OLD }, { ...OPENED, ...sealedAt(49n) }, 'c'],
  ['it is smaller than the seal', { c: OLD }, { ...OPENED, ...sealedAt(51n) }, 'c'],
  ['it ends before the seal', { c: OLD }, { ...OPENED, ...sealedAt(50n, 2n) }, 'c'],
  [
    'it is smaller because it lacks a record',
    { a: RECENT, c: from(1n) },
    { ...OPENED, ...sealedAt(120n, 2n) },
    '',
  ],
  ['no other replica is given', { c: OLD }, ALONE, ''],
  ['an excluded replica is preferred', { c: OLD }, { ...ALONE, prefer: 'a', without: ['a'] }, 'c'],
  ['an absent one is preferred', { c: OLD }, { ...ALONE, prefer: 'a' }, ''],
  ['only a fenced follower has records', { c: FENCED }, {}, 'c'],
  ['that follower is not fenced', { c: LIVE }, {}, ''],
  ['it is the primary', { a: FENCED }, {}, ''],
  ['the primary is unknown', { c: FENCED }, { primary: null }, ''],
  ['it is no replica', { y: FENCED }, {}, ''],
  ['its segment is sealed', { c: FENCED }, sealedAt(1n), ''],
  ['another replica has records', { a: OLD, c: FENCED }, {}, ''],
  ['another replica is fenced', { b: { ...FENCED, records: 0 }, c: FENCED }, {}, ''],
  ['a copy starts beyond the end of the majority', { c: from(2n), a: OLD, b: OLD }, {}, 'c'],
  ['it starts at that end', { ...PEERS, c: from(1n) }, {}, ''],
  ['it starts beyond a minority', { a: OLD, c: from(2n) }, { absent: ['b'] }, ''],
  ['one of two rivals is newer', { a: LIVE, b: OLD, c: from(2n) }, {}, 'c'],
  ['that minority is newer', { a: LIVE, c: from(2n) }, {}, 'c'],
  ['it is newer, but corrupt', { a: { ...LIVE, verdict: 'rot' }, c: from(2n) }, {}, ''],
  ['the later copy has no timestamp', { a: LIVE, c: { time: null, baseOffset: 2n } }, {}, ''],
  [
    'one of the majority is corrupt',
    { a: OLD, b: { ...OLD, verdict: 'rot' }, c: from(2n) },
    {},
    '',
  ],
  ['the majority starts later', { a: OLD, b: from(2n), c: from(2n) }, {}, ''],
])('the suspects if %s', (_, copies, changes, expected) => {
  const { evidence, spans, replicas, request, namesOf } = historiesOf(copies, changes);
  expect(namesOf(findSuspects(evidence, spans, replicas, request))).toBe(expected);
});

const FILLED: Copy = { ...LIVE, isFilled: true, records: 2, history: 'live' };
const PADDED = { a: FILLED, b: FILLED };
const deletedAt = (time: bigint, startOffset = 0n) => ({
  earlier: [{ ...DELETED, sealedAt: time, startOffset }],
});

test.each<Case<string>>([
  ['shares a record', { ...PADDED, y: { ...OLD, records: 2, history: 'live' } }, deletedAt(1n), ''],
  ['differs in a record', { ...PADDED, c: { ...OLD, records: 2 } }, {}, 'c'],
  ['differs, with a snapshot', { ...PADDED, y: { ...OLD, records: 2 } }, SNAPSHOT, 'y'],
  ['differs, and is newer', { ...PADDED, y: { time: 3n, records: 2 } }, {}, ''],
  [
    'has the placeholder itself',
    {
      a: { ...LIVE, records: 2 },
      b: { ...LIVE, records: 2 },
      y: { ...OLD, records: 2, isFilled: true },
    },
    {},
    'y',
  ],
  ['has only a record from before the deleted seal', { ...PADDED, y: OLD }, deletedAt(1n), 'y'],
  ['has only a later record', { ...PADDED, y: OLD }, deletedAt(0n), ''],
  ['starts elsewhere than the deleted segment', { ...PADDED, y: OLD }, deletedAt(1n, 5n), ''],
  ['has only the first record, with a snapshot', { ...PADDED, y: OLD }, SNAPSHOT, ''],
  ['has only the first record, as a donor', { ...PADDED, donor: OLD }, deletedAt(1n), ''],
])('beside a placeholder, the leftovers if a copy %s', (_, copies, changes, expected) => {
  const { evidence, replicas, request, namesOf } = historiesOf(copies, changes);
  expect(namesOf(runToEnd(findAllLeftovers(evidence, replicas, request)))).toBe(expected);
});
