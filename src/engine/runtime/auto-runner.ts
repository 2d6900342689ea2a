import type { Disk } from '../../disk/disk.js';
import { JobQueue } from './job-queue.js';
import { runInProcess, type JobRunner } from './jobs.js';
import type { Progress } from './progress.js';

/** Below this total size, starting a worker costs more time than it saves. */
export const MIN_PARALLEL_BYTES = 32 * 1024 * 1024;
/** The fixed cost of a job, as bytes. With a cold cache, even a tiny file waits for the disk. */
const JOB_COST_BYTES = 16 * 1024;

/**
 * Runs small workloads in the calling thread and larger ones in a pool.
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
        const cost = queue.bytes + queue.size * JOB_COST_BYTES;
        if (workers === 1 || queue.size < 2 || cost < minParallelBytes) {
          yield* runInProcess(disk, kind, queue);
          return;
        }
        const { runInPool } = await import('./pool.js');
        yield* runInPool(kind, queue, workers);
      }),
  };
}
