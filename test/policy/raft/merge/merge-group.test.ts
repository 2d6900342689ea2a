import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../../src/basics/lists.js';
import { SALVAGE } from '../../../../src/policy/raft/merge/histories.js';
import {
  claimedIndex,
  hasMergedLog,
  memberNodes,
  mergeGroup,
  newestEntry,
  type MergedGroup,
} from '../../../../src/policy/raft/merge/merge-group.js';
import { refusalOf } from '../../../helpers/raft/refusals.js';
import {
  VOTERS,
  configOf,
  snapshotAt,
  survivor,
  survivors,
  type SurvivorSpec,
} from '../../../helpers/raft/survivors.js';

type Spec = SurvivorSpec | string;

function merge(specs: readonly Spec[]): MergedGroup {
  const members = survivors(specs);
  return mergeGroup(members, [members]);
}

/** The merged log, in the notation of `SurvivorSpec`. */
function textOf({ snapshot, pieces }: MergedGroup): string {
  const entries = pieces.map(({ run, first, last }) => {
    const letter = (run.term + 9).toString(36);
    const start = run.isElection && first === run.first ? letter.toUpperCase() : letter;
    return start + letter.repeat(last - first);
  });
  return '_'.repeat(snapshot?.index ?? 0) + entries.join('');
}

const after = (index: number, log = '', term = 1) => ({ snapshot: snapshotAt(index, term), log });
const applied = (index: number, log: string) => ({ applied: index, log });

test.each<[string, Spec[], string]>([
  ['the longest tail of one term', ['Aa', 'Aaaa', 'Aaa'], 'Aaaa'],
  ["a new leader's log, not an old leader's longer tail", ['Aaaaaa', 'AaBb', 'AaB'], 'AaBb'],
  ['the same in another order', ['AaB', 'AaBb', 'Aaaaaa'], 'AaBb'],
  ['the highest term, even on one member', ['ABbbb', 'ABbbb', 'ABC'], 'ABC'],
  ['an empty log', [''], ''],
  ['a log in several files', ['Aa|aB|b'], 'AaaBb'],
  ['the entries that each member lost', ['A.aBb', 'Aa.B.', '.aaB'], 'AaaBb'],
  ['an entry before an election, if a member applied it', [applied(2, 'Aa'), '..Bb'], 'AaBb'],
  ['the entry that precedes the election on its member', ['AaBb', 'Aa.C', '..aC'], 'AaaC'],
  ['a snapshot alone', [after(3)], '___'],
  ['the newest snapshot', [after(2, '__aa'), after(3), after(1)], '___a'],
  ['only the entries after a snapshot', ['AaBbb', after(3, '', 2)], '___bb'],
  ['an election right after a snapshot', [after(2, '__Bb')], '__Bb'],
  ['a snapshot that covers a gap', ['A.aa', after(2)], '__aa'],
  ['a snapshot that covers a higher term', ['AB', after(2, '__a')], '__a'],
  ['the tail that replaced unapplied entries', [applied(2, 'Aaa'), 'AaB'], 'AaB'],
  ['the log that differs from a corrupt member', [applied(3, '.aa'), 'AaB'], 'AaB'],
])('keeps %s', (_, specs, log) => {
  const merged = merge(specs);
  expect([textOf(merged), merged.lastIndex]).toEqual([log, log.length]);
});

test('restores the original log or refuses, whichever entries are corrupt', async () => {
  const LOG = 'AaaBCcDdd';
  const damage = fc.subarray([...LOG].map((_, at) => at));
  await fc.assert(
    fc.property(fc.array(damage, { minLength: 1, maxLength: 3 }), (lost) => {
      const logs = lost.map((own) =>
        LOG.replace(/./g, (x, at: number) => (own.includes(at) ? '.' : x)),
      );
      const run = () => merge(logs.map((log) => applied(LOG.length, log)));
      if ([...LOG].some((_, at) => lost.every((own) => own.includes(at))))
        expect(run).toThrow('intact on no member');
      else expect(textOf(run())).toBe(LOG);
    }),
  );
});

const ODD = { config: configOf(VOTERS, 'odd') };
const UNIDENTIFIED = 'entry 2 is intact on no member, or cannot be identified';
const REPLACED = 'n1 applied entries that the other members replaced';

