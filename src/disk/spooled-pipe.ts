import { createReadStream, createWriteStream } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { isStdinPath } from '../basics/paths.js';
import { InvalidInputError } from '../errors.js';
import type { Disk } from './disk.js';
import { pathExists } from './durable.js';
import { canOpen } from './file-source.js';
import { removeTree, makeTemporaryDirectory } from './tree.js';

const STDIN = 0;

/**
 * Spools a pipe, such as a shell's `<(…)` or standard input, to an unlinked temporary file so that
 * the contents can be read more than once.
 *
 * @returns a path valid in this process; `null` if `path` is not a pipe, and the caller must open it.
 * @throws InvalidInputError `EFBIG` if the input exceeds `limit` bytes.
 * @throws StorageError
 */
export async function spoolPipe(disk: Disk, path: string, limit: number): Promise<string | null> {
  const pipe = openPipe(disk, path);
  if (!pipe) return null;
  const file = openUnlinkedFile(disk);
  const limiter = (pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> =>
    limitBytes(path, limit, pieces);
  await pipeline(pipe, limiter, createWriteStream('', { fd: file.toWrite }));
  return `/dev/fd/${file.toRead}`;
}

/**
 * Reads a pipe into memory, so that secrets never reach the disk.
 *
 * @returns `null` if `path` is not a pipe.
 * @throws InvalidInputError `EFBIG` if the input exceeds `limit` bytes.
 * @throws StorageError
 */
export async function readPipe(disk: Disk, path: string, limit: number): Promise<Buffer | null> {
  const pipe = openPipe(disk, path);
  if (!pipe) return null;
  const pieces: Buffer[] = [];
  for await (const piece of limitBytes(path, limit, pipe)) pieces.push(piece);
  return Buffer.concat(pieces);
}

function isOther(disk: Disk, path: string): boolean {
  return pathExists(disk, path) && disk.stat(path).kind === 'other';
}

async function* limitBytes(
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

/** Opens and unlinks a temporary file, so that it disappears even if the process is killed. */
function openUnlinkedFile(disk: Disk): { readonly toWrite: number; readonly toRead: number } {
  const directory = makeTemporaryDirectory(disk);
  try {
    const path = join(directory, 'document');
    return { toWrite: disk.open(path, 'create'), toRead: disk.open(path, 'read') };
  } finally {
    removeTree(disk, directory);
  }
}

function openPipe(disk: Disk, path: string): Readable | null {
  if (isStdinPath(path)) return openStdin(disk, path);
  return isOther(disk, path) ? openAsSocket(disk, path) : null;
}

/**
 * Uses the inherited descriptor. On Linux, opening /dev/stdin fails for a socket, which Node's
 * `spawn` passes, and for the pipe or private file of another user, which `sudo -u` passes.
 *
 * @returns `null` for a file that can be opened by path. It needs no copy, and keeps its modification time.
 * @throws InvalidInputError `ENOTREG` for a terminal or another device.
 */
function openStdin(disk: Disk, path: string): Readable | null {
  const { kind } = disk.fstat(STDIN);
  if (kind === 'file' && !canOpen(disk, path))
    return createReadStream('', { fd: STDIN, start: 0, autoClose: false });
  if (kind !== 'other') return null;
  const { stdin } = process;
  // A terminal truncates long lines, and could not confirm a change after the end of the input.
  const { isTTY } = stdin;
  if (!isTTY && stdin instanceof Socket) return stdin;
  // Node replaces a closed descriptor with /dev/null.
  const found = isTTY ? 'a terminal' : 'closed, or a device such as /dev/null';
  throw new InvalidInputError(
    `${path}: standard input is ${found}. Pipe the input to malachi, or name a file`,
    'ENOTREG',
  );
}

/** Wraps the pipe in a socket. A blocking read would stop an interrupted process from exiting. */
function openAsSocket(disk: Disk, path: string): Socket | null {
  const fd = disk.open(path, 'read');
  try {
    return new Socket({ fd, readable: true, writable: false });
  } catch {
    // Node cannot wrap every kind of descriptor in a socket.
    disk.close(fd);
    return null;
  }
}

/** Returns a disk that redirects the paths of spooled pipes to their temporary files. */
export function withSpooledPipes(disk: Disk, spooledPaths: ReadonlyMap<string, string>): Disk {
  return {
    ...disk,
    open: (path, ...how) => disk.open(spooledPaths.get(path) ?? path, ...how),
    stat: (path) => disk.stat(spooledPaths.get(path) ?? path),
  };
}
