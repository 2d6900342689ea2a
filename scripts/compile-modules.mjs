import { fileURLToPath } from 'node:url';
import { main } from 'assemblyscript/asc';

/** The source and output path of each WebAssembly module. */
export const MODULES = {
  FRAME_KERNEL_WASM: {
    entry: 'assembly/frames/index.ts',
    path: 'src/format/kernel/frame-kernel-wasm.ts',
  },
  MD5_WASM: { entry: 'assembly/md5.ts', path: 'src/format/digest/md5-wasm.ts' },
};

/** Compiles the named module and returns its bytes. */
export async function compileModule(name) {
  const { entry } = MODULES[name];
  const written = new Map();
  const { error, stderr } = await main(
    [
      ...[entry, '--outFile', 'module.wasm', '-O3', '--enable', 'simd'],
      ...['--runtime', 'stub', '--noAssert', '--importMemory', '--initialMemory', '2'],
      ...['--baseDir', fileURLToPath(new URL('..', import.meta.url))],
    ],
    { writeFile: (file, bytes) => void written.set(file, bytes) },
  );
  const bytes = written.get('module.wasm');
  if (error || !bytes) throw new Error(`${entry} does not compile: ${stderr.toString()}`);
  return bytes;
}
