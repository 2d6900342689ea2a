import type { Interruptible } from '../basics/interruptible.js';
import { DescriptorSource } from '../disk/descriptor-source.js';
import { createFile, pathExists } from '../disk/durable.js';
import { statRegularFile } from '../disk/file-source.js';
import { SidecarBuilder } from '../format/sidecar/sidecar.js';
import { extendOrRestore } from './preallocation.js';
import { discardTail, recoveryScanSteps, requireRecords, type RecoveryReport } from './recovery.js';
import { isSealed, removeCompanions } from './sealing.js';
import type { SegmentFiles } from './segment-files.js';
import type { StoreSettings } from './settings.js';

/** The in-memory state of an open log file. */
export interface OpenSegment {
  readonly fd: number;
  /** End of the last durable record, where the next frame will be written. */
  writePosition: number;
  /** Offset after the last durable record. */
  safeEnd: bigint;
  /** Index of the durable records. */
  readonly index: SidecarBuilder;
  /** Offsets are consecutive from the base offset, so the index can be searched. */
  readonly inSequence: boolean;
  /** The file has a preallocated tail, which `close` truncates. */
  ownsBlankTail: boolean;
  sealed: boolean;
  /** Recovery preserved corrupt bytes that an append would overwrite. */
  readonly holdsDamage: boolean;
}

/** Creates a segment's file and opens it. @throws StorageError */
export function createSegment(files: SegmentFiles, settings: StoreSettings): OpenSegment {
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
      ownsBlankTail: preallocBytes > 0 && extendOrRestore(disk, fd, 0, preallocBytes),
      sealed: false,
      holdsDamage: false,
    };
  } catch (error) {
    disk.close(fd);
    throw error;
  }
}

export interface RecoveredFile {
  readonly segment: OpenSegment;
  readonly report: RecoveryReport;
}

/** Scans a log file, applies the recovery action and leaves the file open. @throws StorageError */
export function* recoverSegmentSteps(
  files: SegmentFiles,
  settings: StoreSettings,
): Interruptible<RecoveredFile> {
  const { disk, preallocBytes, indexInterval } = settings;
  const hasSeal = isSealed(disk, files);
  const fd = disk.open(files.logPath, hasSeal ? 'read' : 'write');
  let isHandedOver = false;
  try {
    const { size } = statRegularFile(disk, fd, files.logPath);
    const sidecar = new SidecarBuilder(indexInterval);
    const source = new DescriptorSource(disk, fd, files.logPath, size);
    requireRecords(source, files.logPath);
    const report = yield* recoveryScanSteps(source, {
      kernel: settings.kernel(),
      baseOffset: files.baseOffset,
      sealed: hasSeal,
      preallocates: preallocBytes > 0,
      sidecar,
    });
    const segment = applyRecovery(fd, report, sidecar, settings);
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
): OpenSegment {
  const { disk, preallocBytes } = settings;
  const { action, sealed, validBytes, fileBytes, state } = report;
  const preallocates = preallocBytes > 0;
  const preserves = action === 'preserve';
  if (action === 'discard_tail') discardTail(disk, fd, report, preallocates);
  const isExtended =
    preallocates && !sealed && !preserves && extendOrRestore(disk, fd, fileBytes, preallocBytes);
  const holdsDamage = preserves || report.discardLeavesData;
  return {
    fd,
    writePosition: validBytes,
    safeEnd: state.nextOffset,
    index,
    inSequence: state.outOfSequence === 0,
    ownsBlankTail: isExtended && !holdsDamage,
    sealed,
    holdsDamage,
  };
}
