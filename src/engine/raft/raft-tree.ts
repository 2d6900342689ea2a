/* Describes a Raft directory by the digests of its blocks, which reveal nothing about its entries. */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { withBoundedFile } from '../../disk/file-source.js';
import { digestOf } from '../quarantine/file-pieces.js';
import { RefusedError } from '../../errors.js';
import { MAX_RAFT_FILE_BYTES } from '../../format/raft/log-files.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import {
  BLOCK_BYTES,
  type RaftFile,
  type RaftTree,
  type UnreadableFile,
} from '../../policy/advice/plan/plan.js';
import { readBlock } from '../reading/read-block.js';
import { holesText } from '../runtime/bad-sectors.js';

type FileDigests = Omit<RaftFile, 'path'>;

interface TreeOptions {
  /** For a staged directory, whose files may be links: caches their digests by real path. */
  readonly linked?: Map<string, FileDigests>;
  /** Hashed as filler, even if they can be read now. */
  readonly unreadable?: readonly UnreadableFile[] | undefined;
}

/**
 * Bad sectors are hashed as filler, and those that `unreadable` lacks are listed as `holes`.
 *
 * @throws RefusedError `ELINK` for anything but files and directories.
 */
export function readTree(
  disk: Disk,
  root: string,
  { linked, unreadable }: TreeOptions = {},
): RaftTree {
  const [directories, files]: [string[], RaftFile[]] = [[], []];
  const buffer = Buffer.allocUnsafe(BLOCK_BYTES);
  const hash = (path: string): FileDigests =>
    withBoundedFile(disk, path, MAX_RAFT_FILE_BYTES, (file) => {
      const mask = unreadable?.find((one) => join(root, one.path) === path)?.holes;
      const source = new TolerantSource(mask ? new TolerantSource(file, mask) : file);
      const blocks: string[] = [];
      for (let position = 0; position < source.size; position += BLOCK_BYTES)
        blocks.push(digestOf(readBlock(source, position, buffer)));
      const { size: bytes, holes } = source;
      return { bytes, blocks, ...(holes.length > 0 && { holes }) };
    });
  const visit = (path: string): void => {
    const full = join(root, path);
    const { kind } = disk.lstat(full);
    if (kind === 'directory') {
      if (path !== '') directories.push(path);
      for (const { name } of disk.readDirectory(full)) visit(join(path, name));
    } else if (kind === 'link' && linked) {
      const real = disk.realPath(full);
      const digests = linked.get(real) ?? hash(real);
      linked.set(real, digests);
      files.push({ path, ...digests });
    } else if (kind === 'file' && path !== '') files.push({ path, ...hash(full) });
    else
      throw new RefusedError(
        'ELINK',
        `${full}: refused, a Raft directory to rebuild must contain only files and directories. Replace links with their targets`,
      );
  };
  visit('');
  return { directories, files };
}

export function treeDigest({ directories, files }: RaftTree): string {
  const lines = files.map(({ path, bytes, blocks }) => [path, bytes, blocks]);
  return digestOf(Buffer.from(JSON.stringify([directories, lines])));
}

/** `null` if the directory does not exist. */
export function digestAt(disk: Disk, root: string, options?: TreeOptions): string | null {
  return pathExists(disk, root) ? treeDigest(readTree(disk, root, options)) : null;
}

export function unreadableIn({ files }: RaftTree): UnreadableFile[] {
  return files.flatMap(({ path, holes }) => (holes ? { path, holes } : []));
}

/** Explains a digest that differs because of a new bad sector; `undefined` if there is none. */
export function newBadSector(disk: Disk, root: string, options?: TreeOptions): string | undefined {
  const [file] = pathExists(disk, root) ? unreadableIn(readTree(disk, root, options)) : [];
  return file && `cannot read ${holesText(file.holes)} of ${join(root, file.path)}`;
}
