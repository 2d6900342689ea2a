import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { runBreathing } from './breathe.js';
import { JobQueue, type Job } from './job-queue.js';
import { toProblem, type Problem } from './problem.js';
import { forwardOnly, type Progress } from './progress.js';

/** Work on one file or one copy: plain data in, plain data out, so that a worker thread can do it. */
export type JobSteps<Input, Output> = (disk: Disk, input: Input) => Steps<Output>;

/** A kind of job. A worker thread knows it by its name, from the table of all kinds. */
export interface JobKind<Input, Output> {
  readonly name: string;
  /**
   * How many of them each thread does side by side, where several work; default 1. MD5 digests of eight files take little
   * longer than that of one.
   */
  readonly abreast?: number;
  /** Its code, loaded when it is first needed. */
  load(): Promise<JobSteps<Input, Output>>;
}

/** An answer, or the problem that stood in its way. */
export type Outcome<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problem: Problem };

/** Runs jobs, here or in worker threads. */
export interface JobRunner {
  /**
   * @param jobs are taken from it as they are needed, a bounded number ahead.
   * @returns the outcomes, in the order of the jobs.
   */
  run<I, O>(kind: JobKind<I, O>, jobs: Iterable<Job<I>>): AsyncGenerator<Outcome<O>, void>;
}

/** Runs work on one file or copy and files its expected error as data; then all its bytes count as done. */
export async function runFiled<T>(
  { path, bytes }: Pick<Job<unknown>, 'path' | 'bytes'>,
  steps: () => Steps<T>,
  advance: (bytes: number) => void = () => undefined,
): Promise<Outcome<T>> {
  const reach = forwardOnly(bytes, advance);
  try {
    return { ok: true, value: await runBreathing(steps(), reach) };
  } catch (error) {
    return { ok: false, problem: toProblem(path, error) };
  } finally {
    reach(bytes);
  }
}

/** Runs job after job in this thread. */
export function inProcessRunner(disk: Disk, progress?: Progress): JobRunner {
  return {
    run: (kind, jobs) => JobQueue.use(jobs, progress, (queue) => runHere(disk, kind, queue)),
  };
}

/** Runs a job for each item. @returns the items with their outcomes, in their order; they are taken as they are needed. */
export async function* runEach<T, I, O>(
  runner: JobRunner,
  kind: JobKind<I, O>,
  items: Iterable<T>,
  jobOf: (item: T) => Job<I>,
): AsyncGenerator<readonly [T, Outcome<O>], void> {
  const backlog: T[] = [];
  function* jobs(): Generator<Job<I>> {
    for (const item of items) {
      backlog.push(item);
      yield jobOf(item);
    }
  }
  for await (const outcome of runner.run(kind, jobs())) yield [backlog.shift() as T, outcome];
}

/** The same in this thread, one at a time: for jobs that read little, of which there may be a million. */
export async function* runEachHere<T, I, O>(
  disk: Disk,
  kind: JobKind<I, O>,
  items: Iterable<T>,
  jobOf: (item: T) => Job<I>,
): AsyncGenerator<readonly [T, Outcome<O>], void> {
  const steps = await kind.load();
  for (const item of items) {
    const job = jobOf(item);
    yield [item, await runFiled(job, () => steps(disk, job.input))];
  }
}

export async function* runHere<I, O>(
  disk: Disk,
  kind: JobKind<I, O>,
  queue: JobQueue<I>,
): AsyncGenerator<Outcome<O>, void> {
  const steps = await kind.load();
  for (let job = queue.take(); job; job = queue.take()) {
    const { input } = job;
    yield await runFiled(job, () => steps(disk, input), queue.advance);
  }
}
