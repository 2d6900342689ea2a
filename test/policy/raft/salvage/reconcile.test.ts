import { describe, expect, test } from 'vitest';
import { Copies } from '../../../../src/policy/raft/salvage/copies.js';
import { reconcile } from '../../../../src/policy/raft/salvage/reconcile.js';
import { inputsOf, segmentIn } from '../../../helpers/raft/salvage-notation.js';

const short = (name: string): string => name.replace(/orders-(r0-)?/, '');

/** Reconciles range 0. The result lists the findings, and the segments that remain proven. */
function reconciled(log: string, copies: string, saved = '', isContradicted = false) {
  const inputs = inputsOf(log, copies, { saved });
  const { range } = segmentIn(inputs.traces, 's0');
  const contradicted = new Set(isContradicted ? [range.key] : []);
  const result = reconcile(inputs.traces, new Copies(inputs.evidence), inputs, contradicted);
  return {
    gaps: result.gaps,
    findings: result.findings.map(({ kind, subject }) => `${kind} ${short(subject)}`),
    proven: range.proven.map(({ name }) => short(name)).join(' '),
  };
}

test('the fallback reports only the segments that it forgets without a copy or a deletion', () => {
  const log = 'seal s0 5, delete s0, seal s1 3, seal s2 1, seal s3 1';
  expect(reconciled(log, 's3 9-10', 's2 8-9', true)).toMatchObject({
    findings: ['reused r0', 'unlisted s1'],
    proven: 's2 s3',
  });
});

test('an unconfirmed deletion is omitted, and the other commands of its segment stay', () => {
  const inputs = inputsOf('register s0 0, seal s0 5, delete s0', 's0 0-5');
  reconcile(inputs.traces, new Copies(inputs.evidence), inputs, new Set());
  const { commands, isSpared } = segmentIn(inputs.traces, 's0');
  expect(commands.map(({ name }) => name)).toEqual(['register_segment', 'seal_segment']);
  expect(isSpared).toBe(true);
});

describe('of two directories that claim the same offsets, the later one', () => {
  const AGAIN = 'seal s0 2, delete s0, register s0 0';
  const expiredAt = (start: number) => `register s1 ${start}, seal s1 1, delete s1`;
  const TIE = 's0 0-5 n1, s1 2-3 n2';

  test.each([
    ['yields to more nodes', 'gap', 's0 0-5 n1+n2, s1 2-3 n3', 's0'],
    ['stays on more nodes', `${expiredAt(2)}, ${AGAIN}`, 's0 0-5 n1, s1 2-3 n2+n3', 's0 s1'],
    ['stays on a tie', 'gap', TIE, 's0 s1'],
    ['yields on a tie if the log deletes it', `${expiredAt(2)}, ${AGAIN}`, TIE, 's0'],
    ['yields on a tie if its registration is lost', `delete s1, ${AGAIN}`, TIE, 's0'],
    [
      'stays on a tie if the deleted one began elsewhere',
      `${expiredAt(1)}, ${AGAIN}`,
      TIE,
      's0 s1',
    ],
    [
      'stays on a tie if its successor is not deleted',
      `${expiredAt(2)}, ${AGAIN}`,
      `${TIE}, s2 5-6`,
      's0 s1 s2',
    ],
    ['stays if a command names it', 'gap, seal s1 1', 's0 0-5, s1 2-3 n1', 's0 s1'],
    ['is compared with the last one that stays', 'gap', 's0 0-5, s1 2-3 n1, s2 3-4 n1', 's0'],
    [
      'yields although a segment between them has no copy',
      'gap, seal s1 1',
      's0 0-5, s2 3-4 n1',
      's0 s1',
    ],
  ])('%s', (_, log, copies, proven) => {
    expect(reconciled(log, copies).proven).toBe(proven);
  });
});

describe('a directory that starts beyond the end of its predecessor', () => {
  test.each([
    ['stays on two of three nodes', 's0 0-4, s1 5-9 n1+n2', 's0 s1'],
    ['stays on two of three nodes after a fence', 's0 0-4 fenced, s1 5-9 n1+n2', 's0 s1'],
    [
      'stays although a former replica has the predecessor',
      's0 0-4 n1+n2+n3+n4, s1 5-9 n1+n2',
      's0 s1',
    ],
    ['stays if a lost volume completes its majority', 's0 0-4 n1+n2+n4, s1 5-9 n1', 's0 s1'],
    ['stays if a majority has its successor', 's0 0-4, s1 5-9 n1, s2 9-10 n1+n2', 's0 s1 s2'],
    ['stays with one replica', 's0 0-4 n1, s1 5-9 n2, r1s0 0-1 n3', 's0 s1'],
    ['is unlisted on one of three nodes', 's0 0-4, s1 5-9 n3', 's0'],
    ['is unlisted on one node against two', 's0 0-4 n1+n2, s1 5-9 n3', 's0'],
    ['stays on one node against two that are fenced', 's0 0-4 n1+n2 fenced, s1 5-9 n3', 's0 s1'],
  ])('%s', (_, copies, proven) => {
    expect(reconciled('gap', copies).proven).toBe(proven);
  });
});

