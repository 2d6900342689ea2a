import { describe, expect, test } from 'vitest';
import {
  findingsOf,
  salvaged,
  type Circumstances,
} from '../../../helpers/raft/salvage-notation.js';

const ONE = 's0 0-5';
const SEALED = 'create, register s0 0, seal s0 5';
const LOST_TAIL = { isTailLost: true };
const REUSED = ['reused orders-r0'];
const SPARED = ['reused orders-r0-s0'];
const OMITTED = 'create, -register s0 0, -seal s0 5';
const REWOUND = ['rewound billing'];

/** A title, a log with the expected marks, the copies and the expected findings. */
function testCases(cases: [string, string, string, string[], Circumstances?][]): void {
  test.each(cases)('%s', (...[, log, copies, findings, more]) => {
    expect([salvaged(log, copies, more), findingsOf(log, copies, more)]).toEqual([log, findings]);
  });
}

describe('a consumer', () => {
  testCases([
    ['moves back in an empty range', 'create, gap, commit r0 0 5, +commit r0 0 0', '', REWOUND],
    [
      'moves back in an empty child',
      'create, split r0, gap, commit r1 1 5, +commit r1 1 0',
      '',
      REWOUND,
    ],
    [
      'moves back if its commit precedes the gap',
      `${SEALED}, commit r0 0 5, gap, delete s0, +commit r0 0 0`,
      '',
      REWOUND,
    ],
    [
      'moves back to the end of a sealed segment',
      `${SEALED}, gap, commit r0 0 6, +commit r0 0 5`,
      ONE,
      REWOUND,
    ],
    ['stays at the end of a sealed segment', `${SEALED}, gap, commit r0 0 5`, ONE, []],
    [
      'stays beyond an active segment, which the diagnosis reports',
      'create, register s0 0, gap, commit r0 0 6',
      ONE,
      [],
    ],
    [
      'moves back to the end of a parent',
      `${SEALED}, split r0, gap, commit r1 0 6, +commit r1 0 5`,
      ONE,
      REWOUND,
    ],
    ['stays at the end of a parent', `${SEALED}, split r0, gap, commit r1 0 5`, ONE, []],
    [
      'stays once it has left a parent',
      `${SEALED}, split r0, gap, commit r1 0 6, commit r1 1 0`,
      ONE,
      [],
    ],
    ['stays in an expired parent', 'create, split r0, gap, commit r1 0 5', '', []],
    ['gets the openings that its commits prove', 'create, gap, fenced 2, open, +open', '', []],
    ['gets no opening if all survive', 'create, open, gap, fenced 1', '', []],
  ]);
});

describe('the seal of a segment', () => {
  const AGAIN = '+register s0 0';
  testCases([
    [
      'does not cut a later segment of its name',
      `${OMITTED}, ${AGAIN}`,
      's0 0-8',
      REUSED,
      LOST_TAIL,
    ],
    [
      'does not cut one that a registration shows',
      `${OMITTED}, gap, -register s0 0, ${AGAIN}`,
      's0 0-3',
      REUSED,
    ],
    [
      'does not cut one if the log is an old backup',
      `${OMITTED}, ${AGAIN}`,
      's0 0-8 time=9',
      REUSED,
    ],
    [
      'does not cut one whose records seem older',
      `${OMITTED}, ${AGAIN}`,
      's0 0-8 time=1',
      REUSED,
      LOST_TAIL,
    ],
    [
      'does not apply to one of another start',
      `${OMITTED}, -register s1 5, ${AGAIN}, +seal s0 3, +register s1 3`,
      's0 0-3, s1 3-4',
      REUSED,
    ],
    [
      'takes the consumers of the earlier segment back',
      `${OMITTED}, commit r0 0 5, ${AGAIN}, +commit r0 0 0`,
      's0 0-8',
      [...REUSED, ...REWOUND],
      LOST_TAIL,
    ],
    ['stays above copies that have lost their end', SEALED, 's0 0-3', []],
    ['cuts the overrun of a minority', SEALED, 's0 0-8 n1, s0 0-5 n2+n3', [], LOST_TAIL],
    [
      'cuts an overrun that its successor confirms',
      `${SEALED}, +register s1 5`,
      's0 0-8, s1 5-6',
      [],
      LOST_TAIL,
    ],
    [
      'cuts an overrun whose successor has backdated records',
      `${SEALED}, register s1 5`,
      's0 0-8 time=2, s1 5-6 time=1',
      [],
      LOST_TAIL,
    ],
    ['does not cut every copy under a legal hold', `${OMITTED}, hold, ${AGAIN}`, 's0 0-8', REUSED],
    [
      'does not cut every copy in a retired range',
      `${OMITTED}, ${AGAIN}, +seal s0 8, split r0`,
      's0 0-8',
      REUSED,
    ],
    [
      'does not cut more copies than its successor has',
      `${OMITTED}, -register s1 5, ${AGAIN}`,
      's0 0-8, s1 5-6 n1+n2',
      [...REUSED, 'unlisted orders-r0-s1'],
    ],
  ]);
});

