import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import type { FileSource } from '../../disk/file-source.js';
import { withFileSteps } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import {
  DEFAULT_INDEX_INTERVAL,
  SIDECAR_ENTRY_BYTES,
  SidecarBuilder,
} from '../../format/sidecar/sidecar.js';
import { readLogFile, beyondOf } from '../../format/scan/read-log-file.js';
import type { ScannedLogFile } from '../../policy/seal-decision.js';

/** A scanned log file, and the sidecars that it is due. */
export interface ScannedWithSidecars extends ScannedLogFile {
  /** The index of all its records. */
  readonly sidecar: Uint8Array;
  /** The index of those below the end. */
  readonly sidecarBelowEnd: Uint8Array;
  /** The manifests of a file with nothing but the one or the other; `null` unless they were asked for. */
  readonly manifest: Uint8Array | null;
  readonly manifestBelowEnd: Uint8Array | null;
  /** Where the end lies inside a batch: the last of the bytes below it, which the file does not have so. */
  readonly lastBatch: Uint8Array | null;
}

export interface LogFileToScan {
  readonly path: string;
  readonly name: string;
  readonly baseOffset: bigint;
  readonly endOffset: bigint;
  /** It has a manifest, so that the one that it is due is wanted. */
  readonly manifested: boolean;
}

/**
 * Reads a log file as recovery does, and finds where the records below `endOffset` end. Yields the position
 * reached, now and then.
 *
 * @throws StorageError if it cannot be read, or (`ECHANGED`) was written to meanwhile.
 */
export function scanLogFileSteps(disk: Disk, file: LogFileToScan): Steps<ScannedWithSidecars> {
  return withFileSteps(disk, file.path, (source) =>
    withKernel((kernel) => scan(source, kernel, file)),
  );
}

function* scan(
  source: FileSource,
  kernel: FrameKernel,
  { path, name, baseOffset, endOffset, manifested }: LogFileToScan,
): Steps<ScannedWithSidecars> {
  const content = manifested ? new FileContent() : undefined;
  const sidecar = new SidecarBuilder(DEFAULT_INDEX_INTERVAL);
  const unreadable: number[] = [];
  const reading = yield* readLogFile(source, kernel, {
    baseOffset,
    endOffset,
    parse: true,
    sidecar,
    content,
    onUnreadable: ({ position }) => void unreadable.push(position),
  });
  const { validBytes, belowEnd } = reading;
  const scanned = yield* scannedOf(source, kernel, name, reading);
  if (source.changed()) {
    throw new StorageError('ECHANGED', path, `${path} was written to while it was read`);
  }
  return {
    ...scanned,
    ...(unreadable[0] !== undefined && { firstUnreadablePosition: unreadable[0] }),
    lastBatch: belowEnd.lastBatch,
    sidecar: sidecar.bytes(),
    sidecarBelowEnd: sidecar.bytes().subarray(0, belowEnd.indexEntries * SIDECAR_ENTRY_BYTES),
    manifest: content?.manifest(validBytes) ?? null,
    manifestBelowEnd: belowEnd.manifest,
  };
}

/** What a seal is held against, of a file that was read. Yields the position reached behind a tear. */
export function* scannedOf(
  source: ByteSource,
  kernel: FrameKernel,
  name: string,
  reading: LogFileReading,
): Steps<ScannedLogFile> {
  const { validBytes, logicalBytes, classification, belowEnd } = reading;
  const { baseOffset, records, firstOutOfSequencePosition } = reading.state;
  return {
    name,
    baseOffset,
    format: reading.format.name,
    sizeBytes: source.size,
    records,
    validBytes,
    logicalBytes,
    recordsBelowEnd: belowEnd.records,
    bytesBelowEnd: belowEnd.bytes + (belowEnd.lastBatch ? belowEnd.lastBatch.length : 0),
    logicalBytesBelowEnd: belowEnd.logicalBytes,
    classification,
    framesBeyond: classification === 'torn' ? (yield* beyondOf(source, kernel, reading)).frames : 0,
    ...(firstOutOfSequencePosition !== null && { firstOutOfSequencePosition }),
  };
}
