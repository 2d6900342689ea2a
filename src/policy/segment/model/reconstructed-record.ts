import type { BitFlip } from '../../../format/healing/heal-bits.js';
import type { SplicedBlock } from '../../../format/healing/splice.js';

/** The methods allowed for records that are corrupt in every copy. */
export interface ReconstructionOptions {
  /** Correct a single flipped bit. */
  readonly healBits: boolean;
  /** Combine copies of a record that are corrupt at different positions. */
  readonly splice: boolean;
  /** The operator has turned off any method that is not selected. Otherwise, it may only have been forgotten. */
  readonly isDeliberate?: boolean;
  /** As a last resort, insert placeholders. */
  readonly fillLost?: boolean;
}

export const NO_RECONSTRUCTION: ReconstructionOptions = { healBits: false, splice: false };

/** A record or batch reconstructed from its corrupt versions. */
export type ReconstructedRecord = {
  readonly frame: Uint8Array;
  /** `frame` is a stored batch. It may contain more records than the span that uses it. */
  readonly isBatch?: boolean;
} & (
  | {
      readonly kind: 'healed';
      /** Index of the file that had the flipped bit. */
      readonly file: number;
      readonly flip: BitFlip;
      /** For a batch whose base offset was corrected: the offset in the file. */
      readonly storedOffset?: bigint;
    }
  | {
      readonly kind: 'spliced';
      /** The file index of each version that the blocks refer to. */
      readonly files: readonly number[];
      readonly blocks: readonly SplicedBlock[];
    }
);
