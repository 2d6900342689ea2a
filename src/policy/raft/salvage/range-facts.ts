/* What is known about a topic's splits and merges. */

/** A split of one range, or a merge of two. */
export interface RangeChange {
  /** The index of the surviving command, or of the gap in which the change was lost. */
  readonly index: number;
  readonly parents: readonly number[];
  readonly isLost: boolean;
}

export interface RangeFacts {
  /** The index of the first command that names one of its segments; `Infinity` if none does. */
  readonly firstUse: number;
  /** The index of its last proven registration, or 0. */
  readonly lastWrite: number;
  readonly keys: { readonly lowest: number; readonly highest: number } | null;
}

export interface TopicFacts {
  readonly keyBits: number;
  /** Ascending. The last one is the end of the log. */
  readonly gaps: readonly number[];
  /** `isDoubtful`: a parent had an active segment, so the server may have refused the change. */
  readonly changes: readonly (Omit<RangeChange, 'isLost'> & { readonly isDoubtful: boolean })[];
  /** By number, the ranges that have a proven segment. */
  readonly ranges: ReadonlyMap<number, RangeFacts>;
}
