import { legacyKeyOf } from '../../policy/scrub/file-key.js';
import type { FileRow, FileTable } from '../../policy/scrub/file-table.js';

/** Identifies a file and distinguishes it from a later file at the same path. */
export interface FileIdentity {
  readonly node: string;
  /** Relative to the log directory. */
  readonly relativePath: string;
  /** State table key, derived from the node name and path. */
  readonly key: Buffer;
  /** Identity of the copy's directory. Changes if the directory is deleted and recreated. */
  readonly copy: Buffer;
  /** The identity that an earlier run may have stored for the same directory. */
  readonly formerCopy: () => Buffer;
  /** Creation time of the directory in epoch milliseconds; 0 if unknown. */
  readonly madeMs: number;
}

/** Returns the file's row index, or -1. Migrates a row stored under the legacy key format. */
export function findRow(table: FileTable, { node, relativePath, key }: FileIdentity): number {
  const row = table.find(key);
  if (row >= 0) return row;
  const former = table.find(legacyKeyOf(node, relativePath));
  if (former < 0) return former;
  const bytes = Buffer.from(table.rowBytes(former));
  bytes.set(key);
  return table.setBytes(bytes);
}

/** The stored state of a file; `null` if there is none or the copy has been recreated. */
export function knownRow(table: FileTable, file: FileIdentity): FileRow | null {
  const row = findRow(table, file);
  if (row < 0) return null;
  const { digest, copy, ...rest } = table.get(row);
  const existedAtCheck = rest.checkedMs !== null && file.madeMs <= rest.checkedMs;
  // The first version of the state has no identities.
  const isSame =
    copy?.equals(file.copy) || (existedAtCheck && (!copy || copy.equals(file.formerCopy())));
  // Copy the digest, because the table can move its rows in memory.
  return isSame ? { ...rest, digest: Buffer.from(digest), copy: file.copy } : null;
}
