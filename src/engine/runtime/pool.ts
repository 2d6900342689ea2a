/*
 * Thread pool with ordered results. Jobs are taken from the queue in batches and assigned to any
 * thread with spare capacity. Finished batches wait in a bounded backlog until all earlier batches
 * are done, so output order does not depend on scheduling.
 *
 * Jobs are numerous and short, so batching matters. `tinypool` 2 and `piscina` 5 are not used, because batching,
 * ordering, progress reports, work on the calling thread and embedding the worker in one executable would still be
 * custom code.
 */
import pLimit from 'p-limit';
import { nodeDisk } from '../../disk/node-disk.js';
import type { Job, JobQueue } from './job-queue.js';
import { runToOutcome, type JobKind, type Outcome } from './jobs.js';
import { totalBytes } from './progress.js';
import { Thread } from './threads.js';

/** Limits on the work queued per worker, which keeps it busy while the main thread is occupied. */
const BATCHES_AHEAD = 8;
const BYTES_AHEAD = 128 * 1024 * 1024;
/** Maximum number of jobs that have been dispatched but whose outcomes are not yet yielded. */
const MAX_PENDING_JOBS = 4096;

interface Batch<I, O> {
  readonly jobs: readonly Job<I>[];
  readonly bytes: number;
  outcomes: readonly Outcome<O>[] | null;
}

/** A thread that runs jobs: the main thread or a worker. */
interface Executor<I, O> {
  execute(jobs: readonly Job<I>[]): Promise<readonly Outcome<O>[]>;
  /** True for workers, which receive new jobs only when the main thread is free to send them. */
  readonly isWorker: boolean;
  /** Assigned batches that have not finished. */
  readonly batches: Set<Batch<I, O>>;
}

/**
 * Runs jobs on the real file system in up to `threads` threads. The calling thread is one of them,
 * so work proceeds while workers start, and even if none can be started.
 */
export async function* runInPool<I, O>(
  kind: JobKind<I, O>,
  queue: JobQueue<I>,
  threads: number,
): AsyncGenerator<Outcome<O>, void> {
  const steps = await kind.load();
  /** Batches that were dispatched but not yet yielded, in job order. */
  const backlog: Batch<I, O>[] = [];
  let pendingJobs = 0;
  let isStopped = false;
  let failure: { readonly error: unknown } | null = null;
  let wake = (): void => undefined;
  const fail = (error: unknown): void => {
    failure ??= { error };
    wake();
  };

  const limit = pLimit(1);
  const advance = (bytes: number): void => {
    if (isStopped) throw new Error('the job pool was stopped');
    queue.advance(bytes);
  };
  const mainThread: Executor<I, O> = {
    execute: (jobs) =>
      limit.map(jobs, (job) => runToOutcome(job, () => steps(nodeDisk, job.input), advance)),
    isWorker: false,
    batches: new Set(),
  };
  const workers = startThreads(Math.min(threads, queue.size) - 1, queue.advance, fail);
  const executors = [mainThread, ...workers.map((thread) => executorOf(thread, kind))];

  const hasCapacity = ({ batches, isWorker }: Executor<I, O>): boolean => {
    if (batches.size === 0) return true;
    const bytes = totalBytes([...batches]);
    // Queue less work near the end, so that all threads finish at about the same time.
    const fairBytes = Math.min(BYTES_AHEAD, queue.waitingBytes / executors.length);
    return isWorker && batches.size < BATCHES_AHEAD && bytes < fairBytes;
  };
  const dispatch = (executor: Executor<I, O>): void => {
    while (!isStopped && pendingJobs < MAX_PENDING_JOBS && hasCapacity(executor)) {
      const batch = takeBatch<I, O>(queue);
      if (!batch) return;
      pendingJobs += batch.jobs.length;
      backlog.push(batch);
      executor.batches.add(batch);
      const onDone = (outcomes: readonly Outcome<O>[]): void => {
        batch.outcomes = outcomes;
        executor.batches.delete(batch);
        dispatch(executor);
        wake();
      };
      executor.execute(batch.jobs).then(onDone).catch(fail);
    }
  };

  try {
    for (;;) {
      for (const executor of executors) dispatch(executor);
      if (failure) throw (failure as { readonly error: unknown }).error;
      const [first] = backlog;
      if (!first) return;
      if (first.outcomes) {
        backlog.shift();
        pendingJobs -= first.jobs.length;
        for (const outcome of first.outcomes) yield outcome;
      } else {
        await new Promise<void>((resolve) => (wake = resolve));
      }
    }
  } finally {
    isStopped = true;
    for (const thread of workers) thread.stop();
  }
}

function executorOf<I, O>(thread: Thread, kind: JobKind<I, O>): Executor<I, O> {
  // The cast is safe: the worker looks up the same job kind by name.
  const execute = (jobs: readonly Job<I>[]) =>
    thread.execute(kind.name, jobs) as Promise<readonly Outcome<O>[]>;
  return { execute, isWorker: true, batches: new Set() };
}

function takeBatch<I, O>(queue: JobQueue<I>): Batch<I, O> | null {
  const jobs = queue.takeBatch();
  return jobs.length > 0 ? { jobs, bytes: totalBytes(jobs), outcomes: null } : null;
}

/** Starts `count` workers, or as many as the operating system allows. */
function startThreads(
  count: number,
  advance: (bytes: number) => void,
  fail: (error: unknown) => void,
): Thread[] {
  const threads: Thread[] = [];
  try {
    while (threads.length < count) threads.push(new Thread(advance, fail));
  } catch {
    // The main thread also runs jobs, so workers are optional.
  }
  return threads;
}
