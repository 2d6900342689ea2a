import { breathe } from './breathe.js';
import type { Progress } from './progress.js';

export interface Job<Input> {
  /** What the job is about, to name it when it fails. */
  readonly path: string;
  /** Bytes that it will read, as far as is known: for progress and for sharing out. */
  readonly bytes: number;
  readonly input: Input;
}

/** Jobs that are looked for ahead: enough for most runs to know from the start how much there is to do. */
const AHEAD = 4096;

/** Jobs that wait: a bounded number of them, whatever there is behind. */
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

  /** Looks ahead, then hands the queue to those who do the jobs; all is one stretch of progress. */
  static async *use<I, T>(
    jobs: Iterable<Job<I>>,
    progress: Progress | undefined,
    run: (queue: JobQueue<I>) => AsyncGenerator<T, void>,
  ): AsyncGenerator<T, void> {
    const queue = new JobQueue(jobs, progress);
    progress?.begin(null, 'bytes');
    try {
      while (queue.#waiting.length < AHEAD && queue.#look()) await breathe();
      yield* run(queue);
    } finally {
      progress?.end();
    }
  }

  /** Jobs that wait. */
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

  /** The next job, if there is one. */
  take(): Job<I> | undefined {
    const job = this.#waiting.shift();
    if (job) this.#takenBytes += job.bytes;
    this.#look();
    return job;
  }

  /** Hears what was done, in bytes. */
  readonly advance = (bytes: number): void => {
    this.#progress?.advance(bytes);
  };

  #look(): boolean {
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
