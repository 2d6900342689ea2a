import type { ExitCode } from '../../errors.js';
import type { SealOutcome } from '../../policy/seal/seal-decision.js';
import type { SettleResult } from './settle.js';
import { measuredNothing } from '../../engine/assess/plan-overrun.js';

const CODE_OF: Readonly<Record<SealOutcome, ExitCode>> = {
  trimmed: 0,
  fenced: 0,
  confirmed: 0,
  short: 1,
  damaged: 1,
  failed: 3,
  refused: 4,
  stale: 4,
};

/** Remaining work, including the changes planned by a dry run, yields exit code 1. */
export function settleExitCodes(result: SettleResult): ExitCode[] {
  const { applied, results, remaining, skippedOverruns, errors } = result;
  const { shortCopies, orphanedFences, unreached, unverifiedCopies } = result;
  const hasPendingChanges = !applied && results.some(({ changedFiles }) => changedFiles > 0);
  const isWorkLeft =
    hasPendingChanges || remaining > 0 || skippedOverruns > 0 || measuredNothing(result);
  // Fenced followers are only reported: exit code 0 means that no overrun remains.
  const findings = [shortCopies, orphanedFences, unreached?.length, unverifiedCopies?.length];
  return [
    isWorkLeft || findings.some(Boolean) ? 1 : 0,
    ...results.map(({ outcome }) => CODE_OF[outcome]),
    ...errors.map(({ exitCode }) => exitCode),
  ];
}
