import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { MalachiError } from '../../errors.js';
import type { FileChange } from '../../policy/copy-change.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { digestRange } from './file-pieces.js';
import { readNotedEntry } from './noted-entry.js';
import type { EndangeredCopy } from './quarantine-entry.js';
import { requireKeepable, stateAfter } from './quarantine-entry.js';
import type { KeptPiece, ManifestFile } from './quarantine-manifest.js';

/**
 * Whether an entry, noted by a run that was cut short, keeps all that these changes will take, and leads to
 * the same end: then going on needs no entry of its own, and one restore undoes both runs. Whoever wrote the note, and
 * whatever was done to the copy since: only what the bytes on disk say now counts.
 */
export function entryCovers(disk: Disk, entry: string, copy: EndangeredCopy): boolean {
  try {
    const noted = readNotedEntry(disk, entry, copy, copy.operation);
    if (noted.kind === 'doubted') return false;
    const { files } = noted.manifest;
    requireKeepable(copy);
    const listed = new Map(files.map((file) => [file.name, file]));
    const changeOf = new Map(copy.changes.map((change) => [change.name, change]));
    const names = new Set([...changeOf.keys(), ...copy.present.map(({ name }) => name)]);
    return [...names].every((name) => {
      const file = listed.get(name);
      return file && coversFile(disk, entry, copy, file, changeOf.get(name) ?? null);
    });
  } catch (error) {
    if (error instanceof MalachiError) return false;
    throw error;
  }
}

function coversFile(
  disk: Disk,
  entry: string,
  copy: EndangeredCopy,
  { name, before, after }: ManifestFile,
  change: FileChange | null,
): boolean {
  const path = join(copy.directory, name);
  const sizeBytes = copy.present.find((file) => file.name === name)?.sizeBytes ?? 0;
  const then = stateAfter(disk, path, sizeBytes, change);
  if (then?.bytes !== after?.bytes || then?.sha256 !== after?.sha256) return false;
  const leftBytes = change === null ? sizeBytes : change.kind === 'cut' ? change.keepBytes : 0;
  if (leftBytes >= sizeBytes) return true;
  if (before?.leftBytes !== leftBytes || before.bytes !== sizeBytes) return false;
  const { piece } = before;
  const keptEnd = leftBytes + (piece?.bytes ?? 0);
  const isSame = withFile(disk, path, (source) => {
    if (source.size !== sizeBytes || writtenEnd(source, leftBytes) !== keptEnd) return false;
    return piece === null || digestRange(source, leftBytes, keptEnd) === piece.sha256;
  });
  return isSame && (piece === null || isOwnPiece(disk, entry, piece));
}

/** Whether a piece is whole, and has no other name under which the copy or anybody else changes it. */
function isOwnPiece(disk: Disk, entry: string, piece: KeptPiece): boolean {
  return disk.lstat(join(entry, piece.file)).linkCount === 1 && isWholePiece(disk, entry, piece);
}

/** Whether the entry's file is really there, and has the bytes that the manifest says. */
export function isWholePiece(disk: Disk, entry: string, piece: KeptPiece): boolean {
  const path = join(entry, piece.file);
  if (disk.lstat(path).kind !== 'file') return false;
  return withFile(
    disk,
    path,
    (source) => source.size === piece.bytes && digestRange(source, 0, source.size) === piece.sha256,
  );
}
