import { describe, expect, test } from 'vitest';
import type { ListedSegment } from '../../../../src/control-plane/listed-segment.js';
import { rangeKey } from '../../../../src/format/layout/names.js';
import type { UnreadLog } from '../../../../src/policy/nodes/start/assess-volumes.js';
import {
  logsContinuing,
  nestedLog,
  rangeEndsOf,
  type RangeEnd,
} from '../../../../src/policy/nodes/start/moved-logs.js';
import { logName } from '../../../helpers/clusters/log-files.js';
import {
  startHazards,
  type HazardFacts,
} from '../../../../src/policy/nodes/start/start-hazards.js';

const VOLUME = {
  node: 'n1',
  isRemote: false,
  root: 'log',
  hasShards: false,
  capacity: 'writable',
} as const;
const END: RangeEnd = { segment: 't-r0-s1', nextOffset: 20n, isEmpty: true, replicaSet: ['n1'] };
const LOG: UnreadLog = { path: 'x', segment: null, baseOffset: 20n, firstTimestamp: 5n };
const NOTHING: HazardFacts = {
  volumes: [VOLUME],
  rangeEnds: [END],
  damaged: [],
  topics: new Set(['t', 'dlq-t']),
  nestedLogs: [],
  folders: [],
};

const kindsOf = (facts: Partial<HazardFacts>) =>
  startHazards({ ...NOTHING, ...facts }).map(({ kind }) => kind);

describe('a log file outside the copies', () => {
  const OWN = { segment: 't-r0-s1' };

  test.each<[string, Partial<UnreadLog>, Partial<RangeEnd>, boolean]>([
    ['without a segment, at the end', {}, {}, true],
    ['without a segment, before the end', { baseOffset: 19n }, {}, false],
    ['without a segment, after the end', { baseOffset: 21n }, {}, false],
    ['on a node that is no replica', {}, { replicaSet: [] }, false],
    ['of the segment, at the end', OWN, { isEmpty: false }, true],
    ['of an empty segment, after the end', { ...OWN, baseOffset: 30n }, {}, true],
    ['of a written segment, after the end', { ...OWN, baseOffset: 30n }, { isEmpty: false }, false],
    ['of the segment, before the end', { ...OWN, baseOffset: 10n }, {}, false],
    ['of the segment under a prefixed name', { segment: 'old-t-r0-s1' }, {}, true],
    ['of a topic with such a name', { segment: 'dlq-t-r0-s1' }, {}, false],
    ['of another segment', { segment: 'u-r0-s1' }, {}, false],
  ])('%s', (_, log, end, isHazard) => {
    const volumes = [{ ...VOLUME, unreadLogs: [{ ...LOG, ...log }] }];
    const rangeEnds = [{ ...END, ...end }];
    expect(kindsOf({ volumes, rangeEnds })).toEqual(isHazard ? ['moved_log'] : []);
  });

  test.each([
    [5n, []],
    [6n, ['moved_log']],
    [null, ['moved_log']],
  ])('beside a damaged segment that starts at time %s', (time, kinds) => {
    const damaged = [{ startOffset: 20n, replicaSet: ['n1'], startTime: () => time }];
    expect(kindsOf({ volumes: [{ ...VOLUME, unreadLogs: [LOG] }], damaged })).toEqual(kinds);
  });

  test('is one hazard, even if it fits several segments and local nodes', () => {
    const volumes = ['n1', 'n2'].map((node) => ({ ...VOLUME, node, unreadLogs: [LOG] }));
    const rangeEnds = [END, { ...END, segment: 'u-r0-s1', replicaSet: ['n1', 'n2'] }];
    expect(startHazards({ ...NOTHING, volumes, rangeEnds })).toMatchObject([
      { continued: ['t-r0-s1', 'u-r0-s1'] },
    ]);
  });

  test('is covered by its moved log directory', () => {
    const unreadLogs = [{ ...LOG, ...OWN, path: 'log.old/t-r0-s1/x' }];
    const volumes = [{ ...VOLUME, otherLog: 'log.old', unreadLogs }];
    expect(kindsOf({ volumes })).toEqual(['moved_log_directory']);
  });

  test.each([
    ['log/t-r0-s1', 'old', ['moved_log']],
    ['log/t-r0-s0', 't-r0-s1', ['moved_log']],
    ['log/t-r0-s1', 'u-r0-s1', []],
  ])('in %s/%s', (copy, folder, kinds) => {
    const nestedLogs = nestedLog('n1', copy, `${folder}/00000000000000000020.log`);
    expect(kindsOf({ nestedLogs })).toEqual(kinds);
  });
});

test.each([
  [true, ['closed_lost_and_found']],
  [false, []],
])('a closed lost+found beside a segment with isEmpty=%s', (isEmpty, kinds) => {
  const volumes = [{ ...VOLUME, closedLostAndFound: 'lost+found' }];
  expect(kindsOf({ volumes, rangeEnds: [{ ...END, isEmpty }] })).toEqual(kinds);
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
    [
      'a written segment',
      [sealed, active],
      [['t-r0-s1', 25n]],
      [{ ...END, nextOffset: 25n, isEmpty: false }],
    ],
    ['a segment that was not examined', [sealed, active], [], []],
    ['a seal', [sealed], [], [{ ...END, isEmpty: false }]],
  ])('with %s', (_, segments, examined, ends) => {
    expect(rangeEndsOf({ segments }, new Map(examined))).toEqual(ends);
  });

  test('does not exist where a deleted segment of the next name began', () => {
    const earlier = { name: 't-r0-s1', startOffset: 20n, replicaSet: ['n1'], byteSize: null };
    const snapshot = { segments: [sealed], deleted: new Map([['t-r0-s1', [earlier]]]) };
    expect(rangeEndsOf(snapshot, new Map())).toEqual([]);
  });

  test('does not exist after a split', () => {
    const snapshot = { segments: [sealed], retiredRanges: new Set([rangeKey(sealed)]) };
    expect(rangeEndsOf(snapshot, new Map())).toEqual([]);
  });
});

test.each<[string, string, bigint | null, bigint | null, boolean]>([
  ['at the end of the copies', `moved/${logName(25)}`, 20n, 25n, true],
  ['at that end, without metadata', `moved/${logName(25)}`, null, 25n, true],
  ['with earlier offsets', `saved/${logName(24)}`, 20n, 25n, false],
  ['after a gap', `moved/${logName(26)}`, 20n, 25n, false],
  ['of a segment without records', `moved/${logName(26)}`, 20n, null, true],
  ['before the start of a segment without records', `saved/${logName(19)}`, 20n, null, false],
  ['of another segment', `u-r0-s0/${logName(25)}`, 20n, 25n, false],
])(
  'decides whether a segment continues in a nested file %s',
  (_, file, startOffset, nextOffset, isMoved) => {
    const nested = nestedLog('n1', 'log/t-r0-s1', file);
    const moved = logsContinuing({ segment: 't-r0-s1', startOffset, nextOffset }, nested);
    expect(moved.map(({ path }) => path)).toEqual(isMoved ? [`log/t-r0-s1/${file}`] : []);
  },
);
