import { basename } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import { StorageError } from '../../errors.js';
import { formatOf } from '../../format/frame-format.js';
import { readU64 } from '../../format/frame/frame-header.js';
import { TIMESTAMP_AT } from '../../format/frame/frame.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import {
  classOfTail,
  isProvenComplete,
  judgeTailBy,
  type ScanEnd,
  type TailContext,
} from '../../format/scan/judge-tail.js';
import { isDamage, type TailClass } from '../../format/scan/tail.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { DEFAULT_RULES, SERVER_RULES, type ServerRules } from '../../format/server-rules.js';
import { FileContent } from '../../format/sidecar/file-content.js';
import type { FileSummary } from '../../format/sidecar/file-manifest.js';
import { unfinishedWrite, type UnfinishedWrite } from '../../policy/segment/model/outline.js';
import type { CatalogueFile, Run } from '../../policy/segment/frame-runs/catalogue.js';
import { scanRuns, type ScannedRuns } from '../../policy/segment/frame-runs/scan-runs.js';
import type { ScannedLogFile } from '../../policy/overruns/seal-decision.js';
import type { SeenFile } from '../../policy/segment/model/rebuild.js';
import { builderLike, endInIndex, validateIndex, type FoundIndex } from './check-index.js';
import { drawDamage, type DamagedFile } from './damaged-file.js';
import { Digester, type FileDigests, type Hashing, type RunningDigest } from './digester.js';
import { scannedOf } from './scan-log-file.js';
import type { DeclaredHole } from '../../format/sidecar/holes.js';
import { locateHoles, type LossInFile } from './locate-holes.js';
import { summaryOfScan } from './check-manifest.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import type { SidecarBuilder } from '../../format/sidecar/sidecar.js';
import { requireKnownBatches } from './newer-files.js';

/** The parameters for scanning one file of a copy or donor. */
export interface CopyFileToRead extends TailContext {
  readonly path: string;
  /** `null` if the file name has no base offset. */
  readonly baseOffset: bigint | null;
  /** The value for `Run.file`. */
  readonly number: number;
  /** The holes that the file's manifest declares. */
  readonly declared: readonly DeclaredHole[];
  /** Without such a manifest, this locates the holes. `null` unless the seal has any. */
  readonly loss: LossInFile | null;
  readonly index: FoundIndex | null;
  /** Compute the expected manifest, because this file or one read in lockstep has a manifest. */
  readonly manifested: boolean;
  /** The segment's sealed end offset, if known. */
  readonly endOffset: bigint | null;
  /** A node may be appending to the file. */
  readonly mayGrow?: boolean;
  /** The digests to compute; `null` for none. */
  readonly hashing: Hashing | null;
  /** The digest of the copy's preceding files; `null` for the first file. */
  readonly before: RunningDigest | null;
  /** Build a map and hex dump if the file is corrupt. */
  readonly drawn: boolean;
  readonly onFrames: FrameListener | null;
}

export interface FrameListener {
  /** Called at the start of each file. */
  begin(baseOffset: bigint): void;
  /** Called with consecutive chunks of the file's valid frames. */
  push(frames: Uint8Array): void;
}

/** A scan result. It depends only on the contents, so identical files can share it. */
export interface CopyFileReading {
  /** The result that a node's verification would give. */
  readonly scanned: ScannedLogFile;
  /** The prefix that passes verification and that a consumer can also decode. */
  readonly readable: Omit<CatalogueFile, keyof SeenFile | 'source' | 'sealed'>;
  /** The intact records. */
  readonly runs: readonly Run[];
  /** The totals for a manifest; `null` if the file is corrupt or empty, or no manifest was requested. */
  readonly summary: FileSummary | null;
  readonly damage: DamagedFile | null;
  /** The rules by which the tail is torn. */
  readonly tornBy: readonly ServerRules[];
  readonly digests: FileDigests | null;
}

/**
 * Scans an entire file without loading it into memory. Periodically yields the position reached.
 */
