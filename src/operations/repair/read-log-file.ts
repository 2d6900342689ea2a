import type { Disk } from '../../disk/disk.js';
import type { FileSource } from '../../disk/file-source.js';
import { withFileSteps } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { formatOf } from '../../format/frame-format.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { TAIL_WINDOW_BYTES, isDamage } from '../../format/scan/tail.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { CatalogueFile, Run, UnfinishedWrite } from '../../policy/repair/catalogue.js';
import type { ScannedRuns } from '../../policy/repair/scan-runs.js';
import { scanRuns } from '../../policy/repair/scan-runs.js';
import { findManifest, isBadManifest } from '../reading/check-manifest.js';
import { builderLike, findIndex, judgeIndex, endInIndex } from '../reading/check-index.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';

/** A log file that is to be read. */
export interface FileToRead {
  readonly path: string;
  /** `null` where its name tells none. */
  readonly baseOffset: bigint | null;
  readonly sealed: boolean;
  readonly indexed: boolean;
  readonly manifested: boolean;
}

export interface ReadFile {
  readonly file: CatalogueFile;
  readonly runs: readonly Run[];
  /** What the system said where it could not read, if it could not. */
  readonly unread: StorageError | null;
}

/**
 * Reads one file for the catalogue, around what cannot be read. Yields the position reached.
 *
 * @param number the file's in the catalogue.
 * @param source the number of the copy or donor that it is of.
 * @throws StorageError if it cannot be opened, or (`ECHANGED`) was written to meanwhile.
 */
export function readLogFileSteps(
  disk: Disk,
  file: FileToRead,
  number: number,
  source: number,
): Generator<number, ReadFile> {
  return withFileSteps(disk, file.path, (opened) =>
    withKernel((kernel) => read(disk, opened, kernel, file, { number, source })),
  );
}

function* read(
  disk: Disk,
  opened: FileSource,
  kernel: FrameKernel,
  toRead: FileToRead,
  { number, source }: { readonly number: number; readonly source: number },
): Generator<number, ReadFile> {
  const { path, baseOffset, sealed, indexed } = toRead;
  const { mtimeNs, identity } = disk.stat(path);
  const bytes = new TolerantSource(opened);
  const index = indexed ? findIndex(disk, path, opened.size) : null;
  const sidecar = index ? builderLike(index) : undefined;
  const manifest = findManifest(disk, toRead);
  const content = manifest ? new FileContent() : undefined;
  const format = formatOf(bytes);
  const scan = yield* scanRuns(bytes, kernel, {
    number,
    baseOffset,
    format,
    content,
    ...(sidecar && { sidecar }),
  });
  const { runs, stored, shown, view, filled } = scan;
  const { validBytes } = stored;
  // As far as both a node and a reader come.
  const {
    state,
    logicalBytes,
    classification: verdict,
  } = scan.unreadablePosition === null ? stored : shown;
  const isDamaged = isDamage(verdict);
  // A sidecar that cannot be read is made anew like a bad one.
  const isIndexBad = (): boolean =>
    index !== null &&
    sidecar !== undefined &&
    (index instanceof StorageError ||
      judgeIndex(index, sidecar, bytes, validBytes).status === 'bad');
  const due = content?.manifest(opened.size) ?? null;
  const badIndex = !isDamaged && (isIndexBad() || isBadManifest(manifest, due));
  if (opened.changed()) throw changed(path);
  const { firstError } = bytes;
  // Bytes that were never read cannot be vouched for, whatever the checksum says of what stands in for them.
  const hole = view === bytes && runs.find((run) => bytes.hasHole(run.position, run.bytes));
  if (hole && firstError) throw firstError;
  return {
    file: {
      source,
      path,
      format: state.records + runs.length > 0 || view !== bytes ? format.name : null,
      storedBytes: opened.size,
      sizeBytes: view.size,
      mtimeNs,
      identity,
      baseOffset,
      validBytes: logicalBytes,
      records: state.records,
      filled,
      namedEnd: sealed ? endInIndex(index, stored) : null,
      verdict,
      sealed,
      badIndex,
      unfinished: unfinishedAt(bytes, scan),
    },
    runs,
    unread: firstError,
  };
}

/** Whether the damage at a file's end is a write that did not finish. */
function unfinishedAt(
  source: ByteSource,
  { runs, stored, unreadablePosition }: ScannedRuns,
): UnfinishedWrite | null {
  const { format, validBytes, logicalBytes, classification: verdict } = stored;
  const isLast =
    unreadablePosition === null &&
    runs.every(({ position, bytes }) => position + bytes <= logicalBytes);
  if (!isDamage(verdict) || !isLast || !format.isUnfinished(source, validBytes)) return null;
  // A node that preallocates looks no further.
  const written = writtenEnd(source, validBytes) - validBytes;
  return verdict === 'torn' && written <= TAIL_WINDOW_BYTES ? 'dropped' : 'left';
}

function changed(path: string): StorageError {
  const message = `${path} was written to while it was read: stop the node, or repair from copies of the files`;
  return new StorageError('ECHANGED', path, message);
}
