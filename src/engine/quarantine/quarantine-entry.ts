/*
 * The quarantine stores a backup of everything that a command removes. Each change to a copy gets
 * one entry: a directory with the removed byte ranges ("pieces") and a manifest that describes
 * every file before and after the change. Trailing zeros are counted instead of copied. The
 * manifest is written last, so its presence means that the backup is complete.
 */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import {
  bestEffort,
  pathExists,
  removeIfExists,
  replaceFile,
  writeAndClose,
} from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { copyRange, digestOf, digestPadded, type Digested } from './file-pieces.js';
import { entryName } from './quarantine-name.js';
import { accessQuarantine, makeQuarantine } from './quarantine-place.js';
import {
  MANIFEST_NAME,
  pieceName,
  renderManifest,
  type BackupPiece,
  type Manifest,
  type ManifestFile,
} from './quarantine-manifest.js';
import type { RunRecord } from './run-record.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';

/** A copy that is about to be changed. */
export interface CopyToBackUp {
  /** The command that changes it. */
  readonly operation: string;
  /** `null` if the command takes no node names. */
  readonly node: string | null;
  readonly segment: string;
  readonly logRoot: string;
  readonly directory: string;
  readonly presentFiles: readonly PresentFile[];
  readonly changes: readonly FileChange[];
  /** The files after the change, if they are known. This saves reading them. */
  readonly after?: readonly (Digested & { readonly name: string })[] | null;
  /** The command created the copy's directory, so a restore removes it. */
  readonly directoryMade?: boolean;
  readonly walPaths?: Manifest['walPaths'];
  readonly volume?: Manifest['volume'];
}

/**
 * Durably backs up the data that the changes will remove. Never modifies the copy.
 *
 * @param quarantine the directory returned by `resolveQuarantine`.
 * @returns the path of the new entry.
 * @throws StorageError, after trying to remove the partial entry.
 */
export function quarantineCopy(
  disk: Disk,
  quarantine: string,
  copy: CopyToBackUp,
  now: Date,
  run: RunRecord | null = null,
): string {
  requireSidecarSizes(copy);
  const backups = planFiles(disk, copy);
  const { fromByte, toByte } = removedRange(backups);
  const { operation, node, segment, logRoot, directory } = copy;
  const entry = accessQuarantine(quarantine, () => {
    makeQuarantine(disk, quarantine);
    return makeEntry(disk, quarantine, entryName({ node, segment, fromByte, toByte, now }));
  });
  try {
    const files = backups.map((backup) => backUpFile(disk, entry, backup));
    // A manifest marks the entry as complete, so it must not reach the disk before the names of the pieces.
    if (files.some(({ before }) => before?.piece)) disk.syncDirectory(entry);
    const head = { operation, createdAt: now.toISOString(), node, segment, logRoot, directory };
    const { directoryMade = false, walPaths, volume } = copy;
    const place = { directoryMade, walPaths, volume };
    const manifest: Manifest = { ...head, ...place, fromByte, toByte, run, files };
    replaceFile(disk, join(entry, MANIFEST_NAME), Buffer.from(renderManifest(manifest)));
    disk.syncDirectory(quarantine);
    return entry;
  } catch (error) {
    if (error instanceof StorageError) discardEntry(disk, entry);
    throw error;
  }
}

/** A larger sidecar or marker has a corrupt size, and reading it could take days. */
const MAX_SIDECAR_BYTES = 2 ** 30;

/** @throws StorageError `EFBIG` if a sidecar or marker is too large to back up. */
export function requireSidecarSizes({
  directory,
  presentFiles,
}: Pick<CopyToBackUp, 'directory' | 'presentFiles'>): void {
  const large = presentFiles.find(
    ({ kind, sizeBytes }) => kind !== 'log' && sizeBytes > MAX_SIDECAR_BYTES,
  );
  if (!large) return;
  const path = join(directory, large.name);
  const advice =
    large.kind === 'sidecar'
      ? 'rebuild it with malachi reindex --apply'
      : 'move it out of the log directory first';
  const message = `${path} has ${large.sizeBytes} bytes, which is too large to be valid: ${advice}`;
  throw new StorageError('EFBIG', path, message);
}

/**
 * The first `leftBytes` of the file stay in place. The rest is backed up, except trailing zeros.
 */
interface FileBackup {
  readonly name: string;
  readonly path: string;
  readonly file: PresentFile | null;
  readonly change: FileChange | null;
  readonly leftBytes: number;
  readonly keepTo: number;
  readonly after?: Digested | undefined;
}

