/*
 * `malachi check` is a test runner for fixtures. It runs the command in each `case.json` and
 * compares the exit code and JSON output with the expected values.
 */
import pLimit from 'p-limit';
import { join } from 'node:path';
import { countsOf } from '../../basics/lists.js';
import { InvalidInputError } from '../../errors.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { withProgress, type Progress } from '../../engine/runtime/progress.js';
import { readCase } from './case-file.js';
import { CASE_FILE, findCases, type FoundCase } from './find-cases.js';
import { runCase, type CaseRun, type CheckTools } from './run-case.js';

export interface CaseReport extends Partial<CaseRun> {
  readonly name: string;
  /** `invalid` means that the case could not be run. */
  readonly status: 'passed' | 'failed' | 'invalid';
  readonly elapsedMs: number;
  /** Set if the status is `invalid`. */
  readonly error?: Problem;
}

export interface CheckResult {
  /** Sorted by name. */
  readonly cases: readonly CaseReport[];
  /** Errors that prevented cases from being found or run. */
  readonly errors: readonly Problem[];
  readonly summary: {
    readonly cases: number;
    readonly passed: number;
    readonly failed: number;
    readonly invalid: number;
  };
}

export interface CheckOptions {
  /** Run only the cases whose name contains this string. */
  readonly filter?: string;
  /** Number of cases to run concurrently. */
  readonly jobs: number;
  readonly progress?: Progress | undefined;
}

/**
 * Runs every case in a directory tree.
 *
 * @throws InvalidInputError if no case exists or matches the filter.
 */
export async function check(
  tools: CheckTools,
  directory: string,
  options: CheckOptions,
): Promise<CheckResult> {
  const errors: Problem[] = [];
  const places = findCases(tools.disk, directory, errors);
  const { filter = '' } = options;
  const selection = places.filter(({ name }) => name.includes(filter));
  if (selection.length === 0 && errors.length === 0) {
    const what = `expected a case with ${JSON.stringify(filter)} in its name`;
    throw new InvalidInputError(`${directory}: ${what}, found none among ${places.length}`);
  }
  const { jobs, progress } = options;
  const cases = await withProgress(progress, selection.length, 'cases', () =>
    pLimit(jobs).map(selection, async (one) => {
      const report = await runOne(tools, one);
      progress?.advance(1);
      return report;
    }),
  );
  errors.push(...cases.flatMap(({ error }) => error ?? []));
  const counts = countsOf(
    ['passed', 'failed', 'invalid'],
    cases.map(({ status }) => status),
  );
  return { cases, errors, summary: { cases: cases.length, ...counts } };
}

async function runOne(tools: CheckTools, place: FoundCase): Promise<CaseReport> {
  const { name, directory } = place;
  const startMs = monotonicMs();
  const elapsedMs = (): number => Math.round(monotonicMs() - startMs);
  try {
    const run = await runCase(
      tools,
      place,
      readCase(tools.disk, join(directory, CASE_FILE), tools.writesOf),
    );
    const passed = run.exit.expected === run.exit.found && run.differences.length === 0;
    const status = passed ? 'passed' : 'failed';
    return { name, status, elapsedMs: elapsedMs(), ...run };
  } catch (error) {
    return { name, status: 'invalid', elapsedMs: elapsedMs(), error: toProblem(directory, error) };
  }
}
