import { basename } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import { StorageError } from '../../errors.js';
import type { Md5 } from '../../format/digest/md5.js';
import { formatOf } from '../../format/frame-format.js';
import { readU64 } from '../../format/frame/frame-header.js';
import { TIMESTAMP_AT } from '../../format/frame/frame.js';
import { RunCursor } from '../../policy/runs/run-cursor.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { isDamage } from '../../format/scan/tail.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import { unfinishedWrite, type UnfinishedWrite } from '../../policy/model/outline.js';
import type { CatalogueFile, Run } from '../../policy/runs/catalogue.js';
import { scanRuns, type ScannedRuns } from '../../policy/runs/scan-runs.js';
import type { ScannedLogFile } from '../../policy/seal/seal-decision.js';
import type { SeenFile } from '../../policy/model/repair-plan.js';
import { builderLike, endInIndex, judgeIndex, type FoundIndex } from './check-index.js';
import { drawDamage, type DamagedFile } from './damaged-file.js';
import { Digester, type FileDigests } from './digester.js';
import { scannedOf } from './scan-log-file.js';

/** A file of a copy or a donor, opened, and what reading it has to know. */
export interface CopyFileToRead {
  readonly path: string;
  /** `null` where its name tells none. */
  readonly baseOffset: bigint | null;
  /** The number that it is to have in runs. */
  readonly number: number;
  /** Its sidecar, if it has one. */
  readonly index: FoundIndex | null;
  /** Its manifest, or that of a copy that is read in step, is to be held against it. */
  readonly manifested: boolean;
  /** The recorded end of its segment, if there is one. */
  readonly endOffset: bigint | null;
  /** The digest of the copy's files before it; `null` for the first file, `none` if no digests are wanted. */
  readonly before: Md5 | null | 'none';
  /** A picture of it is wanted if it is damaged. */
  readonly drawn: boolean;
  /** Sees its good frames on the way. */
  readonly onFrames: FrameListener | null;
}

export interface FrameListener {
  /** A file begins. */
  begin(baseOffset: bigint): void;
  /** Sees the bytes of its good frames, in order and in pieces. */
  push(frames: Uint8Array): void;
}

/** What the bytes of a file hold: the same for all files that have these bytes. */
export interface CopyFileReading {
  /** As a node verifies it. */
  readonly scanned: ScannedLogFile;
  /** As far as both a node and a reader come. */
  readonly readable: Omit<CatalogueFile, keyof SeenFile | 'source' | 'sealed'>;
  /** What is whole in it. */
  readonly runs: readonly Run[];
  /** The manifest that it is due; `null` where its frames are damaged, or that was not asked for. */
  readonly manifest: Uint8Array | null;
  readonly damage: DamagedFile | null;
  readonly digests: FileDigests | null;
}

/**
 * Reads a file of a copy from its first byte to its last, for whoever compares, repairs or diagnoses. Memory does not grow
 * with the file. Yields the position reached, now and then.
 */
export function* readCopyFile(
  kernel: FrameKernel,
  file: ByteSource,
  {
    path,
    baseOffset,
    number,
    index,
    manifested,
    endOffset,
    before,
    drawn,
    onFrames,
  }: CopyFileToRead,
): Steps<CopyFileReading> {
  const format = formatOf(file);
  const digester = before === 'none' ? null : new Digester(file, format, before);
  const source = digester?.source ?? file;
  const sidecar = index && builderLike(index);
  const content = manifested ? new FileContent() : undefined;
  if (baseOffset !== null) onFrames?.begin(baseOffset);
  let firstTimestamp: bigint | null = null;
  const scan = yield* scanRuns(source, kernel, {
    number,
    baseOffset,
    format,
    endOffset,
    content,
    ...(sidecar && { sidecar }),
    onValidBytes: (bytes) => digester?.addStored(bytes),
    onWalked: (reading) => digester?.beginTail(reading),
    onRecords: (frames) => {
      if (frames.length >= TIMESTAMP_AT + 8) firstTimestamp ??= readU64(frames, TIMESTAMP_AT);
      digester?.addRecords(frames);
      onFrames?.push(frames);
    },
  });
  const { stored, shown, view, runs, filled, unreadablePosition } = scan;
  if (runs[0]) firstTimestamp ??= new RunCursor(runs[0], () => view).timestamp();
  const isDamaged = isDamage(stored.classification);
  // A sidecar that cannot be read is made anew like a bad one.
  const badIndex =
    index !== null &&
    sidecar !== null &&
    !isDamaged &&
    (index instanceof StorageError ||
      judgeIndex(index, sidecar, source, stored.validBytes).status === 'bad');
  const { state, logicalBytes, classification } = unreadablePosition === null ? stored : shown;
  return {
    scanned: {
      ...(yield* scannedOf(source, kernel, basename(path), stored)),
      ...(unreadablePosition !== null && { firstUnreadablePosition: unreadablePosition }),
    },
    readable: {
      format: runs.length > 0 || view !== source ? format.name : null,
      baseOffset,
      sizeBytes: view.size,
      validBytes: logicalBytes,
      records: state.records,
      verdict: classification,
      filled,
      firstTimestamp,
      badIndex,
      namedEnd: endInIndex(index, stored),
      unfinished: unfinishedAt(source, scan),
    },
    runs,
    manifest: !isDamaged && content ? content.manifest(source.size) : null,
    damage: drawn && isDamaged ? yield* drawDamage(source, kernel, path, scan) : null,
    digests: digester && (yield* digester.finish()),
  };
}

/** Whether the damage at a file's end is a write that did not finish. */
function unfinishedAt(
  source: ByteSource,
  { runs, stored, unreadablePosition }: ScannedRuns,
): UnfinishedWrite | null {
  const { format, validBytes, logicalBytes, classification } = stored;
  const isLast =
    unreadablePosition === null &&
    runs.every(({ position, bytes }) => position + bytes <= logicalBytes);
  if (!isDamage(classification) || !isLast || !format.isUnfinished(source, validBytes)) return null;
  return unfinishedWrite(classification, writtenEnd(source, validBytes) - validBytes);
}
