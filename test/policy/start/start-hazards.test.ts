import { describe, expect, test } from 'vitest';
import type { ListedSegment } from '../../../src/control-plane/listed-segment.js';
import { rangeKey } from '../../../src/format/layout/names.js';
import type { UnreadLog } from '../../../src/policy/start/assess-volumes.js';
import {
  rangeEndsOf,
  startHazards,
  type HazardFacts,
  type RangeEnd,
} from '../../../src/policy/start/start-hazards.js';

const VOLUME = { node: 'n1', root: 'log', hasShards: false, capacity: 'writable' } as const;
const END: RangeEnd = { segment: 't-r0-s1', isListed: true, nextOffset: 20n, replicaSet: ['n1'] };
const NOTHING: HazardFacts = { volumes: [VOLUME], rangeEnds: [END], nestedLogs: [], folders: [] };

const kindsOf = (facts: Partial<HazardFacts>) =>
  startHazards({ ...NOTHING, ...facts }).map(({ kind }) => kind);

describe('a log file outside the copies', () => {
  test.each<[string, Omit<UnreadLog, 'path'>, Partial<RangeEnd>, boolean]>([
    ['without a segment, at the end', { segment: null, baseOffset: 20n }, {}, true],
    ['without a segment, before the end', { segment: null, baseOffset: 19n }, {}, false],
    ['without a segment, after the end', { segment: null, baseOffset: 21n }, {}, false],
    ['on a node that is no replica', { segment: null, baseOffset: 20n }, { replicaSet: [] }, false],
    ['after the last seal', { segment: null, baseOffset: 20n }, { isListed: false }, true],
    ['of the segment, at the end', { segment: 't-r0-s1', baseOffset: 20n }, {}, true],
    ['of the segment, after the end', { segment: 't-r0-s1', baseOffset: 30n }, {}, true],
    ['of the segment, before the end', { segment: 't-r0-s1', baseOffset: 10n }, {}, false],
    ['of another segment', { segment: 'u-r0-s1', baseOffset: 20n }, {}, false],
    ['of an unlisted segment', { segment: 't-r0-s1', baseOffset: 20n }, { isListed: false }, false],
  ])('%s', (_, log, end, isHazard) => {
    const volumes = [{ ...VOLUME, unreadLogs: [{ path: 'x', ...log }] }];
    const rangeEnds = [{ ...END, ...end }];
    expect(kindsOf({ volumes, rangeEnds })).toEqual(isHazard ? ['moved_log'] : []);
  });

  test('is one hazard, even if it fits several segments', () => {
    const volumes = [{ ...VOLUME, unreadLogs: [{ path: 'x', segment: null, baseOffset: 20n }] }];
    const rangeEnds = [END, { ...END, segment: 'u-r0-s1' }];
    expect(startHazards({ ...NOTHING, volumes, rangeEnds })).toMatchObject([
      { segments: ['t-r0-s1', 'u-r0-s1'], destination: 'log/SEGMENT/00000000000000000020.log' },
    ]);
  });

  test('is covered by its moved log directory', () => {
    const unreadLogs = [{ path: 'log.old/t-r0-s1/x', segment: 't-r0-s1', baseOffset: 20n }];
    const volumes = [{ ...VOLUME, otherLog: 'log.old', unreadLogs }];
    expect(kindsOf({ volumes })).toEqual(['moved_log_directory']);
  });
});

test.each([
  ['full', ['full_volume']],
  ['read_only', []],
  ['writable', []],
] as const)('a volume that is %s has the hazards %j', (capacity, kinds) => {
  expect(kindsOf({ volumes: [{ ...VOLUME, capacity }] })).toEqual(kinds);
});

test.each([
  [true, ['swept_folder']],
  [false, []],
])('a swept folder with other contents=%s has the hazards %j', (hasOtherContents, kinds) => {
  const folders = [{ node: 'n1', path: 'log/a-r0-s0', segment: 'a-r0-s0', hasOtherContents }];
  expect(kindsOf({ folders })).toEqual(kinds);
});

describe('the end of a range', () => {
  const common = { topic: 't', range: 0n, primary: 'n1', replicaSet: ['n1'] };
  const sealed: ListedSegment = {
    ...common,
    name: 't-r0-s0',
    segment: 0n,
    state: 'sealed',
    startOffset: 0n,
    length: 20n,
    byteSize: 900n,
  };
  const active: ListedSegment = {
    ...common,
    name: 't-r0-s1',
    segment: 1n,
    state: 'active',
    startOffset: 20n,
  };

  test.each<[string, ListedSegment[], [string, bigint | null][], RangeEnd[]]>([
    ['an unwritten segment', [sealed, active], [['t-r0-s1', null]], [END]],
    ['a written segment', [sealed, active], [['t-r0-s1', 25n]], [{ ...END, nextOffset: 25n }]],
    ['a segment that was not examined', [sealed, active], [], []],
    ['a seal', [sealed], [], [{ ...END, isListed: false }]],
  ])('with %s', (_, segments, examined, ends) => {
    expect(rangeEndsOf({ segments }, new Map(examined))).toEqual(ends);
  });

  test('does not exist after a split', () => {
    const snapshot = { segments: [sealed], retiredRanges: new Set([rangeKey(sealed)]) };
    expect(rangeEndsOf(snapshot, new Map())).toEqual([]);
  });
});
