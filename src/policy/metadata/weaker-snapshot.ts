/* Decides whether a reading of the Raft state is too weak to replace a saved snapshot. */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';

export type Weakness = 'minority' | 'ambiguous' | 'unproven';

export interface RaftReading {
  readonly isMinority: boolean;
  /** For example, the logs are from different clusters. */
  readonly isAmbiguous: boolean;
  /** The segments that are uncertain, although a member that was not read might prove them. */
  readonly unproven: readonly string[];
}

/**
 * Returns the weakness that the reading has and the saved snapshot does not. Age is not considered: a failed
 * primary's state can have later entries than the snapshot, and still lack its seals.
 *
 * @param readSaved returns `null` if the file is not a snapshot. Called only for a weak reading.
 */
export function weaknessOf(
  { isMinority, isAmbiguous, unproven }: RaftReading,
  readSaved: () => Snapshot | null,
): Weakness | null {
  const saved = isMinority || isAmbiguous || unproven.length > 0 ? readSaved() : null;
  if (!saved || saved.segments.length === 0 || saved.isFromMinority) return null;
  if (isMinority) return 'minority';

  const isCertain = (entry: ListedSegment | undefined) => entry !== undefined && !entry.uncertain;
  if (isAmbiguous) return saved.segments.some(isCertain) ? 'ambiguous' : null;
  return unproven.some((name) => isCertain(saved.byName.get(name))) ? 'unproven' : null;
}
