import { describe, expect, test } from 'vitest';
import {
  withoutNewRecords,
  type Condition,
  type LiveCopy,
  type LiveSegment,
} from '../../../../src/policy/nodes/rejoin/live-segment.js';
import { faultyPeers, isCatchingUp } from '../../../../src/policy/nodes/rejoin/peer-faults.js';
import {
  judgeCopy,
  judgeUnlistedCopy,
  verdictOf,
  type Cause,
} from '../../../../src/policy/nodes/rejoin/verdicts.js';
import { soleFaultOf, soleHolderOf } from '../../../../src/policy/nodes/rejoin/sole-fault.js';
import { rulesOf } from '../../../../src/format/server-rules.js';

const CONDITIONS: readonly Condition[] = [
  'missing',
  'blank_tail',
  'overrun',
  'unfillable',
  'corrupt',
  'expired',
  'foreign',
  'interrupted',
  'unreadable',
];

/**
 * Parses the copies of nodes a, b, c and so on, separated by commas. Each is its end offset, followed by
 * whatever distinguishes it from an intact, running follower. `!b` means that b has other records. A segment
 * without a primary is sealed at offset 10. The node of a `gone` copy is lost. `0.30` is the proven release.
 */
function segmentOf(text: string): LiveSegment {
  const copies = text.split(', ').map((copy, at): LiveCopy => {
    const [end = '', ...words] = copy.split(' ');
    return {
      node: 'abcde'.charAt(at),
      end: BigInt(end),
      role: (['primary', 'stray'] as const).find((role) => words.includes(role)) ?? 'follower',
      condition: CONDITIONS.find((condition) => words.includes(condition)) ?? 'intact',
      isRunning: !words.includes('down'),
      isFenced: words.includes('fenced'),
      isCompared: !words.includes('unsure'),
      rivals: words.filter((word) => word.startsWith('!')).map((word) => word.slice(1)),
    };
  });
  const isGone = (_: LiveCopy, at: number) => text.split(', ')[at]?.includes('gone');
  return {
    copies: copies.filter((copy, at) => !isGone(copy, at)),
    lost: copies.filter(isGone).map(({ node }) => node),
    sealedEnd: text.includes('primary') ? null : 10n,
    hasLoss: text.includes('loss'),
    ...(text.includes('0.30') && { assuredRules: rulesOf('0.30') }),
  };
}

