import { parentPort } from 'node:worker_threads';
import type { LimitFunction } from 'p-limit';
import pLimit from 'p-limit';
import { nodeDisk } from '../disk/node-disk.js';
import { runFiled } from '../engine/runtime/jobs.js';
import { monotonicMs } from '../engine/runtime/monotonic.js';
import { jobKindNamed } from './job-table.js';
import type { Answer, Order } from './threads.js';

const TOLD_EVERY_MS = 100;

let doneBytes = 0;
let lastTold = monotonicMs();
/** Shared by all batches, so that jobs start in arrival order. */
let limit: LimitFunction | null = null;

function tell(result?: Answer['done']): void {
  parentPort?.postMessage((result ? { doneBytes, done: result } : { doneBytes }) satisfies Answer);
  doneBytes = 0;
  lastTold = monotonicMs();
}

function advance(bytes: number): void {
  doneBytes += bytes;
  if (monotonicMs() - lastTold >= TOLD_EVERY_MS) tell();
}

async function carryOut({ number, kind: name, jobs }: Order): Promise<void> {
  const kind = jobKindNamed(name);
  limit ??= pLimit(kind.abreast ?? 1);
  const steps = await kind.load();
  const outcomes = await limit.map(jobs, (job) =>
    runFiled(job, () => steps(nodeDisk, job.input), advance),
  );
  tell({ number, outcomes });
}

// An unhandled rejection terminates the worker and raises an error event in the main thread.
parentPort?.on('message', (order: Order) => void carryOut(order));
