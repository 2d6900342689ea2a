/* The inference needs a draft with topics and ranges, so these tests run it through `salvageMetadata`. */
import { describe, expect, test } from 'vitest';
import { RefusedError } from '../../../../src/errors.js';
import { salvageMetadata } from '../../../../src/policy/raft/salvage/salvage-metadata.js';
import {
  inputsOf,
  salvaged,
  segmentIn,
  type SalvageCase,
} from '../../../helpers/raft/salvage-notation.js';

const ONE = 's0 0-5';
const TWO = 's0 0-5, s1 5-8';
const OPEN = 'create, register s0 0';
const SEALED = `${OPEN}, seal s0 5`;
const BOTH_SEALED = `${SEALED}, register s1 5, seal s1 3`;

function testCases(cases: SalvageCase[]): void {
  test.each(cases)('%s', (...[, log, copies, more]) => {
    expect(salvaged(log, copies, more)).toBe(log);
  });
}

describe('a lost registration', () => {
  testCases([
    ['is not presumed for a gap alone', `${OPEN}, gap, seal s0 5, register s1 5`, TWO],
    ['precedes the seal', 'create, gap, +register s0 0, seal s0 5, register s1 5', TWO],
    ['precedes the successor', 'create, gap, +register s0 0, +seal s0 5, register s1 5', TWO],
    ['is proven by a directory', '+create 8, +register s0 0, +seal s0 5, +register s1 5', TWO],
    [
      'is inserted for each segment in turn',
      'create, gap, +register s0 0, seal s0 5, +register s1 5, seal s1 3, +register s2 8',
      `${TWO}, s2 8-9`,
    ],
    ['starts at the first file', 'create, +register s4 20', 's4 20-25'],
    ['starts at 0 if nothing shows the start', 'create, gap, +register s0 0, seal s0 5'],
    ['otherwise continues the range', `${SEALED}, gap, +register s1 5, seal s1 3`],
    [
      'has as many replicas as the previous set',
      'create, register s0 0 n1+n2, seal s0 5, +register s1 5 n3+n1',
      's0 0-5, s1 5-8 n3',
    ],
    [
      'has as many replicas as the previous set of its own range',
      'create, split r0, register r1s0 0 n1+n2, seal r1s0 5, register r2s0 0, +register r1s1 5 n3+n1',
      'r1s1 5-8 n3',
    ],
    [
      'in a new range has as many replicas as the last set of any range',
      `${SEALED}, split r0, +register r1s0 0`,
      'r1s0 0-2 n1',
    ],
  ]);
});

describe('a surviving registration after a gap', () => {
  testCases([
    ['is kept without proof if nothing contradicts it', 'create, gap, register s0 0'],
    ['is kept without proof after the last proven segment', `${SEALED}, gap, register s1 5`, ONE],
    ['lost a race against an active segment', `${OPEN}, gap, !register s7 5`, ONE],
    [
      'proves no seal if it lost a race',
      `${OPEN}, gap, !register s7 5, +seal s0 5, +register s1 5`,
      TWO,
    ],
    ['yields to a proven segment', `${SEALED}, gap, -register s7 5, +register s1 5`, TWO],
    ['was refused if the segment is listed', `${OPEN}, gap, !register s0 3`, ONE],
    [
      'is omitted if the previous segment grew afterwards',
      `${OPEN}, gap, -register s1 4, seal s0 5, +register s1 5`,
      TWO,
    ],
    [
      'was refused if a retry follows',
      `${OPEN}, gap, !register s1 5, +seal s0 5, register s1 5`,
      TWO,
    ],
    [
      'was refused if the previous seal follows',
      `${OPEN}, gap, !register s1 5, seal s0 5, +register s1 5`,
      TWO,
    ],
  ]);
});

