/* A manifest of version 2 shows, without any metadata, that its segment was sealed with lost offsets. */
import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { NO_HOLES, type DeclaredHole } from '../../format/sidecar/holes.js';
import {
  holesOfSealedFile,
  isManifestWithHoles,
  type KnownOfFile,
} from '../../store/declared-holes.js';
import { LOST_OFFSETS } from '../../policy/metadata/lost-offsets.js';
import type { PresentFile } from './copy-directory.js';
import type { LogFile } from './copy-files.js';

/**
 * Returns the holes that a log file validly declares, in ascending order. An ordinary file has none.
 *
 * @param known with the manifest, an ordinary file costs no system call. Without it, it costs one `stat`.
 * @throws StorageError
 */
export function declaredHolesOf(
  disk: Disk,
  file: Pick<LogFile, 'path' | 'baseOffset' | 'sealed' | 'manifested'>,
  known?: KnownOfFile,
): readonly DeclaredHole[] {
  return file.sealed && file.manifested ? holesOfSealedFile(disk, file, known) : NO_HOLES;
}

/**
 * Refuses to truncate or fence a copy with declared holes, as the server does. A file declares them only at its present size.
 *
 * @throws RefusedError `ELOSTOFFSETS`; StorageError.
 */
export function requireNoDeclaredHoles(
  disk: Disk,
  directory: string,
  presentFiles: readonly PresentFile[],
): void {
  const hasHoles = presentFiles.some(
    ({ kind, name, sizeBytes }) =>
      kind === 'manifest' && isManifestWithHoles(disk, join(directory, name), sizeBytes),
  );
  if (!hasHoles) return;

  throw new RefusedError(
    LOST_OFFSETS,
    `${basename(directory)}: refused, a manifest declares lost offsets, so the copy is never truncated. To check it, run "malachi diagnose"`,
  );
}
