/* Predicts whether the backups of an undo fit beside the space that the undo itself needs. */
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

/**
 * When a backup fits:
 *
 * - `at_once`: before the undo changes anything, together with all earlier backups
 * - `in_turn`: only after the undo has deleted the earlier copies, which are on the same file system
 */
export type Fit = 'at_once' | 'in_turn' | 'never';

/** The space for backups on one file system: what the undo itself leaves free. */
export class KeepingBudget {
  readonly reservedBytes: number;
  /** The free space with which every claim so far would have fitted. */
  neededBytes: number;
  /** What the undo reserves, and the claims so far would still occupy after their undos. */
  #occupiedBytes: number;
  #bytesAtOnce: number;
  #bytesInTurn: number;

  constructor(freeBytes: number, reservedBytes: number) {
    this.reservedBytes = reservedBytes;
    this.neededBytes = reservedBytes;
    this.#occupiedBytes = reservedBytes;
    this.#bytesAtOnce = Math.max(0, freeBytes - reservedBytes);
    this.#bytesInTurn = this.#bytesAtOnce;
  }

  /**
   * Claims the space for one copy's records, if it is available.
   *
   * @param freedBytes what the undo of that copy then frees on this file system. The records of a refilled
   *   copy only move to the quarantine, so 10 GB of such copies fit in a budget of 1 GB, one at a time.
   */
  take(bytes: number, freedBytes = 0): Fit {
    const lastingBytes = Math.max(0, bytes - freedBytes);
    this.neededBytes = Math.max(this.neededBytes, this.#occupiedBytes + bytes);
    this.#occupiedBytes += lastingBytes;
    if (bytes > this.#bytesInTurn) return 'never';

    this.#bytesInTurn -= lastingBytes;
    this.#bytesAtOnce -= bytes;
    return this.#bytesAtOnce >= 0 ? 'at_once' : 'in_turn';
  }
}
