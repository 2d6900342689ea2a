/*
 * Decides how much space an undo may use to back up the records that it removes. Scripts rely on an undo
 * that works on a full disk, so those backups must never be the reason that it fails.
 */
import { sumOf } from '../../basics/lists.js';

/** What the undo of one copy does to a file system, in bytes. */
export interface UndoSpace {
  /** The most that it needs while it runs. */
  readonly peakBytes: number;
  /** What it still uses afterwards; negative if it frees space. */
  readonly growthBytes: number;
}

/** The space that a sequence of undos needs. Any of them may be refused, so none relies on what another frees. */
export function reserveFor(undos: readonly UndoSpace[]): number {
  const growth = sumOf(undos, ({ growthBytes }) => Math.max(0, growthBytes));
  const largestExcess = undos.reduce(
    (most, { peakBytes, growthBytes }) => Math.max(most, peakBytes - Math.max(0, growthBytes)),
    0,
  );
  return growth + largestExcess;
}

/** The space for backups on one file system: half of what the undo itself leaves free. */
export class KeepingBudget {
  #remainingBytes: number;

  constructor(freeBytes: number, reservedBytes: number) {
    this.#remainingBytes = Math.max(0, freeBytes - reservedBytes) / 2;
  }

  /**
   * Claims the space for one copy's records, if it is available.
   *
   * @param freedBytes what the undo of that copy then frees on this file system. The records of a refilled
   *   copy only move to the quarantine, so 10 GB of such copies fit in a budget of 1 GB, one at a time.
   */
  take(bytes: number, freedBytes = 0): boolean {
    if (bytes > this.#remainingBytes) return false;
    this.#remainingBytes -= Math.max(0, bytes - freedBytes);
    return true;
  }
}
