import type { Interruptible } from '../basics/interruptible.js';
import type { Disk } from '../disk/disk.js';
import { pathExists, removeIfExists, replaceFile } from '../disk/durable.js';
import { withFileSteps } from '../disk/file-source.js';
import { RefusedError } from '../errors.js';
import { manifestPath } from '../format/layout/names.js';
import { SidecarBuilder } from '../format/sidecar/sidecar.js';
import { walkSteps } from '../format/scan/walk.js';
import { isManifestWithHoles } from './declared-holes.js';
import { requireRecords } from './recovery.js';
import { isSealed } from './sealing.js';
import type { SegmentFiles } from './segment-files.js';
import type { ScanSettings } from './verification.js';
import { requireKnownManifest } from './newer-manifest.js';

/** Where to truncate a log file, and the resulting index. */
export interface TruncationPoint {
  readonly files: SegmentFiles;
  /** End of the last retained frame, in bytes. */
  readonly position: number;
  readonly sidecar: Uint8Array;
}

/**
 * Like the server, refuses to truncate a log with declared holes. A manifest declares nothing once its file has
 * another size, so the records after the first hole would become unreadable. A newer manifest may declare holes too.
 * @throws RefusedError `ELOSTOFFSETS`, `ENEWER`; StorageError.
 */
export function requireNoHoles(disk: Disk, { logPath }: SegmentFiles): void {
  requireKnownManifest(disk, manifestPath(logPath));
  if (!isManifestWithHoles(disk, manifestPath(logPath))) return;
  throw new RefusedError(
    'ELOSTOFFSETS',
    `${logPath}: refused to truncate, its manifest declares lost offsets`,
  );
}

/**
 * Finds the frame boundary at `endOffset`, which must not be below the file's base offset.
 * Read-only. Yields scan positions.
 * @returns the truncation point, or the end offset of the valid frames if they end too early.
 * @throws StorageError
 */
export function* findTruncationSteps(
  files: SegmentFiles,
  endOffset: bigint,
  settings: ScanSettings,
): Interruptible<TruncationPoint | bigint> {
  const { baseOffset } = files;
  const sidecar = new SidecarBuilder(settings.indexInterval);
  const recordLimit = Number(endOffset - baseOffset);
  return yield* withFileSteps(settings.disk, files.logPath, function* (source) {
    requireRecords(source, files.logPath);
    const options = { baseOffset, parse: true, recordLimit, sidecar };
    const { state, validBytes } = yield* walkSteps(source, settings.kernel(), options);
    if (state.nextOffset < endOffset) return state.nextOffset;
    return { files, position: validBytes, sidecar: sidecar.bytes() };
  });
}

/**
 * Replaces a file's index before truncation, so that the index never points past the end of the
 * file. Does not create an index for an unsealed file.
 *
 * @throws StorageError
 */
export function writeTruncatedSidecar(disk: Disk, { files, sidecar }: TruncationPoint): void {
  if (removeIfExists(disk, manifestPath(files.logPath))) disk.syncDirectory(files.directory);
  if (pathExists(disk, files.sidecarPath) || isSealed(disk, files)) {
    replaceFile(disk, files.sidecarPath, sidecar);
  }
}

/**
 * Durably deletes a log's last file and its companion files. The log file is deleted last, so that
 * a crash cannot leave a marker that would seal a future file with the same name.
 *
 * @throws StorageError
 */
export function removeSegment(disk: Disk, files: SegmentFiles): void {
  removeIfExists(disk, files.sealedPath);
  removeIfExists(disk, files.sidecarPath);
  removeIfExists(disk, manifestPath(files.logPath));
  disk.syncDirectory(files.directory);
  removeIfExists(disk, files.logPath);
  disk.syncDirectory(files.directory);
}

/**
 * Returns the file to truncate at `endOffset` and the later files to delete. The first file is
 * never deleted.
 * @param logFiles sorted by base offset.
 * @returns `null` if the offset is before the first file.
 */
export function splitAt(
  logFiles: readonly SegmentFiles[],
  endOffset: bigint,
): { readonly cut: SegmentFiles; readonly past: readonly SegmentFiles[] } | null {
  const [first] = logFiles;
  if (!first || endOffset < first.baseOffset) return null;
  const keptFiles = logFiles.filter(({ baseOffset }, n) => n === 0 || baseOffset < endOffset);
  return { cut: keptFiles.at(-1) ?? first, past: logFiles.slice(keptFiles.length) };
}
