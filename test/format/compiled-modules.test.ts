import { expect, test } from 'vitest';
import { compileModule } from '../../scripts/compile-modules.mjs';
import { MD5_WASM } from '../../src/format/digest/md5-wasm.js';
import { FRAME_KERNEL_WASM } from '../../src/format/kernel/frame-kernel-wasm.js';

// Both modules share a test file because loading the compiler takes as long as compiling.
test.each([
  ['MD5_WASM', MD5_WASM],
  ['FRAME_KERNEL_WASM', FRAME_KERNEL_WASM],
] as const)('%s matches its compiled source', async (name, module) => {
  expect(module).toBe(Buffer.from(await compileModule(name)).toString('base64'));
});
