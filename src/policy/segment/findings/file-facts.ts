import type { FormatName } from '../../../format/frame-format.js';
import type { Halt } from '../../../format/scan/halt.js';
import type { Beyond } from '../../../format/scan/find-frames.js';
import type {
  IntegrityVerdict,
  TailAction,
  TailClass,
  TailShape,
} from '../../../format/scan/tail.js';
import type { UnreadableFrame } from '../../../format/scan/walk.js';
import type { RulesName } from '../../../format/server-rules.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import type { CrossedHole } from '../../../format/sidecar/holes.js';

/**
 * The state of a log file's manifest:
 *
 * - `ok`: matches the frames
 * - `absent`: does not exist, which is valid
 * - `cache`: the file is not sealed, so nodes treat the manifest only as a hint
 * - `bad`: is truncated or does not match the frames
 * - `unchecked`: is unreadable, or the frames are corrupt
 */
export type ManifestStatus = 'ok' | 'absent' | 'cache' | 'bad' | 'unchecked';

/** Compares the stored offsets with the expected ones (base offset + record index). */
interface OffsetReport {
  readonly first: bigint | null;
  readonly last: bigint | null;
  readonly outOfSequence: number;
  readonly firstOutOfSequencePosition: number | null;
}

/** The state of a sidecar index; `unchecked` if it is unreadable or the frames are corrupt. */
export interface IndexReport {
  readonly status: 'ok' | 'absent' | 'bad' | 'stale' | 'unchecked';
  readonly entries: number | null;
  readonly detail: 'trailing_bytes' | 'entry' | 'order' | 'first' | 'interval' | null;
  readonly position: bigint | null;
}

/** Lost offsets that the seal declares, and that a node skips. */
export interface FileHole extends CrossedHole {
  /** The intact records in the hole. No consumer receives them. */
  readonly intactRecords: number;
}

/** How a node would classify a file, and what remains recoverable. Sizes are in bytes. */
export interface FileFacts {
  readonly path: string;
  readonly segment: string;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
  readonly fenced: boolean;
  /** Settle confirmed the sealed records. Any corruption comes after them and is left in place. */
  readonly settled: boolean;
  /** `null` if the contents do not identify a format. */
  readonly format: FormatName | null;
  readonly batches: number;
  /** The size of the records if each were stored in its own frame. */
  readonly logicalBytes: number;
  readonly fileBytes: number;
  readonly validBytes: number;
  readonly records: number;
  readonly nextOffset: bigint;
  readonly halt: Halt;
  readonly classification: TailClass;
  readonly action: TailAction;
  readonly tail: TailShape;
  /** The torn record is full length but fails its checksum, so it may be rot. */
  readonly mayBeRecord: boolean;
  readonly integrity: IntegrityVerdict | null;
  readonly beyond: Beyond | null;
  readonly offsets: OffsetReport;
  readonly index: IndexReport;
  readonly manifest: { readonly status: ManifestStatus };
  /** Frames that a node counts but cannot decode: every such batch, and the first such record. */
  readonly unreadableBatches: readonly UnreadableFrame[];
  /** Offsets listed in a sealed file's index but missing from the file. More may be lost. */
  readonly lostEnd?: OffsetRange;
  /** The declared holes before `validBytes`. Absent if there are none. */
  readonly holes?: readonly FileHole[];
  /** A seal with lost offsets could explain the corruption, but no metadata was available. */
  readonly mayBeDeclared?: true;
  /** Offsets of placeholder records. */
  readonly filled?: readonly OffsetRange[];
  /** The verdict of other server versions, if it differs. */
  readonly otherRules?: OtherVerdict;
}

interface OtherVerdict extends Pick<
  FileFacts,
  'halt' | 'classification' | 'action' | 'records' | 'validBytes'
> {
  readonly rules: RulesName;
}
