/*
 * An operator seals a blocked range at the end of the furthest survivor, although a majority may have stored and
 * acknowledged more. So even one replica's overrun can have the last copy of acknowledged records.
 *
 * Example: n2 and n3 fail with offsets 0 to 10, and n1 ends at 6. The operator seals at 6, and the disk of n3 is
 * replaced. Only n2 exceeds the seal, but offsets 6 to 10 were acknowledged.
 */
import { namesText } from '../../basics/counting.js';
import { copyName } from '../../control-plane/copy-key.js';
import { isOperatorSeal, type LostStretch } from '../../control-plane/lost-offsets.js';
import { sealWarnings, type SealFindings } from '../../control-plane/lost-safeguards.js';
import type { SavedOverrun } from '../../documents/overrun-plan-document.js';
import type { AfterSeal } from './after-seal.js';

/** A segment that may have records beyond its seal, with the `lost` of that seal. */
export interface SealOverrun {
  readonly segment: string;
  readonly lost?: readonly LostStretch[] | undefined;
}

/** Whether the records may have been acknowledged, however few replicas have them. */
export function isBeyondOperatorSeal({ lost = [] }: SealOverrun): boolean {
  return isOperatorSeal(lost);
}

/** Returns the warning about those overruns that are beyond an operator's seal, without a final period; `null` if none is. */
export function operatorSealWarning(overruns: readonly SealOverrun[]): string | null {
  const segments = new Set(overruns.filter(isBeyondOperatorSeal).map(({ segment }) => segment));
  if (segments.size === 0) return null;

  return (
    `an operator sealed ${namesText([...segments])} without a quorum, so records beyond the seal may have been acknowledged. ` +
    'The server truncates them without a backup. Before you start such a replica, settle it: ' +
    'settle --apply backs them up, and prints the command that exports them'
  );
}

interface SampledBatch extends SealFindings {
  readonly actions: readonly (SavedOverrun & { readonly afterSeal?: AfterSeal })[];
  readonly overruns?: readonly SavedOverrun[];
  readonly skippedOverrunCopies?: readonly SavedOverrun[];
}

/** The same warning for a result of `plan-overrun`. Only a sample rules out records, and only the batch is sampled. */
export function operatorSealWarningOf(batch: SampledBatch): string | null {
  const { actions, overruns = [], skippedOverrunCopies = [] } = batch;
  const withoutRecords = actions
    .filter(({ afterSeal }) => afterSeal === 'looks_blank' || afterSeal === 'nothing')
    .map(copyName);
  const copies = [...overruns, ...skippedOverrunCopies].filter(isBeyondOperatorSeal);
  return operatorSealWarning(copies.filter((copy) => !withoutRecords.includes(copyName(copy))));
}

/** The warnings that the text of `plan-overrun` has in its result, for `--json` and the library. */
export function batchWarnings(batch: SampledBatch): string[] {
  return sealWarnings(batch).concat(operatorSealWarningOf(batch) ?? []);
}
