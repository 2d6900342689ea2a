import type { BatchEncoding } from '../../../format/batch/pack.js';
import type { FormatName } from '../../../format/frame-format.js';
import type { PlaceholderSequence } from '../../../format/healing/placeholder.js';
import type { DeclaredHole } from '../../../format/sidecar/holes.js';

/**
 * A self-contained plan for repairing one copy: the resulting log files, the origin of their bytes,
 * the files to remove, and the state of the files that the plan is based on.
 */

/** Part of a new file: intact frames from a copy or donor, reconstructed bytes, or placeholders. */
export type RepairFilePart =
  | {
      readonly kind: 'range';
      readonly path: string;
      readonly position: number;
      readonly bytes: number;
      readonly firstOffset: bigint;
      readonly records: number;
      /** The source's batches take too much space, so they are merged and compressed. */
      readonly isRepacked?: boolean;
    }
  | {
      /** `bytes` contains record frames, or one batch that includes the records. */
      readonly kind: 'bytes' | 'batch';
      readonly bytes: Uint8Array;
      readonly firstOffset: bigint;
      readonly records: number;
    }
  | ({ readonly kind: 'filled' } & PlaceholderSequence);

/** One log file of the repaired copy. Its parts are contiguous from the base offset. */
export interface FileRebuild {
  readonly name: string;
  readonly baseOffset: bigint;
  readonly format: FormatName;
  /** The size of the records when encoded as record frames. */
  readonly bytes: number;
  readonly records: number;
  readonly pieces: readonly RepairFilePart[];
  /** Set for a batch file that is rewritten. `storedBytes` estimates its size on disk. */
  readonly encoding?: BatchEncoding;
  readonly storedBytes?: number;
  /** The existing file contains exactly these frames and is not rewritten. */
  readonly kept: boolean;
  /** Gets a sidecar and a `.sealed` marker. */
  readonly sealed: boolean;
  /** The existing sidecar index is wrong. It is removed unless a new index replaces it. */
  readonly badIndex: boolean;
  /** Set if a kept file spans lost offsets: the holes that its manifest declares. Its blank tail stays too. */
  readonly holes?: readonly DeclaredHole[];
}

/** A file's state when it was read, used to detect concurrent changes. */
export interface SeenFile {
  readonly path: string;
  readonly storedBytes: number;
  readonly mtimeNs: bigint;
  readonly identity: string;
}

export interface CopyRebuild {
  readonly node: string;
  readonly segment: string;
  /** Absolute path of the node's log directory, or of its counterpart under `--out`. */
  readonly logRoot: string;
  /** Absolute path of the segment directory that is written. */
  readonly directory: string;
  /** If false, the copy is missing and the repair creates its directory. */
  readonly exists: boolean;
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** The sealed size; `null` if the segment is not sealed. */
  readonly byteSize: bigint | null;
  /** Write a `SEALED` marker as the last step. */
  readonly fence: boolean;
  /** The end offset of an active copy that lacks only the latest records. Absent for any other repair. */
  readonly lagsFrom?: bigint;
  /** Ascending by base offset. */
  readonly files: readonly FileRebuild[];
  /** Names of the log files (with their indexes and markers) and copy markers to remove. */
  readonly removes: readonly string[];
  /** Every file that supplies bytes, and every log file of the copy itself. */
  readonly seen: readonly SeenFile[];
}

/** Whether the log directory must be marked as containing batch files. */
export function hasBatches({ files }: CopyRebuild): boolean {
  return files.some(({ format }) => format === 'batch');
}
