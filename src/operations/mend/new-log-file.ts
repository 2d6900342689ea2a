import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { createForOwner, writeFully } from '../../disk/durable.js';
import { withFile, withFileSteps } from '../../disk/file-source.js';
import { RefusedError, StorageError } from '../../errors.js';
import { FORMATS, recordsIn, storedAs } from '../../format/frame-format.js';
import type { FormatName } from '../../format/frame-format.js';
import { filledFrames } from '../../format/healing/filled-record.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { parseLogName } from '../../format/layout/names.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { MendFile, MendPiece } from '../../policy/repair/mend-plan.js';
import { withWholePieces } from '../quarantine/whole-pieces.js';

/** What a log file was found to hold, read whole from the disk. */
export interface VerifiedFile {
  readonly storedBytes: number;
  /** SHA-256 of its bytes. */
  readonly sha256: string;
  /** The index that it is due. */
  readonly sidecar: Uint8Array;
  /** The manifest that it is due, where nodes keep them. */
  readonly manifest: Uint8Array;
}

/**
 * Writes a log file from its pieces, makes it durable, and reads it back from the disk. Yields the bytes of each
 * step: those written, then those read.
 *
 * @param path a name that is not taken.
 * @param standsFor the one that it is to have later, whose owner and permissions it gets.
 * @throws RefusedError `EOUTDATED` if what the pieces bring is not what was planned; StorageError.
 */
export function* writeLogFileSteps(
  disk: Disk,
  path: string,
  standsFor: string,
  file: MendFile,
): Steps<VerifiedFile> {
  const written = createHash('sha256');
  const fd = createForOwner(disk, path, standsFor);
  try {
    let at = 0;
    for (const piece of file.pieces) {
      for (const bytes of bytesOf(disk, piece, file.format)) {
        writeFully(disk, fd, bytes, at);
        written.update(bytes);
        at += bytes.length;
        yield bytes.length;
      }
    }
    disk.sync(fd);
  } finally {
    disk.close(fd);
  }
  const verified = yield* verifyLogFileSteps(disk, path, file);
  if (verified.sha256 === written.digest('hex')) return verified;
  throw new StorageError('EIO', path, `${path} was not read back as it was written`);
}

function bytesOf(disk: Disk, piece: MendPiece, format: FormatName): Iterable<Uint8Array> {
  if (piece.kind !== 'range')
    return FORMATS[format].pack(piece.kind === 'bytes' ? [piece.bytes] : filledFrames(piece));
  return withFileSteps(withWholePieces(disk), piece.path, function* (source) {
    yield* storedAs(format, recordsIn(source, parseLogName(basename(piece.path))), piece);
  });
}

/**
 * Reads a log file as a node does and holds it against the plan: its frames and nothing else, as many as
 * there have to be. Yields the bytes that were read.
 *
 * @throws RefusedError `EOUTDATED` if it is anything else; StorageError.
 */
export function* verifyLogFileSteps(
  disk: Disk,
  path: string,
  { baseOffset, bytes, records }: Pick<MendFile, 'baseOffset' | 'bytes' | 'records'>,
): Steps<VerifiedFile> {
  const hash = createHash('sha256');
  const sidecar = new SidecarBuilder(DEFAULT_INDEX_INTERVAL);
  const content = new FileContent();
  const onValidBytes = (valid: Uint8Array): void => void hash.update(valid);
  const { size, walk } = yield* withFileSteps(disk, path, (source) =>
    withKernel(function* (kernel) {
      const options = { baseOffset, parse: true, sidecar, content, onValidBytes };
      const steps = readLogFile(source, kernel, options);
      for (let reached = 0; ;) {
        const step = steps.next();
        if (step.done === true) return { size: source.size, walk: step.value };
        yield step.value - reached;
        reached = step.value;
      }
    }),
  );
  const isWhole = walk.halt === 'eof' && walk.validBytes === size;
  if (isWhole && walk.logicalBytes === bytes && walk.state.records === records) {
    return {
      storedBytes: size,
      sha256: hash.digest('hex'),
      sidecar: sidecar.bytes(),
      manifest: content.manifest(size),
    };
  }
  const found = `${walk.state.records} records in ${walk.validBytes} of ${size} bytes`;
  throw new RefusedError(
    'EOUTDATED',
    `${path}: expected ${records} records in ${bytes} bytes, found ${found}: something changed since it was planned`,
  );
}

/** Whether a file has these bytes. */
export function holds(disk: Disk, path: string, bytes: Uint8Array): boolean {
  return withFile(disk, path, (source) => {
    if (source.size !== bytes.length) return false;
    const found = Buffer.alloc(bytes.length);
    source.readInto(found, 0);
    return found.equals(bytes);
  });
}
