import { dirname, join } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists, makeDirectoryForOwner, truncateFile } from '../../disk/durable.js';
import { readSmallFile, withFile } from '../../disk/file-source.js';
import { RefusedError, unlessMissing } from '../../errors.js';
import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import { FENCE_MARKER, manifestPath } from '../../format/layout/names.js';
import { runToEnd } from '../../format/scan/walk.js';
import { MAX_MANIFEST_BYTES, parseManifest } from '../../format/sidecar/file-manifest.js';
import { FailureLatch } from '../failure-latch.js';
import { requireRecords, type RecoveryReport } from '../recovery.js';
import { buildSidecarSteps } from '../verification.js';
import { rollRule, type LogOptions, type RollRule } from './log-options.js';
import { readAcross, type LogPage } from './log-page.js';
import type { ReadLimits, RecordPage } from '../page.js';
import {
  corruptTailRefusal,
  isSealed,
  removeCompanions,
  writeMarker,
  writeSeal,
} from '../sealing.js';
import { listSegmentFiles, segmentFiles, type SegmentFiles } from '../segment-files.js';
import { SegmentStore, type AppendRefusal, type NewRecord } from '../segment-store.js';
import { storeSettings } from '../settings.js';
import {
  findTruncationSteps,
  removeSegment,
  splitAt,
  requireNoHoles,
  writeTruncatedSidecar,
} from '../truncation.js';

/**
 * Why an append was refused. `sealed` occurs only if the last file is sealed, has no records and cannot be
 * taken over, because the next file would have the same base offset.
 */
export type LogRefusal = AppendRefusal | 'fenced';

export type LogAppendOutcome =
  | { readonly kind: 'appended'; readonly offset: bigint }
  | { readonly kind: 'refused'; readonly reason: LogRefusal };

export type TruncateOutcome =
  | { readonly kind: 'truncated'; readonly droppedRecords: bigint }
  /** The valid records end before the requested offset, or a file is missing. Nothing changed. */
  | { readonly kind: 'short'; readonly endOffset: bigint };

export interface OpenedLog {
  readonly log: Log;
  /** What recovery found in the last file; `null` if the log is new. */
  readonly report: RecoveryReport | null;
}

/**
 * A log stored as a directory of files with consecutive offsets. Only the last file is appended to.
 * As with `SegmentStore`, after a `StorageError` every call except `close` throws `EHANDLE`.
 */
export class Log {
  readonly directory: string;
  readonly #options: LogOptions;
  readonly #disk: Disk;
  readonly #roll: RollRule;
  readonly #latch: FailureLatch;
  /** Every file, the last one included. */
  #files: SegmentFiles[];
  #last: SegmentStore;
  #lastOpenedAtMs: number;
  #fenced: boolean;

  private constructor(
    directory: string,
    options: LogOptions,
    files: SegmentFiles[],
    last: SegmentStore,
    isFenced: boolean,
  ) {
    this.directory = directory;
    this.#options = options;
    this.#disk = storeSettings(options).disk;
    this.#roll = rollRule(options);
    this.#latch = new FailureLatch(directory);
    this.#files = files;
    this.#last = last;
    this.#lastOpenedAtMs = this.#roll.clock();
    this.#fenced = isFenced;
  }

  /** Runs `openSteps` to completion. */
  static open(directory: string, options?: LogOptions): OpenedLog {
    return runToEnd(Log.openSteps(directory, options));
  }

