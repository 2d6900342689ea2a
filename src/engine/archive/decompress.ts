/* Streaming decompression. Memory use depends on neither the size nor the compression ratio. */
import { Readable, pipeline, type Transform } from 'node:stream';
import { createInflateRaw, createZstdDecompress } from 'node:zlib';
import { crc32 } from '../../format/frame/crc32.js';
import { isExpected } from '../../errors.js';
import {
  RLE_BLOCK,
  SINGLE_SEGMENT,
  ZSTD_MAGIC,
  isSkippableFrame,
} from '../../format/batch/zstd.js';
import { ArchiveError, ZstdOptionsError, truncatedArchive } from './archive-kind.js';
import { CHUNK_BYTES, readExactly, type ByteStream, type FileStream } from './byte-stream.js';

const MIB = 2 ** 20;
const HAS_CHECKSUM = 4;
const BLOCK_HEADER_BYTES = 3;
/** The default limit of the zstd program. */
const MAX_WINDOW_BYTES = 128 * MIB;
/** Allows the largest window, because a later frame may need more than the one that was refused. */
const ANY_WINDOW = '--long=31';

function corruptData(format: string, cause: unknown): ArchiveError {
  const reason = Error.isError(cause) ? cause.message : String(cause);
  return new ArchiveError(`the ${format} data is corrupt (${reason}). Use another backup`);
}

/** Called for text between or after the compressed streams, such as a message of `kubectl run`. */
export type OnText = () => void;

const MAGIC_BYTES = 4;

/**
 * Skips zeros and text up to the next compressed stream. bsdtar pads its output with zeros if it writes
 * to a pipe or a tape.
 *
 * @returns the first four bytes of that stream; `null` at the end of the input.
 */
async function nextStream(
  input: ByteStream,
  format: string,
  isMagic: (bytes: Buffer) => boolean,
  onText: OnText,
): Promise<Buffer | null> {
  for (let window: Buffer = Buffer.alloc(0); ; window = window.subarray(1)) {
    for (let byte; window.length < MAGIC_BYTES && (byte = await input.read(1)).length > 0;)
      window = Buffer.concat([window, byte]);
    if (window.length === 0) return null;
    if (window.length === MAGIC_BYTES && isMagic(window)) return window;
    if (/^[\t\n\r -~]/.test(window.toString('latin1'))) onText();
    else if (window[0] !== 0)
      throw window.length < MAGIC_BYTES
        ? truncatedArchive(`in its ${format} data`)
        : corruptData(format, 'expected a frame');
  }
}

async function takeFrom(input: ByteStream, format: string, bytes: number): Promise<Buffer> {
  const data = await readExactly(input, bytes);
  if (data) return data;
  throw truncatedArchive(`in its ${format} data`);
}

/** Passes each chunk to the decoder in a write of its own, and yields the output. */
async function* decode(
  format: string,
  chunks: AsyncIterable<Buffer>,
  decoder: Transform,
): AsyncGenerator<Buffer, void> {
  // Every error of the pipeline also ends the iteration.
  pipeline(Readable.from(chunks), decoder, () => undefined);
  try {
    yield* decoder as AsyncIterable<Buffer>;
  } catch (error) {
    if (isExpected(error)) throw error;
    const isTruncated = (error as NodeJS.ErrnoException).code === 'Z_BUF_ERROR';
    throw isTruncated ? truncatedArchive(`in its ${format} data`) : corruptData(format, error);
  }
}

const GZIP_MAGIC = 0x1f8b08;
const GZIP_FLAGS = { headerChecksum: 2, extra: 4, name: 8, comment: 16 };

/**
 * Reads every member of a gzip file (RFC 1952). Node's own gunzip silently stops at a zero byte after
 * a member, and fails on text.
 */
export async function* gunzip(
  open: (position: number) => FileStream,
  onText: OnText,
): AsyncGenerator<Buffer, void> {
  const isMagic = (bytes: Buffer): boolean => bytes.readUIntBE(0, 3) === GZIP_MAGIC;
  let input = open(0);
  for (let magic; (magic = await nextStream(input, 'gzip', isMagic, onText));) {
    await skipGzipHeader(input, magic.readUInt8(3));
    const start = input.position();
    const { storedBytes, trailer } = yield* inflate(input);
    // The decoder has read ahead.
    input = open(start + storedBytes);
    if (!trailer.equals(await takeFrom(input, 'gzip', trailer.length)))
      throw corruptData('gzip', 'incorrect data check');
  }
}

