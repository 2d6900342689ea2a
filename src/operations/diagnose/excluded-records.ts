/* Finds the records that copies still have beyond an operator's seal. */
import { MAX_U64 } from '../../basics/bigints.js';
import { intersectRanges, type OffsetRange } from '../../basics/offset-ranges.js';
import { isOperatorSeal } from '../../control-plane/lost-offsets.js';
import type { ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import { sealIn } from '../../policy/segment/model/compare-verdict.js';
import { intactOffsetsOf } from '../../policy/segment/model/copy-holding.js';
import type { ExaminedSegment } from '../compare/compare.js';
import { pathOfCopy } from '../compare/copy-location.js';

/** The records that a copy still has beyond an operator's seal. They may have been acknowledged. */
export interface ExcludedRecords {
  readonly segment: string;
  readonly node: string;
  readonly offsets: readonly OffsetRange[];
  /** The copy's path on its own host. */
  readonly directory: string;
  /** The node is in the replica set, so the server truncates the copy. It leaves any other copy unread. */
  readonly isReplica: boolean;
}

export function excludedRecordsOf(
  { segment, control, copies, strays }: ComparedFacts,
  { copies: locations, readings }: ExaminedSegment,
): ExcludedRecords[] {
  const seal = control?.state === 'sealed' && control.lost ? sealIn(control) : null;
  if (!seal || !isOperatorSeal(seal.lost)) return [];

  return locations.flatMap((location) => {
    const { node } = location;
    const reading = readings.get(node);
    if (!reading || !(copies.has(node) || strays.has(node))) return [];

    const beyond = { first: seal.endOffset, last: MAX_U64 };
    const offsets = intersectRanges(intactOffsetsOf(reading.holding), beyond);
    if (offsets.length === 0) return [];

    const directory = pathOfCopy(segment, location, reading);
    return { segment, node, offsets, directory, isReplica: copies.has(node) };
  });
}
