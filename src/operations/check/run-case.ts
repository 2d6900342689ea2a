import { basename, join } from 'node:path';
import { parseJson } from '../../control-plane/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, pathExists } from '../../disk/durable.js';
import { copyTree, makeTemporaryDirectory, removeTree } from '../../disk/tree.js';
import { InvalidInputError, isStorageError, orNull } from '../../errors.js';
import { missingFrom, type Difference } from '../../policy/common/json-containment.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { CheckCase, CommandWrites } from './case-file.js';
import { isFileOfCase } from './case-inputs.js';
import { CASE_FILE, type FoundCase } from './find-cases.js';

/** The output of one `malachi` invocation. */
export interface FinishedRun {
  /** `null` if the process was killed by a signal. */
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ConfinedRun {
  readonly args: readonly string[];
  /** The working directory. */
  readonly directory: string;
  /** The only directory in which the command may change files, with links resolved. */
  readonly temporary: string | null;
  /** The value of `MALACHI_CLUSTER` for the command. */
  readonly clusterFile: string | null;
}

export interface CheckTools {
  readonly disk: Disk;
  readonly writesOf: (command: string) => CommandWrites;
  /** Runs `malachi` and waits for it to exit. */
  readonly run: (run: ConfinedRun) => Promise<FinishedRun>;
  readonly onInterrupt: OnInterrupt;
  /** The caller's `MALACHI_CLUSTER`. A case inherits it only if it names a file of that case. */
  readonly clusterFile: string | undefined;
  readonly sleep: (milliseconds: number) => Promise<void>;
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
  const { disk } = tools;
  const { args, inCopy, outputs } = checkCase;
  const { clusterFile: inherited = '' } = tools;
  const clusterFile = isFileOfCase(disk, place.directory, inherited) ? inherited : null;
  const needsCopy = inCopy || outputs.length > 0;
  const makeTemporary = (): string => disk.realPath(makeTemporaryDirectory(disk));
  // A reading command rarely needs scratch space, so it also runs where nothing is writable.
  const temporary = needsCopy ? makeTemporary() : orNull(makeTemporary, isStorageError);
  const run = async (words: readonly string[], directory: string): Promise<CaseRun> =>
    evaluateRun(checkCase, await tools.run({ args: words, directory, temporary, clusterFile }));
  if (temporary === null) return run(args, place.directory);
  const remove = (): void => removeTree(disk, temporary);
  const release = tools.onInterrupt(() => bestEffort(remove));
  try {
    const copy = join(temporary, 'case');
    if (needsCopy) copyTree(disk, place.directory, copy);
    for (const path of checkCase.copy) copyInto(disk, join(place.directory, path), copy, place);
    const words = [...args];
    for (const { index, prefix, path } of outputs) words[index] = prefix + join(copy, path);
    return await run(words, inCopy ? copy : place.directory);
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
