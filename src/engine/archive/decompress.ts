/* Streaming decompression. Memory use depends on neither the size nor the compression ratio. */
import { Readable, pipeline } from 'node:stream';
import { isNativeError } from 'node:util/types';
import { Script, createContext } from 'node:vm';
import { createGunzip } from 'node:zlib';
import { Decompress } from 'fzstd';
import { runFilter } from '../../disk/filter.js';
import { isExpected } from '../../errors.js';
import {
  RLE_BLOCK,
  SINGLE_SEGMENT,
  ZSTD_MAGIC,
  isSkippableFrame,
} from '../../format/batch/zstd.js';
import { ArchiveError, truncatedArchive } from './archive-kind.js';
import { CHUNK_BYTES, readExactly, type ByteStream } from './byte-stream.js';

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

export async function* gunzip(input: ByteStream): AsyncGenerator<Buffer, void> {
  async function* chunks(): AsyncGenerator<Buffer, void> {
    for (let chunk; (chunk = await input.read(CHUNK_BYTES)).length > 0;) yield chunk;
  }
  const source = Readable.from(chunks(), { objectMode: false });
  // Every error of the pipeline also ends the iteration.
  const output = pipeline(source, createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined);
  try {
    yield* output as AsyncIterable<Buffer>;
  } catch (error) {
    if (isExpected(error)) throw error;
    const isTruncated = (error as NodeJS.ErrnoException).code === 'Z_BUF_ERROR';
    throw isTruncated ? truncatedArchive('in its gzip data') : corruptData('gzip', error);
  }
}

/**
 * Uses the `zstd` program if it is installed, as `tar` does. The fallback is several times slower
 * and does not verify the checksums of frames.
 */
export async function* unzstd(input: ByteStream): AsyncGenerator<Buffer, void> {
  async function* frames(): AsyncGenerator<Buffer, void> {
    for await (const { bytes } of zstdBlocks(input)) yield bytes;
  }
  const output = runFilter(['zstd', '-dcq'], frames());
  if (output === null) return yield* decodeBlocks(zstdBlocks(input));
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
async function* zstdBlocks(input: ByteStream): AsyncGenerator<ZstdBlock, void> {
  const take = async (bytes: number): Promise<Buffer> => {
    const data = await readExactly(input, bytes);
    if (data) return data;
    throw truncatedArchive('in its zstd data');
  };
  for (let first; (first = await input.read(1)).length > 0;) {
    // bsdtar pads the output with zeros if it writes to a pipe or a tape.
    if (first[0] === 0) continue;
    const magic = Buffer.concat([first, await take(3)]);
    if (magic.readUInt32LE() === ZSTD_MAGIC) yield* blocksOfFrame(magic, take);
    else if (!isSkippableFrame(magic.readUInt32LE())) throw corruptData('zstd', 'expected a frame');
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
