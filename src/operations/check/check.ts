/*
 * `malachi check` is a test runner for fixtures. It runs the command in each `case.json` and
 * compares the exit code and JSON output with the expected values.
 */
import pLimit from 'p-limit';
import { join } from 'node:path';
import { countsOf } from '../../basics/lists.js';
import { replaceFile } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';
import {
  instability,
  isMatch,
  updatedCaseText,
  updateObstacle,
} from '../../policy/check/update-case.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { withProgress, type Progress } from '../../engine/runtime/progress.js';
import { parseCase, readCase, type CheckCase } from './case-file.js';
import { inputPaths, lacksLogFiles } from './case-inputs.js';
import { CASE_FILE, findCases, type FoundCase } from './find-cases.js';
import { rejectLfsPointers } from './lfs-pointers.js';
import { UnfinishedRunError, runCase, type CaseRun, type CheckTools } from './run-case.js';

export interface CaseReport extends Partial<CaseRun> {
  readonly name: string;
  /** `invalid` means that the case could not be run, or crashed. */
  readonly status: 'passed' | 'updated' | 'failed' | 'invalid';
  /** Why `update` left a failed case unchanged. */
  readonly notUpdated?: string;
  /** Set if the case has data directories but no log file. */
  readonly warning?: string;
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
  /** Rewrite the expectations of failing cases, and record those of new cases. */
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

const NO_LOG_FILE = 'the case has no log file: check whether .gitignore excludes *.log';

async function runOne(tools: CheckTools, place: FoundCase, update: boolean): Promise<CaseReport> {
  const { name, directory } = place;
  const startMs = monotonicMs();
  const elapsedMs = (): number => Math.round(monotonicMs() - startMs);
  try {
    const checkCase = readFetchedCase(tools, directory, update);
    const lacksLogs = lacksLogFiles(tools.disk, directory, checkCase);
    const run = await runCase(tools, place, checkCase, update);
    const report = {
      name,
      elapsedMs: elapsedMs(),
      ...run,
      ...(lacksLogs && { warning: NO_LOG_FILE }),
    };
    if (isMatch(run)) return { ...report, status: 'passed' };
    if (!update) return { ...report, status: 'failed' };
    const notUpdated = lacksLogs ? NO_LOG_FILE : await updateCase(tools, place, checkCase, run);
    if (notUpdated !== null) return { ...report, status: 'failed', notUpdated };
    return { ...report, status: 'updated' };
  } catch (error) {
    return {
      name,
      status: 'invalid',
      elapsedMs: elapsedMs(),
      error: toProblem(directory, error),
      ...(error instanceof UnfinishedRunError && { stderr: error.stderr }),
    };
  }
}

/** @throws InvalidInputError if the case is invalid, or if it or one of its inputs is a Git LFS pointer. */
function readFetchedCase(
  { disk, writesOf, clusterFile }: CheckTools,
  directory: string,
  update: boolean,
): CheckCase {
  const path = join(directory, CASE_FILE);
  rejectLfsPointers(disk, [path]);
  const checkCase = readCase(disk, path, writesOf, update);
  rejectLfsPointers(disk, inputPaths(disk, directory, checkCase, clusterFile));
  return checkCase;
}

/** Some times in the output have whole seconds, and must differ between the two runs. */
const RERUN_DELAY_MS = 1000;

/**
 * Saves a run as the expectation of its case, if the updated case passes a second run.
 *
 * @returns why the case was left unchanged; `null` if it was updated.
 */
async function updateCase(
  tools: CheckTools,
  place: FoundCase,
  { text }: CheckCase,
  run: CaseRun,
): Promise<string | null> {
  const { disk, writesOf } = tools;
  const path = join(place.directory, CASE_FILE);
  const obstacle = updateObstacle(run);
  if (obstacle !== null) return obstacle;
  const updated = parseCase(path, updatedCaseText(text, run), writesOf);
  await tools.sleep(RERUN_DELAY_MS);
  const rerun = await runCase(tools, place, updated);
  if (!isMatch(rerun)) return instability(rerun);
  if (readCase(disk, path, writesOf, true).text !== text)
    return `${CASE_FILE} was edited during the run`;
  replaceFile(disk, disk.realPath(path), Buffer.from(updated.text));
  return null;
}
