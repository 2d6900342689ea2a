import type { Disk } from '../../disk/disk.js';
import { areMissesCounted, countCacheMisses } from '../../disk/page-cache.js';
import { JobQueue } from './job-queue.js';
import { runInProcess, runToOutcome, type JobRunner, type JobKind, type Outcome } from './jobs.js';
import type { Progress } from './progress.js';

/** Below this total size, starting a worker costs more time than it saves. */
export const MIN_PARALLEL_BYTES = 32 * 1024 * 1024;
/** The fixed cost of a job, as bytes. With a cold cache, even a tiny file waits for the disk. */
const JOB_COST_BYTES = 16 * 1024;

/**
 * Runs small workloads in the calling thread and larger ones in a pool. Cheap jobs stay in the calling thread
 * until large files are queued, or many jobs prove slow, because they wait for the disk or were not cheap.
 *
 * @param workers number of threads, at least 1. With 1, no worker is started.
 */
export function autoRunner(
  disk: Disk,
  workers: number,
  progress?: Progress,
  minParallelBytes = MIN_PARALLEL_BYTES,
): JobRunner {
  return {
    run: (kind, jobs) =>
      JobQueue.use(jobs, progress, async function* (queue) {
        /** @param slowShare the share of the jobs that are expected to be slow, however small their files. */
        const needsPool = (slowShare: number): boolean => {
          const cost = queue.waitingBytes + queue.size * slowShare * JOB_COST_BYTES;
          return workers > 1 && queue.size > 1 && cost >= minParallelBytes;
        };
        if (kind.wasCheap) {
          let slowShare = 0;
          while (queue.next && areMissesCounted(disk, queue.next.path) && !needsPool(slowShare)) {
            const batch = await runBatch(disk, kind, queue);
            slowShare = batch.slowShare;
            for (const outcome of batch.outcomes) yield outcome;
          }
        }
        if (!needsPool(1)) {
          yield* runInProcess(disk, kind, queue);
          return;
        }
        const { runInPool } = await import('./pool.js');
        yield* runInPool(kind, queue, workers);
      }),
  };
}

/** Listing, reading and printing a batch at a time is faster than alternating between them for each file. */
async function runBatch<I, O>(disk: Disk, kind: JobKind<I, O>, queue: JobQueue<I>) {
  const steps = await kind.load();
  const missesBefore = countCacheMisses();
  const outcomes: Outcome<O>[] = [];
  for (const job of queue.takeBatch())
    outcomes.push(await runToOutcome(job, () => steps(disk, job.input), queue.advance));
  const misses = countCacheMisses() - missesBefore;
  const costly = outcomes.filter((outcome) => outcome.ok && !kind.wasCheap?.(outcome.value));
  return { outcomes, slowShare: Math.min(1, (misses + costly.length) / outcomes.length) };
}
