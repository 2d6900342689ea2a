import type { SettledClaim } from '../../format/layout/markers.js';
import { unmeasured, type CopyHolding } from '../../policy/model/copy-holding.js';
import type { ScannedLogFile } from '../../policy/seal/seal-decision.js';
import type { Problem } from '../runtime/problem.js';
import type { DamagedFile } from './damaged-file.js';

/** What reading one copy of a segment came to. */
export interface CopyReading extends SettledClaim {
  readonly holding: CopyHolding;
  /** Why the copy is `unreadable`; and what else is wrong in its directory. */
  readonly problems: readonly Problem[];
  /** The same files as the seal is held against; `null` if the copy could not be read. */
  readonly scanned: readonly ScannedLogFile[] | null;
  /** The command of the toolkit that was cut short while it changed the copy, if one was. */
  readonly unfinished?: string;
  /** The name of the copy's shard directory, if an inventory records one. */
  readonly shard?: string;
  /** Pictures of its damaged files, where they were asked for and it has any. */
  readonly damaged?: readonly DamagedFile[];
}

export function unreadable(problems: readonly Problem[]): CopyReading {
  return { holding: unmeasured('unreadable'), problems, scanned: null, settled: null };
}
