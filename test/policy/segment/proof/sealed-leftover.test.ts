import { expect, test } from 'vitest';
import { runCooperatively } from '../../../../src/engine/runtime/event-loop.js';
import {
  findCopiesOfLeftover,
  findSealedLeftover,
} from '../../../../src/policy/segment/proof/sealed-leftover.js';
import { DELETED, evidenceOf, TARGET } from '../../../helpers/records/lettered-copies.js';

const LEFTOVERS = new Set([0]);

test.each<[string, boolean, string, object?]>([
  ['is the whole deleted segment', true, 'eeeeee'],
  ['is corrupt', true, 'ee?eee'],
  ['ends in a corrupt record', false, 'eeeee?'],
  ['has a record from after the deleted seal', false, 'eeeeeL'],
  ['has another size', false, 'eeeee'],
  ['is not the primary', false, 'eeeeee', { primary: 'n1' }],
  ['was deleted at another size', false, 'eeeeee', { earlier: [{ ...DELETED, byteSize: 50n }] }],
  ['is in an active segment', false, 'eeeeee', { seal: null }],
])('a leftover that %s was sealed by a failover: %s', (_, isSealed, copy, changes) => {
  const evidence = evidenceOf(`${copy} LLL LLL`);
  expect(findSealedLeftover(evidence, LEFTOVERS, { ...TARGET, ...changes })).toBe(
    isSealed ? 0 : null,
  );
});

test('an inventory shows a sealed leftover by its size', () => {
  const { outline } = evidenceOf('eeeeee LLL LLL');
  expect(findSealedLeftover({ outline }, LEFTOVERS, TARGET)).toBe(0);
});

test.each<[string, boolean, string]>([
  ['has lost its first record', true, 'LLL LLL ?eeeee'],
  ['starts after the live records', false, 'LLL LLL ???eee'],
  ['is contradicted by only one replica', false, 'LLL L ?eeeee'],
  ['has a record of its own', false, 'LLL LLL ?eeeeL'],
  ['is a live copy', false, 'LLL LLL ?LL'],
])('a donor that %s is a copy of the leftover: %s', async (_, isCopy, others) => {
  const copies = await runCooperatively(
    findCopiesOfLeftover(evidenceOf(`eeeeee ${others}`), 0, TARGET),
  );
  expect(copies.includes(3)).toBe(isCopy);
});
