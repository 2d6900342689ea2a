import type { ExitCode } from '../../errors.js';
import type { SealOutcome } from '../../policy/overruns/seal-decision.js';
import type { SettleResult } from './settle.js';
import { SHARED_WEIGHTS, type SharedFindings } from '../../policy/overruns/remaining-work.js';
import { exitCodeOf, ifAny } from '../../basics/weights.js';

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
  const { applied, results, remaining, errors } = result;
  const pending = applied ? [] : results.filter(({ changedFiles }) => changedFiles > 0);
  // Fenced followers are only reported: exit code 0 means that no overrun remains.
  return [
    exitCodeOf<SharedFindings>({ ...result, fencedFollowers: [] }, SHARED_WEIGHTS),
    ifAny(
      pending.length +
        remaining +
        result.skippedOverruns +
        result.shortCopies +
        result.orphanedFences,
    ),
    ...results.map(({ outcome }) => CODE_OF[outcome]),
    ...errors.map(({ exitCode }) => exitCode),
  ];
}
