import type { BitFlip } from '../../format/healing/heal-bits.js';
import type { SplicedBlock } from '../../format/healing/splice.js';

/** What may be tried on records that are whole nowhere. */
export interface Remaking {
  /** Flip one bit back. */
  readonly healBits: boolean;
  /** Put a record together from copies that are damaged at different bytes. */
  readonly splice: boolean;
  /** At last, put empty records in their places. */
  readonly fillLost?: boolean;
}

/** Nothing is guessed. */
export const NO_REMAKING: Remaking = { healBits: false, splice: false };

/** A record that is whole in no file, made from what its damaged versions still say. */
export type MadeRecord =
  | {
      readonly kind: 'healed';
      readonly frame: Uint8Array;
      /** Number of the file in which one bit was flipped back. */
      readonly file: number;
      readonly flip: BitFlip;
    }
  | {
      readonly kind: 'spliced';
      readonly frame: Uint8Array;
      /** The files that its blocks stand in, by the blocks' numbers. */
      readonly files: readonly number[];
      readonly blocks: readonly SplicedBlock[];
    };
