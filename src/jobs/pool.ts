/*
 * Thread pool with ordered results. Jobs are taken from the queue in batches and assigned to any
 * thread with spare capacity. Finished batches wait in a bounded backlog until all earlier batches
 * are done, so output order does not depend on scheduling.
 */
import pLimit from 'p-limit';
import { sumOf } from '../basics/lists.js';
import { nodeDisk } from '../disk/node-disk.js';
import type { Job, JobQueue } from '../engine/runtime/job-queue.js';
import { runFiled, type JobKind, type Outcome } from '../engine/runtime/jobs.js';
import { totalBytes } from '../engine/runtime/progress.js';
import { Thread } from './threads.js';

/** Jobs are batched to avoid one message per small file. */
const BATCH_JOBS = 64;
const BATCH_BYTES = 16 * 1024 * 1024;
/** Limits on the work queued per worker, which keeps it busy while the main thread is occupied. */
const BATCHES_AHEAD = 8;
const BYTES_AHEAD = 128 * 1024 * 1024;
/** Maximum number of jobs that have been dispatched but whose outcomes are not yet yielded. */
const MOST_HELD_JOBS = 4096;

interface Batch<I, O> {
  readonly jobs: readonly Job<I>[];
  readonly bytes: number;
  outcomes: readonly Outcome<O>[] | null;
}

/** A thread that runs jobs: the main thread or a worker. */
interface Hand<I, O> {
  carryOut(jobs: readonly Job<I>[]): Promise<readonly Outcome<O>[]>;
  /** True for workers, which receive new jobs only when the main thread is free to send them. */
  readonly isFar: boolean;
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
  const { abreast = 1 } = kind;
  /** Batches that were dispatched but not yet yielded, in job order. */
  const backlog: Batch<I, O>[] = [];
  let heldJobs = 0;
  let isOver = false;
  let failure: { readonly error: unknown } | null = null;
  let wake = (): void => undefined;
  const fail = (error: unknown): void => {
    failure ??= { error };
    wake();
  };

  const limit = pLimit(abreast);
  const advance = (bytes: number): void => {
    if (isOver) throw new Error('the job pool was stopped');
    queue.advance(bytes);
  };
  const here: Hand<I, O> = {
    carryOut: (jobs) =>
      limit.map(jobs, (job) => runFiled(job, () => steps(nodeDisk, job.input), advance)),
    isFar: false,
    batches: new Set(),
  };
  const others = startThreads(Math.min(threads, queue.size) - 1, queue.advance, fail);
  const hands = [
    here,
    ...others.map((thread): Hand<I, O> => {
      // The cast is safe: the worker looks up the same job kind by name.
      const carryOut = (jobs: readonly Job<I>[]) =>
        thread.carryOut(kind.name, jobs) as Promise<readonly Outcome<O>[]>;
      return { carryOut, isFar: true, batches: new Set() };
    }),
  ];

  const isHungry = ({ batches, isFar }: Hand<I, O>): boolean => {
    if (batches.size === 0) return true;
    const bytes = totalBytes([...batches]);
    if (sumOf(batches, ({ jobs }) => jobs.length) < abreast) {
      const undone = sumOf(hands, (hand) => totalBytes([...hand.batches]));
      return bytes < (undone + queue.waitingBytes) / hands.length;
    }
    // Queue less work near the end, so that all threads finish at about the same time.
    const fairBytes = Math.min(BYTES_AHEAD, queue.waitingBytes / hands.length);
    return isFar && batches.size < BATCHES_AHEAD && bytes < fairBytes;
  };
  const feed = (hand: Hand<I, O>): void => {
    while (!isOver && heldJobs < MOST_HELD_JOBS && isHungry(hand)) {
      const batch = takeBatch<I, O>(queue);
      if (!batch) return;
      heldJobs += batch.jobs.length;
      backlog.push(batch);
      hand.batches.add(batch);
      const onDone = (outcomes: readonly Outcome<O>[]): void => {
        batch.outcomes = outcomes;
        hand.batches.delete(batch);
        feed(hand);
        wake();
      };
      hand.carryOut(batch.jobs).then(onDone).catch(fail);
    }
  };

  try {
    for (;;) {
      for (const hand of hands) feed(hand);
      if (failure) throw (failure as { readonly error: unknown }).error;
      const [first] = backlog;
      if (!first) return;
      if (first.outcomes) {
        backlog.shift();
        heldJobs -= first.jobs.length;
        for (const outcome of first.outcomes) yield outcome;
      } else {
        await new Promise<void>((resolve) => (wake = resolve));
      }
    }
  } finally {
    isOver = true;
    for (const thread of others) thread.stop();
  }
}

function takeBatch<I, O>(queue: JobQueue<I>): Batch<I, O> | null {
  const jobs: Job<I>[] = [];
  let bytes = 0;
  while (jobs.length < BATCH_JOBS && bytes < BATCH_BYTES) {
    const job = queue.take();
    if (!job) break;
    jobs.push(job);
    bytes += job.bytes;
  }
  return jobs.length > 0 ? { jobs, bytes, outcomes: null } : null;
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
