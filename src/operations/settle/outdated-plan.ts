import { endOffset } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { RefusedError } from '../../errors.js';
import type { CopyToSeal } from './plan-copy.js';

/** Returns an error if newer metadata contradicts a planned action. */
export function metadataConflict(
  { segment, replica, seal }: CopyToSeal,
  snapshot: Snapshot,
): RefusedError | null {
  const listing = snapshot.byName.get(segment);
  const difference = !listing
    ? 'does not list the segment'
    : listing.state === 'active'
      ? 'lists it as active'
      : listing.startOffset !== seal.startOffset || endOffset(listing) !== seal.endOffset
        ? `has it sealed from ${listing.startOffset} to ${endOffset(listing)}`
        : listing.byteSize !== seal.byteSize
          ? `records ${listing.byteSize} bytes`
          : !listing.replicaSet.includes(replica)
            ? `does not list ${replica} in its replica set`
            : null;
  if (difference === null) return null;
  return new RefusedError(
    'EOUTDATED',
    `${segment}: refused, planned as sealed from ${seal.startOffset} to ${seal.endOffset} with ` +
      `${seal.byteSize} bytes, but the metadata ${difference}: plan again`,
  );
}
