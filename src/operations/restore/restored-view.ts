import { basename, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { DirectoryEntry, Disk, FileStat } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { overlay } from '../../disk/overlay.js';
import type { FileBefore, FoundEntry } from '../../engine/quarantine/quarantine-manifest.js';
import { StorageError, isStorageError, orNull, unlessMissing } from '../../errors.js';
import { INTENT_MARKERS } from '../../format/layout/names.js';
import {
  joinedSource,
  memorySource,
  readBytes,
  type ByteSource,
} from '../../format/scan/byte-source.js';

/**
 * Each undone truncation adds a part to its file, and every read opens each part. So a file with more parts is
 * read into memory. Above `MAX_MERGED_BYTES`, its digest costs more than opening thousands of parts.
 */
const MAX_PARTS = 16;
const MAX_MERGED_BYTES = 16 * 1024 * 1024;

/** A simulated file: its parts in order, then zeros. */
interface RestoredFile extends ByteSource {
  readonly parts: readonly ByteSource[];
}

/** Simulates the undos of one copy, so that a dry run can check each entry against the result of the previous one. */
export class RestoredView {
  /** For reading the disk as it would be after the calls of `restore`. */
  readonly disk: Disk;
  readonly #realDisk: Disk;
  readonly #directory: string;
  /** By path; `null` for a removed file. */
  readonly #files = new Map<string, RestoredFile | null>();
  /** By simulated descriptor. These are negative, so they cannot collide with real descriptors. */
  readonly #openFiles = new Map<number, { readonly path: string; readonly file: RestoredFile }>();
  #lastDescriptor = -1;

  constructor(disk: Disk, directory: string) {
    this.#realDisk = disk;
    this.#directory = directory;
    this.disk = overlay(disk, {
      open: (path, ...how) => {
        const file = this.#fileAt(path);
        if (!file) return disk.open(path, ...how);
        this.#openFiles.set(--this.#lastDescriptor, { path, file });
        return this.#lastDescriptor;
      },
      close: (fd) => {
        if (!this.#openFiles.delete(fd)) disk.close(fd);
      },
      read: (fd, target, position) => {
        const file = this.#openFiles.get(fd)?.file;
        if (!file) return disk.read(fd, target, position);
        const available = target.subarray(0, Math.max(0, file.size - position));
        file.readInto(available, position);
        return available.length;
      },
      fstat: (fd) => {
        const opened = this.#openFiles.get(fd);
        return opened ? statOf(opened.path, opened.file) : disk.fstat(fd);
      },
      lstat: (path) => {
        const file = this.#fileAt(path);
        return file ? statOf(path, file) : disk.lstat(path);
      },
      readDirectory: (path) =>
        path === directory && this.#files.size > 0 ? this.#list() : disk.readDirectory(path),
    });
  }

  /** @param names the entry's files to restore. */
  restore({ entry, manifest }: FoundEntry, names: ReadonlySet<string>): void {
    for (const marker of INTENT_MARKERS.keys()) {
      this.#files.set(join(this.#directory, marker), null);
    }
    for (const { name, before } of manifest.files.filter(({ name }) => names.has(name))) {
      const path = join(this.#directory, name);
      this.#files.set(path, before && this.#restoredFile(entry, path, before));
    }
  }

  /** The prefix that the change left in place, then the backup, then zeros. */
  #restoredFile(entry: string, path: string, before: FileBefore): RestoredFile {
    const { leftBytes, piece } = before;
    const present = this.#files.get(path)?.parts ?? [this.#storedPart(path, leftBytes)];
    const backup = piece ? [this.#storedPart(join(entry, piece.file), piece.bytes)] : [];
    const parts = mergeParts([...prefixOf(present, leftBytes), ...backup]);
    return { ...joinedSource(parts, before.bytes), parts };
  }

  /** The start of a real file. It is open only during a read, because a copy can have thousands of parts. */
  #storedPart(path: string, size: number): ByteSource {
    const readInto = (target: Uint8Array, position: number): void =>
      withFile(this.#realDisk, path, (source) => source.readInto(target, position));
    return { size, readInto };
  }

  /** Returns `undefined` if the path is not simulated. @throws StorageError if the file would be removed. */
  #fileAt(path: string): RestoredFile | undefined {
    const file = this.#files.get(path);
    if (file !== null) return file;
    throw new StorageError('ENOENT', path, `${path}: no such file after the restore`);
  }

  #list(): DirectoryEntry[] {
    const present = unlessMissing(() => this.#realDisk.readDirectory(this.#directory)) ?? [];
    const untouched = present.filter(({ name }) => !this.#files.has(join(this.#directory, name)));
    const restored = [...this.#files].flatMap(([path, file]): DirectoryEntry[] =>
      file ? [{ name: basename(path), kind: 'file', utf8: true }] : [],
    );
    return [...untouched, ...restored].sort((a, b) => (a.name < b.name ? -1 : 1));
  }
}

/** Returns parts with exactly `bytes` bytes. Zeros follow the given parts. */
function prefixOf(parts: readonly ByteSource[], bytes: number): ByteSource[] {
  const prefix: ByteSource[] = [];
  let missingBytes = bytes;
  for (const part of parts) {
    if (missingBytes === 0) break;
    const size = Math.min(missingBytes, part.size);
    // Wrapping the part instead would add a call to every read for each undone append.
    prefix.push({ ...part, size });
    missingBytes -= size;
  }
  return missingBytes > 0 ? [...prefix, joinedSource([], missingBytes)] : prefix;
}

function mergeParts(parts: readonly ByteSource[]): readonly ByteSource[] {
  const size = sumOf(parts, (part) => part.size);
  if (parts.length <= MAX_PARTS || size > MAX_MERGED_BYTES) return parts;

  // A read error is reported for the next entry that needs the file.
  const bytes = orNull(() => readBytes(joinedSource(parts, size), 0, size), isStorageError);
  return bytes ? [memorySource(bytes)] : parts;
}

function statOf(path: string, { size }: ByteSource): FileStat {
  const identity = `restored ${path}`;
  const owner = { ownerId: 0, groupId: 0, permissions: 0 };
  const times = { mtimeNs: 0n, ctimeNs: 0n, birthNs: 0n };
  return { kind: 'file', size, identity, ...times, ...owner, linkCount: 1 };
}
