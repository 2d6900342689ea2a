import { fileURLToPath } from 'node:url';
import { main } from 'assemblyscript/asc';

export const ENTRY = 'assembly/frames/index.ts';

/** Compiles the scan kernel to WebAssembly and returns its bytes. */
export async function compileKernel() {
  const written = new Map();
  const { error, stderr } = await main(
    [
      ...[ENTRY, '--outFile', 'module.wasm', '-O3', '--enable', 'simd'],
      ...['--runtime', 'stub', '--noAssert', '--importMemory', '--initialMemory', '2'],
      ...['--baseDir', fileURLToPath(new URL('..', import.meta.url))],
    ],
    { writeFile: (file, bytes) => void written.set(file, bytes) },
  );
  const bytes = written.get('module.wasm');
  if (error || !bytes) throw new Error(`${ENTRY} does not compile: ${stderr.toString()}`);
  return bytes;
}
