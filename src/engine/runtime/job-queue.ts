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
/** A batch ends with the job that reaches either limit. */
const BATCH_JOBS = 64;
const BATCH_BYTES = 16 * 1024 * 1024;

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

  /** The job that `take` would return. */
  get next(): Job<I> | undefined {
    return this.#waiting[0];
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

  /** Takes the next jobs, so that small files can share the cost of a message. Empty at the end. */
  takeBatch(): Job<I>[] {
    const endBytes = this.#takenBytes + BATCH_BYTES;
    let count = 0;
    for (const { bytes } of this.#waiting) {
      this.#takenBytes += bytes;
      this.#prefetch();
      count++;
      if (count === BATCH_JOBS || this.#takenBytes >= endBytes) break;
    }
    return this.#waiting.splice(0, count);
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
