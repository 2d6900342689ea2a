import { join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { attempt, isThere, replaceFile, requireRoom, writeAndClose } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { copyRange, digestOf, digestPadded, type Digested } from './file-pieces.js';
import { entryName } from './quarantine-name.js';
import { ANOTHER_PLACE, makeQuarantine } from './quarantine-place.js';
import {
  MANIFEST_NAME,
  pieceName,
  renderManifest,
  type KeptPiece,
  type Manifest,
  type ManifestFile,
} from './quarantine-manifest.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';

/** A copy that is about to be changed. */
export interface EndangeredCopy {
  /** The command that changes it. */
  readonly operation: string;
  /** `null` where the command does not know nodes. */
  readonly node: string | null;
  readonly segment: string;
  readonly logRoot: string;
  readonly directory: string;
  readonly presentFiles: readonly PresentFile[];
  readonly changes: readonly FileChange[];
  /** The copy's directory was made by the command: it goes away again when it is restored. */
  readonly directoryMade?: boolean;
}

/** Bytes that a manifest takes at most, and per file of the copy. */
const MANIFEST_BYTES = 16384;
const MANIFEST_BYTES_PER_FILE = 1024;

/**
 * Keeps all that the changes will take from a copy, and a manifest of how the copy is and how it will be;
 * durable when it returns. Leaves the copy untouched, also if it fails.
 *
 * @param quarantine the quarantine's directory, as `resolveQuarantine` gives it.
 * @returns the path of the new entry.
 * @throws StorageError; what it has written of the entry is removed, if that is possible.
 */
export function quarantineCopy(
  disk: Disk,
  quarantine: string,
  copy: EndangeredCopy,
  now: Date,
): string {
  requireKeepable(copy);
  const plans = planFiles(disk, copy);
  const keptBytes = sumOf(plans, (plan) => plan.keepTo - plan.leftBytes);
  const neededBytes = keptBytes + MANIFEST_BYTES + MANIFEST_BYTES_PER_FILE * plans.length;
  makeQuarantine(disk, quarantine);
  requireRoom(
    disk,
    quarantine,
    neededBytes,
    'for the quarantine',
    `nothing was cut: ${ANOTHER_PLACE}`,
  );

  const { fromByte, toByte } = cutRange(plans);
  const { operation, node, segment, logRoot, directory } = copy;
  const entry = makeEntry(disk, quarantine, entryName({ node, segment, fromByte, toByte, now }));
  try {
    const files = plans.map((plan) => keepFile(disk, entry, plan));
    const head = { operation, createdAt: now.toISOString(), node, segment, logRoot, directory };
    const { directoryMade = false } = copy;
    const manifest: Manifest = { ...head, fromByte, toByte, directoryMade, files };
    replaceFile(disk, join(entry, MANIFEST_NAME), Buffer.from(renderManifest(manifest)));
    disk.syncDirectory(quarantine);
    return entry;
  } catch (error) {
    if (error instanceof StorageError) discardEntry(disk, entry);
    throw error;
  }
}

/** Sidecars and markers of more bytes are damaged in their size: reading one to its end can take days. */
const KEPT_BESIDE_LOG_BYTES = 2 ** 30;

/** @throws StorageError `EFBIG` if a file beside the log's is too large to be kept. */
export function requireKeepable({ directory, presentFiles }: EndangeredCopy): void {
  const large = presentFiles.find(
    ({ kind, sizeBytes }) => kind !== 'log' && sizeBytes > KEPT_BESIDE_LOG_BYTES,
  );
  if (!large) return;
  const path = join(directory, large.name);
  const way =
    large.kind === 'sidecar' ? 'malachi reindex --apply makes it anew' : 'move it away first';
  const message = `${path} has ${large.sizeBytes} bytes, which no such file can have: ${way}`;
  throw new StorageError('EFBIG', path, message);
}

/** One file, how far it stays, and how far what goes is worth keeping. */
interface FilePlan {
  readonly name: string;
  readonly path: string;
  readonly file: PresentFile | null;
  readonly change: FileChange | null;
  readonly leftBytes: number;
  readonly keepTo: number;
}

export function planFiles(
  disk: Disk,
  { directory, presentFiles, changes }: EndangeredCopy,
): FilePlan[] {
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
    return { name, path, file, change, leftBytes, keepTo };
  });
}

function leftInPlace(file: PresentFile, change: FileChange | null): number {
  if (change === null) return file.sizeBytes;
  return change.kind === 'cut' ? change.keepBytes : 0;
}

function keepFile(disk: Disk, entry: string, plan: FilePlan): ManifestFile {
  const { name, file, leftBytes, keepTo } = plan;
  const piece = keepTo > leftBytes ? keepPiece(disk, entry, plan) : null;
  const before = file && {
    bytes: file.sizeBytes,
    leftBytes,
    piece,
    blankBytes: file.sizeBytes - keepTo,
  };
  return { name, before, after: stateAfter(disk, plan) };
}

/** Bad sectors are stored as filler, and listed with the piece. */
function keepPiece(disk: Disk, entry: string, plan: FilePlan): KeptPiece {
  const { name, path, leftBytes, keepTo } = plan;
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

/** What a file will be. */
export function stateAfter(disk: Disk, { path, change, leftBytes }: FilePlan): Digested | null {
  switch (change?.kind) {
    case 'remove':
      return null;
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

/** Which of the copy's bytes, its log files one after the other, go: from the first to the last of them. */
function cutRange(plans: readonly FilePlan[]): { fromByte: number; toByte: number } {
  let at = 0;
  let fromByte: number | null = null;
  for (const { file, leftBytes } of plans) {
    if (file?.kind !== 'log') continue;
    if (leftBytes < file.sizeBytes) fromByte ??= at + leftBytes;
    at += file.sizeBytes;
  }
  return { fromByte: fromByte ?? at, toByte: at };
}

/** Makes a directory that was not there: an entry is never written over. */
function makeEntry(disk: Disk, quarantine: string, name: string): string {
  let path = join(quarantine, name);
  for (let number = 2; isThere(disk, path); number++) path = join(quarantine, `${name}-${number}`);
  disk.makeDirectory(path);
  return path;
}

/** Removes an entry of this run's own, while nothing was cut on the strength of it. */
export function discardEntry(disk: Disk, entry: string): void {
  attempt(() => {
    for (const { name } of disk.readDirectory(entry)) disk.unlink(join(entry, name));
    disk.removeDirectory(entry);
  });
}