export function planFiles(
  disk: Disk,
  { directory, presentFiles, changes, after }: CopyToBackUp,
): FileBackup[] {
  const digests = new Map(after?.map(({ name, bytes, sha256 }) => [name, { bytes, sha256 }]));
  const changeOf = new Map(changes.map((change) => [change.name, change]));
  const fileOf = new Map(presentFiles.map((file) => [file.name, file]));
  const names = [...new Set([...fileOf.keys(), ...changeOf.keys()])].sort();
  return names.map((name) => {
    const file = fileOf.get(name);
    const change = changeOf.get(name) ?? null;
    const path = join(directory, name);
    if (!file) return { name, path, file: null, change, leftBytes: 0, keepTo: 0 };
    const leftBytes = leftInPlace(file, change);
    const keepTo =
      file.sizeBytes === leftBytes
        ? leftBytes
        : withFile(disk, path, (source) => writtenEnd(new TolerantSource(source), leftBytes));
    return { name, path, file, change, leftBytes, keepTo, after: digests.get(name) };
  });
}

function leftInPlace(file: PresentFile, change: FileChange | null): number {
  if (change === null) return file.sizeBytes;
  return change.kind === 'cut' || change.kind === 'append' ? change.keepBytes : 0;
}

function backUpFile(disk: Disk, entry: string, backup: FileBackup): ManifestFile {
  const { name, file, change, leftBytes, keepTo } = backup;
  const piece = keepTo > leftBytes ? backUpRange(disk, entry, backup) : null;
  const before = file && {
    bytes: file.sizeBytes,
    leftBytes,
    ...(change?.kind === 'append' && { leftSha256: change.keptSha256 }),
    piece,
    blankBytes: file.sizeBytes - keepTo,
  };
  return { name, before, after: stateAfter(disk, backup) };
}

/** Bad sectors are stored as filler, and listed with the piece. */
function backUpRange(disk: Disk, entry: string, backup: FileBackup): BackupPiece {
  const { name, path, leftBytes, keepTo } = backup;
  const file = pieceName(name, leftBytes, keepTo);
  return withFile(disk, path, (opened) => {
    const source = new TolerantSource(opened);
    const sha256 = writeAndClose(disk, disk.open(join(entry, file), 'create'), (fd) =>
      copyRange(disk, source, leftBytes, keepTo, fd, 0),
    );
    const { holes } = source;
    return { file, bytes: keepTo - leftBytes, sha256, ...(holes.length > 0 && { holes }) };
  });
}

/** Returns a file's size and digest after the change; `null` if the file is removed. */
export function stateAfter(
  disk: Disk,
  { path, change, leftBytes, after }: FileBackup,
): Digested | null {
  if (after) return after;
  switch (change?.kind) {
    case 'remove':
      return null;
    case 'append':
    case 'replace':
      return { bytes: change.bytes, sha256: change.sha256 };
    case 'write':
      return { bytes: change.bytes.length, sha256: digestOf(change.bytes) };
    case 'cut':
    case undefined: {
      const bytes = change ? change.sizeBytes : leftBytes;
      const sha256 = withFile(disk, path, (source) => digestPadded(source, leftBytes, bytes));
      return { bytes, sha256 };
    }
  }
}

/** The range from the first removed byte to the end, with the copy's log files concatenated. */
function removedRange(backups: readonly FileBackup[]): { fromByte: number; toByte: number } {
  let at = 0;
  let fromByte: number | null = null;
  for (const { file, leftBytes } of backups) {
    if (file?.kind !== 'log') continue;
    if (leftBytes < file.sizeBytes) fromByte ??= at + leftBytes;
    at += file.sizeBytes;
  }
  return { fromByte: fromByte ?? at, toByte: at };
}

/** Creates the entry's directory, adding a numeric suffix to avoid overwriting another entry. */
function makeEntry(disk: Disk, quarantine: string, name: string): string {
  let path = join(quarantine, name);
  for (let number = 2; pathExists(disk, path); number++)
    path = join(quarantine, `${name}-${number}`);
  disk.makeDirectory(path);
  return path;
}

/** Removes an entry created by this run. Only safe before the copy has been changed. */
export function discardEntry(disk: Disk, entry: string): void {
  bestEffort(() => {
    // A manifest marks the entry as complete, so it must be gone before any piece is.
    if (removeIfExists(disk, join(entry, MANIFEST_NAME)))
      bestEffort(() => disk.syncDirectory(entry));
    for (const { name } of disk.readDirectory(entry)) disk.unlink(join(entry, name));
    disk.removeDirectory(entry);
  });
}