  /**
   * Opens a log and, like the server, recovers only its last file. Creates the directory and the
   * first file if necessary. Yields scan positions.
   * @throws RefusedError if the directory is fenced and has no log file.
   * @throws StorageError
   */
  static *openSteps(directory: string, options: LogOptions = {}): Interruptible<OpenedLog> {
    const { disk } = storeSettings(options);
    rollRule(options);
    if (!pathExists(disk, directory)) {
      makeDirectoryForOwner(disk, directory);
      disk.syncDirectory(dirname(directory));
    }
    const isFenced = pathExists(disk, join(directory, FENCE_MARKER));
    const files = listSegmentFiles(disk, directory);
    const last = files.at(-1);
    if (last) {
      // A newly created file is empty, so check the format of the previous file too.
      const previousFile = files.at(-2);
      if (previousFile)
        withFile(disk, previousFile.logPath, (source) =>
          requireRecords(source, previousFile.logPath),
        );
      const { store, report } = yield* SegmentStore.recoverSteps(last, options);
      return { log: new Log(directory, options, files, store, isFenced), report };
    }
    if (isFenced) {
      throw new RefusedError('EFENCED', `${directory} is fenced and has no file to open`);
    }
    const first = segmentFiles(directory, options.startOffset ?? LOWEST_OFFSET);
    const store = SegmentStore.open(first, options);
    return { log: new Log(directory, options, [first], store, isFenced), report: null };
  }

  /** The files by ascending base offset. */
  get files(): readonly SegmentFiles[] {
    return this.#files;
  }

