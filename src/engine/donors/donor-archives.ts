/* Extracts the log files of some segments from backup archives into a private scratch directory. */
import { basename, dirname, join, normalize } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, requireFreeSpace } from '../../disk/durable.js';
import { makeTemporaryDirectory, removeTree } from '../../disk/tree.js';
import { StorageError, isStorageError } from '../../errors.js';
import { CLUSTER_MARKER, FORMAT_MARKER, matchesLogGlob } from '../../format/layout/names.js';
import { ArchiveError, type ArchiveKind } from '../archive/archive-kind.js';
import type { Member } from '../archive/tar-members.js';
import type { OnInterrupt } from '../runtime/interrupt.js';
import type { Progress } from '../runtime/progress.js';

export interface ArchiveRequest {
  readonly path: string;
  readonly kind: ArchiveKind;
  /** The segments to look for, and those of them to extract. */
  readonly segments: ReadonlySet<string>;
  readonly needed: ReadonlySet<string>;
  readonly progress?: Progress | undefined;
}

interface ExtractedFile {
  /** The normalized name in the archive. */
  readonly member: string;
  /** The location in the scratch directory. */
  readonly path: string;
}

export interface Extraction {
  readonly request: ArchiveRequest;
  /** Log files and the markers of log directories. A member that was stored again appears again. */
  readonly files: readonly ExtractedFile[];
  /** The directories in the archive that contain any of the segments, extracted or not. */
  readonly parents: ReadonlySet<string>;
  /** There is text outside the compressed data. */
  readonly hasText: boolean;
}

export function isMarker(member: string): boolean {
  return [CLUSTER_MARKER, FORMAT_MARKER].includes(basename(member));
}

/** Owns the extracted files until `close` is called or the process is interrupted. */
export class DonorArchives {
  readonly #disk: Disk;
  readonly #onInterrupt: OnInterrupt;
  readonly #parent: string | null;
  readonly #extractions = new Map<string, Extraction>();
  #scratch: { readonly path: string; readonly unregister: () => void } | null = null;
  #fileCount = 0;

  /** @param parent where to create the scratch directory; by default, the temporary directory. */
  constructor(disk: Disk, onInterrupt: OnInterrupt, parent: string | null = null) {
    this.#disk = disk;
    this.#onInterrupt = onInterrupt;
    this.#parent = parent;
  }

  /**
   * Reads the archive, unless an earlier call extracted all the needed segments.
   *
   * @throws ArchiveError; StorageError.
   */
  async extract(request: ArchiveRequest): Promise<Extraction> {
    const earlier = this.#extractions.get(request.path);
    if (earlier && [...request.needed].every((name) => earlier.request.needed.has(name)))
      return earlier;
    const extraction = await this.#read(request);
    this.#extractions.set(request.path, extraction);
    return extraction;
  }

  close(): void {
    const scratch = this.#scratch;
    this.#scratch = null;
    this.#extractions.clear();
    if (!scratch) return;
    bestEffort(() => removeTree(this.#disk, scratch.path));
    scratch.unregister();
  }

  async #read(request: ArchiveRequest): Promise<Extraction> {
    const { path, kind, segments, needed, progress } = request;
    const { tarMembers } = await import('../archive/tar-members.js');
    const files: ExtractedFile[] = [];
    const parents = new Set<string>();
    const paths = new Map<string, string>();
    const links: { readonly member: string; readonly target: string }[] = [];
    let hasText = false;
    for await (const entry of tarMembers(
      this.#disk,
      path,
      kind,
      progress,
      () => (hasText = true),
    )) {
      const member = normalize(entry.name);
      if (entry.kind === 'directory') continue;
      if (!isMarker(member)) {
        const segment = basename(dirname(member));
        if (!segments.has(segment) || !matchesLogGlob(basename(member))) continue;
        parents.add(dirname(dirname(member)));
        if (!needed.has(segment)) continue;
      }
      if (entry.kind === 'hard link') {
        const target = normalize(entry.target);
        const saved = paths.get(target);
        if (saved === undefined) links.push({ member, target });
        else files.push({ member, path: saved });
      } else {
        const saved = await this.#save(entry, basename(member));
        paths.set(member, saved);
        files.push({ member, path: saved });
      }
    }
    // An archive stores a hard-linked file under its first name. Only if that name is outside the
    // needed segments does the file require a second pass.
    for await (const entry of links.length > 0
      ? tarMembers(this.#disk, path, kind, progress)
      : []) {
      for (const { member, target } of links.filter(
        (one) => one.target === normalize(entry.name),
      )) {
        const saved = paths.get(target) ?? (await this.#save(entry, basename(member)));
        paths.set(target, saved);
        files.push({ member, path: saved });
      }
    }
    const dangling = links.find(({ target }) => !paths.has(target));
    if (dangling)
      throw new ArchiveError(
        `${dangling.member} is a hard link to ${dangling.target}, which is not in the archive. Use another backup`,
      );
    return { request, files, parents, hasText };
  }

  /**
   * Saves a member in a new numbered directory, so that the archive has no control over the path.
   *
   * @param name the base name of a log file or marker.
   */
  async #save(member: Member, name: string): Promise<string> {
    if (member.kind !== 'file')
      throw new ArchiveError(
        `${member.name}: expected a regular file, found a ${member.kind}. Extract the archive and pass the directory`,
      );
    const disk = this.#disk;
    const directory = join(this.#scratchPath(), `${this.#fileCount++}`);
    disk.makeDirectory(directory);
    requireFreeSpace(disk, directory, member.storedBytes, `for ${member.name}`, this.#advice);
    const path = join(directory, name);
    const fd = disk.open(path, 'create');
    try {
      await member.copyTo(fd);
    } finally {
      disk.close(fd);
    }
    return path;
  }

  get #advice(): string {
    return this.#parent === null
      ? 'set TMPDIR to a writable directory with room for the extracted segments'
      : 'write the plan to a larger disk';
  }

  #scratchPath(): string {
    if (this.#scratch) return this.#scratch.path;
    const path = this.#makeScratch();
    this.#scratch = { path, unregister: this.#onInterrupt(() => this.close()) };
    return path;
  }

  #makeScratch(): string {
    try {
      return makeTemporaryDirectory(this.#disk, this.#parent ?? undefined);
    } catch (error) {
      if (!isStorageError(error)) throw error;
      throw new StorageError(error.code, error.path, `${error.message}; ${this.#advice}`);
    }
  }
}
