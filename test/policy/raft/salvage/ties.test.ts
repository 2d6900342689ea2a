import { describe, expect, test } from 'vitest';
import { salvageMetadata } from '../../../../src/policy/raft/salvage/salvage-metadata.js';
import { refuseTies } from '../../../../src/policy/raft/salvage/ties.js';
import { inputsOf, salvaged } from '../../../helpers/raft/salvage-notation.js';

const LOST = 'create, gap';
const TIE = 's0 0-3 n1 time=1 size=11, s0 0-6 n3 time=2';
const SEALED_TIE = `${TIE}, s1 3-5 n1`;

/** The nodes are those for s0, s1 and so on. */
const preferring = (...nodes: string[]) => ({
  prefer: nodes.map((node, seq) => ({ segment: `orders-r0-s${seq}`, node })),
});
const tiesOf = (...inputs: Parameters<typeof inputsOf>) =>
  salvageMetadata(inputsOf(...inputs)).ties;

describe('two histories of one name', () => {
  test('are a tie if they have equally many copies and need different seals', () => {
    expect(tiesOf(LOST, `${SEALED_TIE}, s0 0-2 n2 time=1, s0 0-3 n4 time=2`)).toEqual([
      {
        segment: 'orders-r0-s0',
        histories: [
          { nodes: ['n1', 'n2'], records: 3n },
          { nodes: ['n3', 'n4'], records: 6n },
        ],
      },
    ]);
  });

  test.each([
    ['one has more copies', LOST, `${SEALED_TIE}, s0 0-3 n2 time=1`],
    ['one copy only starts later', LOST, SEALED_TIE.replace('0-6', '2-6')],
    ['one seal fits both', LOST, SEALED_TIE.replace(' size=11', '')],
    ['the segment stays active', LOST, TIE],
    ['the seal survives', `${LOST}, seal s0 3`, SEALED_TIE],
    ['the segment is deleted', `${LOST}, register s1 3, seal s1 2, delete s1`, `${TIE}, s2 5-9`],
    ['a first record is unknown', LOST, SEALED_TIE.replace(' time=2', '')],
  ])('need no choice before the plan if %s', (_, log, copies) => {
    expect(tiesOf(log, copies)).toEqual([]);
  });

  test('are decided by a surviving replica set', () => {
    const log = 'create, register s0 0 n2+n3, gap';
    expect(tiesOf(log, SEALED_TIE)).toEqual([]);
    expect(salvaged(log, SEALED_TIE)).toContain('+seal s0 3, ');
  });

  test('are decided by the operator', () => {
    expect(tiesOf(LOST, SEALED_TIE, preferring('n1'))).toEqual([]);
    expect(salvaged(LOST, SEALED_TIE, preferring('n1'))).toContain('+seal s0 3 33, ');
  });

  test('are decided by any node of a history', () => {
    const copies = `${SEALED_TIE}, s0 0-3 n2 time=1 size=11, s0 0-3 n4 time=2`;
    expect(salvaged(LOST, copies, preferring('n4'))).toContain('+seal s0 3, ');
  });

  test('are not decided by a choice for another segment', () => {
    const prefer = [{ segment: 'orders-r0-s1', node: 'n1' }];
    expect(tiesOf(LOST, SEALED_TIE, { prefer })).toHaveLength(1);
  });

  test('leave a preference for a node without a copy to the checks of the plan', () => {
    expect(tiesOf(LOST, SEALED_TIE, preferring('n9'))).toEqual([]);
  });
});

describe('if the longer history is chosen, a successor', () => {
  test.each([
    ['of the other history is unlisted', 's1 3-5 n1, s2 5-8 n1', ''],
    [
      'starts where the chosen history ends',
      's1 3-9 n1, s1 6-8 n3',
      ', +seal s0 6, +register s1 6 n3+n1',
    ],
    ['stays if it continues the chosen history', 's1 6-8 n1', ', +seal s0 6, +register s1 6 n1+n2'],
    ['stays if it continues neither', 's1 4-8 n1', ', +seal s0 4, +register s1 4 n1+n2'],
    ['stays if another node has it', 's1 3-5 n1+n2', ', +seal s0 3, +register s1 3 n1+n2'],
  ])('%s', (_, later, commands) => {
    expect(salvaged(LOST, `${TIE}, ${later}`, preferring('n3'))).toBe(
      `${LOST}, +register s0 0 n3+n1${commands}`,
    );
  });

  test.each([
    ['a command names it', `${LOST}, seal s1 2`, SEALED_TIE, preferring('n3')],
    ['the snapshot lists it', LOST, SEALED_TIE, { ...preferring('n3'), saved: 's1 3-5' }],
    ['it is preferred too', LOST, SEALED_TIE, preferring('n3', 'n1')],
    ['it continues both histories', LOST, SEALED_TIE.replace('0-6', '0-3'), preferring('n3')],
    ['it continues a majority', LOST, SEALED_TIE.replaceAll('n1', 'n1+n2'), preferring('n3')],
  ])('stays if %s', (_, log, copies, circumstances) => {
    expect(salvaged(log, copies, circumstances)).toContain('+register s1 3');
  });
});

test('each offer keeps one node in all of its ties', () => {
  const tie = (segment: string, ...nodes: string[]) => ({
    segment,
    histories: nodes.map((node, at) => ({ nodes: [node], records: BigInt(at + 2) })),
  });
  const { message, waysOn } = refuseTies([tie('a', 'n1', 'n3'), tie('b', 'n2', 'n3')]);
  expect(message).toMatch(/histories of a and b have equally many copies.* choose the history/);
  expect(waysOn.remedies?.map(({ options }) => options.map(({ value }) => value))).toEqual([
    ['a=n1'],
    ['a=n3', 'b=n3'],
    ['b=n2'],
  ]);
  expect(waysOn.remedies?.[0]).toMatchObject({ dataLoss: true, options: [{ flag: '--prefer' }] });
  expect(waysOn.remedies?.[0]?.reason).toMatch(
    /^For a, keep the 2 records of n1, and discard the 3 records of n3\. /,
  );
});
