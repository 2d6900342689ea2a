import { dirname } from 'node:path';
import { isDamage } from '../../format/scan/tail.js';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { isBytes } from '../../basics/realms.js';
import type { Disk } from '../../disk/disk.js';
import { concurrentWriteError, FileSource } from '../../disk/file-source.js';
import { StorageError, isMediaError } from '../../errors.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { sidecarPath } from '../../format/layout/names.js';
import { TappedSource } from '../../format/scan/tapped-source.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { mapPositions } from '../../format/scan/walk.js';
import type { ServerRules } from '../../format/server-rules.js';
import type { CatalogueFile } from '../../policy/segment/frame-runs/catalogue.js';
import {
  areKnownEqual,
  type Deviation,
  type FileDiff,
} from '../../policy/segment/frame-runs/file-diff.js';
import { possibleRules, rulesOfCopy } from '../../store/node-release.js';
import type { LogFile } from '../copies/copy-files.js';
import { digestOf } from '../quarantine/file-pieces.js';
import { badSectorsIn } from '../runtime/bad-sectors.js';
import { toProblem, type Problem } from '../runtime/problem.js';
import { findIndex, type FoundIndex } from './check-index.js';
import { findManifest, endInManifest, describeManifest, manifestStatus } from './check-manifest.js';
import { withoutPendingAppend } from './live-file.js';
import { readCopyFile, type CopyFileReading, type CopyFileToRead } from './read-copy-file.js';
import type { DamagedFile } from './damaged-file.js';
import { BlockDigests } from './block-digests.js';
import { NO_HOLES, type DeclaredHole } from '../../format/sidecar/holes.js';
import type { LossInFile } from './locate-holes.js';
import { declaredHolesOf } from '../copies/declared-holes.js';
import { nextOffsetOf } from '../../policy/common/file-offsets.js';
import { newerManifestOf } from './newer-files.js';

export interface FileToRead extends Omit<LogFile, 'baseOffset'> {
  /** `null` if the file name has no base offset. */
  readonly baseOffset: bigint | null;
}

/** A file to read, with callbacks for the result. */
export interface FileReadRequest
  extends FileToRead, Pick<CopyFileToRead, 'number' | 'hashing' | 'before' | 'onFrames'> {
  /** Set if the segment's seal has holes. */
  readonly loss?: LossInFile | undefined;
  readonly onRead: (file: ReadFile) => void;
  readonly onFailed: (problem: Problem) => void;
}

/** Identical files share their runs, so `Run.file` may refer to any one of those files. */
export interface ReadFile extends Pick<CopyFileReading, 'scanned' | 'runs' | 'digests'> {
  /** Set if the file is corrupt and `drawn` was requested. */
  readonly damage: DamagedFile | null;
  readonly file: Omit<CatalogueFile, 'source'>;
  /**
   * A release that can start on this log directory would discard the tail, if this is the copy's last file.
   * Example: 0.30 keeps a tail whose length field is corrupt, but the node can still be rolled back to 0.29.
   */
  readonly mayBeDiscarded: boolean;
  /** The bad sectors in the log file. */
  readonly unread: Problem | null;
  /** Why the sidecar index could not be read. */
  readonly unreadIndex: Problem | null;
  /** The file was read as if it had no manifest, because that is newer. */
  readonly newerManifest: Problem | null;
}

export interface LockstepOptions {
  /** The segment's sealed end offset, if known. */
  readonly endOffset: bigint | null;
  /** The node may be running: ignore concurrent appends instead of failing. */
  readonly live?: boolean;
  /** Skip bad sectors instead of failing. */
  readonly tolerant?: boolean;
  /** Build maps and hex dumps of corrupt files. */
  readonly drawn?: boolean;
  /**
   * Scan each file separately, and hash its blocks with this key. Files that differ are then read only once,
   * because later comparisons skip the equal blocks.
   */
  readonly blockKey?: string;
}

interface OpenedFile extends FileReadRequest {
  readonly source: FileSource;
  readonly index: FoundIndex | null;
  readonly manifest: Uint8Array | null;
  readonly newerManifest: Problem | null;
  readonly declared: readonly DeclaredHole[];
  diff: (FileDiff & { readonly deviations: Deviation[] }) | null;
}

const MAX_RETRIES = 5;
/** Stop comparing a file with the lead once more than this many chunks differ. */
const MAX_DEVIATIONS = 16;
const PIECE_BYTES = 256 * 1024;
const followerBuffer = Buffer.allocUnsafe(PIECE_BYTES);

/**
 * Reads corresponding files of several copies in lockstep. One lead file is parsed and hashed, and
 * the others are compared with it byte for byte. A file that differs is then scanned separately.
 * Periodically yields the bytes read so far, and returns the total.
 */
