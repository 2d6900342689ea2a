import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import {
  toProblem,
  uniqueProblems,
  withoutAdvice,
  type Problem,
} from '../../../src/engine/runtime/problem.js';
import { InvalidInputError, RefusedError, StorageError } from '../../../src/errors.js';

test.each([
  ['the item', new StorageError('EIO', '/v/n1/s0', 'cause'), 'cause'],
  ['a file of the item', new StorageError('EIO', '/v/n1/s0/0.log', 'cause'), 'cause'],
  ['the volume of the item', new StorageError('EROFS', '/v/n1', 'cause'), 'cause'],
  ['a similar name', new StorageError('EIO', '/v/n1/s01', 'cause'), '/v/n1/s0: cause'],
  ['a descriptor', new StorageError('EIO', 'file descriptor 7', 'cause'), '/v/n1/s0: cause'],
  ['a refusal', new RefusedError('EINUSE', 'cause'), 'cause'],
  ['an input', new InvalidInputError('cause'), 'cause'],
])('words an error about %s', (_, error, message) => {
  expect(toProblem('/v/n1/s0', error)).toMatchObject({ path: '/v/n1/s0', message });
});

const FIRST: Problem = { path: 'v/n1', code: 'ELOCKED', message: 'v/n1: locked', exitCode: 1 };

test.each<[string, Partial<Problem>, number]>([
  ['an equal problem', {}, 1],
  ['another spelling of the path', { path: resolve('v/n1'), message: 'other words' }, 1],
  ['another finding of the same check', { message: 'v/n1: locked twice' }, 2],
  ['another code', { code: 'EIO' }, 2],
  ['another path', { path: 'v/n2' }, 2],
])('with %s, keeps the first and has %i problems', (_, changes, length) => {
  const problems = [FIRST, { ...FIRST, ...changes }];
  expect(uniqueProblems(problems)).toEqual(problems.slice(0, length));
});

test('a public result has no advice, in its errors or in those of its copies', () => {
  const advised = { ...FIRST, advice: { segment: 's0', finding: 'in doubt', wayOut: 'refresh' } };
  const result = {
    applied: true,
    errors: [advised],
    results: [{ error: advised }, { error: null }],
  };
  expect(withoutAdvice(result)).toStrictEqual({
    applied: true,
    errors: [FIRST],
    results: [{ error: FIRST }, { error: null }],
  });
});
