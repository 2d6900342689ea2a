import { firstKeyOf } from '../../policy/scrub/file-key.js';
import type { FileRow, FileTable } from '../../policy/scrub/file-table.js';

/** What tells a file from every other, also from one that comes to stand in its place. */
export interface FileIdentity {
  readonly node: string;
  /** From the log root on. */
  readonly relativePath: string;
  /** Stands for the node and the path. */
  readonly key: Buffer;
  /** Stands for the directory: one that was deleted and made again holds another copy. */
  readonly copy: Buffer;
  /** When the directory was made, in ms since the Unix epoch; 0 if that is not known. */
  readonly madeMs: number;
}

/** The row of a file; -1 if there is none. One under a key of the first states gets that of today. */
export function findRow(table: FileTable, { node, relativePath, key }: FileIdentity): number {
  const row = table.find(key);
  if (row >= 0) return row;
  const former = table.find(firstKeyOf(node, relativePath));
  if (former < 0) return former;
  const bytes = Buffer.from(table.rowBytes(former));
  key.copy(bytes);
  return table.setBytes(bytes);
}

/** What is remembered of a file; `null` if nothing is, or if the copy that it was in was deleted and made again. */
export function knownRow(table: FileTable, file: FileIdentity): FileRow | null {
  const row = findRow(table, file);
  if (row < 0) return null;
  const { digest, copy, ...rest } = table.get(row);
  const isSame =
    copy?.equals(file.copy) ?? (rest.checkedMs !== null && file.madeMs <= rest.checkedMs);
  // The table moves its rows.
  return isSame ? { ...rest, digest: Buffer.from(digest), copy: file.copy } : null;
}
