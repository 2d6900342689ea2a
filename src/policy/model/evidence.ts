import type { Steps } from '../../basics/steps.js';
import type { Remaking } from './made-record.js';
import type { ChosenSpan, KnownSpan, Span, VersionOutline } from './choice.js';
import type { Outline } from './outline.js';

/** What the judge asks about the copies of a segment. Their bytes can answer it, and so can the digests of inventories. */
export interface Evidence<V extends VersionOutline> {
  readonly outline: Outline;
  /** Who holds the same records from `start` up to `end`. @param cuts offsets at which a span is to end in any case. */
  versions(start: bigint, end: bigint, cuts: readonly bigint[]): Steps<Span<V>[]>;
  /** What the records of a whole segment take. */
  sizeOf(spans: readonly KnownSpan<V>[]): SizeBounds;
  /** The timestamp of a source's first record, in epoch milliseconds; `null` if unknown. */
  firstTimestamp(source: number): bigint | null;
  /** The damage behind the last whole record of a file, by its number; `null` for none. */
  damageAtEnd(file: number): EndDamage | null;
  /** Takes another's records for those that stood in such damage. @returns the end behind them, and the damage left. */
  fillDamage(end: bigint, damage: EndDamage): CopyEnd;
  /**
   * Makes records that are whole nowhere, where the bytes are at hand.
   *
   * @param openEnd the offset behind all spans, if damage there may be of more records.
   */
  remake?(
    spans: readonly ChosenSpan<V>[],
    remaking: Remaking,
    openEnd: bigint | null,
    sources: Outline['sources'],
  ): Steps<readonly ChosenSpan<V>[]>;
}

/** In bytes; both are the same where it was measured. */
export interface SizeBounds {
  readonly least: number;
  readonly most: number;
}

export interface EndDamage {
  /** `null` where an inventory does not tell. */
  readonly bytes: number | null;
}

export interface CopyEnd {
  readonly end: bigint;
  /** Behind it, where no metadata tells the end: of records that rotted, or of one that was never written whole. */
  readonly damage: EndDamage | null;
}