describe('a lost seal', () => {
  testCases([
    ['ends at the successor', `${OPEN}, gap, +seal s0 5, register s1 5`, TWO],
    ['leaves out an overrun', `${OPEN}, gap, +seal s0 5, register s1 5`, 's0 0-7, s1 5-8'],
    [
      'counts 39 bytes for each record that no copy has',
      `${OPEN}, gap, +seal s0 5 108, register s1 5`,
      's0 0-3, s1 5-8',
    ],
    [
      'counts from the start of its segment',
      'create, register s1 5, +seal s1 3, +register s2 8',
      's1 5-8, s2 8-9',
    ],
    [
      'ends with the longest copy if the range was retired',
      `${OPEN}, +seal s0 7, +split r0, +register r1s0 0`,
      's0 0-5 n1+n2, s0 0-7 n3, r1s0 0-2',
    ],
    [
      'is copied from a later seal that fits',
      'create, gap, +register s0 0, +seal s0 5 77, +register s1 5, seal s1 3, !seal s0 5 77',
    ],
    [
      'is not copied from a later seal that does not fit',
      `${OPEN}, gap, +seal s0 5, register s1 5, !seal s0 4`,
      TWO,
    ],
    [
      'is not copied from a seal that preceded the registration',
      'create, !seal s0 3, register s0 0, +seal s0 5, +split r0, +register r1s0 0',
      's0 0-5, r1s0 0-2',
    ],
    [
      'is inserted although an older segment changed last',
      `${SEALED}, register s1 5, replicas s0 n2+n1+n3, +seal s1 3, +register s2 8`,
      `${TWO}, s2 8-9`,
    ],
    ['is not proven by a replica change', `${OPEN}, gap, replicas s0 n1+n2`],
  ]);
});

describe('lost segments between two others', () => {
  testCases([
    [
      'become one segment without copies',
      `${SEALED}, +register s1 5, +seal s1 4 156, +register s3 9`,
      's0 0-5, s3 9-12',
    ],
    [
      'take the number after the last listed segment',
      `${BOTH_SEALED}, +register s2 8, +seal s2 1 39, +register s3 9`,
      `${TWO}, s3 9-12`,
    ],
    [
      'start at the end of the previous copy',
      `${OPEN}, +seal s0 5, +register s1 5, +seal s1 4 156, +register s2 9`,
      's0 0-5, s2 9-12',
    ],
    [
      'start at a surviving seal',
      `${OPEN}, gap, seal s0 4, +register s1 4, +seal s1 5 195, +register s2 9`,
      's0 0-5 n1, s0 0-4 n2+n3, s2 9-12',
    ],
    [
      'are not presumed for unused numbers',
      `${OPEN}, +seal s0 5, +register s3 5`,
      's0 0-7 n1, s0 0-5 n2+n3, s3 5-8',
    ],
    [
      'join a previous segment that has no seal and no copy',
      `${OPEN}, replicas s0 n1+n2, +seal s0 9 351, +register s3 9, +delete s0`,
      's3 9-12',
    ],
  ]);
});

describe('a doubtful seal', () => {
  testCases([
    [
      'is omitted if it ends before the successor',
      `${OPEN}, gap, -seal s0 4, +seal s0 5, register s1 5`,
      TWO,
    ],
    [
      'is omitted if it ends after the start of any later segment',
      `${OPEN}, gap, -seal s0 6, +seal s0 5, register s3 5`,
      's0 0-5, s3 5-8',
    ],
    ['is omitted if the copies have another size', `${OPEN}, gap, -seal s0 5 77`, ONE],
    [
      'stays doubtful after a repeated registration or a replica change',
      `${OPEN}, gap, !register s0 0, replicas s0 n2+n1+n3, -seal s0 5 77`,
      ONE,
    ],
    ['is omitted if it is malformed', `${OPEN}, gap, -seal s0 nil 50, -seal s0 9 nil`, ONE],
    [
      'is kept if nothing shows where the successor starts',
      `${OPEN}, gap, seal s0 5, +register s1 5, seal s1 3`,
      ONE,
    ],
    [
      'is omitted with its range if every copy is longer',
      'create, -register s0 0, -seal s0 4, +register s0 0',
      ONE,
      { lastSure: 3 },
    ],
    [
      'is kept below the overrun of one replica',
      `${OPEN}, gap, seal s0 4`,
      's0 0-5 n1, s0 0-4 n2+n3',
      { lastSure: 4 },
    ],
    [
      'is omitted if it is unapplied, and most replicas have more records',
      `${OPEN}, -seal s0 4`,
      's0 0-4 n1, s0 0-5 n2+n3',
      { lastSure: 2 },
    ],
    [
      'is kept if only half of the replicas have more records',
      'create, register s0 0 n1+n2, seal s0 4',
      's0 0-4 n1, s0 0-5 n2',
      { lastSure: 2 },
    ],
    ['was refused if the segment is sealed', `${SEALED}, gap, !seal s0 4 77`, ONE],
  ]);
});

