import pLimit from 'p-limit';
import { sumOf } from '../basics/lists.js';
import { nodeDisk } from '../disk/node-disk.js';
import type { Job, JobQueue } from '../engine/runtime/job-queue.js';
import { runFiled, type JobKind, type Outcome } from '../engine/runtime/jobs.js';
import { totalBytes } from '../engine/runtime/progress.js';
import { Thread } from './threads.js';

/** Files are shared out in batches, so that tiny ones do not cost a message each. */
const BATCH_JOBS = 64;
const BATCH_BYTES = 16 * 1024 * 1024;
/** Batches that a thread has ahead, so that it need not wait for this one: up to so many, and so many bytes. */
const BATCHES_AHEAD = 8;
const BYTES_AHEAD = 128 * 1024 * 1024;
/** Jobs whose outcomes are held because an earlier one is not done. */
const MOST_HELD_JOBS = 4096;

interface Batch<I, O> {
  readonly jobs: readonly Job<I>[];
  readonly bytes: number;
  outcomes: readonly Outcome<O>[] | null;
}

/** A thread that takes part. */
interface Hand<I, O> {
  carryOut(jobs: readonly Job<I>[]): Promise<readonly Outcome<O>[]>;
  /** It has to wait for this thread before it hears of more. */
  readonly isFar: boolean;
  /** What it has not done yet. */
  readonly batches: Set<Batch<I, O>>;
}

/**
 * Runs jobs on the real file system in so many threads. This one takes part: it works while the others are
 * still starting, and alone where the system gives no more.
 */
export async function* runInPool<I, O>(
  kind: JobKind<I, O>,
  queue: JobQueue<I>,
  threads: number,
): AsyncGenerator<Outcome<O>, void> {
  const steps = await kind.load();
  const { abreast = 1 } = kind;
  /** In the order of their jobs: begun, and not handed on. */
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
    if (isOver) throw new Error('nobody waits for the outcomes');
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
      // What a kind of job answers is what its name stands for in the table.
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
    // Towards the end a thread has less ahead, so that all end at about the same time.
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

/** So many threads that wait for their orders; fewer where the system has no more. */
function startThreads(
  count: number,
  advance: (bytes: number) => void,
  fail: (error: unknown) => void,
): Thread[] {
  const threads: Thread[] = [];
  try {
    while (threads.length < count) threads.push(new Thread(advance, fail));
  } catch {
    // This thread works too: it needs none of them.
  }
  return threads;
}
