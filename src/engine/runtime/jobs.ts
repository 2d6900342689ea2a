/*
 * Long-running work is written as synchronous generators that yield their position. A runner drives
 * them in this thread or in workers, reports progress, and handles signals between steps. Expected
 * errors become `Problem` values, so one bad file does not stop a run.
 */
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { isTimeSliceOver, runCooperatively, yieldToEventLoop } from './event-loop.js';
import { JobQueue, type Job } from './job-queue.js';
import { toProblem, type Problem } from './problem.js';
import { forwardOnly, type Progress } from './progress.js';

/** Processes one file or copy. Input and output must be plain data, to cross thread boundaries. */
type JobSteps<Input, Output> = (disk: Disk, input: Input) => Interruptible<Output>;

/** A job type. Worker threads look it up by name. */
export interface JobKind<Input, Output> {
  readonly name: string;
  /**
   * Whether a finished job did little more than read its file. For a small cached file, sending the result
   * to another thread then costs as much as the job. Absent if no job of this kind is that cheap.
   */
  wasCheap?(output: Output): boolean;
  /** Loads the implementation on first use. */
  load(): Promise<JobSteps<Input, Output>>;
}

export type Outcome<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problem: Problem };

/** Runs jobs in the current thread or in worker threads. */
export interface JobRunner {
  /**
   * @param jobs consumed lazily, with bounded prefetching.
   * @returns the outcomes, in job order.
   */
  run<I, O>(kind: JobKind<I, O>, jobs: Iterable<Job<I>>): AsyncGenerator<Outcome<O>, void>;
}

/** Runs a job and returns an expected error as a problem. Progress always advances by `bytes`. */
export async function runToOutcome<T>(
  { path, bytes }: Pick<Job<unknown>, 'path' | 'bytes'>,
  steps: () => Interruptible<T>,
  advance: (bytes: number) => void = () => undefined,
): Promise<Outcome<T>> {
  // A job can finish without yielding, and thousands of those would delay signals and progress.
  if (isTimeSliceOver()) await yieldToEventLoop();
  const reach = forwardOnly(bytes, advance);
  try {
    return { ok: true, value: await runCooperatively(steps(), reach) };
  } catch (error) {
    return { ok: false, problem: toProblem(path, error) };
  } finally {
    reach(bytes);
  }
}

/** Runs jobs sequentially in the current thread. */
export function inProcessRunner(disk: Disk, progress?: Progress): JobRunner {
  return {
    run: (kind, jobs) => JobQueue.use(jobs, progress, (queue) => runInProcess(disk, kind, queue)),
  };
}

/** Runs a job per item, consuming items lazily. Yields each item with its outcome, in order. */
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

/** Like `runEach`, but sequential and in the current thread. Suits very many small jobs. */
export async function* runEachInProcess<T, I, O>(
  disk: Disk,
  kind: JobKind<I, O>,
  items: Iterable<T>,
  jobOf: (item: T) => Job<I>,
): AsyncGenerator<readonly [T, Outcome<O>], void> {
  const steps = await kind.load();
  for (const item of items) {
    const job = jobOf(item);
    yield [item, await runToOutcome(job, () => steps(disk, job.input))];
  }
}

export async function* runInProcess<I, O>(
  disk: Disk,
  kind: JobKind<I, O>,
  queue: JobQueue<I>,
): AsyncGenerator<Outcome<O>, void> {
  const steps = await kind.load();
  for (let job = queue.take(); job; job = queue.take()) {
    const { input } = job;
    yield await runToOutcome(job, () => steps(disk, input), queue.advance);
  }
}
