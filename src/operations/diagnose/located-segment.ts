import type { ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import type { CopyToCompare } from '../compare/copy-location.js';

/** A compared segment with the locations of its copies, so that they can be reread. */
export interface LocatedSegment extends ComparedFacts {
  readonly locations: readonly CopyToCompare[];
  /** Only for a segment with backups: the timestamp of a replica's first record, if an inventory has it. */
  readonly firstTimestamp?: bigint | undefined;
}
