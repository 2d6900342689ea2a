// Compiles assembly/ into an embeddable WebAssembly module. Run `npm run build:wasm` after changing
// that folder. A test verifies that the generated module matches its source.
import { writeFileSync } from 'node:fs';
import { ENTRY, compileKernel } from './compile-kernel.mjs';

writeFileSync(
  new URL('../src/format/kernel/frame-kernel-wasm.ts', import.meta.url),
  `/** \`${ENTRY}\`, compiled by \`npm run build:wasm\`, in Base64. */
export const FRAME_KERNEL_WASM =
  '${Buffer.from(await compileKernel()).toString('base64')}';
`,
);
