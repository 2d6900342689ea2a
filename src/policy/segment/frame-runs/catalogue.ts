import type { ByteSource } from '../../../format/scan/byte-source.js';
import type { FoundFrame } from '../../../format/scan/find-frames.js';
import { writtenEnd } from '../../../format/scan/written-end.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { endOf, type FileOutline, type Outline, type RunOutline } from '../model/outline.js';
import type { FileDiff } from './file-diff.js';
import type { SeenFile } from '../model/rebuild.js';
import type { Manifest } from '../../../format/sidecar/file-manifest.js';

/** A seek point: the file position of one record in a run. */
export interface Mark {
  /** Zero-based index within the run. */
  readonly record: number;
  readonly position: number;
}

/** Adjacent intact frames with consecutive offsets. Runs avoid keeping an object per record. */
export interface Run extends RunOutline {
  readonly position: number;
  readonly bytes: number;
  /** Ascending seek points, about one per MiB. */
  readonly marks: readonly Mark[];
}

interface SealedTotals extends Pick<
  Manifest,
  'version' | 'records' | 'hash' | 'isBatch' | 'storedBytes'
> {
  /** The file is intact, but has other records. */
  readonly isChanged: boolean;
}

interface Resume {
  readonly offset: bigint;
  readonly position: number;
}

/** The scan result for one log file. */
export interface CatalogueFile extends FileOutline, SeenFile {
  readonly diff?: FileDiff | null;
  /** With `holes`: where the records resume after each. The positions are those of the stored file. */
  readonly resumes?: readonly Resume[];
  /** Offsets that contain placeholders. */
  readonly filled: readonly OffsetRange[];
  /** The timestamp of the frame at position 0, in epoch milliseconds. */
  readonly firstTimestamp: bigint | null;
  /** An intact manifest of a sealed file. */
  readonly manifest?: SealedTotals | undefined;
}

/** An outline of local copies that also has the file position of each run. */
export interface Catalogue extends Outline {
  readonly files: readonly CatalogueFile[];
  readonly runs: readonly Run[];
  readonly unverified?: readonly Run[];
}

/** Bytes written after a file's last run, excluding preallocated zeros. */
export function bytesWrittenAfter(runs: readonly Run[], file: ByteSource): number {
  const end = runs.reduce((most, { position, bytes }) => Math.max(most, position + bytes), 0);
  return writtenEnd(file, end) - end;
}

const MARK_EVERY_BYTES = 1024 * 1024;

/** Groups a stream of frames into runs. */
export class RunCollector {
  readonly runs: Run[] = [];
  readonly #file: number;
  #open: { -readonly [K in keyof Run]: Run[K] } | null = null;
  #marks: Mark[] = [];

  constructor(file: number) {
    this.#file = file;
  }

  add({ position, bytes, offset }: FoundFrame, chain: boolean): void {
    const run = this.#open;
    const extendsLastRun =
      run?.chain === chain && position === run.position + run.bytes && offset === endOf(run);
    if (!extendsLastRun) {
      this.#marks = [];
      const first = { firstOffset: offset, records: 1, position, bytes, marks: this.#marks };
      this.#open = { file: this.#file, chain, ...first };
      this.runs.push(this.#open);
      return;
    }
    if (position - (this.#marks.at(-1)?.position ?? run.position) >= MARK_EVERY_BYTES) {
      this.#marks.push({ record: run.records, position });
    }
    run.records++;
    run.bytes += bytes;
  }
}
