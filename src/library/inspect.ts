import type { Interruptible } from '../basics/interruptible.js';
import { withDiskDefaults, type OwnDisk } from '../disk/custom-disk.js';
import {
  isNewerFault,
  toLegacyFault,
  type NewerFault,
  type OlderHalt,
} from '../format/scan/halt.js';
import { olderVerdict, type OlderVerdict } from '../format/scan/tail.js';
import type { InspectionEnd, InspectOptions } from '../operations/inspect/inspect.js';
import * as inner from '../operations/inspect/inspect.js';
import type { FileReport as ExactReport } from '../engine/reading/inspect-file.js';
import type { Job } from '../engine/runtime/job-queue.js';
import type { JobKind, JobRunner, Outcome } from '../engine/runtime/jobs.js';
import { mapStream, type AnswerStream } from '../engine/runtime/stream.js';
import { requireNoUrl } from '../operations/cluster/remote-target.js';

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

function toPublicReport(file: ExactReport): FileReport {
  const { halt, integrity } = file;
  return {
    ...file,
    halt: toLegacyFault(halt),
    integrity: olderVerdict(integrity),
    ...(isNewerFault(halt) && { fault: halt }),
  };
}

/** A caller-supplied job runner, which may use its own disk implementation. */
interface CustomRunner {
  run<I, O>(kind: CustomJobKind<I, O>, jobs: Iterable<Job<I>>): AsyncGenerator<Outcome<O>, void>;
}

interface CustomJobKind<I, O> extends Omit<JobKind<I, O>, 'load'> {
  load(): Promise<(disk: OwnDisk, input: I) => Interruptible<O>>;
}

function adaptRunner(runner: CustomRunner): JobRunner {
  const load = async <I, O>(kind: JobKind<I, O>) => {
    const steps = await kind.load();
    return (disk: OwnDisk, input: I) => steps(withDiskDefaults(disk), input);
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
  runner?: CustomRunner,
): Promise<Inspection> {
  for (const path of paths) requireNoUrl('paths', path);
  const result = await inner.inspect(
    withDiskDefaults(disk),
    paths,
    options,
    runner && adaptRunner(runner),
  );
  return { ...result, files: result.files.map(toPublicReport) };
}

/** Streaming form of `inspect`: yields each file in path order, then returns the summary. */
export function inspectStream(
  disk: OwnDisk,
  paths: readonly string[],
  options?: InspectOptions,
  runner?: CustomRunner,
): AnswerStream<FileReport, InspectionEnd> {
  for (const path of paths) requireNoUrl('paths', path);
  return mapStream(
    inner.inspectStream(withDiskDefaults(disk), paths, options, runner && adaptRunner(runner)),
    toPublicReport,
  );
}
