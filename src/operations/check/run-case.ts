import { basename, join } from 'node:path';
import { parseJson } from '../../control-plane/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, pathExists } from '../../disk/durable.js';
import { copyTree, makeTemporaryDirectory, removeTree } from '../../disk/tree.js';
import { InvalidInputError } from '../../errors.js';
import { missingFrom, type Difference } from '../../policy/common/json-containment.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { CheckCase } from './case-file.js';
import { CASE_FILE, type FoundCase } from './find-cases.js';

/** The output of one `malachi` invocation. */
export interface FinishedRun {
  /** `null` if the process was killed by a signal. */
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CheckTools {
  readonly disk: Disk;
  /** Runs `malachi` in a directory and waits for it to exit. */
  readonly run: (args: readonly string[], directory: string) => Promise<FinishedRun>;
  readonly onInterrupt: OnInterrupt;
}

/** The differences between a case's expected and actual results. */
export interface CaseRun {
  readonly exit: { readonly expected: number; readonly found: number | null };
  readonly differences: readonly Difference[];
  readonly stderr: string;
}

/** @throws InvalidInputError or StorageError if the case cannot be set up. */
export async function runCase(
  tools: CheckTools,
  place: FoundCase,
  checkCase: CheckCase,
): Promise<CaseRun> {
  if (!checkCase.inCopy)
    return evaluateRun(checkCase, await tools.run(checkCase.args, place.directory));
  const { disk } = tools;
  const temporary = makeTemporaryDirectory(disk);
  const remove = (): void => removeTree(disk, temporary);
  const release = tools.onInterrupt(() => bestEffort(remove));
  try {
    const directory = join(temporary, 'case');
    copyTree(disk, place.directory, directory);
    for (const path of checkCase.copy)
      copyInto(disk, join(place.directory, path), directory, place);
    return evaluateRun(checkCase, await tools.run(checkCase.args, directory));
  } finally {
    release();
    remove();
  }
}

function copyInto(
  disk: Disk,
  from: string,
  directory: string,
  { directory: caseDirectory }: FoundCase,
) {
  const to = join(directory, basename(from));
  const place = `${join(caseDirectory, CASE_FILE)}: /copy`;
  if (!pathExists(disk, from))
    throw new InvalidInputError(`${place}: no such path ${from}`, 'ENOENT');
  if (pathExists(disk, to)) {
    throw new InvalidInputError(`${place}: expected unique names, found ${basename(to)} twice`);
  }
  copyTree(disk, from, to);
}

function evaluateRun(checkCase: CheckCase, run: FinishedRun): CaseRun {
  return {
    exit: { expected: checkCase.exit, found: run.exitCode },
    differences: checkCase.json === undefined ? [] : compareOutput(checkCase.json, run.stdout),
    stderr: run.stderr,
  };
}

function compareOutput(expectation: unknown, stdout: string): Difference[] {
  let output: unknown;
  try {
    output = parseJson('stdout', stdout).value;
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error;
    // Report output that is not valid JSON as plain text.
    return [{ pointer: '', expected: expectation, found: stdout === '' ? undefined : stdout }];
  }
  return missingFrom(expectation, output);
}
