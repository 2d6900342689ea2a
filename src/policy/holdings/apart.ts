import type { Piece } from './pieces.js';
import type { Stretch } from './stretches.js';
import { joined, without } from './stretches.js';

/** A copy of a segment whose copies are not all on this host. */
export interface ApartCopy {
  readonly node: string;
  /** The node's log root, on its own host; `null` where an inventory does not tell. */
  readonly root: string | null;
  /** On its own host; `null` for a copy that is not there. */
  readonly directory: string | null;
  /** Offsets of the records that are whole in it now. */
  readonly held: readonly Stretch[];
  /** Records that it holds for sure once it is mended. */
  readonly due: bigint;
  /** Those of them that no copy has whole. */
  readonly lost: readonly Stretch[];
  /** Those that are only whole where they may be part of another record's value. */
  readonly unsure: readonly Stretch[];
  /** Damage stands behind its last whole record, and no copy tells what was written there. */
  readonly cutsDamage: boolean;
}

/**
 * What inventories leave open of some offsets, for a digest is over all records of a range together:
 *
 * - `same_records`: whether copies that hold different parts of a range agree in the records that they share
 * - `byte_size`: whether the records take the recorded bytes, where the seal ends inside a range of every copy that reaches it
 */
export interface NotKnown extends Stretch {
  readonly what: 'same_records' | 'byte_size';
}

export interface ApartSegment {
  readonly copies: readonly ApartCopy[];
  /** What to copy between hosts, so that each copy can be mended. */
  readonly pieces: readonly PieceOfCopy[];
  readonly notKnown: readonly NotKnown[];
}

export interface PieceOfCopy extends Piece {
  /** Of the copy that has it, on that one's host. */
  readonly directory: string;
  /** The log root of the node that has it, on its host; `null` where an inventory does not tell. */
  readonly fromRoot: string | null;
}

/** Offsets that a copy should hold, the end excluded, and those that it has whole. */
export interface HeldAndDue {
  readonly start: bigint;
  readonly end: bigint;
  /** How many of the last ones may not be there once it is mended: guessed by their sizes, or found in what may be a value. */
  readonly guessed: bigint;
  readonly ranges: readonly Stretch[];
  /** Offsets in them whose frames may be none of the log's. */
  readonly doubtful: readonly Stretch[];
}

/** Tells of each copy how many records it is to hold, and which of them no copy has whole for sure. */
export function findLost<T extends HeldAndDue>(
  copies: readonly T[],
): (Pick<ApartCopy, 'due' | 'lost' | 'unsure'> & { readonly copy: T })[] {
  const held = joined(copies.flatMap(({ ranges }) => ranges));
  const sure = joined(
    copies.flatMap(({ ranges, doubtful }) =>
      joined(ranges).flatMap((stretch) => without(stretch, doubtful)),
    ),
  );
  return copies.map((copy) => {
    const { start, end, guessed } = copy;
    if (end <= start) return { copy, due: 0n, lost: [], unsure: [] };
    const all = { first: start, last: end - 1n };
    const lost = without(all, held);
    const unsure = without(all, sure).flatMap((stretch) => without(stretch, lost));
    return { copy, due: end - start - guessed, lost, unsure };
  });
}