async function skipGzipHeader(input: ByteStream, flags: number): Promise<void> {
  const take = (bytes: number): Promise<Buffer> => takeFrom(input, 'gzip', bytes);
  // The time, the compression level and the operating system.
  await take(6);
  if (flags & GZIP_FLAGS.extra) await take((await take(2)).readUInt16LE());
  for (const text of [GZIP_FLAGS.name, GZIP_FLAGS.comment])
    for (let isOpen = (flags & text) !== 0; isOpen;) isOpen = (await take(1))[0] !== 0;
  if (flags & GZIP_FLAGS.headerChecksum) await take(2);
}

/** Decodes one deflate stream. Returns its size and the trailer that must follow it. */
async function* inflate(
  input: ByteStream,
): AsyncGenerator<Buffer, { storedBytes: number; trailer: Buffer }> {
  async function* chunks(): AsyncGenerator<Buffer, void> {
    for (let chunk; (chunk = await input.read(CHUNK_BYTES)).length > 0;) yield chunk;
  }
  const decoder = createInflateRaw({ chunkSize: CHUNK_BYTES });
  let [checksum, size] = [0, 0];
  for await (const chunk of decode('gzip', chunks(), decoder)) {
    checksum = crc32(chunk, checksum);
    size += chunk.length;
    yield chunk;
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum);
  trailer.writeUInt32LE(size % 2 ** 32, 4);
  return { storedBytes: decoder.bytesWritten, trailer };
}

/** Reads every frame of a zstd file (RFC 8878), and verifies the checksums that the frames have. */
export function unzstd(
  input: ByteStream,
  onText: OnText = () => undefined,
): AsyncGenerator<Buffer, void> {
  const decoder = createZstdDecompress({ chunkSize: CHUNK_BYTES });
  return decode('zstd', zstdBlocks(input, onText), decoder);
}

/**
 * Yields each frame header and each block with the next block header or the frame's checksum. Drops padding and
 * skippable frames, and rejects truncated and unsupported frames.
 *
 * No chunk may span two frames: the decoder of Node 26.0 silently drops the rest of a write after the end of a frame.
 */
async function* zstdBlocks(input: ByteStream, onText: OnText): AsyncGenerator<Buffer, void> {
  const take = (bytes: number): Promise<Buffer> => takeFrom(input, 'zstd', bytes);
  const isMagic = (bytes: Buffer): boolean =>
    bytes.readUInt32LE() === ZSTD_MAGIC || isSkippableFrame(bytes.readUInt32LE());
  for (let magic; (magic = await nextStream(input, 'zstd', isMagic, onText));) {
    if (magic.readUInt32LE() === ZSTD_MAGIC) yield* blocksOfFrame(magic, take);
    else if (!(await input.skip((await take(4)).readUInt32LE())))
      throw truncatedArchive('in its zstd data');
  }
}

async function* blocksOfFrame(
  magic: Buffer,
  take: (bytes: number) => Promise<Buffer>,
): AsyncGenerator<Buffer, void> {
  const descriptor = await take(1);
  const flags = descriptor.readUInt8();
  const fields = await readFrameFields(flags, take);
  let bytes: Buffer = Buffer.concat([magic, descriptor, fields, await take(BLOCK_HEADER_BYTES)]);
  for (let isLast = false; !isLast;) {
    const header = bytes.readUIntLE(bytes.length - BLOCK_HEADER_BYTES, BLOCK_HEADER_BYTES);
    yield bytes;
    isLast = (header & 1) === 1;
    const size = ((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3;
    bytes = await take(size + (isLast ? flags & HAS_CHECKSUM : BLOCK_HEADER_BYTES));
  }
  yield bytes;
}

/** Reads the window size, dictionary ID and content size of a frame header. */
async function readFrameFields(
  flags: number,
  take: (bytes: number) => Promise<Buffer>,
): Promise<Buffer> {
  const isSingle = (flags & SINGLE_SEGMENT) !== 0;
  const window = await take(isSingle ? 0 : 1);
  const dictionary = await take((1 << (flags & 3)) >> 1);
  const size = await take(flags >> 6 === 0 ? Number(isSingle) : 1 << (flags >> 6));
  const windowBytes = isSingle
    ? size.reduceRight((sum, byte) => sum * 256 + byte, 0)
    : 2 ** (10 + (window.readUInt8() >> 3)) * (1 + (window.readUInt8() & 7) / 8);
  if (dictionary.some((byte) => byte !== 0))
    throw new ZstdOptionsError(
      'the zstd data requires a dictionary',
      `${ANY_WINDOW} -D DICTIONARY`,
    );
  if (windowBytes > MAX_WINDOW_BYTES)
    throw new ZstdOptionsError(
      `expected a zstd window of at most ${MAX_WINDOW_BYTES / MIB} MiB, found ${Math.ceil(windowBytes / MIB)} MiB`,
      ANY_WINDOW,
    );
  return Buffer.concat([window, dictionary, size]);
}
