import type { Interruptible } from '../basics/interruptible.js';
import { DescriptorSource } from '../disk/descriptor-source.js';
import type { Disk } from '../disk/disk.js';
import { writeFully, createFile, pathExists } from '../disk/durable.js';
import { memorySource } from '../format/scan/byte-source.js';
import { encodeFrame, FRAME_HEADER_BYTES, type SegmentRecord } from '../format/frame/frame.js';
import { runToEnd } from '../format/scan/walk.js';
import { FailureLatch } from './failure-latch.js';
import { readPage, type ReadLimits, type RecordPage } from './page.js';
import { discardTail, recoveryScanSteps, requireRecords, type RecoveryReport } from './recovery.js';
import type { SegmentFiles } from './segment-files.js';
import { SegmentReader } from './segment-reader.js';
import { corruptTailRefusal, writeSeal, isSealed, removeCompanions } from './sealing.js';
import { storeSettings, type SegmentStoreOptions, type StoreSettings } from './settings.js';
import { rebuildIndexSteps, verifySteps, type VerifyResult } from './verification.js';
import { statRegularFile } from '../disk/file-source.js';
import type { RulesChoice } from '../format/server-rules.js';
import { SidecarBuilder } from '../format/sidecar/sidecar.js';
import { extendOrRestore } from './preallocation.js';
import { NO_HOLES, type DeclaredHole } from '../format/sidecar/holes.js';
import { holesOfSegment } from './declared-holes.js';
import { readPageAcrossHoles } from './page-across-holes.js';

/** A record to append. The store assigns the offset. */
export type NewRecord = Omit<SegmentRecord, 'offset'>;

/**
 * Why an append was refused:
 *
 * - `sealed`: the file is sealed
 * - `damaged_tail`: recovery preserved corrupt bytes that the append would overwrite
 */
export type AppendRefusal = 'sealed' | 'damaged_tail';

export type AppendOutcome =
  | { readonly kind: 'appended'; readonly offset: bigint }
  | { readonly kind: 'refused'; readonly reason: AppendRefusal };

export interface RecoveredSegment {
  readonly store: SegmentStore;
  /** The state of the file before the recovery action was applied. */
  readonly report: RecoveryReport;
}

/**
 * One log file, open for appending. Mirrors the server's `Malachi.Storage.SegmentStore`.
 *
 * Durability: appends are buffered. A record that `append` accepted is durable once `sync` returns or
 * an append triggers a flush; both write and then fsync. Reads return only durable records.
 *
 * Refusals: `append` returns a refusal for a sealed file or a corrupt tail. It ignores the directory's
 * `SEALED` fence, which only `Log` checks.
 *
 * Failures: an OS error is thrown as a `StorageError` with its code. After that, every call except
 * `close` throws `EHANDLE`. Buffered records may be intact, torn or missing on disk. Recover the
 * file to find out.
 */
export class SegmentStore {
  readonly files: SegmentFiles;
  readonly #disk: Disk;
  readonly #settings: StoreSettings;
  readonly #segment: OpenSegment;
  readonly #latch: FailureLatch;
  readonly #buffer = new WriteBuffer();

  private constructor(files: SegmentFiles, settings: StoreSettings, segment: OpenSegment) {
    this.files = files;
    this.#disk = settings.disk;
    this.#settings = settings;
    this.#segment = segment;
    this.#latch = new FailureLatch(files.logPath);
  }

  /**
   * Creates and preallocates the file, and syncs its directory.
   * @throws StorageError with the OS error code. On `EEXIST`, call `recover` instead.
   */
  static open(files: SegmentFiles, options?: SegmentStoreOptions): SegmentStore {
    const settings = storeSettings(options);
    return new SegmentStore(files, settings, createSegment(files, settings));
  }

  /** Runs `recoverSteps` to completion. */
  static recover(files: SegmentFiles, options?: SegmentStoreOptions): RecoveredSegment {
    return runToEnd(SegmentStore.recoverSteps(files, options));
  }

  /**
   * Recovers a file as the server would and opens it for appending after the last valid record. An
   * unsealed file is then preallocated; by the rules since 0.28.3, only at its first write. Yields scan positions.
   *
   * If recovery preserves the tail, the file is unchanged and appends are refused with
   * `damaged_tail`. Appends are also refused if a torn tail has data beyond the bytes that
   * recovery zeroes.
   * @throws RefusedError `EFORMAT` for a batch file.
   * @throws StorageError with the OS error code. An error during the scan changes nothing.
   */
  static *recoverSteps(
    files: SegmentFiles,
    options?: SegmentStoreOptions,
  ): Interruptible<RecoveredSegment> {
    const settings = storeSettings(options);
    const { segment, report } = yield* recoverSegmentSteps(files, settings);
    return { store: new SegmentStore(files, settings, segment), report };
  }

  /** Opens a file read-only. @throws StorageError */
  static openRead(files: SegmentFiles, options?: SegmentStoreOptions): SegmentReader {
    return SegmentReader.open(files, storeSettings(options).disk);
  }

