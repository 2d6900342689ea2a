import type { FormatName } from '../../format/frame-format.js';
import type { Filling } from '../../format/healing/filled-record.js';

/**
 * What one copy is to become, in words that the writing of it needs nothing else for: which log
 * files it will have, where the bytes of each come from, what goes, and what was read meanwhile.
 */

/**
 * Where bytes of the new file come from: whole frames, as they stand in a file of a copy or donor,
 * or bytes made by healing. Sizes in bytes.
 */
export type MendPiece =
  | {
      readonly kind: 'range';
      readonly path: string;
      readonly position: number;
      readonly bytes: number;
      readonly firstOffset: bigint;
      readonly records: number;
    }
  | {
      readonly kind: 'bytes';
      readonly bytes: Uint8Array;
      readonly firstOffset: bigint;
      readonly records: number;
    }
  | ({ readonly kind: 'filled' } & Filling);

/** One log file of the mended copy: its pieces follow each other, from the base offset on. */
export interface MendFile {
  readonly name: string;
  readonly baseOffset: bigint;
  readonly format: FormatName;
  /** What its records take as record frames. */
  readonly bytes: number;
  readonly records: number;
  readonly pieces: readonly MendPiece[];
  /** Its frames stand already so on disk, and nothing behind them: it is not rewritten. */
  readonly kept: boolean;
  /** Gets a sidecar and a `.sealed` marker. */
  readonly sealed: boolean;
  /** Its sidecar says what is not so: where it gets none, that one goes. */
  readonly badIndex: boolean;
}

/** A file as it was when it was read, so that a change since is noticed. */
export interface SeenFile {
  readonly path: string;
  readonly storedBytes: number;
  readonly mtimeNs: bigint;
  readonly identity: string;
}

export interface CopyMend {
  readonly node: string;
  readonly segment: string;
  /** Absolute path of the node's log root: the one given, or the one below `--out`. */
  readonly logRoot: string;
  /** Absolute path of the segment directory that is written. */
  readonly directory: string;
  /** False: the copy was missing, its directory is made. */
  readonly exists: boolean;
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** What the metadata records of a sealed segment, else null. */
  readonly byteSize: bigint | null;
  /** A SEALED marker at the end of the work. */
  readonly fence: boolean;
  /** Ascending by base offset. */
  readonly files: readonly MendFile[];
  /** Names of the log files (with their sidecars and markers) that go, and of `SETTLED` if it does. */
  readonly removes: readonly string[];
  /** Every file that a piece comes from, and every log file of the copy itself. */
  readonly seen: readonly SeenFile[];
}

/** Whether its log root has to say that batches may stand in it. */
export function hasBatches({ files }: CopyMend): boolean {
  return files.some(({ format }) => format === 'batch');
}
