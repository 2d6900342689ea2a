import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { withFileSteps, type FileSource } from '../../disk/file-source.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { summarizeAfterCorruption, type LogFileReading } from '../../format/scan/read-log-file.js';
import type { TailClass } from '../../format/scan/tail.js';
import type { ScannedLogFile } from '../../policy/overruns/seal-decision.js';

/** Calls `read` with the open file and a pooled frame-scanning kernel. */
export function withLogFile<T>(
  disk: Disk,
  path: string,
  read: (source: FileSource, kernel: FrameKernel) => Interruptible<T>,
): Interruptible<T> {
  return withFileSteps(disk, path, (source) => withKernel((kernel) => read(source, kernel)));
}

/** Summarises a scan for comparison with the seal. Yields positions while searching a torn tail. */
export function* scannedOf(
  source: ByteSource,
  kernel: FrameKernel,
  name: string,
  reading: LogFileReading,
  classification: TailClass,
): Interruptible<ScannedLogFile> {
  const { validBytes, logicalBytes, belowEnd, holes } = reading;
  const { baseOffset, records, firstOutOfSequencePosition } = reading.state;
  return {
    name,
    baseOffset,
    format: reading.format.name,
    sizeBytes: source.size,
    records,
    ...(holes.length > 0 && {
      holes: holes.map(({ from, count, bound }) => ({ from, count, bound })),
    }),
    validBytes,
    logicalBytes,
    recordsBelowEnd: belowEnd.records,
    bytesBelowEnd: belowEnd.bytes + (belowEnd.lastBatch ? belowEnd.lastBatch.length : 0),
    logicalBytesBelowEnd: belowEnd.logicalBytes,
    classification,
    framesBeyond:
      classification === 'torn'
        ? (yield* summarizeAfterCorruption(source, kernel, reading)).frames
        : 0,
    ...(firstOutOfSequencePosition !== null && { firstOutOfSequencePosition }),
  };
}