test.each<[string, Spec[], string]>([
  ['a gap', ['Aa.a', 'A'], 'entry 3 is intact on no member.'],
  ['a lost first entry', ['.a'], 'entry 1 is intact on no member.'],
  ['a gap that only a replaced entry fills', ['Aaa', 'AB.b'], 'entry 3 is intact on no member.'],
  ['a gap before an election', ['A.B'], UNIDENTIFIED],
  ['an entry that may have been replaced', [applied(1, 'Aa'), 'A.B'], UNIDENTIFIED],
  ['corruption between an entry and an election', ['Aa!B'], UNIDENTIFIED],
  ['two terms before an election', ['AaC', 'ABC'], UNIDENTIFIED],
  ['applied entries after the end', ['Aa', applied(4, 'A')], 'entries 3 to 4 were applied'],
  ['a log without its first election', ['aa'], 'does not continue its snapshot or its start'],
  ['a snapshot of another term', [after(2), 'ABb'], 'does not continue its snapshot'],
  ['a replaced applied entry', [applied(3, 'Aaa'), 'AaB'], REPLACED],
  ['the same in a later file', [applied(4, 'A|a|a|a'), 'AaaB'], REPLACED],
  ['the same across several pieces', [applied(4, 'Aaaa'), 'A|a|aB'], REPLACED],
  ['a replaced applied election', [applied(3, 'AaB'), 'AaaaC'], REPLACED],
  ['a deleted group', [{ log: 'Aa', changes: { 2: 'deleted' } }], 'deletes the group'],
  ['lost config files', [{ config: null }], 'no member has a readable config file'],
  ['a tie of config files', [{}, ODD, { config: null }], 'no majority of the readable config'],
  ['a tie of initial members', [{}, { config: configOf(['n1']) }], 'no majority'],
])('refuses %s', (_, specs, reason) => {
  const members = survivors(specs);
  for (const order of [members, members.toReversed()])
    expect(refusalOf(() => mergeGroup(order, [order])).message).toContain(reason);
});

test('a refusal gives the group, and offers a salvage unless the cluster is sharded', () => {
  const members = survivors(['A.a']);
  const { message, waysOn } = refusalOf(() => mergeGroup(members, [members]));
  expect(message).toMatch(/in group log, .*Restore the Raft directories from a backup/);
  expect(waysOn.remedies).toEqual([SALVAGE]);
  expect(refusalOf(() => mergeGroup(members, [members], [], ['vn_1'])).waysOn.remedies).toEqual([]);
});

test.each<[string, Spec, number]>([
  ['a member that lost its entries', applied(5, ''), 5],
  ['a member that applied less', applied(1, ''), 2],
  ['a history with commands', applied(5, '....a'), 2],
  ['a member that contradicts one member', { ...applied(5, 'A'), origin: 1 }, 2],
])('the last applied entry, beside %s', (_, other, index) => {
  const members = survivors([applied(2, 'Aa'), '.a']);
  expect(claimedIndex(members, [members, [survivor(other)]])).toBe(index);
});

test('the newest entry is the base if no entry follows it', () => {
  const base = { index: 2, term: 1 };
  expect(newestEntry(survivors(['AB']), base)).toEqual(base);
});

describe('the voters', () => {
  const [PAIR, OTHERS] = [
    ['n1', 'n2'],
    ['n2', 'n4'],
  ];
  const snapshot = snapshotAt(2, 1, PAIR);

  test.each<[string, Spec[], string[]]>([
    ['the initial members, sorted', [{ config: configOf(['n2', 'n1']) }], PAIR],
    ['those of the snapshot', [{ snapshot }], PAIR],
    ['those of the last change', [{ log: 'AaaaB', changes: { 2: PAIR, 3: OTHERS } }], OTHERS],
    [
      'those of a change after the snapshot',
      [{ snapshot, log: '__a', changes: { 3: OTHERS } }],
      OTHERS,
    ],
    [
      'not those of a change before the snapshot',
      [{ snapshot, log: 'Aaa', changes: { 2: OTHERS } }],
      PAIR,
    ],
    ['not those of a replaced change', [{ log: 'Aa', changes: { 2: PAIR } }, 'AB'], VOTERS],
    [
      'known although a later member has other initial members',
      [{ snapshot }, { config: configOf(OTHERS) }],
      PAIR,
    ],
  ])('are %s', (_, specs, voters) => expect(merge(specs).voters).toEqual(voters));

  test('omit a member that is still catching up, although it stores the group', () => {
    const change = { voters: PAIR, admitted: new Map([['n3', 'U3']]) };
    const merged = merge([{ log: 'Aa', changes: { 2: change } }]);
    expect([merged.voters, memberNodes(merged)]).toEqual([PAIR, VOTERS]);
  });

  test('are those of the other groups if every config file is lost', () => {
    const members = survivors([{ config: null }]);
    expect(mergeGroup(members, [members], PAIR).voters).toEqual(PAIR);
  });
});

test.each<[string, Spec[], string[]]>([
  ['intact logs', [{ log: 'A', node: 'n3' }, 'A', { log: 'A', node: 'n2' }], ['n2', 'n3']],
  ['a snapshot', [after(1)], ['n1']],
  ['corruption before the end', ['Aaa', 'A.a'], ['n1', 'n2']],
  ['corruption at the end', ['Aaa', 'Aa.'], ['n1']],
  ['an empty log', ['A', ''], ['n1']],
  ['a removed member', ['A', { log: 'A', node: 'n9' }], ['n1']],
])('the survivors are the voters whose logs reach their end: %s', (_, specs, nodes) => {
  expect(merge(specs).survivors).toEqual(nodes);
});

