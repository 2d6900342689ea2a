import type { Steps } from '../basics/steps.js';
import { wholeDisk, type OwnDisk } from '../disk/own-disk.js';
import { isNewerFault, olderWord, type NewerFault, type OlderHalt } from '../format/scan/halt.js';
import { olderVerdict, type OlderVerdict } from '../format/scan/tail.js';
import type { InspectionEnd, InspectOptions } from '../operations/inspect/inspect.js';
import * as inner from '../operations/inspect/inspect.js';
import type { FileReport as ExactReport } from '../engine/reading/inspect-file.js';
import type { Job } from '../engine/runtime/job-queue.js';
import type { JobKind, JobRunner, Outcome } from '../engine/runtime/jobs.js';
import { mapAnswer, type AnswerStream } from '../engine/runtime/stream.js';

/** The node's verdict on one file, and beside it what the bytes still hold. */
export interface FileReport extends ExactReport {
  readonly halt: OlderHalt;
  readonly integrity: OlderVerdict | null;
  /** Where nodes since 0.26 have a word of their own for what `halt` calls `bad_magic`. */
  readonly fault?: NewerFault;
}

export interface Inspection extends InspectionEnd {
  /** In the order of their paths. */
  readonly files: readonly FileReport[];
}

function forPrograms(file: ExactReport): FileReport {
  const { halt, integrity } = file;
  return {
    ...file,
    halt: olderWord(halt),
    integrity: olderVerdict(integrity),
    ...(isNewerFault(halt) && { fault: halt }),
  };
}

/** Runs jobs as a program wants them run, on a disk that it may bring. */
interface OwnRunner {
  run<I, O>(kind: OwnJobKind<I, O>, jobs: Iterable<Job<I>>): AsyncGenerator<Outcome<O>, void>;
}

interface OwnJobKind<I, O> extends Omit<JobKind<I, O>, 'load'> {
  load(): Promise<(disk: OwnDisk, input: I) => Steps<O>>;
}

function wholeRunner(runner: OwnRunner): JobRunner {
  const load = async <I, O>(kind: JobKind<I, O>) => {
    const steps = await kind.load();
    return (disk: OwnDisk, input: I) => steps(wholeDisk(disk), input);
  };
  return { run: (kind, jobs) => runner.run({ ...kind, load: () => load(kind) }, jobs) };
}

/**
 * Looks at every segment file that the paths (files, segment directories, log roots) stand for, as a
 * node's recovery would. Opens files for reading only and changes nothing. What cannot be answered is
 * among the errors and stops nothing else.
 */
export async function inspect(
  disk: OwnDisk,
  paths: readonly string[],
  options?: InspectOptions,
  runner?: OwnRunner,
): Promise<Inspection> {
  const answer = await inner.inspect(
    wholeDisk(disk),
    paths,
    options,
    runner && wholeRunner(runner),
  );
  return { ...answer, files: answer.files.map(forPrograms) };
}

/** The same file by file, for any number of them: in the order of their paths, and at last the rest. */
export function inspectStream(
  disk: OwnDisk,
  paths: readonly string[],
  options?: InspectOptions,
  runner?: OwnRunner,
): AnswerStream<FileReport, InspectionEnd> {
  return mapAnswer(
    inner.inspectStream(wholeDisk(disk), paths, options, runner && wholeRunner(runner)),
    forPrograms,
  );
}
