/* The records that `settle` removes although they may have been acknowledged, and the command that exports them. */
import { namesText, count } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import type { SealFindings } from '../../control-plane/lost-safeguards.js';
import { renderCommand, type CommandCall } from '../../policy/commands/command-call.js';
import { isBeyondOperatorSeal } from '../../policy/overruns/operator-seals.js';
import type { CopyResult } from './copy-result.js';

export type TruncatedCopy = CopyResult & { readonly droppedRecords: number };

interface Settled extends SealFindings {
  readonly applied: boolean;
  readonly results: readonly CopyResult[];
}

/**
 * For each seal that a majority exceeds or an operator has made, the copy that loses the most records. The others lose
 * a prefix of those.
 */
export function longestAcknowledged({ results, exceededSeals }: Settled): TruncatedCopy[] {
  const exceeded = new Set(exceededSeals);
  const truncated = results.filter(
    (copy): copy is TruncatedCopy =>
      Boolean(copy.droppedRecords) && (exceeded.has(copy.segment) || isBeyondOperatorSeal(copy)),
  );
  return [...Map.groupBy(truncated, ({ segment }) => segment).values()].map((copies) =>
    copies.reduce((most, copy) => (copy.droppedRecords > most.droppedRecords ? copy : most)),
  );
}

/** A sentence without its final period. */
export function acknowledgedLossText(copies: readonly TruncatedCopy[], applied: boolean): string {
  const total = sumOf(copies, ({ droppedRecords }) => droppedRecords);
  const segments = namesText(copies.map(({ segment }) => segment));
  const verb = applied ? 'removed' : '--apply would remove';
  return `${DATA_LOSS}${verb} ${count(total, 'record')} of ${segments} that may have been acknowledged`;
}

/** Returns `null` if there is no backup. Unlike `dump`, `salvage` also reads the records that follow corruption. */
export function exportCall({ segment, endOffset, quarantine }: CopyResult): CommandCall | null {
  if (quarantine === null) return null;

  const options = [
    { flag: '--from-offset', value: String(endOffset) },
    { flag: '--format', value: 'ndjson' },
    { flag: '--out', value: `${segment}.ndjson` },
  ];
  return { name: 'salvage', operands: [quarantine], options };
}

/** For `--json` and the library, whose results no person may read. Any other exceeded seal has its warning before the change. */
export function operatorSealLosses(result: Settled): string[] {
  return longestAcknowledged(result)
    .filter(isBeyondOperatorSeal)
    .map((copy) => {
      const loss = `${acknowledgedLossText([copy], result.applied)}, because an operator sealed it without a quorum`;
      const call = exportCall(copy);
      return call
        ? `${loss}. To export them, run this on the host of ${copy.replica}: "${renderCommand(call)}"`
        : loss;
    });
}
