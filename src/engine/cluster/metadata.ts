import { MAX_DOCUMENT_BYTES, documentText } from '../../control-plane/document-text.js';
import { readSnapshot, type Snapshot, type SourceText } from '../../control-plane/snapshot.js';
import { topicsOf } from '../../control-plane/topic-texts.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { InvalidInputError, StorageError, isMissing } from '../../errors.js';

const NO_TEXT_FILE = new Set(['EISDIR', 'ENOTREG', 'EFBIG']);

/**
 * Reads metadata snapshots from files.
 *
 * @throws InvalidInputError if a file is missing, is not valid text or is not a snapshot.
 */
export function readMetadata(disk: Disk, paths: readonly string[]): Snapshot {
  return readSnapshot(textsOf(disk, paths));
}

/** Returns the earliest fetch time of any topic in Unix milliseconds; `null` if one is unknown. */
export function metadataTakenAt(disk: Disk, path: string): bigint | null {
  let oldest = Infinity;
  for (const topic of topicsOf(path, readBytes(disk, path))) {
    const time = Number(topic.field('taken_at').value);
    if (!(time > 0) || Number.isNaN(new Date(time).getTime())) return null;
    oldest = Math.min(oldest, Math.trunc(time));
  }
  return oldest === Infinity ? null : BigInt(oldest);
}

function* textsOf(disk: Disk, paths: readonly string[]): Generator<SourceText<Uint8Array>> {
  for (const path of paths) yield { name: path, text: readBytes(disk, path) };
}

/** Reads a user-supplied text file. @throws InvalidInputError if it is missing or is not text. */
export function readText(disk: Disk, path: string): string {
  return documentText(path, readBytes(disk, path));
}

function readBytes(disk: Disk, path: string): Uint8Array {
  return withNamedFile(path, () => readSmallFile(disk, path, MAX_DOCUMENT_BYTES));
}

/** Runs `use`, reporting a missing, oversized or non-regular input file as InvalidInputError. */
export function withNamedFile<T>(path: string, use: () => T): T {
  try {
    return use();
  } catch (error) {
    if (isMissing(error)) {
      throw new InvalidInputError(`${path}: no such file or directory`, 'ENOENT');
    }
    if (error instanceof StorageError && NO_TEXT_FILE.has(error.code)) {
      throw new InvalidInputError(error.message, error.code);
    }
    throw error;
  }
}