  /** Verifies a file's contents on disk, even if it is open. Read-only. @throws StorageError */
  static verify(files: SegmentFiles, options?: SegmentStoreOptions): VerifyResult {
    return runToEnd(verifySteps(files, storeSettings(options)));
  }

  /**
   * Replaces a file's index with one rebuilt from the frames before any corruption.
   * @returns the number of index entries.
   * @throws StorageError
   */
  static rebuildIndex(files: SegmentFiles, options?: SegmentStoreOptions): number {
    return runToEnd(rebuildIndexSteps(files, storeSettings(options)));
  }

  /** Offset that the next appended record gets. */
  get nextOffset(): bigint {
    return this.#segment.safeEnd + BigInt(this.#buffer.count);
  }

  /** Offset after the last durable record. */
  get safeEndOffset(): bigint {
    return this.#segment.safeEnd;
  }

  /** Total size of the frames, including buffered frames. The file may be larger. */
  get frameBytes(): number {
    return this.#segment.writePosition + this.#buffer.bytes;
  }

  /** Why an append would be refused; `null` if it would not. */
  get appendRefusal(): AppendRefusal | null {
    if (this.#segment.sealed) return 'sealed';
    return this.#segment.holdsDamage ? 'damaged_tail' : null;
  }

  /** Whether recovery preserved a corrupt tail after the readable records. */
  get holdsDamage(): boolean {
    return this.#segment.holdsDamage;
  }

  /**
   * Buffers a record. Writes and syncs the buffer once it reaches `flushBytes` or `flushCount`.
   * @returns the record's offset, or a refusal. Check it: a refused record is not stored, and `sync`
   *   still succeeds.
   * @throws RangeError if the record cannot be encoded as a frame. The handle stays usable.
   * @throws TypeError if a key, value or header is a non-empty string instead of bytes. Nothing is stored.
   * @throws StorageError
   */
  append(record: NewRecord): AppendOutcome {
    const reason = this.#latch.run(() => this.appendRefusal);
    if (reason) return { kind: 'refused', reason };
    const offset = this.nextOffset;
    this.#buffer.push(encodeFrame({ ...record, offset }));
    const { flushBytes, flushCount } = this.#settings;
    if (this.#buffer.bytes >= flushBytes || this.#buffer.count >= flushCount) this.sync();
    return { kind: 'appended', offset };
  }

  /** Writes and fsyncs the buffered records. @throws StorageError */
  sync(): void {
    this.#latch.run(() => {
      this.#flush();
    });
  }

  /**
   * Reads durable records from `fromOffset`. Skips declared holes. Returns an empty page past the last record.
   *
   * @throws RangeError for a limit below 1. @throws StorageError
   */
  read(fromOffset: bigint, limits?: ReadLimits): RecordPage {
    return this.#latch.run(() => {
      const { fd, writePosition, index, inSequence, safeEnd, holes } = this.#segment;
      if (inSequence && fromOffset >= safeEnd) return { records: [], end: 'end', bytes: 0 };
      const source = new DescriptorSource(this.#disk, fd, this.files.logPath, writePosition);
      if (holes.length > 0)
        return readPageAcrossHoles(source, { ...this.files, holes }, fromOffset, limits);

      const hints = inSequence ? memorySource(index.bytes()) : null;
      return readPage(source, hints, fromOffset, limits);
    });
  }

  /**
   * Seals the file, so that appends are refused. Syncs, truncates a blank tail, then writes the
   * index and the `.sealed` marker. Each step is durable before the next starts. Idempotent.
   * @throws RefusedError `EDAMAGED` if the file has a corrupt tail. The handle stays usable.
   * @throws StorageError
   */
  seal(): void {
    if (this.#latch.run(() => this.appendRefusal) === 'damaged_tail')
      throw corruptTailRefusal(this.files);
    this.#latch.run(() => {
      if (this.#segment.sealed) return;
      this.#flush();
      this.#truncateToFrames();
      writeSeal(this.#disk, this.files, this.#segment.index.bytes());
      this.#segment.sealed = true;
    });
  }

  /**
   * Syncs, truncates the preallocated tail and closes the file. After a failure, only closes the
   * file. Idempotent.
   * @throws StorageError
   */
  close(): void {
    if (this.#latch.closed) return;
    try {
      if (!this.#latch.failed) {
        this.#latch.run(() => {
          this.#flush();
          if (this.#segment.ownsBlankTail) this.#truncateToFrames();
        });
      }
    } finally {
      this.#latch.close();
      this.#disk.close(this.#segment.fd);
    }
  }

  #flush(): void {
    if (this.#buffer.count === 0) return;
    const segment = this.#segment;
    if (segment.unextendedBytes !== null) {
      extendOrRestore(
        this.#disk,
        segment.fd,
        segment.unextendedBytes,
        this.#settings.preallocBytes,
      );
      segment.unextendedBytes = null;
    }

    const frames = this.#buffer.frames();
    writeFully(this.#disk, segment.fd, Buffer.concat(frames), segment.writePosition);
    this.#disk.sync(segment.fd);
    for (const frame of frames) {
      segment.index.offer(frame.subarray(FRAME_HEADER_BYTES), segment.writePosition);
      segment.writePosition += frame.length;
    }
    segment.safeEnd += BigInt(frames.length);
    this.#buffer.clear();
  }

  #truncateToFrames(): void {
    this.#disk.truncate(this.#segment.fd, this.#segment.writePosition);
    this.#disk.sync(this.#segment.fd);
    this.#segment.ownsBlankTail = false;
  }
}