describe('a directory', () => {
  testCases([
    [
      'is listed if it is registered again after its successor has expired',
      `${OMITTED}, -register s1 5, -seal s1 1, gap, -delete s1, register s0 0`,
      's0 0-2',
      [],
    ],
    [
      'is named if it is left over from before its range began again',
      `${SEALED}, register s1 5, seal s1 1, delete s0, delete s1, register s0 0`,
      's0 0-8, s1 5-6 n1',
      ['unlisted orders-r0-s1'],
    ],
    [
      'stays unlisted if it is the short orphan of a range that goes on',
      `${SEALED}, register s1 5, delete s0`,
      's0 0-2 n1, s1 5-6',
      [],
      LOST_TAIL,
    ],
    [
      'stays listed if every replica has survived its deletion',
      `${SEALED}, -delete s0`,
      ONE,
      SPARED,
    ],
    [
      'is listed if it differs from the deleted one',
      `${OMITTED}, -delete s0, +register s0 0`,
      's0 0-2',
      REUSED,
    ],
    [
      'is saved if only a later deletion confirms its own',
      `${SEALED}, register s1 5, seal s1 1, register s2 6, delete s0, delete s1`,
      's0 0-5, s2 6-7',
      ['unlisted orders-r0-s0'],
    ],
    [
      'is listed if its range may have begun again before a later number followed',
      'create, -register s0 0, -seal s0 5, -register s1 5, -seal s1 1, -delete s0, -delete s1, +register s0 0, +seal s0 5, +register s2 5',
      's0 0-5, s2 5-7',
      ['reused orders-r0'],
    ],
    [
      'is listed if it was copied back',
      'create, +register s0 0, +seal s0 5, register s1 5',
      's0 0-5, s1 5-8',
      [],
    ],
    [
      'is named if its successor is gone',
      'create, register s2 9',
      's0 0-5, s2 9-10',
      ['unlisted orders-r0-s0'],
    ],
  ]);
});

describe('a surviving setting', () => {
  testCases([
    ['is in effect although the creation is repeated', 'gap, +create 4, bind, create 4', '', []],
    ['is named if its topic is gone', 'gap, bind, hold', '', ['binding orders', 'hold orders']],
    ['is named if the result refuses it', `${SEALED}, gap, purge r0 9`, ONE, ['purge orders']],
    [
      'is named if it purges stored records after a gap',
      'create, gap, +register s0 0, purge r0 2',
      `${ONE} time=9`,
      ['early_purge orders-r0-s0'],
    ],
  ]);
});

describe('saved metadata', () => {
  const [FIRST, SAVED] = ['+create 8, +register s0 0', ['saved orders-r0-s0']];
  testCases([
    ['gives a seal', `${FIRST}, +seal s0 5`, 's0 0-8 n1, s0 0-5 n2+n3', [], { saved: ONE }],
    ['gives the replicas', `${FIRST} n3+n1`, 's0 0-5 n1', [], { saved: 's0 0-0 open n3+n1' }],
    [
      'gives a segment that is lost',
      `${FIRST}, +seal s0 5, +register s1 5, +seal s1 3`,
      ONE,
      [],
      { saved: 's0 0-5, s1 5-8' },
    ],
    [
      'gives a segment that has expired since',
      `${FIRST}, +seal s0 5, +register s1 5, +delete s0`,
      's1 5-8',
      [],
      { saved: ONE },
    ],
    [
      'yields to a successor on disk',
      `${FIRST}, +seal s0 8, +register s1 8`,
      's0 0-8 n1, s1 8-9',
      SAVED,
      { saved: ONE },
    ],
    ['yields to the records of a majority', FIRST, 's0 0-8', SAVED, { saved: ONE }],
    ['yields to a surviving seal', SEALED, 's0 0-5 n1, s0 0-3 n2+n3', [], { saved: 's0 0-3' }],
  ]);
});

