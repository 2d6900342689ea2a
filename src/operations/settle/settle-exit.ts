import type { ExitCode } from '../../errors.js';
import type { SealOutcome } from '../../policy/seal/seal-decision.js';
import type { SettleAnswer } from './settle.js';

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
export function settleExitCodes(answer: SettleAnswer): ExitCode[] {
  const { applied, results, remaining, measured, waiting, errors } = answer;
  const { shortCopies, orphanedFences, unreached } = answer;
  const isDue = !applied && results.some(({ changedFiles }) => changedFiles > 0);
  const isWorkLeft = isDue || remaining > 0 || (waiting > 0 && measured === 0);
  return [
    isWorkLeft || [shortCopies, orphanedFences, unreached?.length].some(Boolean) ? 1 : 0,
    ...results.map(({ outcome }) => CODE_OF[outcome]),
    ...errors.map(({ exitCode }) => exitCode),
  ];
}
