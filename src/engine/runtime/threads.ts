import { Worker } from 'node:worker_threads';
import { packagePath } from '../../disk/package-files.js';
import { EXECUTABLE_ENTRY, embeddedText, isExecutable } from '../../executable.js';
import type { Job } from './job-queue.js';
import type { Outcome } from './jobs.js';

/** A batch of jobs sent to a worker. */
export interface WorkerRequest {
  readonly number: number;
  /** The name of the job kind. */
  readonly kind: string;
  readonly jobs: readonly Job<unknown>[];
}

/** A worker's progress update. Includes the outcomes when a batch has finished. */
export interface WorkerMessage {
  /** Bytes processed since the previous message. */
  readonly doneBytes: number;
  readonly done?: { readonly number: number; readonly outcomes: readonly Outcome<unknown>[] };
}

/** The main thread's handle to a worker. */
export class Thread {
  readonly #worker = startWorker();
  readonly #resolvers = new Map<number, (outcomes: readonly Outcome<unknown>[]) => void>();
  #nextRequestId = 0;

  /** @param fail called if the worker throws or exits, which includes the exit after `stop`. */
  constructor(advance: (bytes: number) => void, fail: (error: unknown) => void) {
    this.#worker.on('message', ({ doneBytes, done }: WorkerMessage) => {
      advance(doneBytes);
      if (!done) return;
      this.#resolvers.get(done.number)?.(done.outcomes);
      this.#resolvers.delete(done.number);
    });
    // A worker never exits by itself, so even code 0 means that its jobs will not finish.
    // For example, a module that the calling program preloads can call process.exit(0) in it.
    this.#worker.once('error', fail).once('exit', () => {
      fail(new Error('a worker thread exited before finishing its jobs'));
    });
  }

  execute(kind: string, jobs: readonly Job<unknown>[]): Promise<readonly Outcome<unknown>[]> {
    const number = this.#nextRequestId++;
    this.#worker.postMessage({ number, kind, jobs } satisfies WorkerRequest);
    return new Promise((resolve) => this.#resolvers.set(number, resolve));
  }

  stop(): void {
    void this.#worker.terminate();
  }
}

function startWorker(): Worker {
  return isExecutable
    ? new Worker(embeddedText(EXECUTABLE_ENTRY), { eval: true })
    : new Worker(packagePath('dist/bundle/worker.js'));
}
