import { expect, test } from 'vitest';
import {
  exitCodeOf,
  findingIf,
  ifAny,
  ifPresent,
  worstError,
  worstOf,
  type Weights,
  type ExitCode,
} from '../../src/basics/weights.js';

interface Copy {
  readonly isShort: boolean;
}

interface Result {
  readonly name: string;
  readonly applied: boolean;
  readonly changes: number;
  readonly gaps: readonly number[] | null;
  readonly refusal?: string;
  readonly copies: readonly Copy[];
  readonly errors: readonly { readonly exitCode: ExitCode }[];
}

const WEIGHTS: Weights<Result> = {
  name: 'informs',
  applied: 'informs',
  changes: (changes, { applied }) => findingIf(!applied && changes > 0),
  gaps: ifAny,
  refusal: ifPresent,
  copies: (copies) => worstOf(copies, { isShort: findingIf }),
  errors: worstError,
};

const CLEAN: Result = { name: 'a', applied: true, changes: 2, gaps: [], copies: [], errors: [] };

test.each<[string, ExitCode, Partial<Result>]>([
  ['no finding', 0, {}],
  ['a field that is null', 0, { gaps: null }],
  ['a list with an item', 1, { gaps: [7] }],
  ['an optional field, even if empty', 1, { refusal: '' }],
  ['a field that counts because of another', 1, { applied: false }],
  ['items without a finding', 0, { copies: [{ isShort: false }] }],
  ['a finding in any item', 1, { copies: [{ isShort: true }, { isShort: false }] }],
  ['errors beside a finding', 4, { gaps: [7], errors: [{ exitCode: 4 }, { exitCode: 3 }] }],
])('a result with %s has exit code %i', (_, code, fields) => {
  expect(exitCodeOf({ ...CLEAN, ...fields }, WEIGHTS)).toBe(code);
});
