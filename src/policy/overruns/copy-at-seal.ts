/* How one copy of a sealed segment compares with the seal. */

/**
 * - `good`: has all sealed records and needs no settling
 * - `good_after_settle`: has all sealed records, plus extra bytes that settling removes or confirms
 * - `short`: intact, but ends before the sealed end
 * - `damaged`: the sealed records are corrupt or do not match the seal
 * - `missing`: has no log file
 * - `unknown`: was not checked or could not be read
 */
export type Standing = 'good' | 'good_after_settle' | 'short' | 'damaged' | 'missing' | 'unknown';

export interface CopyAtSeal {
  readonly standing: Standing;
  /** Number of sealed records readable from the start; `null` if unknown. */
  readonly records: bigint | null;
  /** The size of those records, or of the log files if `bySize` is set. */
  readonly bytes: bigint | null;
  /** Only sizes were compared. The real state may be worse, but never better. */
  readonly bySize: boolean;
  /** Rot or confirmed bytes follow the sealed end. Settling removes them only on request. */
  readonly keepsRot: boolean;
}
