import { itemAt } from '../../basics/lists.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Disk } from '../../disk/disk.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import { probeReading } from '../../engine/reading/probe-reading.js';
import { withoutMisleadingTime } from '../../policy/metadata/check-seal.js';
import type { CopyToCompare } from './copy-location.js';

/**
 * Prepares the metadata of a segment for a host that sees only its own copy.
 *
 * @param readings parallel to `copies`.
 */
export function excerptEntry(
  disk: Disk,
  entry: ListedSegment,
  copies: readonly CopyToCompare[],
  readings: readonly CopyReading[],
): ListedSegment {
  const probes = copies.map(({ node, place }, at) => {
    const probe = probeReading(node, itemAt(readings, at));
    if (place.kind !== 'directory') return probe;
    // The reading of a local copy has no timestamp.
    const { firstIntactTimestamp } = probeCopy(disk, node, place.path);
    return { ...probe, firstIntactTimestamp };
  });
  return withoutMisleadingTime(entry, probes);
}