describe.each<[string, [string, Cause | null][]]>([
  [
    'a primary beside a lost replica',
    [
      ['5 down primary, 4, 0 gone', null],
      ['4 down primary, 5, 0 gone', 'unfit_primary'],
      ['5 down primary, 5 fenced, 0 gone', 'unfit_primary'],
      ['5 down primary, 5 fenced, 0 gone 0.30', null],
      ['4 down primary, 5 fenced, 0 gone 0.30', 'unfit_primary'],
      ['5 down primary, 5, 5, 5, 0 gone', 'failover'],
    ],
  ],
  [
    'a sealed copy',
    [
      ['10 down, 10, 10', null],
      ['9 down fenced, 10, 10', null],
      ['0 down missing, 10, 10', null],
      ['0 down missing loss, 9, 9', null],
      ['0 down missing, 10 down', null],
      ['0 down missing loss', 'no_source'],
      ['10 down', null],
      ['9 down', 'no_source'],
      ['9 down, 10 down, 9', null],
      ['9 down, 10 corrupt, 10 stray', 'no_source'],
      ['10 down, 10 corrupt, 10 corrupt', null],
      ['11 down overrun, 10, 10', 'overrun'],
      ['10 down blank_tail, 10, 10', null],
      ['10 down blank_tail unsure, 10, 10', 'not_compared'],
      ['0 down unfillable, 10, 10', 'unfillable'],
      ['0 down unfillable, 9, 9', 'no_source'],
      ['10 down corrupt, 10 blank_tail, 9', 'corrupt'],
      ['10 down corrupt, 11 overrun, 10 corrupt', 'corrupt'],
      ['10 down corrupt stray, 10, 10', 'corrupt'],
      ['10 down corrupt, 9, 9', 'no_source'],
      ['10 down corrupt, 10 corrupt, 10 down', 'no_source'],
      ['10 down corrupt, 10 !c, 10 !b, 2', 'disagreement'],
      ['11 down overrun !b !c, 10 !a, 10 !a', 'diverged'],
      ['10 down corrupt unsure, 10, 10', 'diverged'],
      ['10 down expired unsure, 10, 10', 'expired'],
      ['10 down, 10 corrupt unsure, 9', 'not_compared'],
      ['10 down, 10 corrupt unsure, 10', null],
      ['10 down, 8 unsure, 9', null],
      ['10 down foreign, 10, 10', 'diverged'],
      ['10 down expired, 10, 10', 'expired'],
      ['10 down !b, 10 !a !c, 10 !b', 'disagreement'],
      ['10 down !b, 10 down !a !c, 10 !b', null],
      ['10 down !b, 10 down !a, 2', 'disagreement'],
      ['10 down !b, 10 stray !a', null],
      ['11 down overrun unsure, 10, 10', 'not_compared'],
      ['0 down unreadable, 10, 10', 'unreadable'],
      ['10 down, 0 unreadable, 9', 'unreadable'],
      ['10 down, 0 unreadable, 10', null],
      ['10 down interrupted, 10, 10', 'interrupted'],
    ],
  ],
  [
    'a follower',
    [
      ['4 down, 5 primary, 5', null],
      ['5 down, 5 primary, 4', null],
      ['4 down, 5 primary corrupt, 5', null],
      ['6 down, 5 primary, 6', 'ahead'],
      ['6 down stray, 5 primary, 5', 'ahead'],
      ['6 down corrupt, 5 primary, 5', 'ahead'],
      ['5 down corrupt, 5 primary, 5', 'corrupt'],
      ['5 down corrupt, 5 primary corrupt, 5', 'no_source'],
      ['5 down corrupt, 5 primary down, 5', 'no_source'],
      ['6 down !b, 5 primary !a, 0 missing', 'diverged'],
      ['6 down expired, 0 primary missing', 'expired'],
      ['4 down fenced, 5 primary, 5', 'fenced'],
      ['4 down fenced, 5 primary fenced, 5', null],
      ['0 down missing fenced, 5 primary, 5', 'fenced'],
      ['4 down fenced stray, 5 primary, 5', null],
    ],
  ],
  [
    'a primary',
    [
      ['5 down primary, 5, 5', 'failover'],
      ['0 down primary missing, 5, 5', 'failover'],
      ['5 down primary, 5', 'failover'],
      ['5 down primary', null],
      ['5 down primary, 5, 4 down, 5 stray', null],
      ['5 down primary, 5 fenced, 5 down', null],
      ['5 down primary fenced, 5 fenced, 5 down fenced', null],
      ['5 down primary, 5 fenced, 5 down fenced', 'unfit_primary'],
      ['5 down primary, 5, 6 down', 'unfit_primary'],
      ['5 down primary corrupt', 'unfit_primary'],
      ['5 down primary, 5 corrupt unsure, 5 down', 'not_compared'],
      ['5 down primary loss', 'unfit_primary'],
      ['5 down primary !b, 5 !a, 0 down missing', 'disagreement'],
      ['5 down primary, 0 unreadable, 5 down', 'unreadable'],
      ['5 down primary unsure, 4, 5 down', 'not_compared'],
    ],
  ],
])('%s', (_, cases) => {
  test.each(cases)('the first of [%s] has the obstacle %s', (text, cause) => {
    const segment = segmentOf(text);
    expect(segment.copies.map((copy) => judgeCopy(copy, segment))[0]).toBe(cause);
  });
});

test.each([
  ['leftover', false, null],
  ['leftover', true, 'expired'],
  ['older', false, null],
  ['older', true, 'changing'],
  ['topic', false, 'unlisted'],
  ['misnamed', false, 'unlisted'],
  ['newer', false, 'unlisted'],
  ['newer', true, 'unlisted'],
] as const)(
  'an unlisted copy (%s, may be listed again: %s) has the obstacle %s',
  (kind, mayBeListedAgain, cause) => {
    expect(judgeUnlistedCopy({ kind, mayBeListedAgain })).toBe(cause);
  },
);

test.each<[Cause[], string]>([
  [[], 'start'],
  [['overrun'], 'settle'],
  [['overrun', 'corrupt'], 'set_aside'],
  [['ahead', 'diverged'], 'stop_cluster'],
  [['ahead', 'failover'], 'wait'],
  [['failover', 'changing'], 'unknown'],
])('the obstacles %j give the verdict %s', (causes, verdict) => {
  expect(verdictOf(causes.map((cause) => ({ cause })))).toBe(verdict);
});

