import { join } from 'node:path';
import { unmeasured } from '../../policy/segment/model/copy-holding.js';
import type { EntryLocation } from '../../engine/inventory/entry-index.js';
import { unreadable, type CopyReading } from '../../engine/reading/copy-reading.js';
import type { Problem } from '../../engine/runtime/problem.js';

export interface CopyToCompare {
  readonly node: string;
  /** The node's log directory, if known. */
  readonly root: string | null;
  readonly place: CopyLocation;
  /** The node is not in the replica set. */
  readonly isStray: boolean;
}

export type CopyLocation =
  | { readonly kind: 'directory'; readonly path: string }
  | { readonly kind: 'inventory'; readonly entry: EntryLocation }
  /** `path` is the expected location, if known. */
  | { readonly kind: 'missing'; readonly path: string | null }
  | { readonly kind: 'unreadable'; readonly readError: Problem | null };

export function directoriesOf(copies: readonly CopyToCompare[]): string[] {
  return copies.flatMap(({ place }) => (place.kind === 'directory' ? place.path : []));
}

/** The errors that kept the copies from being listed. Their readings do not repeat them. */
export function listingErrorsOf(copies: readonly CopyToCompare[]): Problem[] {
  return copies.flatMap(({ place }) => (place.kind === 'unreadable' && place.readError) || []);
}

/** The directory of a copy that was read, on its own host. */
export function pathOfCopy(
  name: string,
  { root, place }: CopyToCompare,
  { shard = '' }: CopyReading,
): string {
  if (place.kind === 'directory') return place.path;
  // An old inventory does not record its log directory.
  return root === null ? join(shard, name) : join(root, shard, name);
}

/** The reading for a copy that was not read. `problems` are the errors of a failed attempt. */
export function unreadAt({ kind }: CopyLocation, problems: readonly Problem[]): CopyReading {
  if (kind === 'missing') return { ...unreadable([]), holding: unmeasured('missing') };
  return unreadable(kind === 'unreadable' ? [] : problems);
}
