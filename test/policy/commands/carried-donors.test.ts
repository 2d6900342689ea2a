import { expect, test } from 'vitest';
import { carriedDonors } from '../../../src/policy/commands/carried-inputs.js';
import { optionsOf } from '../../../src/policy/commands/command-call.js';

const RUN = 'q:20260101-120000-5f3a9c';
const ENTRY = 'q/n1.orders-r0-s0.0-0.20260101T120000.000Z';
const DONORS = [RUN, ENTRY, 'saved.log'];

test.each<[string, isResolved: boolean, segments: string[], prefer: string[], string[]]>([
  ['an incomplete repair', false, [], [], DONORS],
  ['an incomplete repair of two segments', false, ['a', 'b'], [], DONORS],
  ['an incomplete repair of one segment', false, ['a'], [], [RUN, ENTRY]],
  ['an incomplete repair with a preference', false, [], ['n1'], DONORS],
  ['a complete repair', true, [], [], [RUN, ENTRY]],
  ['a complete repair with a preference', true, [], ['n1'], []],
])('chooses the donors that follow %s', (_, isResolved, segments, prefer, expected) => {
  const options = [
    ...optionsOf('--donor', DONORS),
    ...optionsOf('--segment', segments),
    ...optionsOf('--prefer', prefer),
  ];

  expect(carriedDonors({ name: 'repair', options }, isResolved)).toEqual(expected);
});
