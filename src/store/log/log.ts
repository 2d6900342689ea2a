import { dirname, join } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { isThere, makeDirectoryForOwner, cutFile } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { RefusedError } from '../../errors.js';
import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import { FENCE_MARKER } from '../../format/layout/names.js';
import { runToEnd } from '../../format/scan/walk.js';
import { FailureLatch } from '../failure-latch.js';
import { requireRecords, type RecoveryReport } from '../recovery.js';
import { buildSidecarSteps } from '../verification.js';
import { rollRule, type LogOptions, type RollRule } from './log-options.js';
import { readAcross, type LogPage } from './log-page.js';
import type { ReadLimits, RecordPage } from '../page.js';
import { isSealed, writeMarker, writeSeal } from '../sealing.js';
import { listSegmentFiles, segmentFiles, type SegmentFiles } from '../segment-files.js';
import { SegmentStore, type AppendRefusal, type NewRecord } from '../segment-store.js';
import { storeSettings } from '../settings.js';
import { findCutSteps, removeSegment, splitAt, writeCutSidecar } from '../truncation.js';

/** As a file's refusals; `sealed` comes only where the last file is sealed and empty, so that none can follow. */
export type LogRefusal = AppendRefusal | 'fenced';

export type LogAppendOutcome =
  | { readonly kind: 'appended'; readonly offset: bigint }
  | { readonly kind: 'refused'; readonly reason: LogRefusal };

export type TruncateOutcome =
  | { readonly kind: 'truncated'; readonly droppedRecords: bigint }
  /** The good records end before the offset asked for, or a file is missing there. Nothing was changed. */
  | { readonly kind: 'short'; readonly endOffset: bigint };

export interface OpenedLog {
  readonly log: Log;
  /** What recovery found in the last file; `null` if the log is new. */
  readonly report: RecoveryReport | null;
}

/**
 * A directory of files that are one log: each begins where the one before ends, and only the last is written
 * to. It fails as `SegmentStore` does: after a `StorageError` every call but `close` is refused (`EHANDLE`).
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

  /** Opens a log in one go; see `openSteps`. */
  static open(directory: string, options?: LogOptions): OpenedLog {
    return runToEnd(Log.openSteps(directory, options));
  }

  /**
   * Recovers the last file of a log as a node does; the files before it are left as they are. Where there is no
   * file yet, creates the directory and the first one. Yields positions.
   *
   * @throws RefusedError if the directory is fenced and has no file. @throws StorageError
   */
  static *openSteps(directory: string, options: LogOptions = {}): Steps<OpenedLog> {
    const { disk } = storeSettings(options);
    rollRule(options);
    if (!isThere(disk, directory)) {
      makeDirectoryForOwner(disk, directory);
      disk.syncDirectory(dirname(directory));
    }
    const isFenced = isThere(disk, join(directory, FENCE_MARKER));
    const files = listSegmentFiles(disk, directory);
    const last = files.at(-1);
    if (last) {
      // A file that was just begun does not tell the format of its log.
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

  /** Offset behind the last safe record. */
  get safeEndOffset(): bigint {
    return this.#last.safeEndOffset;
  }

  get fenced(): boolean {
    return this.#fenced;
  }

  /**
   * Buffers a record, in a new file if the last one is sealed, or large or old enough. What a roll or a full
   * buffer finds buffered is synced.
   *
   * @throws RangeError if the record fits in no frame. @throws StorageError
   */
  append(record: NewRecord): LogAppendOutcome {
    const reason = this.#latch.run(() => {
      const refusal = this.#refusal();
      if (refusal === null && this.#mustRoll()) this.#startFile();
      return refusal;
    });
    return reason ? { kind: 'refused', reason } : this.#last.append(record);
  }

  /** Writes what is buffered and fsyncs it, before it returns. @throws StorageError */
  sync(): void {
    this.#latch.run(() => {
      this.#last.sync();
    });
  }

  /** The safe records from `fromOffset` on, across files. @throws RangeError @throws StorageError */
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
   * Fences the log as a whole: seals every file that is not, then writes `SEALED`, each durable before the
   * next. Appends are refused from then on. Damaged tails stay.
   *
   * @throws StorageError; opened anew, the log can be sealed again.
   */
  seal(): void {
    this.#latch.run(() => {
      for (const files of this.#files.slice(0, -1)) {
        if (!isSealed(this.#disk, files)) {
          const sidecar = runToEnd(buildSidecarSteps(files, storeSettings(this.#options)));
          writeSeal(this.#disk, files, sidecar.bytes());
        }
      }
      this.#last.seal();
      writeMarker(this.#disk, join(this.directory, FENCE_MARKER));
      this.#fenced = true;
    });
  }

  /**
   * Makes the log end at `endOffset`, fenced or not: files wholly past it are removed from the highest down,
   * and the file that holds it is cut at the frame boundary; whatever tail it had goes too. At every moment the
   * log on disk is readable and holds every record below `endOffset`. Buffered records are synced before.
   *
   * @throws RangeError if it is below the log's start. @throws StorageError
   */
  truncate(endOffset: bigint): TruncateOutcome {
    const split = splitAt(this.#files, endOffset);
    if (!split) {
      throw new RangeError(`the log starts at ${this.startOffset}, found an end of ${endOffset}`);
    }
    return this.#latch.run(() => {
      this.#last.sync();
      const oldEnd = this.#last.nextOffset;
      const cut = runToEnd(findCutSteps(split.cut, endOffset, storeSettings(this.#options)));
      if (typeof cut === 'bigint') return { kind: 'short', endOffset: cut };
      this.#last.close();
      writeCutSidecar(this.#disk, cut);
      for (const files of split.past.toReversed()) removeSegment(this.#disk, files);
      cutFile(this.#disk, cut.files.logPath, cut.position);
      this.#files = this.#files.slice(0, this.#files.length - split.past.length);
      this.#last = SegmentStore.recover(split.cut, this.#options).store;
      return { kind: 'truncated', droppedRecords: oldEnd - endOffset };
    });
  }

  /** Syncs and closes; after a failure it only closes. May be called more than once. @throws StorageError */
  close(): void {
    this.#latch.close();
    this.#last.close();
  }

  #refusal(): LogRefusal | null {
    if (this.#fenced) return 'fenced';
    if (this.#last.holdsDamage) return 'damaged_tail';
    return this.#last.frameBytes === 0 ? this.#last.appendRefusal : null;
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
