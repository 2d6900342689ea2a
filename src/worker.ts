/* The entry point of a worker thread. */
import { parentPort } from 'node:worker_threads';
import pLimit from 'p-limit';
import { nodeDisk } from './disk/node-disk.js';
import { runToOutcome, type JobKind } from './engine/runtime/jobs.js';
import { monotonicMs } from './engine/runtime/monotonic.js';
import type { WorkerMessage, WorkerRequest } from './engine/runtime/threads.js';
import { compareJob } from './operations/compare/compare-job.js';
import { inspectJob } from './operations/inspect/inspect-job.js';
import { inventoryJob } from './engine/inventory/inventory-job.js';
import { recoverJob } from './operations/recover/recover-job.js';
import { repairJob } from './operations/repair/repair-job.js';
import { planCopyJob } from './operations/settle/plan-copy-job.js';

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

/** A job kind with its input and output types erased. */
type AnyJobKind = JobKind<unknown, unknown>;

/** The job kinds that a worker thread can run. */
const kinds = [
  inspectJob,
  compareJob,
  inventoryJob,
  planCopyJob,
  recoverJob,
  repairJob,
] as readonly AnyJobKind[];

/** @throws RangeError if the name is unknown. */
function jobKindNamed(name: string): AnyJobKind {
  const match = kinds.find((kind) => kind.name === name);
  if (!match) throw new RangeError(`unknown job kind: ${name}`);
  return match;
}