export function* readInLockstep(
  disk: Disk,
  files: readonly FileReadRequest[],
  options: LockstepOptions,
  retries = 0,
): Interruptible<number> {
  const openFiles = files.flatMap((file) => open(disk, file, options) ?? []);
  const changingFiles: FileReadRequest[] = [];
  let doneBytes = 0;
  try {
    // Only the lead's index is validated, so prefer a lead that has an index.
    let queue = openFiles.toSorted((a, b) => Number(b.indexed) - Number(a.indexed));
    for (let lead; (lead = queue.shift());) {
      const { size } = lead.source;
      const others = options.blockKey ? [] : queue.filter(mayBeSameAs(lead));
      const group = [lead];
      try {
        const steps = scanLead(disk, lead, others, options);
        group.push(
          ...(yield* mapPositions(steps, (position) => doneBytes + position * (1 + others.length))),
        );
      } catch (error) {
        const problem = toProblem(lead.path, error);
        if (options.live === true && problem.code === 'ECHANGED' && retries < MAX_RETRIES)
          changingFiles.push(lead);
        else lead.onFailed(problem);
        for (const other of others) other.diff = null;
      }
      doneBytes += size * group.length;
      queue = queue.filter((file) => !group.includes(file));
    }
  } finally {
    for (const { source } of openFiles) source.close();
  }
  if (changingFiles.length > 0)
    yield* mapPositions(readInLockstep(disk, changingFiles, options, retries + 1), () => doneBytes);
  return doneBytes;
}

function open(
  disk: Disk,
  file: FileReadRequest,
  { tolerant = false }: LockstepOptions,
): OpenedFile | null {
  try {
    const onDisk = findManifest(disk, file, tolerant);
    const newerManifest = newerManifestOf(disk, file, onDisk);
    const manifest = newerManifest ? null : onDisk;
    const source = FileSource.open(disk, file.path);
    const index = file.indexed ? findIndex(disk, file.path, source.size) : null;
    const { baseOffset } = file;
    const declared =
      baseOffset === null
        ? NO_HOLES
        : declaredHolesOf(disk, { ...file, baseOffset }, { manifest, fileBytes: source.size });
    return { ...file, source, index, manifest, newerManifest, declared, diff: null };
  } catch (error) {
    file.onFailed(toProblem(file.path, error));
    return null;
  }
}

/** Equal bytes give the same reading only if they have the same holes, so a file that declares any is read alone. */
function mayBeSameAs(lead: OpenedFile): (other: OpenedFile) => boolean {
  return ({ baseOffset, source, before, index, declared, loss }) =>
    declared.length + lead.declared.length === 0 &&
    loss?.nextBaseOffset === lead.loss?.nextBaseOffset &&
    baseOffset === lead.baseOffset &&
    source.size === lead.source.size &&
    before === lead.before &&
    (index === null ||
      (isBytes(index) && isBytes(lead.index) && Buffer.compare(index, lead.index) === 0));
}

/**
 * Scans the lead file and reports the result for it and for every identical file.
 *
 * @returns the identical files.
 * @throws StorageError if the lead cannot be read.
 */
function* scanLead(
  disk: Disk,
  lead: OpenedFile,
  others: readonly OpenedFile[],
  { endOffset, live = false, tolerant = false, drawn = false, blockKey }: LockstepOptions,
): Interruptible<OpenedFile[]> {
  const { path, source } = lead;
  const tolerantSource = tolerant ? new TolerantSource(source) : null;
  // A lead that was a follower in an earlier pass has already been compared with the others.
  const followers = lead.diff ? [] : others.filter(({ diff }) => !diff);
  for (const file of [lead, ...followers]) file.diff ??= { family: lead.number, deviations: [] };
  const blocks = blockKey ? new BlockDigests(blockKey) : null;
  const inStep = new TappedSource(
    tolerantSource ?? source,
    followers.length > 0 || blocks ? 0 : source.size,
    (bytes, position) => {
      for (const follower of followers) follow(follower, bytes, position);
      blocks?.push(bytes);
    },
  );
  const onFrames = [lead, ...others].find((file) => file.onFrames)?.onFrames ?? null;
  const manifested = [lead, ...others].some(({ manifest }) => manifest !== null);
  const mayGrow = live && endOffset === null && !lead.sealed;
  const asked: { rules?: ServerRules } = {};
  const rules = () => (asked.rules ??= rulesOfCopy(disk, dirname(path))());
  const request = {
    ...lead,
    loss: lead.loss ?? null,
    manifested,
    endOffset,
    mayGrow,
    drawn,
    onFrames,
    rules,
  };
  let reading: CopyFileReading | null = yield* withKernel((kernel) =>
    readCopyFile(kernel, inStep, request),
  );
  if (blocks) lead.diff = { family: lead.number, deviations: [], blocks: blocks.digests };
  else yield* inStep.finish();
  const asRead = reading;
  if (source.changed()) reading = live ? yield* withoutPendingAppend(disk, path, reading) : null;
  // Modification times are coarse, so a write into preallocated space may not have changed them.
  else if (mayGrow && !tolerantSource?.firstError)
    reading = (yield* withoutPendingAppend(disk, path, reading, source)) ?? reading;
  if (!reading) throw concurrentWriteError(path, RETRY_IF_CHANGED);
  const unread = tolerantSource && tolerantSource.firstError;
  const { scanned, runs } = reading;
  // In record format, run positions are file positions.
  const isStored = scanned.format === 'record';
  // Never trust a record that overlaps a bad sector, even if the filler passes the checksum.
  if (unread && isStored && runs.some((run) => tolerantSource.hasHole(run.position, run.bytes)))
    throw unread;
  // Identical files can have different verdicts: one may be sealed, or belong to a node of another release.
  const hasSameVerdict = (other: OpenedFile): boolean =>
    (other.sealed === lead.sealed || !isDamage(scanned.classification)) &&
    (!asked.rules || asked.rules === rulesOfCopy(disk, dirname(other.path))());
  const twins = others.filter(
    (other) =>
      !unread &&
      reading === asRead &&
      areKnownEqual(lead.diff, other.diff, 0, source.size) &&
      !other.source.changed() &&
      hasSameVerdict(other),
  );
  for (const file of [lead, ...twins])
    file.onRead(readFileOf(disk, file, lead, reading, tolerantSource));
  return twins;
}

