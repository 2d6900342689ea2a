import { expect, test } from 'vitest';
import { audit, newRecords, setFate, type Fate, type Ledger } from '../../drill/ledger.ts';
import { formatTable, hasPassed } from '../../drill/table.ts';

/** Three acknowledged records, of which the second then meets the fate. */
function sent(fate: Fate) {
  const ledger: Ledger = new Map();
  const records = newRecords(ledger, 'orders', 3);
  setFate(ledger, [...ledger.keys()], 'acknowledged');
  setFate(ledger, ['orders:00001'], fate);
  const pick = (...numbers: number[]) => numbers.flatMap((at) => records[at] ?? []);
  return { ledger, pick };
}

test.for<[Fate, number[], string[]]>([
  ['acknowledged', [0, 1, 2], []],
  ['acknowledged', [0, 2], ['orders: 1 missing']],
  ['acknowledged', [0, 0, 2], ['orders: 1 missing', 'orders: 1 duplicated']],
  ['acknowledged', [1, 0, 2], ['orders: 1 out of order']],
  ['unacknowledged', [0, 1, 2], []],
  ['unacknowledged', [0, 2], []],
  ['expired', [0, 2], []],
  ['expired', [0, 1, 2], ['orders: 1 expired but served']],
  ['resealed', [0, 1, 2], ['orders: 1 expired but served']],
  ['destroyed', [0], ['orders: 1 missing']],
])('if the second record is %s, reading %j reports %j', ([fate, read, problems]) => {
  const { ledger, pick } = sent(fate);
  expect(audit(ledger, 'orders', pick(...read))).toEqual(problems);
});

test('accepts a placeholder only for a destroyed or a resealed record', () => {
  const auditWith = (fate: Fate) => {
    const { ledger, pick } = sent(fate);
    return audit(ledger, 'orders', [...pick(0), { key: null, value: '' }, ...pick(2)]);
  };
  expect(auditWith('destroyed')).toEqual([]);
  expect(auditWith('resealed')).toEqual([]);
  expect(auditWith('expired')).toEqual(['orders: 1 foreign']);
  expect(auditWith('acknowledged')).toEqual(['orders: 1 missing', 'orders: 1 foreign']);
});

test('counts a record with a changed value as missing', () => {
  const { ledger, pick } = sent('acknowledged');
  const read = [...pick(0), { key: 'orders:00001', value: 'other' }, ...pick(2)];
  expect(audit(ledger, 'orders', read)).toEqual(['orders: 1 missing', 'orders: 1 foreign']);
});

test('shows both results, and judges only the advised one', () => {
  const [complete, failed] = [{ problems: [], loss: 'a record' }, { problems: ['a\nb', 'c'] }];
  const row = { incident: 'rot', advised: complete, plainRestart: failed, commands: 4 };
  expect(formatTable([row]).split('\n').at(-1)).toBe(
    '| rot | Complete, without a record | FAILED: a b; c | 4 |',
  );
  expect(hasPassed(row)).toBe(true);
  expect(hasPassed({ ...row, advised: failed, plainRestart: complete })).toBe(false);
});
