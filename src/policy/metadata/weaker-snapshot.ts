/* Decides whether a reading of the Raft state is too weak to replace a saved snapshot. */
import type { Snapshot } from '../../control-plane/snapshot.js';

export type Weakness = 'minority' | 'ambiguous';

export interface RaftReading {
  readonly isMinority: boolean;
  /** For example, the logs are from different clusters. */
  readonly isAmbiguous: boolean;
}

/**
 * Returns the weakness that the reading has and the saved snapshot does not. Age is no criterion: a failed
 * primary's state can have later entries than the snapshot, and still lack its seals.
 *
 * @param readSaved returns `null` if the file is no snapshot. Called only for a weak reading.
 */
export function weaknessOf(
  { isMinority, isAmbiguous }: RaftReading,
  readSaved: () => Snapshot | null,
): Weakness | null {
  const saved = isMinority || isAmbiguous ? readSaved() : null;
  if (!saved || saved.segments.length === 0 || saved.isFromMinority) return null;
  if (isMinority) return 'minority';
  return saved.segments.some(({ uncertain }) => !uncertain) ? 'ambiguous' : null;
}