describe('saved metadata', () => {
  test.each<[string, string, string, string[], string?]>([
    ['is ignored if a copy starts elsewhere', 's0 1-5', 's0 0-0 open', ['saved s0']],
    ['is ignored if a registration does', '', 's0 0-5', ['saved s0'], 'gap, register s0 1'],
    ['is ignored if the next copy starts early', 's0 0-3, s1 3-4', 's0 0-5', ['saved s0']],
    ['is ignored if the next copy starts late', 's0 0-5, s1 6-8', 's0 0-5', ['saved s0']],
    ['is ignored if it would cut a stored segment', 's0 0-8', 's1 5-8', ['saved s1']],
    ['is ignored if it starts after its successor', 's1 3-4', 's0 5-5 open', ['saved s0']],
    [
      'is ignored if only a saved successor confirms a cut',
      's0 0-8',
      's0 0-5, s1 5-8',
      ['saved s0'],
    ],
    ['is ignored if it cuts most copies before a hole', 's0 0-8, s2 9-10', 's0 0-5', ['saved s0']],
    ['may cut an overrun that a stored successor confirms', 's0 0-8, s1 5-6', 's0 0-5', []],
    [
      'may cut an overrun that a surviving successor confirms',
      's0 0-8',
      's0 0-5',
      [],
      'gap, seal s0 5, register s1 5, seal s1 1',
    ],
    ['may end before a hole', 's0 0-5, s2 9-10', 's0 0-5', []],
    ['may have an empty segment before a stored one', 's1 5-8', 's0 5-5', []],
    ['may precede a segment of unknown start', 's0 0-5', 's0 0-5', [], 'gap, seal s1 3'],
    ['says nothing about the end of an active segment', 's0 0-8', 's0 0-0 open', []],
  ])('%s', (...[, copies, saved, findings, log = 'gap']) => {
    expect(reconciled(log, copies, saved).findings).toEqual(findings);
  });

  test('is ignored if its size differs from that of the copies', () => {
    const inputs = inputsOf('gap', 's0 0-5', { saved: 's0 0-5' });
    Object.assign(segmentIn(inputs.traces, 's0').saved ?? {}, { byteSize: 51n });
    const { findings } = reconcile(inputs.traces, new Copies(inputs.evidence), inputs, new Set());
    expect(findings).toEqual([{ kind: 'saved', topic: 'orders', subject: 'orders-r0-s0' }]);
  });

  test('is ignored for the whole range, together with the donors', () => {
    expect(reconciled('gap', 's0 0-8, s1 8-9 donor', 's0 1-8, s2 9-10').proven).toBe('s0');
  });
});

describe('a directory that is older than the first registration', () => {
  const LOG = 'create, register s3 9';

  test.each<[string, string, string, string, number[], string?]>([
    ['gets a gap before it', LOG, 's1 0-5, s2 5-9, s3 9-10', 's1 s2 s3', [1.5, 3]],
    ['stays unlisted before a hole', LOG, 's0 0-2, s2 5-9, s3 9-10', 's2 s3', [1.5, 3]],
    ['gets no gap if none is joined', LOG, 's0 0-2, s1 2-5, s3 9-10', 's3', [3]],
    ['is not joined through a saved entry', LOG, 's1 0-5, s3 9-10', 's3', [3], 's2 5-9'],
    ['needs no gap if one precedes it', `gap, ${LOG}`, 's1 0-5, s3 9-10', 's1 s3', [1, 4]],
    ['is left to the fallback if no later one exists', LOG, 's2 5-9', 's2', [3]],
    [
      'precedes the lowest segment that any command names',
      'create, register s4 10, register s3 9, gap',
      's2 5-9, s3 9-10',
      's2 s3',
      [2.5, 4, 5],
    ],
  ])('%s', (...[, log, copies, proven, gaps, saved]) => {
    expect(reconciled(log, copies, saved)).toMatchObject({ proven, gaps });
  });
});