describe('a surviving deletion of a segment without a seal', () => {
  const CHILD = 'r1s0 0-2';
  testCases([
    [
      'proves the seal if no directory is left',
      `${OPEN}, gap, +seal s0 5 195, delete s0, register s1 5`,
      's1 5-8',
    ],
    ['proves the registration too', 'create, gap, +register s0 0, +seal s0 0, delete s0'],
    [
      'proves the seal if one replica has a leftover',
      `${OPEN}, gap, +seal s0 5, delete s0, +register s1 5`,
      's0 0-5 n1, s1 5-8',
    ],
    [
      'is omitted if most replicas have the segment',
      `${OPEN}, gap, -delete s0, +seal s0 5, +register s1 5`,
      's0 0-5 n1+n2, s1 5-8',
    ],
    [
      'is omitted if a lost volume may have had the segment',
      `${OPEN}, gap, -delete s0, +seal s0 5, register s1 5`,
      's0 0-5 n1, s1 5-8 n1+n2',
    ],

    ['is omitted if the segment is the last on disk', `${OPEN}, gap, -delete s0`, ONE],
    ['was refused if no gap follows the registration', 'create, gap, register s0 0, !delete s0'],
    ['was refused if it is only unapplied', `${OPEN}, !delete s0`, '', { lastSure: 2 }],
    [
      'is omitted if only an inferred split seals the segment',
      `${OPEN}, gap, +seal s0 5, +split r0, register r1s0 0, -delete s0, replicas s0 n2+n1+n3`,
      `${ONE}, ${CHILD}`,
    ],
    [
      'is kept after an inferred split if no directory is left',
      `${OPEN}, gap, +seal s0 0, +split r0, register r1s0 0, delete s0`,
      CHILD,
    ],
    [
      'is kept after an inferred split if a seal precedes it',
      `${OPEN}, gap, +seal s0 5, +split r0, register r1s0 0, !seal s0 5, delete s0`,
      `${ONE} n1, ${CHILD}`,
    ],
    [
      'is kept after a surviving split',
      `${OPEN}, gap, +seal s0 5, split r0, register r1s0 0, delete s0`,
      `${ONE} n1, ${CHILD}`,
    ],
    [
      'stays refused if release 0.7.8 split the range before it sealed the segment',
      `${OPEN}, +seal s0 5, split r0, register r1s0 0, !delete s0, !seal s0 5`,
      `${ONE} n1, ${CHILD}`,
      { versions: [] },
    ],
  ]);
});

