import type { FileSource } from '../../disk/file-source.js';
import { yieldToEventLoop } from '../runtime/event-loop.js';

export const CHUNK_BYTES = 256 * 1024;

/** Bytes that are read once, from start to end. */
export interface ByteStream {
  /** Returns at most `limit` bytes, and none only at the end. */
  read(limit: number): Promise<Buffer>;
  /** Returns false if the stream ends first. */
  skip(bytes: number): Promise<boolean>;
  close(): Promise<unknown>;
}

/** Returns `null` if the stream ends first. */
export async function readExactly(stream: ByteStream, bytes: number): Promise<Buffer | null> {
  const pieces: Buffer[] = [];
  for (let left = bytes; left > 0;) {
    const piece = await stream.read(left);
    if (piece.length === bytes) return piece;
    if (piece.length === 0) return null;
    pieces.push(piece);
    left -= piece.length;
  }
  return Buffer.concat(pieces);
}

export interface FileStream extends ByteStream {
  position(): number;
}

/** Skips without reading. Closing the stream leaves the file open. */
export function fileStream(
  file: FileSource,
  position: number,
  reach: (position: number) => void,
): FileStream {
  const advance = (limit: number): number => {
    const bytes = Math.min(limit, file.size - position);
    position += bytes;
    reach(position);
    return bytes;
  };
  return {
    position: () => position,
    async read(limit) {
      await yieldToEventLoop();
      const start = position;
      const chunk = Buffer.allocUnsafe(advance(Math.min(limit, CHUNK_BYTES)));
      file.readInto(chunk, start);
      return chunk;
    },
    skip: (bytes) => Promise.resolve(advance(bytes) === bytes),
    close: () => Promise.resolve(),
  };
}

export function chunkStream(chunks: AsyncGenerator<Buffer, void>): ByteStream {
  let rest: Buffer = Buffer.alloc(0);
  const read = async (limit: number): Promise<Buffer> => {
    while (rest.length === 0) {
      const next = await chunks.next();
      if (next.done === true) break;
      rest = next.value;
    }
    const piece = rest.subarray(0, limit);
    rest = rest.subarray(piece.length);
    return piece;
  };
  return {
    read,
    async skip(bytes) {
      for (let left = bytes; left > 0;) {
        const { length } = await read(left);
        if (length === 0) return false;
        left -= length;
      }
      return true;
    },
    close: () => chunks.return(),
  };
}
