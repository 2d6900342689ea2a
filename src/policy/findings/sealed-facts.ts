import type { Seal } from '../seal/seal-decision.js';
import type { FileFacts } from './file-facts.js';

/** What a scrub knows of a sealed file: what every look at it finds, and what it is held against. */
export interface SealedFacts {
  readonly file: FileFacts;
  /** Its own `.sealed` marker is there: a node cuts off blank room before it makes that. */
  readonly marked: boolean;
  /** Of a torn or rotten file, in order. */
  readonly damages: readonly DamagedStretch[];
  /** Those that were left out of `damages`. */
  readonly furtherDamages: number;
  /** SHA-256 of the valid bytes. */
  readonly digest: Buffer;
  /** `null` if the file, or the copy that it is in, was not there when the last check was made. */
  readonly baseline: Baseline | null;
  /** SHA-256 of as many valid bytes as the baseline has; `null` if they are fewer, or there is no baseline. */
  readonly baselineDigest: Buffer | null;
  readonly end: ExpectedEnd | null;
}

/** A stretch of bytes that holds no whole record. */
export interface DamagedStretch {
  readonly position: number;
  readonly bytes: number;
  /** Offset of the record that is due there. */
  readonly offset: bigint;
}

/** What was seen of a file when its frames were whole. */
export interface Baseline {
  readonly validBytes: number;
  /** SHA-256 of those bytes. */
  readonly digest: Buffer;
}

/** Where the records of a sealed file have to end, by what tells it. */
export type ExpectedEnd = { readonly endOffset: bigint } & (
  | { readonly kind: 'next_file'; readonly path: string }
  | { readonly kind: 'next_segment' }
  /** The seal of a copy outside the replica set, which nobody expects to be whole. */
  | { readonly kind: 'stray' }
  | {
      readonly kind: 'seal';
      readonly seal: Seal;
      /** Of the copy's files in front of this one, its last: where they start, and their sizes. */
      readonly firstOffset: bigint;
      readonly bytesBefore: number;
    }
);

/** One case of a finding in a sealed file. */
export interface Flaw {
  /** The byte where it starts, as far as that is known. */
  readonly position: number | null;
  /** Offset of the record there. */
  readonly offset: bigint | null;
  readonly detail: string;
}

export interface ScrubFinding extends Flaw {
  /** One of `SCRUB_KINDS`. */
  readonly kind: string;
}