  /** Offset of the first record. */
  get startOffset(): bigint {
    return (this.#files[0] ?? this.#last.files).baseOffset;
  }

  /** Offset that the next appended record gets. */
  get nextOffset(): bigint {
    return this.#last.nextOffset;
  }

  /** Offset after the last durable record. */
  get safeEndOffset(): bigint {
    return this.#last.safeEndOffset;
  }

  get fenced(): boolean {
    return this.#fenced;
  }

  /**
   * Buffers a record. First rolls to a new file if the last file is sealed or has reached its size
   * or age limit. Takes over a sealed last file of 0 bytes, unless its manifest shows lost records. A roll or a full buffer syncs the buffered records.
   * @returns the record's offset, or a refusal. Check it: a refused record is not stored, and `sync`
   *   still succeeds.
   * @throws RangeError if the record cannot be encoded as a frame.
   * @throws StorageError
   */
  append(record: NewRecord): LogAppendOutcome {
    const reason = this.#latch.run(() => {
      if (this.#mayTakeOver()) this.#takeOver();
      const refusal = this.#refusal();
      if (refusal === null && this.#mustRoll()) this.#startFile();
      return refusal;
    });
    return reason ? { kind: 'refused', reason } : this.#last.append(record);
  }

  /** Writes and fsyncs the buffered records. @throws StorageError */
  sync(): void {
    this.#latch.run(() => {
      this.#last.sync();
    });
  }

  /**
   * Reads durable records from `fromOffset`, across files.
   * @throws RangeError for an invalid limit.
   * @throws StorageError
   */
  read(fromOffset: bigint, limits: ReadLimits = {}): LogPage {
    const readFile = (files: SegmentFiles, from: bigint, allowance: ReadLimits): RecordPage => {
      if (files.baseOffset === this.#last.files.baseOffset) return this.#last.read(from, allowance);
      const reader = SegmentStore.openRead(files, this.#options);
      try {
        return reader.read(from, allowance);
      } finally {
        reader.close();
      }
    };
    return this.#latch.run(() => readAcross(this.#files, readFile, fromOffset, limits));
  }

  /**
   * Fences the log, so that appends are refused. Seals every unsealed file, then writes `SEALED`.
   * A last file without records is truncated to 0 bytes instead of being sealed.
   * Each step is durable before the next starts. Corrupt tails of earlier files are preserved.
   * @throws RefusedError `EDAMAGED` if the log is not fenced yet and its last file has a corrupt tail.
   *   Nothing changes, and the handle stays usable.
   * @throws StorageError; reopen the log and retry.
   */
  seal(): void {
    if (this.#latch.run(() => this.#last.holdsDamage)) {
      if (this.#fenced) return;
      throw corruptTailRefusal(this.#last.files);
    }
    this.#latch.run(() => {
      for (const files of this.#files.slice(0, -1)) {
        if (!isSealed(this.#disk, files)) {
          const sidecar = runToEnd(buildSidecarSteps(files, storeSettings(this.#options)));
          writeSeal(this.#disk, files, sidecar.bytes());
        }
      }
      if (this.#last.frameBytes > 0) this.#last.seal();
      else this.#releaseEmptyFile();
      writeMarker(this.#disk, join(this.directory, FENCE_MARKER));
      this.#fenced = true;
    });
  }

  /**
   * Truncates the log to `endOffset`, even if it is fenced. Syncs buffered records, deletes later
   * files newest first, then truncates the last remaining file at the frame boundary, removing any
   * tail. A crash at any point leaves a readable log with every record below `endOffset`.
   * @throws RangeError if `endOffset` is before the start of the log.
   * @throws RefusedError `ELOSTOFFSETS` if a manifest declares lost offsets.
   * @throws StorageError
   */
  truncate(endOffset: bigint): TruncateOutcome {
    const split = splitAt(this.#files, endOffset);
    if (!split) {
      throw new RangeError(
        `cannot truncate to offset ${endOffset}: the log starts at ${this.startOffset}`,
      );
    }
    for (const files of this.#files) requireNoHoles(this.#disk, files);
    return this.#latch.run(() => {
      this.#last.sync();
      const oldEnd = this.#last.nextOffset;
      const cut = runToEnd(findTruncationSteps(split.cut, endOffset, storeSettings(this.#options)));
      if (typeof cut === 'bigint') return { kind: 'short', endOffset: cut };
      this.#last.close();
      writeTruncatedSidecar(this.#disk, cut);
      for (const files of split.past.toReversed()) removeSegment(this.#disk, files);
      // An empty sealed file would take the name of the next file, and so block every append.
      if (cut.position === 0) removeCompanions(this.#disk, cut.files);
      truncateFile(this.#disk, cut.files.logPath, cut.position);
      this.#files = this.#files.slice(0, this.#files.length - split.past.length);
      this.#last = SegmentStore.recover(split.cut, this.#options).store;
      return { kind: 'truncated', droppedRecords: oldEnd - endOffset };
    });
  }

  /** Syncs and closes. Skips the sync after a failure. Idempotent. @throws StorageError */
  close(): void {
    this.#latch.close();
    this.#last.close();
  }

  #refusal(): LogRefusal | null {
    if (this.#fenced) return 'fenced';
    if (this.#last.holdsDamage) return 'damaged_tail';
    return this.#last.frameBytes === 0 ? this.#last.appendRefusal : null;
  }

  /**
   * An empty sealed file has the name that the next file needs. A manifest that counts records, or cannot be parsed,
   * may be the only evidence that the file has lost them, so such a file stays as it is.
   */
  #mayTakeOver(): boolean {
    const { appendRefusal, frameBytes, files } = this.#last;
    if (this.#fenced || appendRefusal !== 'sealed' || frameBytes > 0) return false;
    if (this.#disk.stat(files.logPath).size > 0) return false;

    const path = manifestPath(files.logPath);
    const manifest = unlessMissing(() => readSmallFile(this.#disk, path, MAX_MANIFEST_BYTES));
    return !manifest || parseManifest(manifest)?.records === 0n;
  }

  #takeOver(): void {
    const { files } = this.#last;
    this.#last.close();
    removeCompanions(this.#disk, files);
    this.#last = SegmentStore.recover(files, this.#options).store;
  }

  /** A seal would make nothing immutable, and before 0.29.1 a node cannot refill a copy that ends in such a file. */
  #releaseEmptyFile(): void {
    const { appendRefusal, files } = this.#last;
    if (appendRefusal === 'sealed') return;

    this.#last.close();
    truncateFile(this.#disk, files.logPath, 0);
    this.#last = SegmentStore.recover(files, { ...this.#options, preallocBytes: 0 }).store;
  }

  #mustRoll(): boolean {
    const { segmentBytes, segmentAgeMs, clock } = this.#roll;
    if (this.#last.appendRefusal === 'sealed') return true;
    const bytes = this.#last.frameBytes;
    return bytes >= segmentBytes || (bytes > 0 && clock() - this.#lastOpenedAtMs >= segmentAgeMs);
  }

  #startFile(): void {
    this.#last.seal();
    this.#last.close();
    const next = segmentFiles(this.directory, this.#last.nextOffset);
    this.#last = SegmentStore.open(next, this.#options);
    this.#files.push(next);
    this.#lastOpenedAtMs = this.#roll.clock();
  }
}
