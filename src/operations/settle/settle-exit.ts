import type { ExitCode } from '../../errors.js';
import type { SealOutcome } from '../../policy/seal/seal-decision.js';
import type { SettleResult } from './settle.js';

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
  const { applied, results, remaining, measured, waiting, errors } = result;
  const { shortCopies, orphanedFences, unreached } = result;
  const hasPendingChanges = !applied && results.some(({ changedFiles }) => changedFiles > 0);
  const isWorkLeft = hasPendingChanges || remaining > 0 || (waiting > 0 && measured === 0);
  return [
    isWorkLeft || [shortCopies, orphanedFences, unreached?.length].some(Boolean) ? 1 : 0,
    ...results.map(({ outcome }) => CODE_OF[outcome]),
    ...errors.map(({ exitCode }) => exitCode),
  ];
}