describe('a lost deletion', () => {
  const SECOND = 's1 5-8';
  testCases([
    [
      'is presumed if no replica has the segment',
      `${SEALED}, gap, register s1 5, +delete s0`,
      SECOND,
    ],
    ['is not presumed under a hold', `${SEALED}, hold, gap, register s1 5`, SECOND],
    ['is not presumed if a volume is lost', `${SEALED}, gap, register s1 5`, `${SECOND} n1+n2`],
    ['needs a loss after the seal', 'create, gap, register s0 0, seal s0 5, register s1 5', SECOND],
    [
      'needs a loss after the seal, not after a later command',
      `${SEALED}, gap, replicas s0 n1+n2, !seal s0 5, register s1 5, +delete s0`,
      SECOND,
    ],
    ['may be in a lost tail', `${SEALED}, register s1 5, +delete s0`, SECOND, { isTailLost: true }],
    ['may be in a tail that an insertion proves', `${SEALED}, +register s1 5, +delete s0`, SECOND],
    [
      'does not itself prove a lost tail',
      `${SEALED}, gap, register s1 5, seal s1 3, register s2 8, +delete s0`,
      's2 8-9',
    ],
    ['may follow a lost seal', `${OPEN}, gap, +seal s0 5 195, register s1 5, +delete s0`, SECOND],
    ['spares a segment after one on disk', `${BOTH_SEALED}, gap, register s2 8`, 's0 0-5, s2 8-9'],
    [
      'spares an active segment',
      'create, split r0, register r1s0 0, replicas r1s0 n1+n2, gap, register r2s0 0',
      'r2s0 0-2',
    ],
    [
      'is proven by a later deletion, although a hold follows',
      `${BOTH_SEALED}, gap, +delete s0, delete s1, hold`,
    ],
    [
      'waits for the end if no hold follows',
      `${BOTH_SEALED}, gap, delete s1, commit r0 0 0, +delete s0`,
    ],
    [
      'is not proven before a hold by a deletion that precedes the gap',
      `${BOTH_SEALED}, register s2 8, delete s1, gap, seal s2 1, hold`,
    ],
    [
      'spares a segment that is registered again',
      `${OPEN}, gap, +seal s0 5, delete s0, register s0 0, seal s0 5`,
      '',
      { isTailLost: true },
    ],
    [
      'is not proven by an earlier deletion',
      `${BOTH_SEALED}, register s2 8, gap, delete s0, hold`,
      's2 8-9',
    ],
    ['spares a directory that a later hold protects', `${BOTH_SEALED}, gap, delete s1, hold`, ONE],
    [
      'does not unlist the last directory of a range',
      'create, -register s0 0, -seal s0 5, -register s1 5, -seal s1 3, gap, -delete s1, +register s0 0',
      ONE,
    ],
    [
      'precedes a registration that cannot continue the range without it',
      `${BOTH_SEALED}, gap, delete s1, +delete s0, register s2 8`,
      's0 0-5, s2 8-9',
    ],
    [
      'waits for the end if the range can continue',
      `${BOTH_SEALED}, register s2 8, seal s2 1, gap, delete s1, register s3 9, +delete s0`,
      's0 0-5, s2 8-9, s3 9-10',
    ],
    [
      'is not needed for the orphan of a deletion',
      `${SEALED}, register s1 5, delete s0`,
      `${ONE} n1, ${SECOND}`,
    ],
  ]);
});

describe('a purge after a gap', () => {
  testCases([
    [
      'follows only the segments that start below it',
      'create, gap, +register s0 0, purge r0 5, +seal s0 5, +register s1 5',
      TWO,
    ],
    [
      'is kept up to the end of the copies',
      'create, gap, +register s0 0, +seal s0 5, +register s1 5, purge r0 8',
      TWO,
    ],
    [
      'follows a segment whose start is unknown',
      'create, gap, +register s0 0, purge r0 0, seal s0 5',
    ],
    ['is omitted beyond a segment whose seal may be lost', `${OPEN}, gap, -purge r0 6`, ONE],
    [
      'is kept whatever the times of the records that it reaches',
      `${OPEN}, gap, +seal s0 5, +register s1 5, purge r0 6`,
      's0 0-7, s1 5-8 time=5',
    ],
    [
      'ends with the records of a segment that was active',
      'create, gap, register s0 0, +purge r0 5, -purge r0 6',
      ONE,
    ],
    ['ends at the start of a segment without records', `${OPEN}, gap, +purge r0 0, -purge r0 6`],
    ['is left to the state machine if no segment is active', `${SEALED}, gap, purge r0 6`, ONE],
  ]);
});

describe('a lost replica change', () => {
  testCases([
    [
      'adds the node that alone has some records',
      `${OPEN}, +replicas s0 n4+n1+n2+n3`,
      's0 0-3, s0 0-5 n4',
    ],
    ['is not presumed for records after the seal', `${OPEN}, seal s0 3`, 's0 0-3, s0 0-5 n4'],
  ]);
});