export function* readCopyFile(
  kernel: FrameKernel,
  file: ByteSource,
  request: CopyFileToRead,
): Interruptible<CopyFileReading> {
  const { path, baseOffset, number, index, manifested, endOffset } = request;
  const { hashing, before, drawn, onFrames } = request;
  const format = formatOf(file);
  const holes = yield* holesIn(file, kernel, request);
  const digester = hashing && new Digester(file, format, hashing, before, holes.length > 0);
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
    holes,
    mayGrow: request.mayGrow === true,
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
  yield* requireKnownBatches(path, file, stored);
  const storedClass = classOfTail(source, stored, request);
  const isDamaged = isDamage(storedClass);
  const badIndex = !isDamaged && isBadIndex(index, sidecar, source, stored);
  const { state, logicalBytes } = unreadablePosition === null ? stored : shown;
  // Only the oldest rules stop at a frame that cannot be decoded.
  const classification =
    unreadablePosition === null
      ? storedClass
      : judgeTailBy(view, shown, DEFAULT_RULES, request.sealed).classification;
  const scanned = yield* scannedOf(source, kernel, basename(path), stored, storedClass);
  return {
    scanned: {
      ...scanned,
      ...(unreadablePosition !== null && { firstUnreadablePosition: unreadablePosition }),
    },
    readable: {
      format: runs.length > 0 || view !== source ? format.name : null,
      baseOffset,
      sizeBytes: view.size,
      validBytes: logicalBytes,
      records: state.records,
      ...(scanned.holes && { holes: scanned.holes, resumes: resumesOf(stored) }),
      verdict: classification,
      filled,
      firstTimestamp,
      badIndex,
      namedEnd: endInIndex(index, stored),
      unfinished: unfinishedAt(source, scan, storedClass),
    },
    runs,
    summary: isDamaged ? null : summaryOfScan(content, stored, request.declared),
    damage: drawn ? yield* drawDamage(source, kernel, path, scan, request) : null,
    tornBy: isDamaged ? rulesThatSayTorn(source, stored, request.sealed) : [],
    digests: digester && (yield* digester.finish()),
  };
}

function* holesIn(
  file: ByteSource,
  kernel: FrameKernel,
  { declared, loss, baseOffset }: CopyFileToRead,
): Interruptible<readonly DeclaredHole[]> {
  if (declared.length > 0 || !loss || baseOffset === null) return declared;
  return yield* locateHoles(file, kernel, baseOffset, loss);
}

/** An unreadable index is rebuilt like a corrupt one. */
function isBadIndex(
  index: FoundIndex | null,
  rebuilt: SidecarBuilder | null,
  source: ByteSource,
  { validBytes }: LogFileReading,
): boolean {
  if (index === null || rebuilt === null) return false;
  if (index instanceof StorageError) return true;
  return validateIndex(index, rebuilt, source, validBytes).status === 'bad';
}

function resumesOf({ holes }: LogFileReading): NonNullable<CatalogueFile['resumes']> {
  return holes.map(({ from, count, resume }) => ({ offset: from + count, position: resume }));
}

function rulesThatSayTorn(source: ByteSource, end: ScanEnd, sealed: boolean): ServerRules[] {
  return SERVER_RULES.filter(
    (rules) => judgeTailBy(source, end, rules, sealed).classification === 'torn',
  );
}

/** Classifies an incomplete write at the end of the file; `null` for any other tail. */
function unfinishedAt(
  source: ByteSource,
  { runs, stored, shown, unreadablePosition }: ScannedRuns,
  classification: TailClass,
): UnfinishedWrite | null {
  const { format, validBytes } = stored;
  const isLast =
    unreadablePosition === null &&
    runs.every(({ position, bytes }) => position + bytes <= shown.validBytes);
  if (!isDamage(classification) || !isLast || !format.isUnfinished(source, validBytes)) return null;
  // The node may have been upgraded to a release that keeps this tail, and then refuses writes.
  if (isProvenComplete(source, stored)) return null;
  return unfinishedWrite(classification, writtenEnd(source, validBytes) - validBytes);
}
