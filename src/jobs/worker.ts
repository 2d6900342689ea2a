import { parentPort } from 'node:worker_threads';
import pLimit from 'p-limit';
import { nodeDisk } from '../disk/node-disk.js';
import { runToOutcome } from '../engine/runtime/jobs.js';
import { monotonicMs } from '../engine/runtime/monotonic.js';
import { jobKindNamed } from './job-table.js';
import type { WorkerMessage, WorkerRequest } from './threads.js';

const PROGRESS_INTERVAL_MS = 100;

let doneBytes = 0;
let lastUpdateMs = monotonicMs();
/** Shared by all batches, so that jobs run one at a time, in arrival order. */
const limit = pLimit(1);

function postUpdate(result?: WorkerMessage['done']): void {
  parentPort?.postMessage(
    (result ? { doneBytes, done: result } : { doneBytes }) satisfies WorkerMessage,
  );
  doneBytes = 0;
  lastUpdateMs = monotonicMs();
}

function advance(bytes: number): void {
  doneBytes += bytes;
  if (monotonicMs() - lastUpdateMs >= PROGRESS_INTERVAL_MS) postUpdate();
}

async function execute({ number, kind: name, jobs }: WorkerRequest): Promise<void> {
  const steps = await jobKindNamed(name).load();
  const outcomes = await limit.map(jobs, (job) =>
    runToOutcome(job, () => steps(nodeDisk, job.input), advance),
  );
  postUpdate({ number, outcomes });
}

// An unhandled rejection terminates the worker and raises an error event in the main thread.
parentPort?.on('message', (request: WorkerRequest) => void execute(request));
