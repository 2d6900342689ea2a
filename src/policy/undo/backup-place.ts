/*
 * Where is a backup's volume, among those that the command gives? An undo asks this first, and then asks
 * `backup-owner.ts` whether the backup is that volume's own. Only a volume that passes both is changed.
 *
 * The undo of a plan needs no search, because the command gives a volume for each of the plan's nodes.
 */
import { itemAt } from '../../basics/lists.js';
import { hasEvidence, type Ownership } from './backup-owner.js';

/** A log directory that the command allows, as it relates to one backup. */
export interface Candidate {
  /** The backup was made at this path. */
  readonly isRecorded: boolean;
  /** The node for which `--node` or the cluster file gives the directory. */
  readonly givenFor: 'its_node' | 'another_node' | 'no_node';
  /** `null` if the directory is missing, or is a bare mount point. */
  readonly ownership: Ownership | null;
  /** The result of `isOriginal`: this is not merely a copy of the backup's volume. */
  readonly isOriginal: boolean;
}

export type Location<T> =
  /** The volume may still be another node's. */
  | { readonly kind: 'found'; readonly candidate: T }
  /** Several volumes look like the backup's, such as two copies of it. */
  | { readonly kind: 'ambiguous'; readonly candidates: readonly T[] }
  | { readonly kind: 'not_given' };

/**
 * Chooses the log directory in which to restore a backup.
 *
 * @param candidates they include the recorded path only if the command allows it.
 */
export function locateBackup<T extends Candidate>(candidates: readonly T[]): Location<T> {
  const found = (candidate: T): Location<T> => ({ kind: 'found', candidate });
  const recorded = candidates.find(({ isRecorded }) => isRecorded);
  const named = candidates.find(({ givenFor }) => givenFor === 'its_node');

  // The original comes before any copy of it.
  if (recorded && hasNotMoved(recorded)) return found(recorded);

  // The operator has said where the node is now.
  if (named && named.ownership?.kind !== 'other') return found(named);

  // A peer's disk at the recorded path means that the mounts are mixed up, and the operator must learn of that.
  if (recorded?.ownership?.kind === 'other') return found(named ?? recorded);

  // A target has no name, so the volume must identify itself.
  const recognized = candidates.filter(isRecognized);
  if (recognized.length === 1) return found(itemAt(recognized, 0));

  // Nothing is better than the name or the path. The check of ownership refuses either if it is wrong.
  const fallback = named ?? recorded;
  if (fallback) return found(fallback);

  return recognized.length > 1
    ? { kind: 'ambiguous', candidates: recognized }
    : { kind: 'not_given' };
}

/** Whether the volume that was changed is still at the recorded path. */
function hasNotMoved({ ownership, givenFor, isOriginal }: Candidate): boolean {
  const hasChangedCopy = hasEvidence(ownership, 'copy_stamp');

  // The operator has given the path to another node, and that counts unless the node was renamed. After n1
  // to n0 and n2 to n1, the backup of n1 belongs to n0.
  if (givenFor === 'another_node') return hasChangedCopy && !hasEvidence(ownership, 'name');

  return hasChangedCopy || (isOriginal && ownership !== null && ownership.kind !== 'other');
}

/** The log directory's stamp is not enough: without birth times, new file systems give it the same inode. */
export function isRecognized({ ownership }: Pick<Candidate, 'ownership'>): boolean {
  return ownership?.kind === 'own' && ownership.evidence.some((kind) => kind !== 'log_stamp');
}
