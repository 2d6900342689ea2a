import type { SettledClaim } from '../../format/layout/markers.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import type { LogTail } from '../../policy/segment/model/evidence.js';
import { unmeasured, type CopyHolding } from '../../policy/segment/model/copy-holding.js';
import type { ScannedLogFile } from '../../policy/overruns/seal-decision.js';
import type { Problem } from '../runtime/problem.js';
import type { DamagedFile } from './damaged-file.js';
import type { StrayFile } from '../../policy/segment/model/stray-file.js';

/** The result of reading one copy of a segment. */
export interface CopyReading extends SettledClaim {
  readonly holding: CopyHolding;
  /** Read errors and other problems in the copy's directory. */
  readonly problems: readonly Problem[];
  readonly strayFiles?: readonly StrayFile[];
  /** See `CopyFiles`. */
  readonly hasOtherContents?: true;
  /** The log files with records in the copy's subdirectories, relative to the copy. Absent if there are none. */
  readonly nestedLogs?: readonly string[];
  /** Only for a saved copy. See `compareWithLiveCopy`. */
  readonly differsFromLive?: true;
  /** For a saved copy, or the stray files of a live copy. See `findReplacedOffsets`. Absent if there are none. */
  readonly replacedOffsets?: readonly OffsetRange[];
  /** Only for a corrupt saved copy: the live copy beside it is a prefix that lacks records. */
  readonly extendsLive?: true;
  /** A local reading has it only for a corrupt saved copy. */
  readonly tail?: LogTail;
  /** Per-file scan results, for comparison with the seal; `null` if the copy is unreadable. */
  readonly scanned: readonly ScannedLogFile[] | null;
  /** The command that was interrupted while changing the copy, if any. */
  readonly unfinished?: string;
  /** The name of the copy's shard directory, if an inventory records one. */
  readonly shard?: string;
  /** Only from an inventory. */
  readonly firstTimestamp?: bigint;
  /** Only from an inventory, for an unreadable copy: the size that its manifests or its directory still give. */
  readonly storedBytes?: bigint | null;
  /** Maps and hex dumps of the corrupt files, if requested. */
  readonly damaged?: readonly DamagedFile[];
}

export function unreadable(problems: readonly Problem[]): CopyReading {
  return { holding: unmeasured('unreadable'), problems, scanned: null, settled: null };
}
