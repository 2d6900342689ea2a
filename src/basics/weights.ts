/*
 * Derives an exit code from a result. Each result type has a table with a row for every field, so a new field does
 * not compile until someone has decided whether it counts. Example: with a hand-written condition, `settle` printed
 * its fenced followers and exited 0, because nobody had added that field to the condition.
 */

/** 0 success, 1 findings, 2 invalid input, 3 I/O or system error, 4 refused for safety. */
export type ExitCode = 0 | 1 | 2 | 3 | 4;

/** `informs` marks a field that never raises the exit code. A field that is absent or `null` does not either. */
type Weight<Value, Result> = 'informs' | ((value: Value, result: Result) => ExitCode);

export type Weights<Result> = {
  readonly [Key in keyof Result]-?: Weight<NonNullable<Result[Key]>, Result>;
};

/** Returns the highest exit code that a field of the result calls for. */
export function exitCodeOf<Result>(result: Result, weights: Weights<NoInfer<Result>>): ExitCode {
  let code: ExitCode = 0;
  for (const key of Object.keys(weights) as (keyof Result)[]) {
    const weight = weights[key] as Weight<unknown, Result>;
    if (weight === 'informs') continue;

    const value = result[key];
    if (value !== undefined && value !== null) code = highest(code, weight(value, result));
  }
  return code;
}

export function highest(first: ExitCode, second: ExitCode): ExitCode {
  return second > first ? second : first;
}

export function findingIf(isFinding: boolean): ExitCode {
  return isFinding ? 1 : 0;
}

/** The weight of a list or a count in which every item is a finding. */
export function ifAny(items: number | readonly unknown[]): ExitCode {
  return findingIf((typeof items === 'number' ? items : items.length) > 0);
}

/** The weight of a field that is present only with a finding. */
export function ifPresent(): ExitCode {
  return 1;
}

/** The weight of a list of errors, each of which has its own exit code. */
export function worstError(errors: readonly { readonly exitCode: ExitCode }[]): ExitCode {
  return errors.reduce<ExitCode>((code, { exitCode }) => highest(code, exitCode), 0);
}

/** The highest exit code in a list whose items have a table of their own. */
export function worstOf<Item>(items: readonly Item[], weights: Weights<NoInfer<Item>>): ExitCode {
  return items.reduce<ExitCode>((code, item) => highest(code, exitCodeOf(item, weights)), 0);
}
