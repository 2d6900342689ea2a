import { basename } from 'node:path';
import { shellWord } from '../../basics/safe-text.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError, isStorageError, orNull, isInvalidInput } from '../../errors.js';
import { matchesLogGlob } from '../../format/layout/names.js';
import { isLogBackupName } from '../quarantine/padded-backups.js';

export type ArchiveKind = 'tar' | 'gzip' | 'zstd';

const ARCHIVE_NAME = /\.(tgz|tzst|tar(\.\w+)*)$/i;
const TAR_MAGIC = { position: 257, text: 'ustar' };

/** Patterns for the first bytes of a file, in hexadecimal. pzstd begins with a skippable frame. */
const GZIP = /^1f8b08/;
const ZSTD = /^(28b52ffd|5.2a4d18)/;
const UNSUPPORTED = {
  xz: /^fd377a585a00/,
  bzip2: /^425a683[1-9]/,
  lz4: /^04224d18/,
  zip: /^504b0304/,
  '7z': /^377abcaf271c/,
};

/** The error for an archive that cannot be used. */
export class ArchiveError extends InvalidInputError {
  constructor(cause: string) {
    super(cause, 'EARCHIVE');
  }
}

/** The error for an intact archive that only the `zstd` program can read. */
export class ZstdOptionsError extends ArchiveError {
  readonly #options: string;

  /** @param options what `zstd -d` needs for this archive. */
  constructor(cause: string, options: string) {
    super(cause);
    this.#options = options;
  }

  /** Redirects the input, because zstd skips a path that is a symbolic link. */
  adviceFor(path: string): string {
    const command = `zstd -d ${this.#options} -o decompressed.tar <${shellWord(path)}`;
    return `Decompress the archive, and pass the result instead: ${command}`;
  }
}

export function truncatedArchive(where: string): ArchiveError {
  return new ArchiveError(`the archive is truncated ${where}. Use a complete copy of the backup`);
}

/**
 * Recognizes an archive by its first bytes, or else by its name.
 *
 * @returns `null` for any other path, including one that cannot be read.
 * @throws ArchiveError for an unsupported kind of archive.
 */
export function archiveKindOf(disk: Disk, path: string): ArchiveKind | null {
  const name = basename(path);
  // A corrupt log file can begin with any bytes.
  if (matchesLogGlob(name) || isLogBackupName(name)) return null;
  if (orNull(() => disk.stat(path), isStorageError)?.kind !== 'file') return null;
  const head = Buffer.alloc(TAR_MAGIC.position + TAR_MAGIC.text.length);
  orNull(
    () => withFile(disk, path, (file) => file.readInto(head.subarray(0, file.size), 0)),
    isStorageError,
  );
  const hex = head.toString('hex', 0, 8);
  if (GZIP.test(hex)) return 'gzip';
  if (ZSTD.test(hex)) return 'zstd';
  if (head.toString('latin1', TAR_MAGIC.position) === TAR_MAGIC.text) return 'tar';
  for (const [format, magic] of Object.entries(UNSUPPORTED)) {
    if (magic.test(hex))
      throw new ArchiveError(
        `expected a .tar, .tar.gz or .tar.zst archive, found ${format} data. Extract it and pass the directory`,
      );
  }
  return ARCHIVE_NAME.test(name) ? 'tar' : null;
}

/** @throws InvalidInputError if the path is an archive, which would otherwise look like a corrupt log. */
export function requireNoArchive(disk: Disk, path: string): void {
  const isArchive = orNull(() => archiveKindOf(disk, path) ?? false, isInvalidInput) !== false;
  if (isArchive)
    throw new InvalidInputError(
      `${path}: expected a directory or a log file, found an archive. Extract it first. Only --donor reads archives`,
      'EARCHIVE',
    );
}
