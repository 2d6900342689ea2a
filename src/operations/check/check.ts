/*
 * `malachi check` is a test runner for fixtures. It runs the command in each `case.json` and
 * compares the exit code and JSON output with the expected values.
 */
import pLimit from 'p-limit';
import { join } from 'node:path';
import { countsOf } from '../../basics/lists.js';
import { replaceFile } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';
import { updatedCaseText, updateObstacle } from '../../policy/common/update-case.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { withProgress, type Progress } from '../../engine/runtime/progress.js';
import { readCase } from './case-file.js';
import { CASE_FILE, findCases, type FoundCase } from './find-cases.js';
import { runCase, type CaseRun, type CheckTools } from './run-case.js';

export interface CaseReport extends Partial<CaseRun> {
  readonly name: string;
  /** `invalid` means that the case could not be run. */
  readonly status: 'passed' | 'updated' | 'failed' | 'invalid';
  /** Why `update` left a failed case unchanged. */
  readonly notUpdated?: string;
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
    readonly updated: number;
    /** Cases that no filter selected. They are not part of `cases`. */
    readonly skipped: number;
  };
}

export interface CheckOptions {
  /** Run only the cases whose name contains one of these strings, if there are any. */
  readonly filters: readonly string[];
  /** Rewrite the expectations of failing cases. */
  readonly update: boolean;
  /** Number of cases to run concurrently. */
  readonly jobs: number;
  readonly progress?: Progress | undefined;
}

/**
 * Runs every case in the directory trees.
 *
 * @throws InvalidInputError if there are no cases, or if the filters select none.
 */
export async function check(
  tools: CheckTools,
  directories: readonly string[],
  options: CheckOptions,
): Promise<CheckResult> {
  const errors: Problem[] = [];
  const places = findCases(tools.disk, directories, errors);
  const { filters, update, jobs, progress } = options;
  const selection = places.filter(
    ({ name }) => filters.length === 0 || filters.some((filter) => name.includes(filter)),
  );
  const where = directories.join(', ');
  const unmatched = filters.filter((filter) => !places.some(({ name }) => name.includes(filter)));
  if (unmatched.length > 0) {
    const words = unmatched.map((filter) => JSON.stringify(filter)).join(' or ');
    const error = new InvalidInputError(
      `${where}: expected a case with ${words} in its name, found none among ${places.length}`,
    );
    if (selection.length === 0 && errors.length === 0) throw error;
    errors.push(toProblem(where, error));
  }
  const cases = await withProgress(progress, selection.length, 'cases', () =>
    pLimit(jobs).map(selection, async (one) => {
      const report = await runOne(tools, one, update);
      progress?.advance(1);
      return report;
    }),
  );
  errors.push(...cases.flatMap(({ error }) => error ?? []));
  const counts = countsOf(
    ['passed', 'failed', 'invalid', 'updated'],
    cases.map(({ status }) => status),
  );
  const skipped = places.length - cases.length;
  return { cases, errors, summary: { cases: cases.length, ...counts, skipped } };
}

async function runOne(tools: CheckTools, place: FoundCase, update: boolean): Promise<CaseReport> {
  const { name, directory } = place;
  const startMs = monotonicMs();
  const elapsedMs = (): number => Math.round(monotonicMs() - startMs);
  try {
    const path = join(directory, CASE_FILE);
    const read = () => readCase(tools.disk, path, tools.writesOf);
    const run = await runCase(tools, place, read());
    const report = { name, elapsedMs: elapsedMs(), ...run };
    if (run.exit.expected === run.exit.found && run.differences.length === 0)
      return { ...report, status: 'passed' };
    if (!update) return { ...report, status: 'failed' };
    const notUpdated = updateObstacle(run);
    if (notUpdated !== null) return { ...report, status: 'failed', notUpdated };
    // Read the file again, to preserve edits made during the run.
    const text = updatedCaseText(read().text, run);
    replaceFile(tools.disk, tools.disk.realPath(path), Buffer.from(text));
    return { ...report, status: 'updated' };
  } catch (error) {
    return { name, status: 'invalid', elapsedMs: elapsedMs(), error: toProblem(directory, error) };
  }
}
