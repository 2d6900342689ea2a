import { compareJob } from '../operations/compare/compare-job.js';
import { inspectJob } from '../operations/inspect/inspect-job.js';
import { inventoryJob } from '../engine/inventory/inventory-job.js';
import { recoverJob } from '../operations/recover/recover-job.js';
import { repairJob } from '../operations/repair/repair-job.js';
import { settleJob } from '../operations/settle/settle-job.js';
import type { JobKind } from '../engine/runtime/jobs.js';

/** A job kind with its input and output types erased. */
export type AnyJobKind = JobKind<unknown, unknown>;

/** The job kinds that a worker thread can run. */
const kinds = [
  inspectJob,
  compareJob,
  inventoryJob,
  settleJob,
  recoverJob,
  repairJob,
] as readonly AnyJobKind[];

/** @throws RangeError if the name is unknown. */
export function jobKindNamed(name: string): AnyJobKind {
  const match = kinds.find((kind) => kind.name === name);
  if (!match) throw new RangeError(`unknown job kind: ${name}`);
  return match;
}
