import { Worker } from 'node:worker_threads';
import { EXECUTABLE_ENTRY, embeddedText, isExecutable } from '../executable.js';
import type { Job } from '../engine/runtime/job-queue.js';
import type { Outcome } from '../engine/runtime/jobs.js';

/** What a worker thread is asked to do. */
export interface Order {
  readonly number: number;
  /** Name of the jobs' kind. */
  readonly kind: string;
  readonly jobs: readonly Job<unknown>[];
}

/** What it says: now and then that it goes on, and the outcomes of each order once that is done. */
export interface Answer {
  /** What it has done since it last spoke. */
  readonly doneBytes: number;
  readonly done?: { readonly number: number; readonly outcomes: readonly Outcome<unknown>[] };
}

/** A thread beside this one. */
export class Thread {
  readonly #worker = startWorker();
  readonly #answered = new Map<number, (outcomes: readonly Outcome<unknown>[]) => void>();
  #orders = 0;

  /** @param fail hears of the thread's end, if that comes before its work's. */
  constructor(advance: (bytes: number) => void, fail: (error: unknown) => void) {
    this.#worker.on('message', ({ doneBytes, done }: Answer) => {
      advance(doneBytes);
      if (!done) return;
      this.#answered.get(done.number)?.(done.outcomes);
      this.#answered.delete(done.number);
    });
    this.#worker.once('error', fail).once('exit', (code) => {
      if (code !== 0) fail(new Error('a worker thread ended before its work did'));
    });
  }

  carryOut(kind: string, jobs: readonly Job<unknown>[]): Promise<readonly Outcome<unknown>[]> {
    const number = this.#orders++;
    this.#worker.postMessage({ number, kind, jobs } satisfies Order);
    return new Promise((resolve) => this.#answered.set(number, resolve));
  }

  stop(): void {
    void this.#worker.terminate();
  }
}

function startWorker(): Worker {
  return isExecutable
    ? new Worker(embeddedText(EXECUTABLE_ENTRY), { eval: true })
    : new Worker(new URL('./worker.js', import.meta.url));
}
