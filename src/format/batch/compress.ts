/*
 * Compresses with one pinned build of libzstd, even if Node has its own, so that every host writes
 * the same bytes. The package's loader is asynchronous, so this module instantiates the binary
 * itself. The one-letter names belong to that build: check them in its zstd.js when upgrading.
 */
import { libzstdBinary } from './libzstd-binary.js';
import { asZstdFrame } from './zstd.js';

/** libzstd's default level. */
const LEVEL = 3;
const PAGE_BYTES = 65_536;

interface Libzstd {
  readonly memory: WebAssembly.Memory;
  readonly isError: (result: number) => number;
  readonly compressBound: (bytes: number) => number;
  readonly compress: (
    to: number,
    capacity: number,
    from: number,
    bytes: number,
    level: number,
  ) => number;
  readonly malloc: (bytes: number) => number;
  readonly free: (pointer: number) => void;
}

let library: Libzstd | null | undefined;

/**
 * Returns one zstd frame that declares its size. Loads libzstd on first use. If WebAssembly is
 * unavailable or out of memory, the frame is valid but not compressed.
 */
export function compress(bytes: Buffer): Buffer {
  if (library === undefined) library = load();
  return (library && compressWith(library, bytes)) ?? asZstdFrame(bytes);
}

function compressWith(zstd: Libzstd, bytes: Buffer): Buffer | null {
  const capacity = zstd.compressBound(bytes.length);
  const input = zstd.malloc(bytes.length + capacity);
  if (input === 0) return null;
  const output = input + bytes.length;
  new Uint8Array(zstd.memory.buffer).set(bytes, input);
  const size = zstd.compress(output, capacity, input, bytes.length, LEVEL);
  const frame = zstd.isError(size)
    ? null
    : Buffer.from(new Uint8Array(zstd.memory.buffer, output, size));
  zstd.free(input);
  return frame;
}

function load(): Libzstd | null {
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
  const { f: memory, g: initialize, h: isError, i: compressBound, m, s: malloc, t: free } = exports;
  (initialize as () => void)();
  return { memory, isError, compressBound, compress: m, malloc, free } as Libzstd;
}

/** Implements `emscripten_resize_heap`. */
function growHeap(bytes: number): boolean {
  if (!library) return false;
  const { memory } = library;
  try {
    memory.grow(Math.ceil(((bytes >>> 0) - memory.buffer.byteLength) / PAGE_BYTES));
    return true;
  } catch {
    return false;
  }
}
