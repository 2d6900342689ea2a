import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { RefusedError, unlessMissing } from '../../errors.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { copyFileOf } from '../../format/layout/names.js';
import { readInChunks, readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { runToEnd } from '../../format/scan/walk.js';
import { PREPARED_SUFFIX } from '../commit/apply-file-changes.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { digestPadded, hasDigest, matchesDigest, type Digested } from './file-pieces.js';
import {
  isUntouched,
  type Manifest,
  type ManifestFile,
  type FileBefore,
} from './quarantine-manifest.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';

/**
 * A file's state relative to the change recorded in a quarantine entry:
 *
 * - `as_left`: the change has been applied
 * - `between`: the change or its restore was interrupted; also any log manifest that matches
 *   neither state, because nodes rewrite manifests
 * - `as_it_was`: the original contents
 * - `unchanged`: identical before and after the change
 */
export type FileState = 'as_left' | 'between' | 'as_it_was' | 'unchanged';
export type FileStates = ReadonlyMap<ManifestFile, FileState>;

/** @throws RefusedError `EPIECE` if a backup file does not match the entry's manifest. */
export function requireIntactEntry(disk: Disk, entry: string, manifest: Manifest): void {
  for (const { before } of manifest.files) {
    const piece = before?.piece;
    if (!piece) continue;
    const path = join(entry, piece.file);
    if (disk.lstat(path).kind === 'file' && hasDigest(disk, path, piece)) continue;
    throw new RefusedError(
      'EPIECE',
      `${path}: refused, the backup is corrupt: expected ${piece.bytes} bytes with the SHA-256 recorded in the manifest`,
    );
  }
}

/**
 * Compares a copy's current files with a quarantine manifest.
 *
 * @param wasInterrupted a command using this entry was interrupted, so a mix of states is allowed.
 * @throws RefusedError `EOUTDATED` if anything else has modified the copy.
 */
export function fileStates(
  disk: Disk,
  entry: string,
  manifest: Manifest,
  presentFiles: readonly PresentFile[],
  wasInterrupted: boolean,
): FileStates {
  const entryNames = new Set(manifest.files.map(({ name }) => name));
  const addedFile = presentFiles.find(
    ({ name, kind }) => kind !== 'manifest' && !entryNames.has(name),
  );
  if (addedFile) throw changed(manifest, `${addedFile.name} was added`);
  const presentNames = new Set(presentFiles.map(({ name }) => name));
  const states = new Map<ManifestFile, FileState>();
  for (const file of manifest.files) {
    const { name, before, after } = file;
    const path = join(manifest.directory, name);
    const stateOf = (source: ByteSource): FileState | null =>
      before?.leftSha256 !== undefined && after
        ? stateOfAppended(disk, path, before, after, source)
        : stateOfPresent(
            disk,
            entry,
            file,
            before?.piece?.holes ? new TolerantSource(source) : source,
          );
    const state = presentNames.has(name) ? withFile(disk, path, stateOf) : stateOfAbsent(file);
    if (state === null) throw changed(manifest, `${file.name} was modified or removed`);
    states.set(file, state);
  }
  const isMixed = !wasInterrupted && !isAll(states, 'as_left') && !isAll(states, 'as_it_was');
  if (isMixed) throw changed(manifest, 'only some of its files are in their original state');
  return states;
}

/** Whether all files are in the given state. Unchanged files and manifests match any state. */
function isAll(states: FileStates, goal: FileState): boolean {
  return [...states].every(
    ([file, state]) =>
      state === goal || state === 'unchanged' || copyFileOf(file.name).kind === 'manifest',
  );
}

function stateOfAbsent({ name, before, after }: ManifestFile): FileState | null {
  if (before === null) return 'as_it_was';
  if (after === null) return 'as_left';
  // A sidecar is removed before its log file changes and is recreated afterwards.
  return ['sidecar', 'manifest'].includes(copyFileOf(name).kind) ? 'between' : null;
}

function stateOfPresent(
  disk: Disk,
  entry: string,
  file: ManifestFile,
  source: ByteSource,
): FileState | null {
  const { before, after } = file;
  const { kind, baseOffset } = copyFileOf(file.name);
  const isAsLeft = (): boolean => after !== null && matchesDigest(source, after);
  const isAsItWas =
    source.size === before?.bytes &&
    (before.leftBytes === 0 || hasRetainedPrefix(source, before, after)) &&
    matchesBackup(disk, entry, before, source);
  // The change may have rewritten the file with identical contents.
  if (isAsItWas) return isUntouched(file) || isAsLeft() ? 'unchanged' : 'as_it_was';
  if (isAsLeft()) return 'as_left';
  if (kind === 'manifest') return 'between';
  if (kind !== 'log' || !before || !after || !hasRetainedPrefix(source, before, after)) return null;
  // The truncation finished, but padding back to the preallocated size was interrupted.
  if (source.size < after.bytes && writtenEnd(source, before.leftBytes) === before.leftBytes)
    return 'as_left';
  const isPartlyRestored =
    before.leftBytes > 0 &&
    source.size <= Math.max(before.bytes, after.bytes) &&
    matchesBackup(disk, entry, before, source, readableBytes(source, baseOffset));
  return isPartlyRestored ? 'between' : null;
}

/** Only the prepared file can tell an interrupted append from records that a node has written since. */
function stateOfAppended(
  disk: Disk,
  path: string,
  { bytes, leftBytes, leftSha256 }: FileBefore,
  after: Digested,
  source: ByteSource,
): FileState | null {
  if (matchesDigest(source, after)) return 'as_left';
  if (source.size < leftBytes || digestPadded(source, leftBytes) !== leftSha256) return null;
  const end = writtenEnd(source, leftBytes);
  if (end === leftBytes) return source.size === bytes ? 'as_it_was' : 'between';
  const isPartOf = (prepared: ByteSource): boolean => {
    let position = leftBytes;
    for (const chunk of readInChunks(source, leftBytes, end)) {
      const newBytes = readBytes(prepared, position, chunk.length);
      if (!chunk.every((byte, at) => byte === 0 || byte === newBytes[at])) return false;
      position += chunk.length;
    }
    return true;
  };
  const isPartlyAppended = unlessMissing(() =>
    withFile(disk, path + PREPARED_SUFFIX, (file) => end <= file.size && isPartOf(file)),
  );
  return isPartlyAppended ? 'between' : null;
}

/**
 * Whether the retained prefix is unchanged: padded with zeros, it must match the `after` digest.
 */
function hasRetainedPrefix(
  source: ByteSource,
  { leftBytes }: FileBefore,
  after: Digested | null,
): boolean {
  return (
    after !== null &&
    leftBytes <= source.size &&
    digestPadded(source, leftBytes, after.bytes) === after.sha256
  );
}

/** The length of the valid frames. Any records that a node has appended since are within it. */
function readableBytes(source: ByteSource, baseOffset: bigint): number {
  const steps = withKernel((kernel) => readLogFile(source, kernel, { baseOffset, parse: true }));
  return runToEnd(steps).validBytes;
}

/**
 * Whether the bytes after the retained prefix match the backup followed by zeros. The file may end
 * early.
 *
 * @param zerosFrom from this position, a zero is accepted as a byte that is not yet restored.
 */
function matchesBackup(
  disk: Disk,
  entry: string,
  before: FileBefore,
  source: ByteSource,
  zerosFrom = Infinity,
): boolean {
  const { leftBytes, piece } = before;
  const pieceEnd = before.bytes - before.blankBytes;
  if (writtenEnd(source, pieceEnd) > pieceEnd) return false;
  if (!piece) return true;
  return withFile(disk, join(entry, piece.file), (pieceSource) => {
    let position = leftBytes;
    for (const bytes of readInChunks(source, leftBytes, Math.min(source.size, pieceEnd))) {
      const backupBytes = readBytes(pieceSource, position - leftBytes, bytes.length);
      const isAcceptable = (byte: number, n: number): boolean =>
        byte === backupBytes[n] || (byte === 0 && position + n >= zerosFrom);
      if (Buffer.compare(bytes, backupBytes) !== 0 && !bytes.every(isAcceptable)) return false;
      position += bytes.length;
    }
    return true;
  });
}

function changed({ directory }: Manifest, what: string): RefusedError {
  return new RefusedError(
    'EOUTDATED',
    `${directory}: refused, the copy has changed since the backup: ${what}`,
  );
}
