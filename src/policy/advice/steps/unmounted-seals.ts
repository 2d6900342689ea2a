/* The seals that must be decided before any copy is written to an empty log directory. */
import type { StepInputs } from './step-inputs.js';

/**
 * Lists the segments in which an empty log directory could hide a majority beyond the seal, unless the operator has
 * confirmed that seal. A refill would remove the only sign of a missing mount. Example: n2 and the unmounted n3 exceed
 * a seal. Once the mount point has other copies, n3 merely seems to lack this one, and the next run truncates n2.
 */
export function segmentsAwaitingMount({
  majorities,
  staleness,
}: Pick<StepInputs, 'majorities' | 'staleness'>): string[] {
  return [...majorities].flatMap(([segment, { reason }]) =>
    reason === 'unmounted_majority' && staleness.has(segment) ? segment : [],
  );
}
