import { basename } from 'node:path';
import { larger } from '../../basics/bigints.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { FORMATS } from '../../format/frame-format.js';
import { parseCopyFileName } from '../../format/layout/names.js';
import { indexedEndOffset } from '../../format/sidecar/indexed-end.js';
import { isOrphanedSidecar, type CopyFiles } from '../copies/copy-files.js';
import { orProblem } from '../runtime/problem.js';
import { endInManifest } from './check-manifest.js';
import type { ReadFile } from './read-in-lockstep.js';

const MAX_SIDECAR_BYTES = 64 * 1024 * 1024;

/** Returns the offset after the last record that any orphaned sidecar refers to, or `null`. */
function endOfLostFiles(disk: Disk, { problems }: CopyFiles): bigint | null {
  const ends = problems.filter(isOrphanedSidecar).flatMap(({ path }) => {
    const { kind, baseOffset = null } = parseCopyFileName(basename(path)) ?? {};
    const bytes = orProblem(path, [], () => readSmallFile(disk, path, MAX_SIDECAR_BYTES));
    if (!bytes || baseOffset === null) return [];
    const end =
      kind === 'manifest'
        ? endInManifest(bytes, { baseOffset, records: 0 }, 0)
        : indexedEndOffset(bytes, baseOffset, 0, FORMATS.batch.leastRecordBytes);
    return end ?? [];
  });
  return ends.length === 0 ? null : ends.reduce(larger);
}

/** Extends the last file's expected end if orphaned sidecars show that later files were lost. */
export function withLostFiles(disk: Disk, listing: CopyFiles, last: ReadFile): ReadFile {
  const namedEnd = endOfLostFiles(disk, listing);
  const ownEnd = last.file.namedEnd ?? last.scanned.baseOffset + BigInt(last.scanned.records);
  return namedEnd !== null && namedEnd > ownEnd
    ? { ...last, file: { ...last.file, namedEnd } }
    : last;
}
