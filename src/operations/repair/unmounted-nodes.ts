/* Keeps a repair from filling an empty log directory that could hide a majority. See `segmentsAwaitingMount`. */
import type { RepairTask } from '../../engine/repair/repair-task.js';
import { RefusedError } from '../../errors.js';
import type { Refusal, SealEvidence } from '../../policy/metadata/authorize.js';
import { refuseTruncation } from '../../policy/metadata/protected-overruns.js';
import { exceededAmong } from './exceeded-copies.js';
import type { PendingSegment } from './segment-result.js';

function refilledNodes({ files }: SealEvidence, { rebuilds }: PendingSegment): string[] {
  const nodes = rebuilds.flatMap((rebuild) => rebuild?.node ?? []);
  return nodes.filter((node) => files.unmountedNodes?.includes(node));
}

/** @param running no command truncates the copies of these nodes, so their overruns do not delay a refill. */
export function refuseRefill(
  evidence: SealEvidence,
  task: RepairTask,
  pending: PendingSegment,
  running: readonly string[],
): Refusal | null {
  if (!pending.hasOverrun || task.out) return null;

  const refilled = refilledNodes(evidence, pending);
  const exceeded = exceededAmong(evidence, task, refilled);
  if (exceeded?.evidence !== 'unmounted') return null;

  const isAtRisk = exceeded.excesses
    .entries()
    .some(([node, excess]) => excess !== 'unmounted' && !running.includes(node));
  return isAtRisk
    ? refuseTruncation(evidence, { segment: task.segment }, exceeded, refilled)
    : null;
}

/** @throws RefusedError `EMETADATA` if one segment waits for a volume, and the repair of another would write to it. */
export function requireMounted(evidence: SealEvidence, segments: readonly PendingSegment[]): void {
  const waiting = segments
    .flatMap(({ problems }) => problems)
    .find(({ advice }) => advice?.wayOut === 'unmounted_majority');
  if (waiting && segments.some((pending) => refilledNodes(evidence, pending).length > 0))
    throw new RefusedError(waiting.code, `refused: ${waiting.message}`);
}
