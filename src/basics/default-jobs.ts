import { availableParallelism } from 'node:os';

/**
 * A container without a CPU limit sees every core of its host, and each thread costs at least 11 MiB.
 * The pods in `deploy/container` request 512 MiB.
 */
export const MAX_DEFAULT_JOBS = 16;

/**
 * The number of threads or concurrent cases to use if the operator has not chosen one. More threads
 * than cores slow a scan of cached files by over 10%.
 */
export function defaultJobs(): number {
  return Math.min(availableParallelism(), MAX_DEFAULT_JOBS);
}
