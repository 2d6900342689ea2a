// Compiles assembly/ into embeddable WebAssembly modules. Run `npm run build:wasm` after changing
// that folder. Tests verify that the generated modules match their source.
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { compileModule, MODULES } from './compile-modules.mjs';

for (const [name, { entry, path }] of Object.entries(MODULES)) {
  const bytes = await compileModule(name);
  writeFileSync(
    fileURLToPath(new URL(`../${path}`, import.meta.url)),
    `/** \`${entry}\`, compiled by \`npm run build:wasm\`, in Base64. */
export const ${name} =
  '${Buffer.from(bytes).toString('base64')}';
`,
  );
}
