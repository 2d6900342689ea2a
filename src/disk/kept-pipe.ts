import { createWriteStream } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { InvalidInputError } from '../errors.js';
import type { Disk } from './disk.js';
import { isThere } from './durable.js';
import { removeTree, makeTemporaryDirectory } from './tree.js';

/**
 * Copies what comes out of a pipe, such as a shell's `<(…)`, into a file without a name: a pipe can be read once, and
 * documents are read more often. The file is gone with this process.
 *
 * @param limit most bytes that are taken.
 * @returns a path under which this process can read it; `null` for a device, which is no pipe.
 * @throws InvalidInputError `EFBIG` if more comes. @throws StorageError
 */
export async function keepPipe(disk: Disk, path: string, limit: number): Promise<string | null> {
  const pipe = openPipe(disk, path);
  if (!pipe) return null;
  const file = openWithoutName(disk);
  const limiter = (pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> =>
    counted(path, limit, pieces);
  await pipeline(pipe, limiter, createWriteStream('', { fd: file.toWrite }));
  return `/dev/fd/${file.toRead}`;
}

/**
 * Takes what comes out of a pipe into memory alone: what is secret goes to no disk.
 *
 * @returns `null` for what is no pipe. @throws InvalidInputError `EFBIG` if more than `limit` bytes come. @throws StorageError
 */
export async function readPipe(disk: Disk, path: string, limit: number): Promise<Buffer | null> {
  const pipe = isOther(disk, path) ? openPipe(disk, path) : null;
  if (!pipe) return null;
  const pieces: Buffer[] = [];
  for await (const piece of counted(path, limit, pipe)) pieces.push(piece);
  return Buffer.concat(pieces);
}

function isOther(disk: Disk, path: string): boolean {
  return isThere(disk, path) && disk.stat(path).kind === 'other';
}

async function* counted(
  path: string,
  limit: number,
  pieces: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  let takenBytes = 0;
  for await (const piece of pieces) {
    takenBytes += piece.length;
    if (takenBytes > limit) {
      throw new InvalidInputError(`${path}: expected at most ${limit} bytes, found more`, 'EFBIG');
    }
    yield piece;
  }
}

/** A file of which nothing is left once the process ends, however it does. */
function openWithoutName(disk: Disk): { readonly toWrite: number; readonly toRead: number } {
  const directory = makeTemporaryDirectory(disk);
  try {
    const path = join(directory, 'document');
    return { toWrite: disk.open(path, 'create'), toRead: disk.open(path, 'read') };
  } finally {
    removeTree(disk, directory);
  }
}

/** Waits for what comes without keeping an interrupted process from its end, as a read that blocks would. */
function openPipe(disk: Disk, path: string): Socket | null {
  const fd = disk.open(path, 'read');
  try {
    return new Socket({ fd, readable: true, writable: false });
  } catch {
    disk.close(fd);
    return null;
  }
}

/** A disk on which pipes that were kept are read from where they are kept. */
export function withKeptPipes(disk: Disk, keptPaths: ReadonlyMap<string, string>): Disk {
  return {
    ...disk,
    open: (path, ...how) => disk.open(keptPaths.get(path) ?? path, ...how),
    stat: (path) => disk.stat(keptPaths.get(path) ?? path),
  };
}
