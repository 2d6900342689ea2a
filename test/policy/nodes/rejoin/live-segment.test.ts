import { expect, test } from 'vitest';
import type {
  DeletedSegment,
  ListedSegment,
} from '../../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../../src/control-plane/snapshot.js';
import type { ComparedFacts } from '../../../../src/policy/segment/assess/copy-state.js';
import type {
  CopyRepairPreview,
  RepairPreview,
} from '../../../../src/policy/segment/assess/repair-preview.js';
import type { SegmentReading } from '../../../../src/policy/segment/assess/running-copies.js';
import type { NotKnown } from '../../../../src/policy/segment/findings/segment-facts.js';
import { unmeasured, type CopyHolding } from '../../../../src/policy/segment/model/copy-holding.js';
import {
  countOtherRecords,
  liveSegmentOf,
  type Condition,
  type LiveSegment,
} from '../../../../src/policy/nodes/rejoin/live-segment.js';
import {
  prefixChecks,
  primaryChecks,
  type SpotCheck,
} from '../../../../src/policy/nodes/rejoin/spot-checks.js';
import { UNKNOWN_COPY, standingOfSegment } from '../../../../src/policy/overruns/seal-standing.js';
import { copyPreviewOf, holdingOf, readingOf } from '../../../helpers/operations/readings.js';
import type { Standing } from '../../../../src/policy/overruns/copy-at-seal.js';

const ENTRY: ListedSegment = {
  topic: 't',
  range: 0n,
  segment: 1n,
  name: 't-r0-s1',
  state: 'active',
  startOffset: 10n,
  primary: 'a',
  replicaSet: ['a', 'b', 'c'],
};
const SNAPSHOT: Snapshot = {
  segments: [ENTRY],
  byName: new Map([[ENTRY.name, ENTRY]]),
  foreign: [],
  nodes: new Set('abc'),
};
const FULL = holdingOf(10, 20);
const MISSING = unmeasured('missing');

const upTo = (end: number, rest?: Parameters<typeof holdingOf>[2]) => holdingOf(10, end, rest);
const offsets = (first: number, last: number) => ({ first: BigInt(first), last: BigInt(last) });
const question = (first: number, last: number, what: NotKnown['what'] = 'same_records') => ({
  ...offsets(first, last),
  what,
});
const onC = (rest: Partial<CopyRepairPreview>) => ({
  copies: new Map([['c', copyPreviewOf(rest)]]),
});
const interrupted = (command: string) => ({ unfinished: new Map([['c', command]]) });

/** Offsets 10 to 19 are sealed, and the copy of c has this standing. */
function sealedAs(standing?: Standing): Partial<ComparedFacts> {
  return {
    control: { state: 'sealed', startOffset: 10n, length: 10n, byteSize: 100n },
    seal: standingOfSegment(new Map(standing && [['c', { ...UNKNOWN_COPY, standing }]])),
  };
}

function liveOf(reading: SegmentReading, running = 'ab', snapshot = SNAPSHOT): LiveSegment {
  const live = liveSegmentOf(reading, snapshot, running.split(''));
  if (!live) throw new Error('expected a listed segment');
  return live;
}

/** A copy that starts at offset 10. Each file has this many records, and blank space up to this size. */
function inFiles(...layout: readonly (readonly [records: number, size: number])[]): CopyHolding {
  let end = 10;
  const files = layout.map(([records, size]) => {
    const baseOffset = BigInt(end);
    end += records;
    return { baseOffset, size, valid: 10 * records, records, md5: '' };
  });
  return upTo(end, { files });
}

const LONGER = sealedAs('good_after_settle');
const SHORT = sealedAs('short');
const CLOSED = onC({ blocksAppends: true });

type Details = [Partial<ComparedFacts>?, Partial<RepairPreview>?];