test.each([
  ['the registration of orders-r0-s0 is lost. It is not inferred', 'create', `${ONE} batch`],
  ['the seal of orders-r0-s0 is lost', `${OPEN} n1 batch`, 's0 0-5 batch, s1 5-8'],

  ['orders-r0-s0 starts after its successor', 'create', 's0 5-8, s1 4-5'],
  ['orders-r0-s0 has records beyond its seal', OPEN, 's0 0-7, s3 5-8'],
  ['orders-r0-s0 has records beyond its seal', OPEN, 's0 0-7, s1 0-3'],
])('refuses: %s', (reason, log, copies) => {
  expect(() => salvaged(log, copies)).toThrow(reason);
  expect(() => salvaged(log, copies)).toThrow(RefusedError);
});

describe('a range is registered from its directories', () => {
  const OMITTED = 'create, -register s0 0, -seal s0 5';
  testCases([
    [
      'if a segment starts after the seal',
      `${OMITTED}, +register s0 0, +seal s0 6 89, +register s1 6`,
      's0 0-5, s1 6-8',
    ],
    [
      'if a segment starts before the seal',
      `${OMITTED}, +register s0 0, +seal s0 4, +register s1 4`,
      's0 0-5, s1 4-8',
    ],
    [
      'if only a deleted segment continues it',
      `${OMITTED}, -register s1 5, -seal s1 3, -delete s1, +register s0 0, +seal s0 5, +register s1 5, +seal s1 3 117, +register s3 8`,
      's0 0-5, s3 8-9',
    ],
    [
      'if an applied seal has another size',
      'create, gap, -register s0 0, -seal s0 5 77, +register s0 0',
      ONE,
      { lastSure: 4 },
    ],
    [
      'if a later segment has another size',
      'create, -register s1 5, -seal s1 3 7, +register s1 5',
      's1 5-8',
    ],
    ['if a registration has another start', 'create, -register s0 2, +register s0 0', ONE],
    [
      'without a purge that the server refused',
      `${OMITTED}, !purge r0 6, purge r0 2, +register s0 0`,
      's0 0-8',
    ],
  ]);
});

describe('a purge after a gap registers a stored segment', () => {
  const UNCOMMITTED = { lastSure: 0 };
  testCases([
    [
      'if entries are lost since the previous seal',
      `${SEALED}, gap, +register s1 5, purge r0 6`,
      TWO,
    ],
    [
      'not if the only gap precedes that seal',
      `${OPEN}, gap, seal s0 5, purge r0 6, +register s1 5`,
      TWO,
    ],
    [
      'not if the only gap follows the purge',
      `${SEALED}, purge r0 6, gap, +register s1 5`,
      TWO,
      UNCOMMITTED,
    ],
    [
      'after a surviving one that follows its seal directly',
      `${BOTH_SEALED}, gap, +register s2 8, purge r0 9`,
      `${TWO}, s2 8-9`,
    ],
    ['not if the log registers it later', `${SEALED}, gap, purge r0 6, register s1 5`, TWO],
    [
      'not if the log registers it later, after an attempt that was refused',
      `${OPEN}, !register s1 5, seal s0 5, gap, purge r0 6, register s1 5`,
      TWO,
    ],
  ]);
});

test('keeps a committed seal, although most replicas have more records', () => {
  const log = `${OPEN}, gap, seal s0 5`;
  const copies = 's0 0-8 n1+n2, s0 0-5 n3+n4+n5';
  expect(salvaged(log, copies, { lastSure: 4 })).toBe(log);
  expect(salvaged(log, copies, { lastSure: 3 })).toBe(`${OPEN}, gap, -seal s0 5`);
});

describe('a saved segment', () => {
  function salvage(more: object) {
    const inputs = inputsOf('create', '', { saved: ONE });
    Object.assign(segmentIn(inputs.traces, 's0').saved ?? {}, more);
    return salvageMetadata(inputs);
  }

  test('keeps the time of its seal, on which retention depends', () => {
    const seal = salvage({ sealedAt: 7n }).insertions.find(({ name }) => name === 'seal_segment');
    expect(seal?.args.slice(1)).toEqual([5n, 50n, 7n]);
  });

  test('is refused if it has batches', () => {
    expect(() => salvage({ format: 'batch' })).toThrow(
      /registration of orders-r0-s0 is lost.* cannot be checked on a real node/,
    );
  });
});
