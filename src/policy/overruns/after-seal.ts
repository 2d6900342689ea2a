/* Says what an overrun is, from what `plan-overrun` has read anyway and from a sample. Never justifies a write. */
import type { MeasuredCopy } from '../../documents/inventory.js';
import type { Seal } from '../../control-plane/seal.js';

/**
 * - `records`: an intact record follows the seal. The rest of the overrun may be damaged
 * - `looks_blank`: the sampled bytes are zeros. Data elsewhere in the overrun is missed
 * - `torn_or_corrupt`: a torn write or corruption starts at the seal. Intact records may follow it
 * - `unknown`: the sample cannot tell, or the files are not available
 */
export const OVERRUN_SAMPLES = ['records', 'looks_blank', 'torn_or_corrupt', 'unknown'] as const;

export type OverrunSample = (typeof OVERRUN_SAMPLES)[number];

/** `nothing`: the copy has the sealed size, and only an interrupted settle puts it in the batch. */
export type AfterSeal = OverrunSample | 'nothing';

export interface OverrunEvidence {
  readonly measured: Pick<MeasuredCopy, 'storedBytes' | 'fileFault' | 'verifiedEndOffset'>;
  /** Called only if the measurement does not decide. */
  readonly sample: () => OverrunSample;
  /** The check for an exceeded seal has found more than blank space in this copy. */
  readonly hasExcess: boolean;
}

export function afterSealOf(
  seal: Seal,
  { measured, sample, hasExcess }: OverrunEvidence,
): AfterSeal {
  const { storedBytes, fileFault, verifiedEndOffset } = measured;
  if (verifiedEndOffset !== undefined && verifiedEndOffset > seal.endOffset) return 'records';

  // A file that counts as 0 bytes shifts the sealed size, so neither the size nor zeros at that position prove anything.
  if (fileFault) return 'unknown';
  if (storedBytes === seal.byteSize) return 'nothing';

  const sampled = sample();
  return sampled === 'looks_blank' && hasExcess ? 'unknown' : sampled;
}