/** Applies the reading of the lead to a file with the same contents. Their sidecars may differ. */
function readFileOf(
  disk: Disk,
  { path, sealed, index, manifest, newerManifest, declared, diff, source }: OpenedFile,
  lead: OpenedFile,
  reading: CopyFileReading,
  tolerantSource: TolerantSource | null,
): ReadFile {
  const { scanned, readable, runs, digests, damage, tornBy } = reading;
  const { size: storedBytes, mtimeNs, identity } = source.opened;
  // If only the seal explains the holes, the server writes the manifest again, as it does a missing one.
  const awaitsManifest = scanned.holes !== undefined && declared.length === 0;
  const hasBadManifest =
    !isDamage(scanned.classification) &&
    !awaitsManifest &&
    manifest !== null &&
    manifestStatus({ sealed, manifested: true }, manifest, reading.summary, declared) === 'bad';
  const file = {
    ...readable,
    path,
    storedBytes,
    mtimeNs,
    identity,
    sealed,
    // Decoded batch files are only known to match if the files are identical, so each group of
    // identical files gets its own family.
    diff: scanned.format === 'record' ? diff : { family: -1 - lead.number, deviations: [] },
    badIndex: (index !== null && readable.badIndex) || hasBadManifest,
    manifest: describeManifest(manifest, reading.summary),
    namedEnd:
      endInManifest(
        manifest,
        { ...scanned, nextOffset: nextOffsetOf(scanned) },
        scanned.validBytes,
      ) ?? (index !== null && sealed ? readable.namedEnd : null),
  };
  return {
    file,
    scanned,
    runs,
    digests,
    damage: damage && damageOfFile(damage, path, sealed),
    mayBeDiscarded:
      !sealed &&
      tornBy.length > 0 &&
      possibleRules(disk, dirname(path)).some((rules) => tornBy.includes(rules)),
    newerManifest,
    unread: tolerantSource && badSectorsIn(path, tolerantSource),
    unreadIndex:
      index instanceof StorageError && readable.badIndex
        ? {
            ...toProblem(sidecarPath(path), index),
            ...(tolerantSource && isMediaError(index) && { exitCode: 1 }),
          }
        : null,
  };
}

function damageOfFile(damage: DamagedFile, path: string, sealed: boolean): DamagedFile {
  return { ...damage, path, integrity: damage.integrity && { ...damage.integrity, sealed } };
}

/** Compares a follower with a chunk of the lead file and records any difference. */
function follow(file: OpenedFile, bytes: Uint8Array, position: number): void {
  try {
    for (let at = 0; at < bytes.length && file.diff; at += PIECE_BYTES) {
      const piece = followerBuffer.subarray(0, Math.min(PIECE_BYTES, bytes.length - at));
      file.source.readInto(piece, position + at);
      if (piece.equals(bytes.subarray(at, at + piece.length))) continue;
      const deviation = { position: position + at, bytes: piece.length, sha256: digestOf(piece) };
      if (file.diff.deviations.push(deviation) > MAX_DEVIATIONS) file.diff = null;
    }
  } catch (error) {
    // The error is reported when this file is scanned separately.
    if (!(error instanceof StorageError)) throw error;
    file.diff = null;
  }
}
