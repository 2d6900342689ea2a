import { yieldToEventLoop } from './event-loop.js';
import type { Progress } from './progress.js';

export interface Job<Input> {
  /** The path to report if the job fails. */
  readonly path: string;
  /** Estimated bytes to read, for progress and load balancing. */
  readonly bytes: number;
  readonly input: Input;
}

/** How many jobs are prefetched. For most runs this reveals the total size at the start. */
const PREFETCH_JOBS = 4096;

/** A bounded queue, refilled from a lazy sequence of jobs. */
export class JobQueue<I> {
  readonly #source: Iterator<Job<I>, unknown>;
  readonly #progress: Progress | undefined;
  readonly #waiting: Job<I>[] = [];
  #bytes = 0;
  #takenBytes = 0;
  #ended = false;

  private constructor(jobs: Iterable<Job<I>>, progress: Progress | undefined) {
    this.#source = jobs[Symbol.iterator]();
    this.#progress = progress;
  }

  /** Fills a queue and passes it to `run`, reporting all jobs as one progress task. */
  static async *use<I, T>(
    jobs: Iterable<Job<I>>,
    progress: Progress | undefined,
    run: (queue: JobQueue<I>) => AsyncGenerator<T, void>,
  ): AsyncGenerator<T, void> {
    const queue = new JobQueue(jobs, progress);
    progress?.begin(null, 'bytes');
    try {
      while (queue.#waiting.length < PREFETCH_JOBS && queue.#prefetch()) await yieldToEventLoop();
      yield* run(queue);
    } finally {
      progress?.end();
    }
  }

  /** The number of queued jobs. */
  get size(): number {
    return this.#waiting.length;
  }

  /** Bytes of all jobs that were found so far. */
  get bytes(): number {
    return this.#bytes;
  }

  get waitingBytes(): number {
    return this.#bytes - this.#takenBytes;
  }

  take(): Job<I> | undefined {
    const job = this.#waiting.shift();
    if (job) this.#takenBytes += job.bytes;
    this.#prefetch();
    return job;
  }

  /** Reports completed bytes. */
  readonly advance = (bytes: number): void => {
    this.#progress?.advance(bytes);
  };

  #prefetch(): boolean {
    if (this.#ended) return false;
    const { done, value } = this.#source.next();
    if (done === true) {
      this.#ended = true;
      this.#progress?.know(this.#bytes);
      return false;
    }
    this.#waiting.push(value);
    this.#bytes += value.bytes;
    return true;
  }
}
