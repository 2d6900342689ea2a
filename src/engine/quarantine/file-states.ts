import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { RefusedError } from '../../errors.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { copyFileOf } from '../../format/layout/names.js';
import { readPieces, readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { runToEnd } from '../../format/scan/walk.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { digestPadded, hasDigest, isAsDigested, type Digested } from './file-pieces.js';
import {
  isUntouched,
  type Manifest,
  type ManifestFile,
  type FileBefore,
} from './quarantine-manifest.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';

/**
 * How a file of the copy stands against the manifest: as the cut left it, on its way back (a restore, or the
 * cut itself, was cut short), as it was, or as it was all the time. A file's own manifest that is neither is on its way,
 * too: nodes write it anew.
 */
export type FileState = 'as_left' | 'between' | 'as_it_was' | 'unchanged';
export type FileStates = ReadonlyMap<ManifestFile, FileState>;

/** @throws RefusedError `EPIECE` if a piece of the entry is missing or is not what the manifest says. */
export function requireWholeEntry(disk: Disk, entry: string, manifest: Manifest): void {
  for (const { before } of manifest.files) {
    const piece = before?.piece;
    if (!piece) continue;
    const path = join(entry, piece.file);
    if (disk.lstat(path).kind === 'file' && hasDigest(disk, path, piece)) continue;
    throw new RefusedError(
      'EPIECE',
      `${path}: refused, expected ${piece.bytes} bytes with the SHA-256 that the manifest says, found others`,
    );
  }
}

/**
 * Holds the copy against the manifest.
 *
 * @param presentFiles the copy's files now.
 * @param isBegun a run on this entry was cut short here, so that some files may be on their way.
 * @throws RefusedError `EOUTDATED` if the copy is neither as the cut left it, nor as it was, nor on its way.
 */
export function fileStates(
  disk: Disk,
  entry: string,
  manifest: Manifest,
  presentFiles: readonly PresentFile[],
  isBegun: boolean,
): FileStates {
  const entryNames = new Set(manifest.files.map(({ name }) => name));
  const stranger = presentFiles.find(
    ({ name, kind }) => kind !== 'manifest' && !entryNames.has(name),
  );
  if (stranger) throw changed(manifest, `${stranger.name} has come since`);
  const presentNames = new Set(presentFiles.map(({ name }) => name));
  const states = new Map<ManifestFile, FileState>();
  for (const file of manifest.files) {
    const state = presentNames.has(file.name)
      ? withFile(disk, join(manifest.directory, file.name), (source) =>
          stateOfPresent(
            disk,
            entry,
            file,
            file.before?.piece?.holes ? new TolerantSource(source) : source,
          ),
        )
      : stateOfAbsent(file);
    if (state === null) throw changed(manifest, `${file.name} is not as the cut left it`);
    states.set(file, state);
  }
  const isMixed = !isBegun && !isAll(states, 'as_left') && !isAll(states, 'as_it_was');
  if (isMixed) throw changed(manifest, 'some of its files are as they were before the cut');
  return states;
}

/** A file that the cut did not change is in both states. */
function isAll(states: FileStates, goal: FileState): boolean {
  return [...states].every(
    ([file, state]) =>
      state === goal || state === 'unchanged' || copyFileOf(file.name).kind === 'manifest',
  );
}

function stateOfAbsent({ name, before, after }: ManifestFile): FileState | null {
  if (before === null) return 'as_it_was';
  if (after === null) return 'as_left';
  // Where its log file is on its way, a sidecar goes before it and comes behind it.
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
  const isAsLeft = (): boolean => after !== null && isAsDigested(source, after);
  const isAsItWas =
    source.size === before?.bytes &&
    (before.leftBytes === 0 || isCutTo(source, before, after)) &&
    hasKeptBytes(disk, entry, before, source);
  // The change may have written the bytes that were there.
  if (isAsItWas) return isUntouched(file) || isAsLeft() ? 'unchanged' : 'as_it_was';
  if (isAsLeft()) return 'as_left';
  if (kind === 'manifest') return 'between';
  if (kind !== 'log' || !before || !after || !isCutTo(source, before, after)) return null;
  // A cut to a preallocated size was cut short before the zeros were there, which hold nothing.
  if (source.size < after.bytes && writtenEnd(source, before.leftBytes) === before.leftBytes)
    return 'as_left';
  const isOnItsWay =
    before.leftBytes > 0 &&
    source.size <= Math.max(before.bytes, after.bytes) &&
    hasKeptBytes(disk, entry, before, source, readableBytes(source, baseOffset));
  return isOnItsWay ? 'between' : null;
}

/** Whether the bytes that the cut left in place are still those: with zeros behind them they are the file after it. */
function isCutTo(source: ByteSource, { leftBytes }: FileBefore, after: Digested | null): boolean {
  return (
    after !== null &&
    leftBytes <= source.size &&
    digestPadded(source, leftBytes, after.bytes) === after.sha256
  );
}

/** How far a node reads the file: what it may have written since stands in front of that. */
function readableBytes(source: ByteSource, baseOffset: bigint): number {
  const steps = withKernel((kernel) => readLogFile(source, kernel, { baseOffset, parse: true }));
  return runToEnd(steps).validBytes;
}

/**
 * Whether a file has, as far as it reaches, what followed the bytes that were left in place: the piece, then zeros.
 *
 * @param zerosFrom position from which a byte that was not written back yet, and is zero, will do.
 */
function hasKeptBytes(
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
    for (const bytes of readPieces(source, leftBytes, Math.min(source.size, pieceEnd))) {
      const keptBytes = readBytes(pieceSource, position - leftBytes, bytes.length);
      const willDo = (byte: number, n: number): boolean =>
        byte === keptBytes[n] || (byte === 0 && position + n >= zerosFrom);
      if (Buffer.compare(bytes, keptBytes) !== 0 && !bytes.every(willDo)) return false;
      position += bytes.length;
    }
    return true;
  });
}

function changed({ directory }: Manifest, what: string): RefusedError {
  return new RefusedError(
    'EOUTDATED',
    `${directory}: refused, the copy was changed since the cut: ${what}`,
  );
}
