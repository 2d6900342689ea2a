/* An overrun was never acknowledged, so truncating it loses no data. That holds only if the seal is certain. */
import { isMajority } from '../../../basics/majority.js';

export interface SealOrigin {
  /** `--trust-metadata` overrides a refusal of the seal. */
  readonly isOverruled: boolean;
  /** The seal comes from a Raft salvage, which may have inferred it. */
  readonly isSalvage: boolean;
  /** An operator has sealed the segment without the replicas that had the latest records. */
  readonly isByOperator: boolean;
  /** The number of replicas that have a directory. A salvage may have added others to the replica set. */
  readonly copies: number;
}

/**
 * Returns why truncating the records beyond a seal is a data loss; `null` if it is not.
 *
 * Example: the only replica has s0 with offsets 0 to 12, and s1 from offset 10, so a salvage seals s0 at
 * 10. If s1 is left over from before the range began again, offsets 10 to 12 were acknowledged. The files
 * cannot show which case applies.
 *
 * @param truncated the number of copies that have such records.
 */
export function whyOverrunIsLoss(
  { isOverruled, isSalvage, isByOperator, copies }: SealOrigin,
  truncated: number,
): string | null {
  if (isByOperator && truncated > 0)
    return "they follow an operator's seal, and may have been acknowledged";
  if (isOverruled) return '--trust-metadata enforces a seal that the volumes call into question';
  return isSalvage && isMajority(truncated, copies)
    ? 'they follow the salvaged seal, but may have been acknowledged'
    : null;
}