test.each<[string, Condition, CopyHolding, ...Details]>([
  ['a lagging follower', 'intact', upTo(15)],
  ['an interrupted write', 'intact', upTo(15, { status: 'torn', unfinishedWrite: true })],
  ['rot', 'corrupt', upTo(15, { status: 'rot' })],
  ['a lost first file', 'corrupt', holdingOf(11, 20)],
  ['an earlier start', 'foreign', holdingOf(9, 20)],
  ['a start at the last sealed offset', 'corrupt', holdingOf(19, 20), SHORT],
  ['a start at the sealed end', 'foreign', holdingOf(20, 21), SHORT],
  [
    'an empty seal',
    'intact',
    upTo(10),
    {
      ...sealedAs('good'),
      control: { state: 'sealed', startOffset: 10n, length: 0n, byteSize: 0n },
    },
    CLOSED,
  ],
  ['no directory', 'missing', MISSING],
  ['no log file', 'missing', upTo(10, { status: 'empty' })],
  ['a read error', 'unreadable', unmeasured('unreadable')],
  ['a complete copy', 'intact', FULL, sealedAs('good')],
  ['a short copy', 'intact', upTo(19), SHORT],
  ['every record in too few bytes', 'corrupt', upTo(20, { bytes: 99 }), sealedAs('damaged')],
  ['too few records in the sealed size', 'corrupt', upTo(19, { bytes: 100 }), sealedAs('damaged')],
  ['a longer stray', 'intact', upTo(22), sealedAs()],
  ['blank space', 'blank_tail', FULL, LONGER],
  ['a fragment after the seal', 'overrun', upTo(20, { status: 'torn' }), LONGER],
  ['a record after the seal', 'overrun', upTo(21), LONGER],
  ['rot after the seal', 'lasting_overrun', upTo(20, { status: 'rot' }), LONGER],
  ['rot that a settle kept', 'lasting_overrun', upTo(20, { status: 'rot' }), sealedAs('good')],
  ['a record after the seal of a settled copy', 'lasting_overrun', upTo(21), sealedAs('good')],
  ['blank space in a settled copy', 'intact', inFiles([10, 500]), sealedAs('good')],
  ['a file of zeros that exceeds the sealed size', 'unfillable', inFiles([0, 101]), SHORT],
  ['a file of zeros with the sealed size', 'intact', inFiles([0, 100]), SHORT],
  ['a last file of zeros that exceeds it', 'unfillable', inFiles([5, 50], [0, 51]), SHORT],
  ['a last file of zeros that does not', 'intact', inFiles([5, 50], [0, 49]), SHORT],
  ['blank space after a record of a short copy', 'intact', inFiles([1, 500]), SHORT],
  ['a file of zeros in an active segment', 'intact', inFiles([0, 500])],
  ['an empty sealed file', 'unfillable', upTo(10), SHORT, CLOSED],
  ['an empty sealed file on a follower', 'unfillable', upTo(10), {}, CLOSED],
  ['the same on a fenced follower', 'intact', upTo(10, { fenced: true }), {}, CLOSED],
  ['the same on a primary', 'unfillable', upTo(10), { primary: 'c' }, CLOSED],
  ['the same on a fenced primary', 'intact', upTo(10, { fenced: true }), { primary: 'c' }, CLOSED],
  [
    'the same in a stray',
    'intact',
    MISSING,
    { copies: new Map(), strays: new Map([['c', upTo(10)]]) },
    CLOSED,
  ],
  ['an interrupted settle', 'overrun', FULL, { ...LONGER, ...interrupted('settle') }],
  ['an interrupted settle without a seal', 'interrupted', FULL, interrupted('settle')],
  [
    'an interrupted repair',
    'interrupted',
    FULL,
    { ...LONGER, ...interrupted('repair') },
    { leftovers: ['c'] },
  ],
  [
    'a placeholder for a record of a peer',
    'corrupt',
    upTo(25, { filled: [offsets(19, 19), offsets(22, 22)] }),
  ],
  ['a placeholder for a lost record', 'intact', upTo(25, { filled: [offsets(20, 20)] })],
])('classifies %s as %s', (_, condition, copy, facts, preview) => {
  expect(liveOf(readingOf({ c: copy, a: FULL }, facts, preview)).copies[0]?.condition).toBe(
    condition,
  );
});

