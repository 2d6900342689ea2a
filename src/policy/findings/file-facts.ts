import type { FormatName, Rules } from '../../format/frame-format.js';
import type { Halt } from '../../format/scan/halt.js';
import type { Beyond } from '../../format/scan/resync.js';
import type { IntegrityVerdict, TailAction, TailClass, TailShape } from '../../format/scan/tail.js';
import type { UnreadableFrame } from '../../format/scan/walk.js';
import type { Stretch } from '../common/offset-ranges.js';

/**
 * What the manifest beside a file is worth:
 *
 * - `ok`: it says what the frames say
 * - `absent`: there is none, which is no damage
 * - `cache`: the file is not sealed, so that a node takes it for a mere hint, whatever it says
 * - `bad`: it is cut, or says something else than the frames
 * - `unchecked`: the frames are damaged, or it could not be read
 */
export type ManifestStatus = 'ok' | 'absent' | 'cache' | 'bad' | 'unchecked';

/** How the payloads' offsets agree with base offset + position in the file. */
export interface OffsetReport {
  readonly first: bigint | null;
  readonly last: bigint | null;
  readonly outOfSequence: number;
  readonly firstOutOfSequencePosition: number | null;
}

/** What a sidecar index is worth; `unchecked` where the frames are damaged or it could not be read. */
export interface IndexReport {
  readonly status: 'ok' | 'absent' | 'bad' | 'stale' | 'unchecked';
  readonly entries: number | null;
  readonly detail: 'trailing_bytes' | 'entry' | 'order' | 'first' | 'interval' | null;
  readonly position: bigint | null;
}

/** The node's verdict on one file, and beside it what the bytes still hold. Sizes in bytes. */
export interface FileFacts {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
  readonly fenced: boolean;
  /** Settling found its records to be those of the seal: what is damaged stands behind them, and stays. */
  readonly settled: boolean;
  /** `null` where nothing in it tells. */
  readonly format: FormatName | null;
  readonly batches: number;
  /** What its records take as record frames. */
  readonly logicalBytes: number;
  readonly fileBytes: number;
  readonly validBytes: number;
  readonly records: number;
  readonly nextOffset: bigint;
  readonly halt: Halt;
  readonly classification: TailClass;
  readonly action: TailAction;
  readonly tail: TailShape;
  /** The torn tail is written to the end of its record, whose checksum is wrong: it may have rotted, not been cut short. */
  readonly mayBeRecord: boolean;
  readonly integrity: IntegrityVerdict | null;
  readonly beyond: Beyond | null;
  readonly offsets: OffsetReport;
  readonly index: IndexReport;
  readonly manifest: { readonly status: ManifestStatus };
  /** Frames that a node counts and no reader gets past: each such batch, and the first such record. */
  readonly unreadableBatches: readonly UnreadableFrame[];
  /** Offsets that the index of a sealed file tells of, and that the file has lost; more may have stood behind them. */
  readonly lostEnd?: Stretch;
  /** Offsets whose records were given up, and have empty ones in their places. */
  readonly filled?: readonly Stretch[];
  /** What nodes of the other releases make of it, where that is something else. */
  readonly otherRules?: OtherVerdict;
}

export interface OtherVerdict extends Pick<
  FileFacts,
  'halt' | 'classification' | 'action' | 'records' | 'validBytes'
> {
  readonly rules: Rules;
}