describe('a donor', () => {
  const BOTH = '+create 8, +register s0 0, +seal s0 5, +register s1 5';
  testCases([
    ['gives the oldest segment', BOTH, 's0 0-5 donor, s1 5-8', []],
    ['gives the newest segment', BOTH, 's0 0-5, s1 5-8 donor', []],
    [
      'gives no segment before a hole',
      '+create 8, +register s2 9',
      's0 0-5 donor, s2 9-10',
      ['donor orders-r0-s0'],
    ],
    [
      'gives no segment that would cut a later one',
      '+create 8, +register s0 0',
      's0 0-8, s1 5-8 donor',
      ['donor orders-r0-s1'],
    ],
    [
      'gives no segment that a survivor deletes',
      `${SEALED}, register s1 5, delete s0`,
      's0 0-5 donor, s1 5-8',
      [],
    ],
  ]);
});

describe('a range', () => {
  testCases([
    [
      'forgets a segment with two different seals and no copy',
      `${OMITTED}, gap, -seal s0 3, -register s1 3, +register s1 3`,
      's1 3-4',
      [...REUSED, 'unlisted orders-r0-s0'],
    ],
    [
      'began again if its only directory is far older than its log',
      'create, -register s4 9, -seal s4 1, +register s0 0',
      ONE,
      [...REUSED, 'unlisted orders-r0-s4'],
    ],

    [
      'did not begin again after a deletion under a hold',
      `${SEALED}, hold, !delete s0`,
      `${ONE} time=9`,
      [],
      LOST_TAIL,
    ],
    [
      'is not cut at a leftover directory on one replica',
      'create, gap, +register s0 0',
      `${ONE}, s1 2-3 n1`,
      ['unlisted orders-r0-s1'],
    ],
    [
      'is not cut by an inferred seal that no file confirms',
      'create, -register s0 0, gap, -register s1 2, -seal s1 0, +register s0 0',
      ONE,
      [...REUSED, 'unlisted orders-r0-s1'],
    ],
    [
      'is purged only up to the offset at which it resumes',
      `${SEALED}, +purge r0 0, -purge r0 5, gap, delete s0`,
      '',
      ['shortened_purge orders-r0'],
    ],
    [
      'keeps a purge that ends with its records',
      `${SEALED}, gap, purge r0 5`,
      ONE,
      ['early_purge orders-r0-s0'],
    ],
  ]);
});

test('gives up the commands of a refused topic only once it has no files', () => {
  const log = 'create, -register r2s0 0, -seal r2s0 5, hold, commit r2 1 5, gap, +commit r2 0 0';
  expect(() => salvaged(log, 'r2s0 0-5')).toThrow('no history');
  expect(salvaged(log)).toBe(log);
});

describe('a consumer of a range that began again', () => {
  const READ = `${SEALED}, commit r0 0 5, delete s0, register s0 0`;
  testCases([
    ['moves back if it has not committed since', `${READ}, +commit r0 0 0`, 's0 0-8', REWOUND],
    ['stays if it is at the start', `${SEALED}, commit r0 0 0, delete s0, register s0 0`, ONE, []],
    ['stays if its last commit fits', `${READ}, seal s0 2, commit r0 0 2`, 's0 0-2', []],
    [
      'moves back if its last commit passes the end',
      `${READ}, seal s0 2, commit r0 0 3, +commit r0 0 2`,
      's0 0-2',
      REWOUND,
    ],
  ]);
});

describe('a consumer after a gap', () => {
  testCases([
    [
      'moves back if any commit passes the end',
      `${SEALED}, gap, commit r0 0 6, commit r0 0 2, +commit r0 0 5`,
      ONE,
      REWOUND,
    ],
    [
      'moves back in a lost topic if it has read from any source',
      'gap, commit r0 0 0, commit r0 1 5, +commit r0 0 0',
      '',
      REWOUND,
    ],
    ['stays in a retired range', `${SEALED}, split r0, gap, commit r0 0 6`, ONE, []],
    [
      'gets an opening from the first version that has generations',
      'create, gap, fenced 1, +open',
      '',
      [],
      { versions: [{ index: 0, version: 8 }] },
    ],
    [
      'gets no opening before that version',
      'create, gap, fenced 1',
      '',
      [],
      { versions: [{ index: 0, version: 7 }] },
    ],
  ]);
});

