/* Copies of a segment name belong to one history if they start with the same record. */

/** The intact record at the start of a log file. */
export interface FirstRecord {
  readonly offset: bigint;
  /** Identifies the record: its checksum, or its timestamp where only that is known. Use one kind per comparison. */
  readonly identity: number | bigint;
}

/**
 * Groups copies by history, the history with the most copies first. A copy whose first record is
 * unknown is in no group.
 */
export function groupByHistory<Copy extends { readonly first: FirstRecord | null }>(
  copies: readonly Copy[],
): Copy[][] {
  const known = copies.filter(({ first }) => first !== null);
  const groups = Map.groupBy(known, ({ first }) => `${first?.offset} ${first?.identity}`);
  return [...groups.values()].sort((a, b) => b.length - a.length);
}

/** Whether other files start at the same offset, and each of them with a different record. */
export function startsAnotherHistory(first: FirstRecord, others: readonly FirstRecord[]): boolean {
  const rivals = others.filter(({ offset }) => offset === first.offset);
  return rivals.length > 0 && rivals.every(({ identity }) => identity !== first.identity);
}
