import { basename, join } from 'node:path';
import { parseJson } from '../../json/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, pathExists } from '../../disk/durable.js';
import { SIGNAL_EXIT } from '../../disk/run-completion.js';
import { copyTree, makeTemporaryDirectory, removeTree } from '../../disk/tree.js';
import { InvalidInputError, MalachiError, isStorageError, orNull } from '../../errors.js';
import { explainedDifferences, type ExplainedDifference } from '../../policy/check/list-changes.js';
import { unrecordedValues } from '../../policy/check/update-case.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { CheckCase, CommandWrites } from './case-file.js';
import { isFileOfCase } from './case-inputs.js';
import { CASE_FILE, type FoundCase } from './find-cases.js';

/** The output of one `malachi` invocation. */
export interface ProcessResult {
  /** `null` if the process was killed by a signal. */
  readonly exitCode: number | null;
  /** Whether the command ran to its end, and chose this exit code itself. */
  readonly isFinished: boolean;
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
  readonly run: (run: ConfinedRun) => Promise<ProcessResult>;
  readonly onInterrupt: OnInterrupt;
  /** The caller's `MALACHI_CLUSTER`. A case inherits it only if it names a file of that case. */
  readonly clusterFile: string | undefined;
  readonly sleep: (milliseconds: number) => Promise<void>;
}

/** The differences between a case's expected and actual results. */
export interface CaseRun {
  /** A new case expects no exit code. */
  readonly exit: { readonly expected: number | undefined; readonly found: number | null };
  readonly differences: readonly ExplainedDifference[];
  readonly stderr: string;
}

/** The process of a case exited, but its exit code is not the result of the command. */
export class UnfinishedRunError extends MalachiError {
  readonly exitCode = 3;
  readonly stderr: string;

  constructor(directory: string, { exitCode, stderr }: ProcessResult) {
    super(
      'ECRASHED',
      `${directory}: the command did not finish normally (exit code ${String(exitCode)}): check its stderr and any preload in NODE_OPTIONS`,
    );
    this.stderr = stderr;
  }
}

/**
 * @param record also count the values that the case has yet to record as differences.
 * @throws InvalidInputError or StorageError if the case cannot be set up.
 * @throws UnfinishedRunError
 */
export async function runCase(
  tools: CheckTools,
  place: FoundCase,
  checkCase: CheckCase,
  record = false,
): Promise<CaseRun> {
  const { disk } = tools;
  const { args, inCopy, outputs } = checkCase;
  const { clusterFile: inherited = '' } = tools;
  const clusterFile = isFileOfCase(disk, place.directory, inherited) ? inherited : null;
  const needsCopy = inCopy || outputs.length > 0;
  const makeTemporary = (): string => disk.realPath(makeTemporaryDirectory(disk));
  // A reading command rarely needs scratch space, so it also runs where nothing is writable.
  const temporary = needsCopy ? makeTemporary() : orNull(makeTemporary, isStorageError);
  const run = async (words: readonly string[], directory: string): Promise<CaseRun> => {
    const result = await tools.run({ args: words, directory, temporary, clusterFile });
    if (!isComparable(checkCase, result)) throw new UnfinishedRunError(place.directory, result);
    return evaluateRun(checkCase, result, record);
  };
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

/**
 * An unfinished run must neither pass nor be adopted: a crash exits with 1, as a finding does.
 * A signal or a timeout fails the comparison by itself, unless the case expects a code such as 143.
 */
function isComparable({ exit }: CheckCase, { exitCode, isFinished }: ProcessResult): boolean {
  const isSignal = exitCode === null || Object.values<number>(SIGNAL_EXIT).includes(exitCode);
  return isFinished || (isSignal && exitCode !== exit);
}

function evaluateRun(checkCase: CheckCase, run: ProcessResult, record: boolean): CaseRun {
  return {
    exit: { expected: checkCase.exit, found: run.exitCode },
    differences: compareOutput(checkCase, run.stdout, record),
    stderr: run.stderr,
  };
}

function compareOutput(
  { exit, json }: CheckCase,
  stdout: string,
  record: boolean,
): ExplainedDifference[] {
  if (json === undefined && exit !== undefined) return [];
  const output = parseOutput(stdout);
  // A new case expects JSON only if its command prints JSON.
  if (json === undefined) return unrecordedValues({}, output);
  return [...explainedDifferences(json, output), ...(record ? unrecordedValues(json, output) : [])];
}

/** Output that is not valid JSON is returned as plain text, and no output as `undefined`. */
function parseOutput(stdout: string): unknown {
  try {
    return parseJson('stdout', stdout).value;
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error;
    return stdout === '' ? undefined : stdout;
  }
}