test('takes a file of zeros on a running node for the start of a refill', () => {
  const reading = readingOf({ c: inFiles([0, 101]), a: FULL }, SHORT);
  expect(liveOf(reading, 'abc').copies[0]?.condition).toBe('intact');
});

test.each<[string, Condition, CopyHolding]>([
  ['every record', 'intact', FULL],
  ['a smaller short copy', 'intact', inFiles([5, 499])],
  ['a short copy of the same preallocated size', 'unfillable', inFiles([5, 500])],
  ['an overrun, which settle would refuse', 'corrupt', upTo(21)],
])(
  'beside a seal with the size of a preallocated file, classifies %s as %s',
  (_, condition, copy) => {
    const padded = { ...inFiles([10, 500]), fenced: true } as CopyHolding;
    const damaged = { ...UNKNOWN_COPY, standing: 'damaged' } as const;
    const reading = readingOf(
      { c: copy, a: padded },
      {
        control: { state: 'sealed', startOffset: 10n, length: 10n, byteSize: 500n },
        seal: standingOfSegment(
          new Map([
            ['a', damaged],
            ['c', damaged],
          ]),
        ),
      },
    );

    const live = liveOf(reading, 'ab', { ...SNAPSHOT, isCurrent: true });

    expect(live.copies.map((one) => one.condition)).toEqual([condition, 'intact']);
    expect(live.hasWrongSize).toBe(true);
  },
);

test.each<[string, Condition, Partial<DeletedSegment>[]?]>([
  ['committed', 'expired', [{}]],
  ['not committed', 'foreign', [{}, { isUncommitted: true }]],
  ['not recorded', 'foreign'],
])('classifies a leftover whose deletion is %s as %s', (_, condition, deletions) => {
  const deleted = new Map(deletions && [[ENTRY.name, deletions as DeletedSegment[]]]);
  const live = liveOf(readingOf({ c: FULL }, {}, { leftovers: ['c'] }), 'ab', {
    ...SNAPSHOT,
    deleted,
  });
  expect(live.copies[0]?.condition).toBe(condition);
});

test('describes the roles and ends of the copies, and the lost replicas', () => {
  const behindDamage = [{ ...offsets(16, 17), discarded: false, doubtful: false }];
  const copies = { a: upTo(15, { behindDamage, fenced: true }), c: MISSING };
  const reading = readingOf(copies, { strays: new Map([['d', FULL]]) }, onC({ rivals: ['d'] }));
  expect(liveOf(reading)).toMatchObject({
    sealedEnd: null,
    hasLoss: false,
    lost: ['b'],
    copies: [
      { role: 'primary', end: 18n, isRunning: true, isFenced: true, rivals: [] },
      { role: 'follower', end: 10n, isRunning: false, isFenced: false, rivals: ['d'] },
      { role: 'stray', end: 20n },
    ],
  });
  const lost = [{ ...offsets(15, 15), timestampBefore: null, timestampAfter: null }];
  expect(liveOf(readingOf({ a: FULL }, SHORT, { lost }))).toMatchObject({
    sealedEnd: 20n,
    hasLoss: true,
    copies: [{ role: 'follower' }],
  });
});

test.each([{ control: null }, { segment: 't-r0-s9' }])(
  'does not judge an unlisted segment: %j',
  (facts) => {
    expect(liveSegmentOf(readingOf({ a: FULL }, facts), SNAPSHOT, [])).toBe(null);
  },
);