describe('a purge', () => {
  const OPEN = 'create, register s0 0';
  const SHORTENED = ['shortened_purge orders-r0'];
  testCases([
    ['is not named before the first gap', `${SEALED}, purge r0 2`, ONE, []],
    ['is not named if it was refused before the first gap', `${SEALED}, purge r0 9`, ONE, []],
    [
      'is named only for the segments that it reaches',
      `${SEALED}, register s1 5, gap, purge r0 5`,
      's0 0-5, s1 5-8',
      ['early_purge orders-r0-s0'],
    ],
    [
      'is named if it may never have been committed',
      `${SEALED}, purge r0 1, purge r0 2`,
      ONE,
      ['early_purge orders-r0-s0'],
      { lastSure: 4 },
    ],
    ['is not named if it was committed', `${SEALED}, purge r0 2`, ONE, [], { lastSure: 4 }],
    [
      'is not named for an empty segment',
      `${OPEN}, seal s0 0, register s1 0, gap, purge r0 2`,
      's0 0-0, s1 0-5',
      ['early_purge orders-r0-s1'],
    ],
    ['ends with the longest copy', `${OPEN}, +purge r0 5, -purge r0 9`, ONE, SHORTENED],
    [
      'ends at the start of an active segment without a copy',
      `${SEALED}, register s1 5, +purge r0 5, -purge r0 9`,
      ONE,
      SHORTENED,
    ],
    [
      'is shortened only in the range that it passes',
      'create, split r0, register r1s0 0, register r2s0 0, +purge r1 2 r2 5, -purge r1 2 r2 9',
      'r1s0 0-5, r2s0 0-5',
      ['shortened_purge orders-r2'],
    ],
    [
      'is not shortened if it was refused, although an earlier one was accepted',
      `${SEALED}, purge r0 2, purge r0 9`,
      ONE,
      [],
    ],
    ['is not shortened in a retired range', `${SEALED}, purge r0 5, split r0, delete s0`, '', []],
  ]);
});

describe('a hold', () => {
  testCases([
    ['is not named if it is in effect', 'create, gap, hold', '', []],
    ['is not named if it was refused before the first gap', 'hold', '', []],
    ['is not named if it was refused and committed', 'hold', '', [], { lastSure: 1 }],
    ['is not named if its topic was deleted later', 'gap, hold, drop', '', []],
  ]);
});

testCases([
  [
    'a successor confirms the overrun of a later segment too',
    `${SEALED}, register s1 5, seal s1 3, register s2 8`,
    's0 0-5, s1 5-9, s2 8-9',
    [],
  ],
]);

test('a deleted directory stays listed if fewer nodes have its successor', () => {
  const log = `${SEALED}, register s1 5, seal s1 1, register s2 6, delete s0, delete s1`;
  expect(findingsOf(log, 's0 0-5, s2 6-7 n1')).toContain('reused orders-r0');
  expect(salvaged(log, 's0 0-5, s2 6-7 n1')).toContain('+register s0 0');
});

test.each<[string, string, string, boolean]>([
  ['nothing records the seal', 'create, gap', 's0 0-8, s1 3-5', true],
  ['a lost volume may end at the seal', 'create, gap', 's0 0-8 n1+n2, s1 3-5 n1+n2', false],
  ['the range goes on', 'create, gap', 's0 0-8, s1 3-5, s2 5-8', false],
  ['a replica ends at the seal', 'create, gap', 's0 0-8 n1+n2, s0 0-3 n3, s1 3-5 n1+n2', false],
  ['the successor is registered', 'create, gap, register s1 3', 's0 0-8, s1 3-5', false],
  ['the seal survives', 'create, register s0 0, seal s0 3, gap', 's0 0-8, s1 3-5', false],
])('a directory inside its predecessor: %s', (_, log, copies, isRefused) => {
  const salvage = () => salvaged(log, copies);
  if (isRefused) expect(salvage).toThrow('orders-r0-s0 has records beyond its seal');
  else expect(salvage()).toContain('seal s0 3');
});
