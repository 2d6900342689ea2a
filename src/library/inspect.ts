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

/** How a node would classify one file, and which of its records are still recoverable. */
export interface FileReport extends ExactReport {
  readonly halt: OlderHalt;
  readonly integrity: OlderVerdict | null;
  /** The more specific reason that Malachi 0.26 and later give when `halt` is `bad_magic`. */
  readonly fault?: NewerFault;
}

export interface Inspection extends InspectionEnd {
  /** Sorted by path. */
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

/** A caller-supplied job runner, which may use its own disk implementation. */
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
 * Scans all segment files under `paths` (files, segment directories or log directories) the way a
 * node does at startup. Opens files read-only. A file that cannot be inspected is reported in
 * `errors` and does not stop the scan.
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

/** Streaming form of `inspect`: yields each file in path order, then returns the summary. */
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
