/*
 * Reads a log file as its repair meant to leave it. If the repair was killed, the new records are still in a prepared
 * file. An undo deletes that file too, and it can be their last copy.
 */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { PREPARED_SUFFIX } from '../commit/apply-file-changes.js';
import { matchesDigest } from './file-pieces.js';
import type { ManifestFile } from './quarantine-manifest.js';

export interface RepairedFile {
  readonly name: string;
  /** The position from which the bytes are in the prepared file. Absent if all are in the log file. */
  readonly preparedFrom?: number;
}

/** Returns `null` unless a prepared file has what the repair was about to install. */
export function findPreparedFile(
  disk: Disk,
  directory: string,
  { name, before, after }: ManifestFile,
): RepairedFile | null {
  const file = { name, preparedFrom: before ? before.leftBytes : 0 };
  const isComplete = unlessMissing(() =>
    withRepairedFile(
      disk,
      directory,
      file,
      (source) => after !== null && matchesDigest(source, after),
    ),
  );
  return isComplete ? file : null;
}

export function withRepairedFile<T>(
  disk: Disk,
  directory: string,
  { name, preparedFrom }: RepairedFile,
  use: (source: ByteSource) => T,
): T {
  const path = join(directory, name);
  if (preparedFrom === undefined) return withFile(disk, path, use);

  return withFile(disk, path + PREPARED_SUFFIX, (prepared) =>
    preparedFrom === 0
      ? use(prepared)
      : withFile(disk, path, (log) => use(withPrefix(prepared, log, preparedFrom))),
  );
}

/** The prepared file of an append lacks the bytes that stay in place. */
function withPrefix(prepared: ByteSource, log: ByteSource, prefixBytes: number): ByteSource {
  const readInto = (target: Uint8Array, position: number): void => {
    prepared.readInto(target, position);
    if (position < prefixBytes) log.readInto(target.subarray(0, prefixBytes - position), position);
  };
  return { size: prepared.size, readInto };
}
