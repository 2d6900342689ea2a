import type { Interruptible } from '../basics/interruptible.js';
import type { Disk } from '../disk/disk.js';
import { RefusedError } from '../errors.js';
import { formatOf } from '../format/frame-format.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import type { FrameKernel } from '../format/kernel/frame-kernel.js';
import type { ScanState } from '../format/kernel/scan-state.js';
import { isProvenFrame } from '../format/scan/frame-extents.js';
import type { Halt } from '../format/scan/halt.js';
import { judgeTail } from '../format/scan/judge-tail.js';
import type { RulesChoice } from '../format/server-rules.js';
import { SidecarBuilder } from '../format/sidecar/sidecar.js';
import {
  actionFor,
  integrityVerdict,
  type IntegrityVerdict,
  type TailAction,
  type TailClass,
  type TailShape,
} from '../format/scan/tail.js';
import { dependsOnChecks, readLogFile, scanChecks } from '../format/scan/read-log-file.js';
import { mapPositions, zerosReachEnd } from '../format/scan/walk.js';
import { writeZeros } from './preallocation.js';
import { NO_HOLES, type CrossedHole, type DeclaredHole } from '../format/sidecar/holes.js';

/** What recovery found in a file, before it changed anything. Sizes and positions in bytes. */
export interface RecoveryReport {
  readonly fileBytes: number;
  /** End of the last valid frame. */
  readonly validBytes: number;
  readonly halt: Halt;
  /** Record count, offsets and out-of-sequence frames. */
  readonly state: ScanState;
  /** The declared holes before `validBytes`. Absent if there are none. */
  readonly holes?: readonly CrossedHole[];
  readonly shape: TailShape;
  readonly classification: TailClass;
  readonly action: TailAction;
  /** The integrity result; `null` if the tail is clean or blank. */
  readonly integrity: IntegrityVerdict | null;
  readonly sealed: boolean;
  /**
   * With preallocation, recovery zeroes only `shape.writtenBytes`. True if more data follows.
   */
  readonly discardLeavesData: boolean;
}

export interface RecoveryScanOptions {
  readonly kernel: FrameKernel;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
  /** The holes that the file's manifest declares. Default: none. */
  readonly holes?: readonly DeclaredHole[];
  /** With preallocation, trailing zeros do not count as unreadable bytes. */
  readonly preallocates: boolean;
  readonly indexInterval: number;
  readonly rules: RulesChoice;
}

export interface RecoveryScan {
  readonly report: RecoveryReport;
  /** The index of the valid frames. */
  readonly sidecar: SidecarBuilder;
}

/**
 * Scans a file and chooses the recovery action for its tail. Read-only. Yields scan positions.
 * @throws StorageError if a read fails. Read errors are never reported as corruption.
 */
export function* recoveryScanSteps(
  source: ByteSource,
  options: RecoveryScanOptions,
): Interruptible<RecoveryScan> {
  const { kernel, sealed, preallocates, rules } = options;
  const lenient = yield* scanWithIndex(source, options, false);
  const needsStrictScan = dependsOnChecks(lenient.reading) && rules().checksOffsets;
  const { reading, sidecar } = needsStrictScan
    ? yield* mapPositions(scanWithIndex(source, options, true), () => source.size)
    : lenient;

  const { validBytes, state, holes } = reading;
  const verdict = judgeTail(source, reading, { rules, sealed });
  const { halt, tail: shape, classification } = verdict;
  const action = actionFor(classification, sealed);
  const isPartial = action === 'discard_tail' && preallocates;
  const zerosFrom = validBytes + shape.writtenBytes;
  const report = {
    fileBytes: source.size,
    validBytes,
    halt,
    state,
    ...(holes.length > 0 && { holes }),
    shape,
    classification,
    action,
    integrity: integrityVerdict(verdict, sealed, preallocates),
    sealed,
    discardLeavesData: isPartial && !(yield* zerosReachEnd(source, kernel.window, zerosFrom)),
  };
  return { report, sidecar };
}

function* scanWithIndex(
  source: ByteSource,
  { kernel, baseOffset, indexInterval, holes = NO_HOLES }: RecoveryScanOptions,
  checksOffsets: boolean,
) {
  const sidecar = new SidecarBuilder(indexInterval);
  const options = { baseOffset, holes, sidecar, ...scanChecks({ checksOffsets }) };
  return { reading: yield* readLogFile(source, kernel, options), sidecar };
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
  // A batch with a record's magic and a damaged length passes for a record, although its checksum still matches.
  if (formatOf(source).name === 'record' && !isProvenFrame(source, 0, 'batch')) return;
  throw new RefusedError(
    'EFORMAT',
    `${path}: refused, the file contains batches and the store can only write record files`,
  );
}
