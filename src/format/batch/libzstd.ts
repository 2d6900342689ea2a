/*
 * A pinned WebAssembly build of libzstd. The package's loader is asynchronous, so this module
 * instantiates the binary itself. The one-letter names belong to that build: check them in its
 * zstd.js when upgrading.
 */
import { libzstdBinary } from './libzstd-binary.js';

/** libzstd's default level. */
const LEVEL = 3;
/** The return value for ZSTD_error_memory_allocation. */
const OUT_OF_MEMORY = -64;
const PAGE_BYTES = 65_536;
/** WebAssembly memory never shrinks, so an instance that has grown beyond this is discarded. */
const MAX_RETAINED_BYTES = 64 * 1024 * 1024;

/** `unavailable` means that WebAssembly is disabled or out of memory. */
export type LibzstdResult = Buffer | 'failed' | 'unavailable';

/** Returns the size of the output, or an error code. */
type Transform = (to: number, capacity: number, from: number, bytes: number) => number;

interface Libzstd {
  readonly memory: WebAssembly.Memory;
  readonly isError: (result: number) => number;
  readonly compress: (...args: [...Parameters<Transform>, level: number]) => number;
  readonly decompress: Transform;
  readonly malloc: (bytes: number) => number;
  readonly free: (pointer: number) => void;
}

/** `undefined` until first use, and `null` if it cannot be instantiated. */
let library: Libzstd | null | undefined;

/** Returns one frame that declares its size. */
export function libzstdCompress(bytes: Buffer): LibzstdResult {
  // At least ZSTD_COMPRESSBOUND.
  const capacity = bytes.length + (bytes.length >>> 8) + 64;
  return run(bytes, capacity, (zstd, ...args) => zstd.compress(...args, LEVEL));
}

/** Fails if the frames are invalid or contain more than `maxBytes`. */
export function libzstdDecompress(frames: Buffer, maxBytes: number): LibzstdResult {
  return run(frames, maxBytes, (zstd, ...args) => zstd.decompress(...args));
}

function run(
  bytes: Buffer,
  capacity: number,
  transform: (zstd: Libzstd, ...args: Parameters<Transform>) => number,
): LibzstdResult {
  if (library === undefined) library = load();
  const zstd = library;
  const input = zstd?.malloc(bytes.length + capacity);
  if (!zstd || !input) return 'unavailable';
  const output = input + bytes.length;
  new Uint8Array(zstd.memory.buffer).set(bytes, input);
  const size = transform(zstd, output, capacity, input, bytes.length);
  const failure = size === OUT_OF_MEMORY ? 'unavailable' : 'failed';
  const result = zstd.isError(size)
    ? failure
    : Buffer.from(new Uint8Array(zstd.memory.buffer, output, size));
  zstd.free(input);
  if (zstd.memory.buffer.byteLength > MAX_RETAINED_BYTES) library = undefined;
  return result;
}

function load(): Libzstd | null {
  // A missing file is a broken installation. Throw instead of falling back.
  const binary = libzstdBinary();
  const abort = (): never => {
    throw new RangeError('internal error: libzstd aborted');
  };
  const imports = { a: { a: abort, b: abort, c: abort, d: abort, e: growHeap } };
  let exports: Record<string, unknown>;
  try {
    exports = new WebAssembly.Instance(new WebAssembly.Module(binary), imports).exports;
  } catch {
    // WebAssembly is unavailable or out of address space.
    return null;
  }
  const { f: memory, g: initialize, h: isError, m: compress, r: decompress } = exports;
  (initialize as () => void)();
  return {
    memory,
    isError,
    compress,
    decompress,
    malloc: exports['s'],
    free: exports['t'],
  } as Libzstd;
}

/** Implements `emscripten_resize_heap`. */
function growHeap(bytes: number): boolean {
  if (!library) return false;
  const { memory } = library;
  try {
    memory.grow(Math.ceil(((bytes >>> 0) - memory.buffer.byteLength) / PAGE_BYTES));
    return true;
  } catch {
    // libzstd reports the failed allocation itself.
    return false;
  }
}
