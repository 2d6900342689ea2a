import type { Seal } from '../../../control-plane/seal.js';
import type { KnownLoss } from './declared-loss.js';
import type { FileFacts } from './file-facts.js';

/** The scan result for a sealed file, with the baseline and expected end to compare it with. */
export interface SealedFacts {
  readonly file: FileFacts;
  /** The file has a `.sealed` marker. A node truncates the blank tail before creating it. */
  readonly marked: boolean;
  /** The corrupt byte ranges, in order. */
  readonly damages: readonly CorruptByteRange[];
  /** The number of corrupt ranges omitted from the list. */
  readonly furtherDamages: number;
  /** SHA-256 of the valid bytes. */
  readonly digest: Buffer;
  /** `null` if the file or its copy did not exist at the last check. */
  readonly baseline: Baseline | null;
  /** SHA-256 of the prefix that the baseline covers; `null` if too short or without a baseline. */
  readonly baselineDigest: Buffer | null;
  readonly end: ExpectedEnd | null;
  readonly loss: KnownLoss;
}

/** A byte range that contains no intact record. */
export interface CorruptByteRange {
  readonly position: number;
  readonly bytes: number;
  /** The record offset expected at this position. */
  readonly offset: bigint;
}

/** The state of a file when it was last seen intact. */
export interface Baseline {
  readonly validBytes: number;
  /** SHA-256 of those bytes. */
  readonly digest: Buffer;
}

/** The expected end offset of a sealed file, tagged with its source. */
export type ExpectedEnd = { readonly endOffset: bigint } & (
  | { readonly kind: 'next_file'; readonly path: string }
  | { readonly kind: 'next_segment' }
  /** The copy is outside the replica set and need not be complete. */
  | { readonly kind: 'stray' }
  | {
      readonly kind: 'seal';
      readonly seal: Seal;
      /** The copy's first offset and the total size of the files before this last one. */
      readonly firstOffset: bigint;
      readonly bytesBefore: number;
    }
);

/** One occurrence of a finding in a sealed file. */
export interface Flaw {
  /** The starting byte, if known. */
  readonly position: number | null;
  /** Offset of the record there. */
  readonly offset: bigint | null;
  readonly detail: string;
}

export interface ScrubFinding extends Flaw {
  /** One of `SCRUB_KINDS`. */
  readonly kind: string;
}