const of = (voters: number, logs: string[]): Spec[] => {
  const config = configOf(Array.from({ length: voters }, (_, at) => `n${at + 1}`));
  return logs.map((log) => ({ log, config }));
};

test.each<[string, Spec[], number, number]>([
  ['the highest applied index', [applied(1, 'Aa'), applied(3, 'Aaaa')], 3, 3],
  ['a snapshot', [after(2, '__a')], 2, 2],
  ['one of one', of(1, ['Aa']), 0, 2],
  ['one of three', of(3, ['Aa']), 0, 0],
  ['two of three', of(3, ['Aa', 'Aaaa']), 0, 2],
  ['the median of three', of(3, ['A', 'Aaaaaaaaaa', 'Aa|a']), 0, 3],
  ['two of four', of(4, ['Aa', 'Aa']), 0, 0],
  ['three of four', of(4, ['Aaa', 'A', 'Aaaa', 'Aa']), 0, 2],
  ['three of five', of(5, ['Aaaaa', 'Aaaa', 'Aaa', 'Aa', 'A']), 0, 3],
  ['a majority in an earlier term', of(3, ['AaB', 'Aa', 'Aa']), 0, 0],
  ['a majority in the last term', of(3, ['AaBCc', 'AaBC', 'Aa']), 0, 4],
  ['a majority with a removed member', ['Aa', { log: 'Aa', node: 'n9' }], 0, 0],
  ['entries that the snapshot covers', [after(2, 'Aa'), 'Aa'], 2, 2],
])(
  'an entry is committed if it was applied or a majority stores it: %s',
  (_, specs, ...indexes) => {
    const merged = merge(specs);
    expect([merged.applied, merged.committed]).toEqual(indexes);
  },
);

test.each<[string, Spec, Spec, number]>([
  ['the log', 'ABE', '', 6],
  ['a log with one term', 'E', '', 6],
  ['meta.dets', { log: 'A', term: 7 }, '', 8],
  ['the snapshot', after(1, '', 4), '', 5],
  ['a dropped history', 'A', { term: 9 }, 10],
])('the new term is one above that of %s', (_, own, other, term) => {
  const members = survivors([own]);
  expect(mergeGroup(members, [members, [survivor(other)]]).term).toBe(term);
});

describe('a member needs no rewrite', () => {
  const LOG = 'AaaBb';

  test.each<[string, Spec, boolean]>([
    ['the merged log', LOG, true],
    ['other file boundaries', 'A|a|aB|b', true],
    ['a snapshot and the rest', after(2, '__aBb'), true],
    ['a snapshot of everything', after(5, '', 2), true],
    ['a gap that its snapshot covers', after(3, 'A__Bb'), true],
    ['a gap after its snapshot', after(2, '___Bb'), false],
    ['a gap', 'Aa_Bb', false],
    ['no first entry', '_aaBb', false],
    ['a shorter log', 'AaaB', false],
    ['a longer log', 'AaaBbb', false],
    ['a replaced tail of equal length', 'Aaaaa', false],
    ['another term in its last entry', 'AaaBC', false],
    ['corruption', 'AaaBb!', false],
    ['no entry in names.dets', { log: LOG, isRegistered: false }, false],
    ['no config file', { log: LOG, config: null }, false],
    ['other settings', { log: LOG, ...ODD }, false],
  ])('only if ra resumes exactly the merged log: %s', (_, spec, isKept) => {
    expect(hasMergedLog(survivor(spec), merge([LOG]))).toBe(isKept);
  });

  test('although its entries before the snapshot have other terms', () => {
    expect(hasMergedLog(survivor('AaBbCc'), merge([after(4, '____Cc', 2)]))).toBe(true);
  });

  test.each([
    ['its own uid', 'U1', true],
    ['another uid', 'U9', false],
  ])('if it was admitted, and the log promotes %s: %s, %s', (_, uid, isKept) => {
    const changes = { 2: { voters: VOTERS, admitted: new Map([['n1', uid]]) } };
    const spec = { log: LOG, changes, config: { ...configOf(), isAdmitted: true } };
    expect(hasMergedLog(survivor(spec), merge([spec]))).toBe(isKept);
  });

  test('unless the log was salvaged', () => {
    const merged = merge([LOG]);
    const rewrite = { firstTerm: 1, insertions: [], omitted: new Set<number>() };
    expect(hasMergedLog(itemAt(merged.members, 0), { ...merged, rewrite })).toBe(false);
  });
});