test.each<[string, string, bigint?]>([
  ['10 blank_tail, 4, 0 missing, 10 down corrupt', ''],
  ['11 overrun, 10 corrupt, 0 unreadable, 10', 'abc'],
  ['10 !c, 10 !c, 10 down !a !b', ''],
  ['10 !b, 10 !a', 'ab'],
  ['9 loss, 9', 'ab'],
  ['10, 10 stray corrupt, 10 stray expired, 10 stray foreign, 10 stray !a', 'cde'],
  ['5 primary, 4, 6 down', ''],
  ['5 primary, 6 expired', 'b'],
  ['5 primary, 6', 'a'],
  ['5 primary, 4 fenced, 4 fenced stray', 'b'],
  ['5 primary fenced, 4 fenced', ''],
  ['5 primary, 4 fenced, 4 fenced 0.30', ''],
  ['5 primary fenced, 6, 5', 'a'],
  ['5 primary fenced, 6, 5 0.30', ''],
  ['5 primary, 6 fenced, 5 0.30', 'a'],
  ['5 primary, 6, 5 0.30', 'a'],
  ['5 primary, 6, 5 down fenced 0.30', 'a'],
  ['5 primary fenced, 6, 5 down, 5 down, 5 down 0.30', 'a'],
  ['5 primary down, 4 fenced, 4', ''],
  ['5 primary, 7', '', 5n],
  ['5 primary, 7', 'a', 6n],
])('the faulty peers of [%s] are "%s"', (text, nodes, requiredEnd) => {
  expect(faultyPeers(withoutNewRecords(segmentOf(text), requiredEnd)).join('')).toBe(nodes);
});

test.each<[string, boolean, bigint?]>([
  ['10, 10 blank_tail', true],
  ['10 fenced, 0 missing', true],
  ['10, 10', false],
  ['10, 7 unsure', false],
  ['9, 9, 10 stray', false],
  ['10, 9, 11 overrun', false],
  ['5 primary, 4', true],
  ['5 primary loss, 4', false],
  ['5 primary, 4 fenced', false],
  ['5 primary, 4 fenced, 5', false],
  ['5 primary fenced, 4', true],
  ['5 primary, 4 fenced, 5 0.30', true],
  ['5 primary down, 5 fenced, 4 fenced', true],
  ['5 primary, 4, 6 stray', false],
  ['5 primary, 6, 1', false, 6n],
  ['6 primary, 7, 1', true, 6n],
  ['10, 9', true, 5n],
])('whether [%s] is only catching up: %s', (text, expected, earlierEnd) => {
  expect(isCatchingUp(withoutNewRecords(segmentOf(text), earlierEnd))).toBe(expected);
});

test.each<[string, string | null, bigint?]>([
  ['10, 10 blank_tail, 9', null],
  ['11 overrun, 10 blank_tail, 9', 'a overrun'],
  ['11 overrun', 'a overrun'],
  ['11 overrun, 10, 0 unreadable', null],
  ['11 overrun, 11 overrun, 10', null],
  ['10, 10 corrupt, 0 missing', 'b corrupt'],
  ['9, 10 corrupt, 9', null],
  ['10, 0 unfillable, 10', 'b unfillable'],
  ['10, 10 corrupt, 10 corrupt', null],
  ['10, 10, 10 interrupted', 'c interrupted'],
  ['10, 10, 0 unreadable', null],
  ['10, 10, 10 stray expired', 'c expired'],
  ['10 !c, 10 !c, 7 !a !b', 'c diverged'],
  ['10 !b, 10 !a', null],
  ['5 primary, 4 fenced, 5', 'b fenced'],
  ['5 primary, 4 fenced, 4 fenced', null],
  ['5 primary, 6, 5', null],
  ['5 primary loss, 5 corrupt, 5', null],
  ['5 primary, 6 corrupt, 5', null],
  ['7 primary, 6 corrupt, 8', 'b corrupt', 6n],
  ['5 primary corrupt, 5, 4', 'a corrupt'],
  ['5 primary unfillable, 5, 4', 'a unfillable'],
  ['5 primary corrupt, 5, 0 gone', null],
  ['5 primary corrupt unsure, 5, 5', null],
  ['5 primary corrupt !b !c, 5 !a, 5 !a', null],
  ['5 primary !b !c, 5 !a, 5 !a', null],
])('the fault of [%s] that one stop corrects is %s', (text, expected, earlierEnd) => {
  const fault = soleFaultOf(withoutNewRecords(segmentOf(text), earlierEnd));
  expect(fault && `${fault.node} ${fault.cause}`).toBe(expected);
});

test.each<[string, string | null, bigint?]>([
  ['10, 9, 9', null],
  ['5 primary', null],
  ['5 primary, 5, 0 missing', null],
  ['5 primary, 4, 0 missing', 'a'],
  ['4, 5 primary corrupt, 5 stray', 'b'],
  ['9 primary, 5, 4', null, 5n],
])('the primary of [%s] whose failover would discard records is %s', (text, node, earlierEnd) => {
  expect(soleHolderOf(withoutNewRecords(segmentOf(text), earlierEnd))).toBe(node);
});