test.each<[string, boolean, ...Details]>([
  ['identical copies', true],
  ['different copies that were not assessed', false, { verdict: 'content' }],
  ['a stray that was not assessed', false, { strays: new Map([['d', FULL]]) }],
  ['assessed copies', true, { verdict: 'content' }, onC({})],
  ['a question about its records', false, {}, { notKnown: [question(21, 25)] }],
  ['a question about later records', true, {}, { notKnown: [question(22, 25)] }],
  ['a question about a corrupt tail', true, {}, { notKnown: [question(15, 25, 'damaged_end')] }],
  ['a question about the last sealed record', false, LONGER, { notKnown: [question(19, 21)] }],
  ['a question about an overrun', true, LONGER, { notKnown: [question(20, 21)] }],
  ['outvoted records', false, {}, onC({ isOutvoted: true })],
  ['unverified records', false, LONGER, onC({ unverified: [offsets(15, 16), offsets(20, 21)] })],
  ['an unverified overrun', true, LONGER, onC({ unverified: [offsets(20, 21)] })],
])('decides whether a copy was compared, given %s: %s', (_, expected, facts, preview) => {
  expect(liveOf(readingOf({ c: upTo(22) }, facts, preview)).copies[0]?.isCompared).toBe(expected);
});

test.each([
  ['a fork', FULL, [offsets(17, 17)], 3n],
  ['an unknown fork', FULL, [], 10n],
  ['another segment', holdingOf(0, 20), [offsets(17, 17)], 20n],
])('counts the records that only a stray has after %s', (_, copy, differing, expected) => {
  const reading = readingOf({}, { strays: new Map([['d', copy]]) }, { differing });
  expect(liveOf(reading).copies.map((one) => countOtherRecords(one, reading))).toEqual([expected]);
});

const textOf = (checks: readonly SpotCheck[]): string =>
  checks.map(({ nodes, from, to }) => `${nodes.join('')} ${from}-${to}`).join(', ');

/** A complete copy in three files, with this much blank space in each. */
function padded(...blanks: number[]): CopyHolding {
  const files = [holdingOf(10, 12), holdingOf(12, 14), holdingOf(14, 20)].flatMap(
    (one) => one.files,
  );
  return {
    ...FULL,
    files: files.map((file, at) => ({ ...file, size: file.size + Number(blanks[at]) })),
  };
}

test.each<[string, Record<string, CopyHolding>, string, ...Details]>([
  ['a short stopped copy', {}, 'ca 30-70, cb 30-70'],
  ['a stopped copy as long as its peers', { c: FULL }, 'ca 30-100, cb 30-100'],
  ['a lagging peer too', { b: upTo(15) }, 'ba 30-50, bc 30-50, ca 30-70, cb 30-50'],
  ['a lagging peer alone', { b: upTo(15), c: MISSING }, 'ba 30-50'],
  ['a peer that ends before the range', { b: upTo(13) }, 'ca 30-70'],
  ['overruns', { a: upTo(22), b: MISSING, c: upTo(21) }, 'ca 30-100', LONGER],
  ['blank space in the last file', { a: padded(0, 0, 9) }, 'ca 30-70, cb 30-70'],
  ['blank space in an earlier file', { c: padded(0, 9, 0) }, '', LONGER],
  ['a corrupt peer', { b: upTo(20, { status: 'rot' }) }, ''],
  ['no question', {}, '', {}, { notKnown: [] }],
  [
    'a question that bytes cannot answer',
    {},
    '',
    {},
    { notKnown: [question(13, 19), question(13, 13, 'true_record')] },
  ],
  ['unknown positions', {}, '', {}, { copies: new Map() }],
])('chooses the bytes to compare for %s', (_, copies, expected, facts, preview) => {
  const positions = copyPreviewOf({ uncompared: [{ from: 30, to: 200 }] });
  const reading = readingOf({ a: FULL, b: FULL, c: upTo(17), ...copies }, facts, {
    notKnown: [question(13, 19)],
    copies: new Map(ENTRY.replicaSet.map((node) => [node, positions])),
    ...preview,
  });
  expect(textOf(prefixChecks(reading, liveOf(reading)))).toBe(expected);
});

test.each([
  ['abd', 17, 'ab 50-70'],
  ['abd', 15, ''],
  ['bc', 17, ''],
])(
  'checks whether the primary has caught up, if %s run and b ends at %i',
  (running, end, expected) => {
    const reading = readingOf(
      { b: upTo(end), a: upTo(15), c: FULL },
      { strays: new Map([['d', FULL]]) },
    );
    expect(textOf(primaryChecks(reading, liveOf(reading, running)))).toBe(expected);
  },
);
