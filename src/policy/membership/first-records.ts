/** The intact record at the start of a log file. */
export interface FirstRecord {
  readonly offset: bigint;
  readonly checksum: number;
}

/**
 * Files belong to one history if they start with the same record. Returns whether other files start
 * at the same offset, and each of them with a different record.
 */
export function startsAnotherHistory(first: FirstRecord, others: readonly FirstRecord[]): boolean {
  const rivals = others.filter(({ offset }) => offset === first.offset);
  return rivals.length > 0 && rivals.every(({ checksum }) => checksum !== first.checksum);
}
