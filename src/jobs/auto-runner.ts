import type { Disk } from '../disk/disk.js';
import { JobQueue } from '../engine/runtime/job-queue.js';
import { runHere, type JobRunner } from '../engine/runtime/jobs.js';
import type { Progress } from '../engine/runtime/progress.js';

/** Below this many bytes in all, starting a worker costs more than it saves. */
const WORTH_A_WORKER_BYTES = 32 * 1024 * 1024;

/**
 * Runs jobs in this thread where there is little to do, else in `workers` threads.
 *
 * @param workers 1 or more; 1 always runs in this thread.
 */
export function autoRunner(disk: Disk, workers: number, progress?: Progress): JobRunner {
  return {
    run: (kind, jobs) =>
      JobQueue.use(jobs, progress, async function* (queue) {
        if (workers === 1 || queue.size < 2 || queue.bytes < WORTH_A_WORKER_BYTES) {
          yield* runHere(disk, kind, queue);
          return;
        }
        const { runInPool } = await import('./pool.js');
        yield* runInPool(kind, queue, workers);
      }),
  };
}
