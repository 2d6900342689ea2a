/* Streaming decompression. Memory use depends on neither the size nor the compression ratio. */
import { Readable, pipeline } from 'node:stream';
import { isNativeError } from 'node:util/types';
import { Script, createContext } from 'node:vm';
import { createInflateRaw } from 'node:zlib';
import { Decompress } from 'fzstd';
import { runFilter } from '../../disk/filter.js';
import { crc32 } from '../../format/frame/crc32.js';
import { isExpected } from '../../errors.js';
import {
  RLE_BLOCK,
  SINGLE_SEGMENT,
  ZSTD_MAGIC,
  isSkippableFrame,
} from '../../format/batch/zstd.js';
import { ArchiveError, truncatedArchive } from './archive-kind.js';
import { CHUNK_BYTES, readExactly, type ByteStream, type FileStream } from './byte-stream.js';

const MIB = 2 ** 20;
const HAS_CHECKSUM = 4;
const BLOCK_HEADER_BYTES = 3;
/** The default limit of the zstd program. */
const MAX_WINDOW_BYTES = 128 * MIB;
/** A block takes about a millisecond, but some corrupt blocks make fzstd loop forever. */
const BLOCK_TIMEOUT_MS = 5000;

function corruptData(format: string, cause: unknown): ArchiveError {
  const reason = isNativeError(cause) ? cause.message : String(cause);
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
  // Every error of the pipeline also ends the iteration.
  pipeline(Readable.from(chunks(), { objectMode: false }), decoder, () => undefined);
  let [checksum, size] = [0, 0];
  try {
    for await (const chunk of decoder as AsyncIterable<Buffer>) {
      checksum = crc32(chunk, checksum);
      size += chunk.length;
      yield chunk;
    }
  } catch (error) {
    if (isExpected(error)) throw error;
    const isTruncated = (error as NodeJS.ErrnoException).code === 'Z_BUF_ERROR';
    throw isTruncated ? truncatedArchive('in its gzip data') : corruptData('gzip', error);
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum);
  trailer.writeUInt32LE(size % 2 ** 32, 4);
  return { storedBytes: decoder.bytesWritten, trailer };
}

/**
 * Uses the `zstd` program if it is installed, as `tar` does. The fallback is several times slower
 * and does not verify the checksums of frames.
 */
export async function* unzstd(
  input: ByteStream,
  onText: OnText = () => undefined,
): AsyncGenerator<Buffer, void> {
  async function* frames(): AsyncGenerator<Buffer, void> {
    for await (const { bytes } of zstdBlocks(input, onText)) yield bytes;
  }
  const output = runFilter(['zstd', '-dcq'], frames());
  if (output === null) return yield* decodeBlocks(zstdBlocks(input, onText));
  const { code, signal, stderr } = yield* output;
  if (signal !== null) throw new ArchiveError(`the zstd program was terminated by ${signal}`);
  if (code !== 0) throw corruptData('zstd', stderr.slice(stderr.lastIndexOf(':') + 1).trim());
}

/** A frame header or a block, followed by the next block header or the frame's checksum. */
interface ZstdBlock {
  readonly bytes: Buffer;
  readonly endsFrame: boolean;
}

/**
 * Feeds fzstd one block at a time, because it decodes all of its input at once, and four bytes can
 * expand to 128 KiB. It also retains any input that ends exactly at the end of a block.
 */
async function* decodeBlocks(blocks: AsyncIterable<ZstdBlock>): AsyncGenerator<Buffer, void> {
  const output: Buffer[] = [];
  let decoder: Decompress | null = null;
  // Node can apply a timeout to synchronous code only through `vm`.
  const [script, context] = [new Script('decode()'), createContext()];
  for await (const { bytes, endsFrame } of blocks) {
    decoder ??= new Decompress(({ buffer, byteOffset, length }) => {
      output.push(Buffer.from(buffer, byteOffset, length));
    });
    try {
      context['decode'] = decoder.push.bind(decoder, bytes, endsFrame);
      script.runInContext(context, { timeout: BLOCK_TIMEOUT_MS });
    } catch (error) {
      throw corruptData('zstd', error);
    }
    if (endsFrame) decoder = null;
    yield* output.splice(0);
  }
}

/** Drops padding and skippable frames, and rejects truncated and unsupported frames. */
async function* zstdBlocks(input: ByteStream, onText: OnText): AsyncGenerator<ZstdBlock, void> {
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
): AsyncGenerator<ZstdBlock, void> {
  const descriptor = await take(1);
  const flags = descriptor.readUInt8();
  const fields = await readFrameFields(flags, take);
  let bytes: Buffer = Buffer.concat([magic, descriptor, fields, await take(BLOCK_HEADER_BYTES)]);
  for (let isLast = false; !isLast;) {
    const header = bytes.readUIntLE(bytes.length - BLOCK_HEADER_BYTES, BLOCK_HEADER_BYTES);
    yield { bytes, endsFrame: false };
    isLast = (header & 1) === 1;
    const size = ((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3;
    bytes = await take(size + (isLast ? flags & HAS_CHECKSUM : BLOCK_HEADER_BYTES));
  }
  yield { bytes, endsFrame: true };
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
  const advice = 'Decompress the archive with zstd first';
  if (dictionary.some((byte) => byte !== 0))
    throw new ArchiveError(`the zstd data requires a dictionary. ${advice}`);
  if (windowBytes > MAX_WINDOW_BYTES)
    throw new ArchiveError(
      `expected a zstd window of at most ${MAX_WINDOW_BYTES / MIB} MiB, found ${Math.ceil(windowBytes / MIB)} MiB. ${advice}`,
    );
  return Buffer.concat([window, dictionary, size]);
}
