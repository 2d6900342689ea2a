import { expect, test } from 'vitest';
import { nonEmptyLists } from '../../src/basics/lists.js';

test('nonEmptyLists keeps only the keys of the lists that have items', () => {
  expect(nonEmptyLists({ some: [0], none: [] })).toStrictEqual({ some: [0] });
});
