// Compiles assembly/ into an embeddable WebAssembly module. Run `npm run build:wasm` after changing
// that folder. With --check, verifies that the committed module matches its source.
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { main } from '../assembly/node_modules/assemblyscript/dist/asc.js';
import { root } from './source.mjs';

const ENTRY = 'assembly/frames/index.ts';
const OUTPUT = 'src/format/kernel/frame-kernel-wasm.ts';

const { values } = parseArgs({ options: { check: { type: 'boolean', default: false } } });
const text = `/** \`${ENTRY}\`, compiled by \`npm run build:wasm\`, in Base64. */
export const FRAME_KERNEL_WASM =
  '${Buffer.from(await compileKernel()).toString('base64')}';
`;
if (!values.check) writeFileSync(root + OUTPUT, text);
else if (readFileSync(root + OUTPUT, 'utf8') !== text) {
  console.error(`${OUTPUT} does not match its source in assembly/. Run: npm run build:wasm`);
  process.exitCode = 1;
}

async function compileKernel() {
  const written = new Map();
  const { error, stderr } = await main(
    [
      ...[ENTRY, '--outFile', 'module.wasm', '-O3', '--enable', 'simd'],
      ...['--runtime', 'stub', '--noAssert', '--importMemory', '--initialMemory', '2'],
      ...['--baseDir', root],
    ],
    { writeFile: (file, bytes) => void written.set(file, bytes) },
  );
  const bytes = written.get('module.wasm');
  if (error || !bytes) throw new Error(`${ENTRY} does not compile: ${stderr.toString()}`);
  return bytes;
}
