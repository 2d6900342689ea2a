import { compareJob } from '../operations/compare/compare-job.js';
import { inspectJob } from '../operations/inspect/inspect-job.js';
import { inventoryJob } from '../engine/inventory/inventory-job.js';
import { recoverJob } from '../operations/recover/recover-job.js';
import { repairJob } from '../operations/repair/repair-job.js';
import { settleJob } from '../operations/settle/settle-job.js';
import type { JobKind } from '../engine/runtime/jobs.js';

/** A kind whose input and output only it knows. */
export type AnyJobKind = JobKind<unknown, unknown>;

/** Every kind of job that a worker thread can be asked for. */
const kinds = [
  inspectJob,
  compareJob,
  inventoryJob,
  settleJob,
  recoverJob,
  repairJob,
] as readonly AnyJobKind[];

/** @throws RangeError for a name that no kind has. */
export function jobKindNamed(name: string): AnyJobKind {
  const match = kinds.find((kind) => kind.name === name);
  if (!match) throw new RangeError(`no kind of job has the name ${name}`);
  return match;
}
