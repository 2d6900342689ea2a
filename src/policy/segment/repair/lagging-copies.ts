/*
 * One stopped node can be repaired while its peers keep writing. Their active segments grow between the read and
 * the write, so the repair cannot resync those copies. This lag is harmless: a running primary sends a follower
 * the missing records with its next write.
 */
import { sumOf } from '../../../basics/lists.js';
import { isDamage } from '../../../format/scan/tail.js';
import { isEmptyAndSealed, unfinishedWriteIn, type FileOutline } from '../model/outline.js';
import type { Taken } from './layout.js';

/** What a repair would do with an unfenced copy of an active segment. */
export interface PlannedExtension {
  /** The copy's log files, in order. */
  readonly files: readonly FileOutline[];
  readonly start: bigint;
  /** The end of the copy after the repair. */
  readonly end: bigint;
  readonly taken: readonly Pick<Taken, 'first'>[];
}

/** Returns the end offset of a copy that lacks only the latest records; `null` if it needs any other repair. */
export function endOfLaggingCopy({ files, start, end, taken }: PlannedExtension): bigint | null {
  const last = files.at(-1);
  const ownEnd = start + BigInt(sumOf(files, ({ records }) => records));
  const isContiguous = !last || last.baseOffset === ownEnd - BigInt(last.records);
  if (!isContiguous || !files.every((file) => isSound(file, file === last))) return null;

  const onlyAppends = end >= ownEnd && taken.every(({ first }) => first >= ownEnd);
  const endsInTornWrite = last !== undefined && isDamage(last.verdict);
  return onlyAppends && (end > ownEnd || endsInTornWrite) ? ownEnd : null;
}

/** A node drops a torn write by itself, and then catches up. */
function isSound(file: FileOutline, isLast: boolean): boolean {
  if (isEmptyAndSealed(file) || (file.sealed && file.badIndex)) return false;
  return !isDamage(file.verdict) || (isLast && unfinishedWriteIn(file) === 'dropped');
}

/** How a copy of an active segment compares with the longest copy. */
export type Standing =
  | { readonly kind: 'complete' }
  | { readonly kind: 'lagging'; readonly end: bigint }
  | { readonly kind: 'faulty' };

export interface LiveCopy {
  readonly node: string;
  readonly isRunning: boolean;
  readonly standing: Standing;
}

/**
 * Returns the nodes whose copies need no repair although they lack records.
 *
 * @param primary a running node whose copy is not fenced.
 * @param hasPrimaryCaughtUp whether its copy now has every record that was read on the followers.
 */
export function nodesThatCatchUp(
  copies: readonly LiveCopy[],
  primary: string,
  hasPrimaryCaughtUp: () => boolean,
): string[] {
  const standing = copies.find(({ node }) => node === primary)?.standing;
  const isPrimarySound =
    standing?.kind === 'complete' ||
    (standing?.kind === 'lagging' && wasReadTooEarly(standing.end, copies, hasPrimaryCaughtUp));
  if (!isPrimarySound) return [];
  return copies.filter((copy) => copy.standing.kind === 'lagging').map(({ node }) => node);
}

/**
 * Whether the primary only appears to lag because the copies are read one after another. Example: the primary is
 * read up to offset 39, both nodes store offset 40, and then the follower is read. A stopped follower does not
 * grow, so its lead is real. A real lead stays a finding, because the next failover loses acknowledged records.
 */
function wasReadTooEarly(
  primaryEnd: bigint,
  copies: readonly LiveCopy[],
  hasPrimaryCaughtUp: () => boolean,
): boolean {
  const isNotAhead = ({ standing }: LiveCopy): boolean =>
    standing.kind === 'lagging' && standing.end <= primaryEnd;
  return copies.every((copy) => copy.isRunning || isNotAhead(copy)) && hasPrimaryCaughtUp();
}
