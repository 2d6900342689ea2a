import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { createForOwner, writeFully } from '../../disk/durable.js';
import { withFileSteps } from '../../disk/file-source.js';
import { RefusedError, StorageError } from '../../errors.js';
import {
  framesOfBatch,
  partOfBatch,
  repackBatches,
  withTombstones,
} from '../../format/batch/pack.js';
import { FORMATS, recordsIn, storedAs } from '../../format/frame-format.js';
import { encodePlaceholders } from '../../format/healing/placeholder.js';
import { parseLogName } from '../../format/layout/names.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { mapPositions } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-content.js';
import type { FileSummary } from '../../format/sidecar/file-manifest.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { FileRebuild, RepairFilePart } from '../../policy/segment/model/rebuild.js';
import type { Digested } from '../quarantine/file-pieces.js';
import { withPaddedBackups } from '../quarantine/padded-backups.js';
import { withLogFile } from '../reading/scan-log-file.js';

/** The result of reading a complete log file back from disk. */
export interface VerifiedFile extends Digested {
  /** The correct sidecar index for the file. */
  readonly sidecar: Uint8Array;
  /** The totals for the file's manifest; `null` if the file must have none. */
  readonly summary: FileSummary | null;
}

/**
 * Writes a log file from its planned parts, fsyncs it and reads it back. Yields the bytes written
 * or read in each step.
 *
 * @param path must not exist.
 * @param finalPath the final path, which determines the owner and permissions.
 * @throws RefusedError `EOUTDATED` if the source data no longer matches the plan; StorageError.
 */
export function* writeLogFileSteps(
  disk: Disk,
  path: string,
  finalPath: string,
  file: FileRebuild,
): Interruptible<VerifiedFile> {
  const fileHash = createHash('sha256');
  const fd = createForOwner(disk, path, finalPath);
  try {
    let at = 0;
    const tombstones = new Set(file.encoding?.tombstones);
    for (const piece of file.pieces) {
      for (const bytes of withTombstones(bytesOf(disk, piece, file), tombstones)) {
        writeFully(disk, fd, bytes, at);
        fileHash.update(bytes);
        at += bytes.length;
        yield bytes.length;
      }
    }
    disk.sync(fd);
  } finally {
    disk.close(fd);
  }
  const verification = yield* verifyLogFileSteps(disk, path, file);
  if (verification.sha256 === fileHash.digest('hex')) return verification;
  throw new StorageError(
    'EIO',
    path,
    `${path}: the data read back differs from the data written: check the disk`,
  );
}

function bytesOf(
  disk: Disk,
  piece: RepairFilePart,
  { format, encoding }: FileRebuild,
): Iterable<Uint8Array> {
  const codec = encoding?.codec;
  if (piece.kind === 'filled') return FORMATS[format].pack(encodePlaceholders(piece), codec);
  if (piece.kind === 'range') {
    return withFileSteps(withPaddedBackups(disk), piece.path, function* (source) {
      const view = recordsIn(source, parseLogName(basename(piece.path)));
      const frames = storedAs(format, view, piece, codec);
      yield* piece.isRepacked ? repackBatches(frames) : frames;
    });
  }
  const { kind, bytes, firstOffset, records } = piece;
  if (kind === 'bytes') return FORMATS[format].pack([bytes], codec);
  return [(format === 'batch' ? partOfBatch : framesOfBatch)(bytes, firstOffset, records)];
}

/**
 * Reads a log file as a node would, and checks that it is clean and has the planned size and record
 * count. Yields the bytes read in each step.
 *
 * @throws RefusedError `EOUTDATED` on a mismatch; StorageError.
 */
export function* verifyLogFileSteps(
  disk: Disk,
  path: string,
  {
    baseOffset,
    bytes,
    records,
    holes,
  }: Pick<FileRebuild, 'baseOffset' | 'bytes' | 'records' | 'holes'>,
): Interruptible<VerifiedFile> {
  const hash = createHash('sha256');
  const sidecar = new SidecarBuilder(DEFAULT_INDEX_INTERVAL);
  const content = new FileContent();
  const onValidBytes = (valid: Uint8Array): void => void hash.update(valid);
  const options = {
    baseOffset,
    parse: true,
    sidecar,
    content,
    onValidBytes,
    ...(holes && { holes }),
  };
  const steps = withLogFile(disk, path, (source, kernel) => readLogFile(source, kernel, options));
  let lastPosition = 0;
  const {
    validBytes,
    logicalBytes,
    state,
    fileBytes: size,
  } = yield* mapPositions(steps, (position) => {
    const stepBytes = position - lastPosition;
    lastPosition = position;
    return stepBytes;
  });
  // A kept file that spans holes can also have a blank tail, and restored records inside them.
  const isAsPlanned = holes
    ? logicalBytes >= bytes && state.records >= records
    : validBytes === size && logicalBytes === bytes && state.records === records;
  if (isAsPlanned) {
    return {
      bytes: size,
      sha256: hash.digest('hex'),
      sidecar: sidecar.bytes(),
      summary: content.summary(validBytes),
    };
  }
  const contents = `${state.records} records in ${validBytes} of ${size} bytes`;
  throw new RefusedError(
    'EOUTDATED',
    `${path}: expected ${records} records in ${bytes} bytes, found ${contents}: a file changed after the repair was planned`,
  );
}