/** The in-memory state of an open log file. */
interface OpenSegment {
  readonly fd: number;
  /** End of the last durable record, where the next frame will be written. */
  writePosition: number;
  /** Offset after the last durable record. */
  safeEnd: bigint;
  /** Index of the durable records. */
  readonly index: SidecarBuilder;
  /** Offsets are consecutive from the base offset, so the index can be searched. */
  readonly inSequence: boolean;
  /** The declared holes before `writePosition`. */
  readonly holes: readonly DeclaredHole[];
  /** The file has a preallocated tail, which `close` truncates. */
  ownsBlankTail: boolean;
  /** The size of a recovered file that the first flush must preallocate; otherwise `null`. */
  unextendedBytes: number | null;
  sealed: boolean;
  /** Recovery preserved corrupt bytes that an append would overwrite. */
  readonly holdsDamage: boolean;
}

/** Creates a segment's file and opens it. @throws StorageError */
function createSegment(files: SegmentFiles, settings: StoreSettings): OpenSegment {
  const { disk, preallocBytes, indexInterval } = settings;
  if (!pathExists(disk, files.logPath)) removeCompanions(disk, files);
  createFile(disk, files.logPath, new Uint8Array(0));
  disk.syncDirectory(files.directory);
  const fd = disk.open(files.logPath, 'write');
  try {
    return {
      fd,
      writePosition: 0,
      safeEnd: files.baseOffset,
      index: new SidecarBuilder(indexInterval),
      inSequence: true,
      holes: NO_HOLES,
      ownsBlankTail: preallocBytes > 0 && extendOrRestore(disk, fd, 0, preallocBytes),
      unextendedBytes: null,
      sealed: false,
      holdsDamage: false,
    };
  } catch (error) {
    disk.close(fd);
    throw error;
  }
}

interface RecoveredFile {
  readonly segment: OpenSegment;
  readonly report: RecoveryReport;
}

/** Scans a log file, applies the recovery action and leaves the file open. @throws StorageError */
function* recoverSegmentSteps(
  files: SegmentFiles,
  settings: StoreSettings,
): Interruptible<RecoveredFile> {
  const { disk, preallocBytes, indexInterval } = settings;
  const hasSeal = isSealed(disk, files);
  const fd = disk.open(files.logPath, hasSeal ? 'read' : 'write');
  let isHandedOver = false;
  try {
    const { size } = statRegularFile(disk, fd, files.logPath);
    const source = new DescriptorSource(disk, fd, files.logPath, size);
    requireRecords(source, files.logPath);
    const rules = settings.rulesIn(files.directory);
    const { report, sidecar } = yield* recoveryScanSteps(source, {
      kernel: settings.kernel(),
      baseOffset: files.baseOffset,
      sealed: hasSeal,
      holes: hasSeal ? holesOfSegment(disk, files, size) : NO_HOLES,
      preallocates: preallocBytes > 0,
      indexInterval,
      rules,
    });
    const segment = applyRecovery(fd, report, sidecar, settings, rules);
    isHandedOver = true;
    return { report, segment };
  } finally {
    if (!isHandedOver) disk.close(fd);
  }
}

function applyRecovery(
  fd: number,
  report: RecoveryReport,
  index: SidecarBuilder,
  settings: StoreSettings,
  rules: RulesChoice,
): OpenSegment {
  const { disk, preallocBytes } = settings;
  const { action, sealed, validBytes, fileBytes, state } = report;
  const preallocates = preallocBytes > 0;
  const preserves = action === 'preserve';
  if (action === 'discard_tail') discardTail(disk, fd, report, preallocates);
  const needsRoom = preallocates && !sealed && !preserves;
  const isDeferred = needsRoom && !rules().extendsInRecovery;
  const hasBlankTail =
    isDeferred || (needsRoom && extendOrRestore(disk, fd, fileBytes, preallocBytes));
  const holdsDamage = preserves || report.discardLeavesData;
  return {
    fd,
    writePosition: validBytes,
    safeEnd: state.nextOffset,
    index,
    inSequence: state.outOfSequence === 0,
    holes: report.holes ?? NO_HOLES,
    ownsBlankTail: hasBlankTail && !holdsDamage,
    unextendedBytes: isDeferred ? fileBytes : null,
    sealed,
    holdsDamage,
  };
}

/** Frames that were appended and not yet written. */
class WriteBuffer {
  #frames: Uint8Array[] = [];
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get count(): number {
    return this.#frames.length;
  }

  push(frame: Uint8Array): void {
    this.#frames.push(frame);
    this.#bytes += frame.length;
  }

  frames(): readonly Uint8Array[] {
    return this.#frames;
  }

  clear(): void {
    this.#frames = [];
    this.#bytes = 0;
  }
}
