import type { Interruptible } from '../basics/interruptible.js';
import type { Disk } from '../disk/disk.js';
import { RefusedError } from '../errors.js';
import { formatOf } from '../format/frame-format.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import type { FrameKernel } from '../format/kernel/frame-kernel.js';
import type { ScanState } from '../format/kernel/scan-state.js';
import type { Halt } from '../format/scan/halt.js';
import { judgeTail } from '../format/scan/judge-tail.js';
import { DEFAULT_RULES } from '../format/server-rules.js';
import type { SidecarBuilder } from '../format/sidecar/sidecar.js';
import {
  actionFor,
  integrityVerdict,
  type IntegrityVerdict,
  type TailAction,
  type TailClass,
  type TailShape,
} from '../format/scan/tail.js';
import { readLogFile } from '../format/scan/read-log-file.js';
import { zerosReachEnd } from '../format/scan/walk.js';
import { writeZeros } from './preallocation.js';

/** What recovery found in a file, before it changed anything. Sizes and positions in bytes. */
export interface RecoveryReport {
  readonly fileBytes: number;
  /** End of the last valid frame. */
  readonly validBytes: number;
  readonly halt: Halt;
  /** Record count, offsets and out-of-sequence frames. */
  readonly state: ScanState;
  readonly shape: TailShape;
  readonly classification: TailClass;
  readonly action: TailAction;
  /** The integrity result; `null` if the tail is clean or blank. */
  readonly integrity: IntegrityVerdict | null;
  readonly sealed: boolean;
  /**
   * With preallocation, recovery zeroes only the tail's first 64 KiB. True if more data follows.
   */
  readonly discardLeavesData: boolean;
}

export interface RecoveryScanOptions {
  readonly kernel: FrameKernel;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
  /** With preallocation, trailing zeros do not count as unreadable bytes. */
  readonly preallocates: boolean;
  readonly sidecar: SidecarBuilder;
}

/**
 * Scans a file and chooses the recovery action for its tail. Read-only. Yields scan positions.
 * @throws StorageError if a read fails. Read errors are never reported as corruption.
 */
export function* recoveryScanSteps(
  source: ByteSource,
  options: RecoveryScanOptions,
): Interruptible<RecoveryReport> {
  const { kernel, baseOffset, sealed, preallocates, sidecar } = options;
  const reading = yield* readLogFile(source, kernel, { baseOffset, parse: true, sidecar });
  const { validBytes, state } = reading;
  const verdict = judgeTail(source, reading, { rules: () => DEFAULT_RULES, sealed });
  const { halt, tail: shape, classification } = verdict;
  const action = actionFor(classification, sealed);
  const isPartial = action === 'discard_tail' && preallocates;
  const zerosFrom = validBytes + shape.writtenBytes;
  return {
    fileBytes: source.size,
    validBytes,
    halt,
    state,
    shape,
    classification,
    action,
    integrity: integrityVerdict(verdict, sealed, preallocates),
    sealed,
    discardLeavesData: isPartial && !(yield* zerosReachEnd(source, kernel.window, zerosFrom)),
  };
}

/** Durably discards a torn tail. @throws StorageError */
export function discardTail(
  disk: Disk,
  fd: number,
  report: RecoveryReport,
  preallocates: boolean,
): void {
  const { validBytes, shape } = report;
  if (preallocates) blankTail(disk, fd, validBytes, shape.writtenBytes);
  else disk.truncate(fd, validBytes);
  disk.sync(fd);
}

const CHECKSUM_AT = 6;
const LENGTH_AT = 2;
const PAYLOAD_AT = 10;

/**
 * Zeroes a torn tail in a crash-safe order: payload, checksum, length, magic. Every intermediate
 * state is still a torn tail. Zeroing from the start could leave zeros followed by data, which the
 * next recovery would classify as rot and preserve.
 */
function blankTail(disk: Disk, fd: number, position: number, writtenBytes: number): void {
  const end = position + writtenBytes;
  writeZeros(disk, fd, position + PAYLOAD_AT, end);
  disk.sync(fd);
  for (const [from, to] of [
    [CHECKSUM_AT, PAYLOAD_AT],
    [LENGTH_AT, CHECKSUM_AT],
    [0, LENGTH_AT],
  ] as const) {
    writeZeros(disk, fd, position + from, Math.min(end, position + to));
  }
}

/** @throws RefusedError `EFORMAT` for a batch file, which the store's writes would corrupt. */
export function requireRecords(source: ByteSource, path: string): void {
  if (formatOf(source).name === 'record') return;
  throw new RefusedError(
    'EFORMAT',
    `${path}: refused, the file contains batches and the store can only write record files`,
  );
}
